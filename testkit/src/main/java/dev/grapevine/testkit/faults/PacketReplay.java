package dev.grapevine.testkit.faults;

import dev.grapevine.core.Address;
import dev.grapevine.core.Input;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.Observer;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * An attacker who records datagrams for the length of a step, and then sends them again. This is no disturbance, so it
 * excuses nothing.
 */
final class PacketReplay implements Observer {
    private static final int MAX_DATAGRAMS = 500;

    /** The process is sent copies of so many datagrams. */
    record Replayed(int datagrams) {}

    private record Captured(Address from, Host receiver, byte[] bytes) {}

    private final Injection fault;
    private final List<Captured> captured = new ArrayList<>();
    private boolean isRecording = true;
    private int seen;

    private PacketReplay(Injection fault) {
        this.fault = fault;
    }

    static void inject(Injection fault) {
        PacketReplay attacker = new PacketReplay(fault);
        fault.cluster.simulation().onEvent(attacker);
        fault.cluster.sleep(fault.seconds);
        attacker.replay();
    }

    /** Samples only what has arrived: to deliver what a partition has dropped would be to bridge it. */
    @Override
    public void handling(long atNanos, Host host, Input input) {
        if (!isRecording || !(input instanceof Input.Datagram(Address from, ByteBuffer packet))) return;
        int slot = seen++ < MAX_DATAGRAMS ? captured.size() : fault.random.nextInt(seen);
        if (slot >= MAX_DATAGRAMS) return;
        Captured datagram = new Captured(from, host, new byte[packet.remaining()]);
        packet.get(packet.position(), datagram.bytes());
        if (slot == captured.size()) captured.add(datagram);
        else captured.set(slot, datagram);
    }

    /** Sends each datagram to the host that had it, where another process may run by now, and all to one member. */
    private void replay() {
        isRecording = false;
        for (Captured datagram : captured) send(datagram, datagram.receiver());
        fault.victim().ifPresent(victim -> {
            victim.record(new Replayed(captured.size()));
            for (Captured datagram : captured) send(datagram, fault.cluster.host(victim));
        });
    }

    private void send(Captured datagram, Host receiver) {
        for (Address to : receiver.addresses())
            if (to.v6() == datagram.from().v6())
                fault.cluster.simulation().inject(datagram.from(), to, ByteBuffer.wrap(datagram.bytes()));
    }
}
