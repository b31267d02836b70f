package dev.grapevine.sim;

import dev.grapevine.core.Address;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;

/** A datagram in flight: a pooled copy of its bytes, with its source and destination. */
final class Packet {
    /** Pools packets by size class, so that the steady state does not allocate. */
    static final class Pool {
        private static final int[] SIZES = {128, 512, 2_048, 65_536};
        private final ArrayList<ArrayList<Packet>> free = new ArrayList<>();

        Pool() {
            for (int i = 0; i < SIZES.length; i++) free.add(new ArrayList<>());
        }

        /** Returns a packet with a copy of the bytes between position and limit. */
        Packet copyOf(ByteBuffer bytes, Address from, int fromHost, Address to) {
            int count = bytes.remaining();
            int sizeClass = 0;
            while (SIZES[sizeClass] < count) sizeClass++;
            ArrayList<Packet> spare = free.get(sizeClass);
            Packet packet = spare.isEmpty()
                    ? new Packet(ByteBuffer.allocate(SIZES[sizeClass]), sizeClass)
                    : spare.remove(spare.size() - 1);
            packet.bytes.clear().put(0, bytes, bytes.position(), count).limit(count);
            packet.sizeBytes = count;
            packet.from = from;
            packet.fromHost = fromHost;
            packet.to = to;
            return packet;
        }

        /** Returns a packet to the pool and poisons its bytes, to expose machines that retain the buffer. */
        void release(Packet packet) {
            Arrays.fill(packet.bytes.array(), 0, packet.sizeBytes, (byte) 0xDD);
            free.get(packet.sizeClass).add(packet);
        }
    }

    private static final Address UNSPECIFIED = Address.ipv4(0, 0);

    final ByteBuffer bytes;
    private final int sizeClass;
    int sizeBytes;
    Address from = UNSPECIFIED;
    int fromHost;
    Address to = UNSPECIFIED;

    private Packet(ByteBuffer bytes, int sizeClass) {
        this.bytes = bytes;
        this.sizeClass = sizeClass;
    }
}
