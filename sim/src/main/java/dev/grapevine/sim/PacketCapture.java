package dev.grapevine.sim;

import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** An attacker on the network, who records datagrams and sends them again. */
public final class PacketCapture implements Observer {
    private static final long RECENT_NANOS = 10_000_000_000L;

    private record Recorded(long atNanos, Address from, Address to, byte[] bytes) {}

    private final Simulation simulation;
    private final int most;
    private final List<Recorded> recorded = new ArrayList<>();
    private int seen;

    private PacketCapture(Simulation simulation, int most) {
        this.simulation = simulation;
        this.most = most;
    }

    /** Starts to record. Keeps {@code most} datagrams, and replaces older ones with newer ones. */
    public static PacketCapture on(Simulation simulation, int most) {
        PacketCapture tap = new PacketCapture(simulation, most);
        simulation.observe(tap);
        return tap;
    }

    @Override
    public void performing(long atNanos, Host host, Effect effect) {
        if (!(effect instanceof Effect.SendDatagram(Address to, ByteBuffer packet))) return;
        byte[] bytes = new byte[packet.remaining()];
        packet.get(packet.position(), bytes);
        Recorded one = new Recorded(atNanos, host.address(), to, bytes);
        if (seen++ < most) recorded.add(one);
        else recorded.set(seen * 31 % most, one);
    }

    /**
     * Sends all recorded datagrams again, now.
     *
     * @param from the sender's address on them; null for the original one
     * @param to the receiver; null for the original one
     * @return how many bytes that is
     */
    public long replayAll(@Nullable Address from, @Nullable Address to) {
        long bytes = 0;
        for (Recorded one : List.copyOf(recorded)) {
            Address sender = from == null ? one.from : from;
            simulation.inject(sender, to == null ? one.to : to, ByteBuffer.wrap(one.bytes));
            bytes += one.bytes.length;
        }
        return bytes;
    }

    /**
     * Sends {@code count} datagrams of the last ten seconds, chosen at random and changed, to their original receivers.
     * Without encryption, nodes cannot tell older ones from new messages.
     */
    public void replayMutated(int count, RandomGenerator random, UnaryOperator<byte[]> change) {
        long from = simulation.nowNanos() - RECENT_NANOS;
        List<Recorded> recent =
                recorded.stream().filter(one -> one.atNanos >= from).toList();
        for (int i = 0; i < count && !recent.isEmpty(); i++) {
            Recorded one = recent.get(random.nextInt(recent.size()));
            simulation.inject(one.from, one.to, ByteBuffer.wrap(change.apply(one.bytes.clone())));
        }
    }
}
