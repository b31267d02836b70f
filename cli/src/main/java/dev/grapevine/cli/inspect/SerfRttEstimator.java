package dev.grapevine.cli.inspect;

import dev.grapevine.coordinates.Coordinate;
import dev.grapevine.serf.memberlist.Message;
import dev.grapevine.serf.memberlist.PacketCodec;
import dev.grapevine.serf.msgpack.Encoding;
import dev.grapevine.serf.msgpack.MalformedMessageException;
import dev.grapevine.serf.msgpack.MsgPackWriter;
import dev.grapevine.serf.wire.WireCoordinate;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * Estimates round-trip times between Serf members from their network coordinates. A member only sends its coordinate in
 * the ack to a ping, and gossip piggybacked on that ack counts against its retransmit limit, so pings are infrequent.
 */
final class SerfRttEstimator {
    private static final long PING_INTERVAL_NANOS = 30_000_000_000L; // per member
    private static final int TIMEOUT_MILLIS = 500; // for all acks
    private static final int MAX_PINGS = 50; // per snapshot
    private static final int MAX_PACKET_BYTES = 65_536;

    private final Supplier<PacketCodec> codecs;
    private final SecureRandom random = new SecureRandom();
    private final Map<String, Long> lastPingNanos = new HashMap<>();
    private final Map<String, Coordinate> coordinates = new TreeMap<>();

    SerfRttEstimator(Supplier<PacketCodec> codecs) {
        this.codecs = codecs;
    }

    /**
     * Returns the estimated round-trip time in milliseconds to each member with a known coordinate, measured from the
     * member at {@code seed} or, if there is none, from another member.
     */
    Map<String, Double> estimate(InetSocketAddress seed, Map<String, InetSocketAddress> members) throws IOException {
        lastPingNanos.keySet().retainAll(members.keySet());
        coordinates.keySet().retainAll(members.keySet());
        long now = System.nanoTime();
        List<String> due = members.keySet().stream()
                .filter(name -> sinceLastPing(name, now) >= PING_INTERVAL_NANOS)
                .sorted(Comparator.comparingLong(name -> -sinceLastPing(name, now)))
                .limit(MAX_PINGS)
                .toList();
        for (String name : due) lastPingNanos.put(name, now);
        if (!due.isEmpty()) ping(due, members);
        Map<String, Double> millis = new HashMap<>();
        if (coordinates.isEmpty()) return millis;
        Map.Entry<String, Coordinate> origin = coordinates.entrySet().iterator().next();
        for (Map.Entry<String, Coordinate> entry : coordinates.entrySet())
            if (seed.equals(members.get(entry.getKey()))) origin = entry;
        for (Map.Entry<String, Coordinate> entry : coordinates.entrySet())
            millis.put(entry.getKey(), origin.getValue().distanceNanos(entry.getValue()) / 1e6);
        millis.put(origin.getKey(), 0.0);
        return millis;
    }

    private long sinceLastPing(String member, long nowNanos) {
        Long lastPing = lastPingNanos.get(member);
        return lastPing == null ? Long.MAX_VALUE : nowNanos - lastPing;
    }

    private void ping(List<String> names, Map<String, InetSocketAddress> addresses) throws IOException {
        Map<Long, String> pending = new HashMap<>(); // by unpredictable sequence number
        byte[] bytes = new byte[MAX_PACKET_BYTES];
        try (DatagramSocket socket = new DatagramSocket()) {
            for (String name : names) {
                long seqNo = Integer.toUnsignedLong(random.nextInt());
                MsgPackWriter ping = new MsgPackWriter(Encoding.GOSSIP);
                Message.write(new Message.Ping(seqNo, name, null, 0, ""), ping);
                if (ping.size() > MAX_PACKET_BYTES / 2) continue; // implausibly long name
                ByteBuffer encoded = ByteBuffer.wrap(bytes);
                codecs.get().encode(ping.view(), false, encoded);
                try {
                    socket.send(new DatagramPacket(bytes, encoded.position(), addresses.get(name)));
                    pending.put(seqNo, name);
                } catch (IOException e) {
                    // Skip this member; the others may still be reachable.
                }
            }
            long end = System.nanoTime() + TIMEOUT_MILLIS * 1_000_000L;
            for (long remaining = TIMEOUT_MILLIS;
                    remaining > 0 && !pending.isEmpty();
                    remaining = (end - System.nanoTime()) / 1_000_000) {
                DatagramPacket packet = new DatagramPacket(bytes, bytes.length);
                socket.setSoTimeout((int) remaining);
                socket.receive(packet);
                read(ByteBuffer.wrap(bytes, 0, packet.getLength()), pending);
            }
        } catch (SocketTimeoutException e) {
            // Members that did not respond keep their previous coordinate.
        }
    }

    private void read(ByteBuffer packet, Map<Long, String> pending) {
        List<Message> messages = new ArrayList<>();
        try {
            codecs.get().decode(packet, messages);
        } catch (MalformedMessageException e) {
            return;
        }
        for (Message message : messages) {
            if (!(message instanceof Message.Ack ack)) continue;
            String name = pending.remove(ack.seqNo());
            Coordinate coordinate = WireCoordinate.read(ack.payload());
            if (name != null && coordinate != null) coordinates.put(name, coordinate);
        }
    }
}
