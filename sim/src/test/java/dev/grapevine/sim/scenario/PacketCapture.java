package dev.grapevine.sim.scenario;

import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.Observer;
import dev.grapevine.sim.Simulation;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** An on-path attacker that captures datagrams and replays them. */
public final class PacketCapture implements Observer {
    private static final long RECENT_NANOS = 10_000_000_000L;

    private record Captured(long atNanos, Address from, Address to, byte[] bytes) {}

    private final Simulation simulation;
    private final int capacity;
    private final List<Captured> captured = new ArrayList<>();
    private int seen;

    private PacketCapture(Simulation simulation, int capacity) {
        this.simulation = simulation;
        this.capacity = capacity;
    }

    /** Starts capturing. Once {@code capacity} datagrams are stored, new ones overwrite old ones. */
    public static PacketCapture on(Simulation simulation, int capacity) {
        PacketCapture capture = new PacketCapture(simulation, capacity);
        simulation.onEvent(capture);
        return capture;
    }

    @Override
    public void performing(long atNanos, Host host, Effect effect) {
        if (!(effect instanceof Effect.SendDatagram(Address to, ByteBuffer packet))) return;
        byte[] bytes = new byte[packet.remaining()];
        packet.get(packet.position(), bytes);
        Captured datagram = new Captured(atNanos, host.address(), to, bytes);
        if (seen++ < capacity) captured.add(datagram);
        else captured.set(seen * 31 % capacity, datagram);
    }

    /**
     * Replays all captured datagrams now.
     *
     * @param from the source address to use; null for the original one
     * @param to the destination; null for the original one
     * @return the number of bytes replayed
     */
    public long replayAll(@Nullable Address from, @Nullable Address to) {
        long bytes = 0;
        for (Captured datagram : List.copyOf(captured)) {
            Address sender = from == null ? datagram.from : from;
            simulation.inject(sender, to == null ? datagram.to : to, ByteBuffer.wrap(datagram.bytes));
            bytes += datagram.bytes.length;
        }
        return bytes;
    }

    /**
     * Replays mutated copies of {@code count} random datagrams from the last ten seconds to their original
     * destinations. Older ones are left out, because without encryption nodes cannot distinguish them from new
     * messages.
     *
     * @return the number of datagrams replayed
     */
    public int replayMutated(int count, RandomGenerator random, UnaryOperator<byte[]> mutator) {
        long from = simulation.nowNanos() - RECENT_NANOS;
        List<Captured> recent =
                captured.stream().filter(datagram -> datagram.atNanos >= from).toList();
        for (int i = 0; i < count && !recent.isEmpty(); i++) {
            Captured datagram = recent.get(random.nextInt(recent.size()));
            simulation.inject(datagram.from, datagram.to, ByteBuffer.wrap(mutator.apply(datagram.bytes.clone())));
        }
        return recent.isEmpty() ? 0 : count;
    }
}
