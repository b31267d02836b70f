package dev.grapevine.sim;

import dev.grapevine.core.Address;
import dev.grapevine.sim.internal.Rng;
import java.nio.ByteBuffer;
import java.util.random.RandomGenerator;

/** Simulates UDP: applies loss, duplication, delay and corruption, and schedules delivery. */
final class UdpTransport {
    /** Maximum queueing delay on a host's uplink; packets beyond it are tail-dropped. */
    private static final long UPLINK_QUEUE_NANOS = 200_000_000;

    private static final long SECOND = 1_000_000_000;

    private final Simulation simulation;
    private final Packet.Pool pool = new Packet.Pool();

    UdpTransport(Simulation simulation) {
        this.simulation = simulation;
    }

    void send(Host from, Address to, ByteBuffer bytes) {
        int size = bytes.remaining();
        from.traffic.datagramsSent++;
        from.traffic.datagramBytesSent += size + Traffic.DATAGRAM_HEADER_BYTES;
        if (size > from.traffic.largestDatagramBytes) from.traffic.largestDatagramBytes = size;
        simulation.hash().add(bytes.array(), bytes.arrayOffset() + bytes.position(), size);
        if (size > 65_507) {
            simulation.dropped(from, to, size, DropReason.TOO_LARGE);
        } else if (from.blocked) {
            from.blockedOutbound.add(pool.copyOf(bytes, from.address, from.index, to));
        } else {
            transmit(from, to, bytes, size);
        }
    }

    /** Sends the packets that were queued while the host was blocked. */
    void flush(Host from) {
        for (Packet queued; (queued = from.blockedOutbound.poll()) != null; ) {
            transmit(from, queued.to, queued.bytes, queued.sizeBytes);
            pool.release(queued);
        }
    }

    /** Creates an injected packet, which has no sending host. */
    Packet packet(Address from, Host receiver, Address to, ByteBuffer bytes) {
        return pool.copyOf(bytes, from, receiver.index, to);
    }

    void release(Packet packet) {
        pool.release(packet);
    }

    /**
     * Reserves the host's uplink for {@code bytes} and returns the virtual time at which they have been transmitted.
     */
    long reserveUplink(Host from, int bytes, long nowNanos) {
        if (from.bytesPerSecond == 0) return nowNanos;
        long start = Math.max(nowNanos, from.uplinkFreeNanos);
        from.uplinkFreeNanos = start + Math.max(1, bytes * SECOND / from.bytesPerSecond);
        return from.uplinkFreeNanos;
    }

    long latencyNanos(Link link, Host from, Host to) {
        RandomGenerator random = from.linkRandom;
        long nanos = link.latency().sampleNanos(from.index, to.index, random);
        return link.jitterNanos() == 0 ? nanos : nanos + random.nextLong(link.jitterNanos() + 1);
    }

    private void transmit(Host from, Address to, ByteBuffer bytes, int size) {
        long now = simulation.nowNanos();
        Address source = from.sourceFor(to);
        if (source == null) {
            simulation.dropped(from, to, size, DropReason.NO_ROUTE);
            return;
        }
        if (from.nat != null) source = from.nat.translate(source, to, now);
        Host receiver = simulation.datagramHostAt(to);
        if (receiver == null) {
            simulation.dropped(from, to, size, DropReason.NO_SUCH_HOST);
            return;
        }
        if (from.bytesPerSecond > 0 && from.uplinkFreeNanos - now > UPLINK_QUEUE_NANOS) {
            simulation.dropped(from, to, size, DropReason.SENDER_QUEUE_FULL);
            return;
        }
        from.traffic.onSent(receiver, size + Traffic.DATAGRAM_HEADER_BYTES);
        long departureNanos = reserveUplink(from, size + Traffic.DATAGRAM_HEADER_BYTES, now);
        Network network = simulation.network();
        Link link = network.linkBetween(from, receiver);
        if (size > network.mtuBytes(from, receiver, now)) {
            simulation.dropped(from, to, size, DropReason.TOO_LARGE);
        } else if (!network.isReachable(from, receiver, true, now)) {
            simulation.dropped(from, to, size, DropReason.PARTITION);
        } else if (network.loses(link, from, receiver)) {
            simulation.dropped(from, to, size, DropReason.LOSS);
        } else {
            deliverLater(link, from, source, receiver, to, bytes, departureNanos);
            if (Rng.bernoulli(link.duplicate(), from.linkRandom))
                deliverLater(link, from, source, receiver, to, bytes, departureNanos);
        }
    }

    private void deliverLater(
            Link link, Host from, Address source, Host receiver, Address to, ByteBuffer bytes, long departureNanos) {
        RandomGenerator random = from.linkRandom;
        long arrivalNanos = departureNanos + latencyNanos(link, from, receiver);
        if (Rng.bernoulli(link.reorder(), random)) arrivalNanos += random.nextLong(link.reorderNanos() + 1);
        Packet packet = pool.copyOf(bytes, source, from.index, to);
        if (packet.sizeBytes > 0 && Rng.bernoulli(link.corrupt(), random)) {
            int bit = random.nextInt(packet.sizeBytes * 8);
            packet.bytes.put(bit >> 3, (byte) (packet.bytes.get(bit >> 3) ^ 1 << (bit & 7)));
        }
        simulation.eventQueue().add(arrivalNanos, EventQueue.DATAGRAM, receiver.index, 0, packet);
    }
}
