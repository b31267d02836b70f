package dev.grapevine.cli.inspect;

import dev.grapevine.coordinates.Coordinate;
import dev.grapevine.serf.WireCoordinate;
import dev.grapevine.serf.memberlist.Message;
import dev.grapevine.serf.memberlist.PacketCodec;
import dev.grapevine.serf.msgpack.Encoding;
import dev.grapevine.serf.msgpack.MalformedMessageException;
import dev.grapevine.serf.msgpack.MsgPackWriter;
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

/**
 * The round trips between the members of a Serf cluster, from their network coordinates. A member sends its coordinate
 * only with the answer to a ping. It adds gossip to that answer, which the other members then receive once less. So pings
 * are rare.
 */
final class SerfDistances {
    private static final long PAUSE_NANOS = 30_000_000_000L; // between two pings to one member
    private static final int PATIENCE_MILLIS = 500; // for all answers
    private static final int MOST_ASKED = 50; // in one look
    private static final int MOST_BYTES = 65_536;

    private final PacketCodec codec;
    private final SecureRandom random = new SecureRandom();
    private final Map<String, Long> askedNanos = new HashMap<>();
    private final Map<String, Coordinate> coordinates = new TreeMap<>();

    SerfDistances(PacketCodec codec) {
        this.codec = codec;
    }

    /**
     * Milliseconds to each member whose coordinate is known. They count from the member at {@code first}, or from
     * another one if none has that address.
     */
    Map<String, Double> from(InetSocketAddress first, Map<String, InetSocketAddress> members) throws IOException {
        askedNanos.keySet().retainAll(members.keySet());
        coordinates.keySet().retainAll(members.keySet());
        long now = System.nanoTime();
        List<String> due = members.keySet().stream()
                .filter(name -> waited(name, now) >= PAUSE_NANOS)
                .sorted(Comparator.comparingLong(name -> -waited(name, now)))
                .limit(MOST_ASKED)
                .toList();
        for (String name : due) askedNanos.put(name, now);
        if (!due.isEmpty()) ping(due, members);
        Map<String, Double> millis = new HashMap<>();
        if (coordinates.isEmpty()) return millis;
        Map.Entry<String, Coordinate> middle = coordinates.entrySet().iterator().next();
        for (Map.Entry<String, Coordinate> each : coordinates.entrySet())
            if (first.equals(members.get(each.getKey()))) middle = each;
        for (Map.Entry<String, Coordinate> each : coordinates.entrySet())
            millis.put(each.getKey(), middle.getValue().distanceNanos(each.getValue()) / 1e6);
        millis.put(middle.getKey(), 0.0);
        return millis;
    }

    private long waited(String member, long nowNanos) {
        Long asked = askedNanos.get(member);
        return asked == null ? Long.MAX_VALUE : nowNanos - asked;
    }

    private void ping(List<String> names, Map<String, InetSocketAddress> addresses) throws IOException {
        Map<Long, String> open = new HashMap<>(); // by numbers that a stranger cannot guess
        byte[] bytes = new byte[MOST_BYTES];
        try (DatagramSocket socket = new DatagramSocket()) {
            for (String name : names) {
                long number = Integer.toUnsignedLong(random.nextInt());
                MsgPackWriter ping = new MsgPackWriter(Encoding.GOSSIP);
                Message.write(new Message.Ping(number, name, null, 0, ""), ping);
                if (ping.size() > MOST_BYTES / 2) continue; // no real member has such a name
                ByteBuffer sealed = ByteBuffer.wrap(bytes);
                codec.encode(ping.view(), false, sealed);
                try {
                    socket.send(new DatagramPacket(bytes, sealed.position(), addresses.get(name)));
                    open.put(number, name);
                } catch (IOException unreachable) {
                    // This member has no round trip, and the others may have one.
                }
            }
            long end = System.nanoTime() + PATIENCE_MILLIS * 1_000_000L;
            for (long left = PATIENCE_MILLIS;
                    left > 0 && !open.isEmpty();
                    left = (end - System.nanoTime()) / 1_000_000) {
                DatagramPacket packet = new DatagramPacket(bytes, bytes.length);
                socket.setSoTimeout((int) left);
                socket.receive(packet);
                read(ByteBuffer.wrap(bytes, 0, packet.getLength()), open);
            }
        } catch (SocketTimeoutException late) {
            // Those that have not answered keep the coordinate that they had.
        }
    }

    private void read(ByteBuffer packet, Map<Long, String> open) {
        List<Message> messages = new ArrayList<>();
        try {
            codec.decode(packet, messages);
        } catch (MalformedMessageException useless) {
            return;
        }
        for (Message each : messages) {
            if (!(each instanceof Message.Ack ack)) continue;
            String name = open.remove(ack.seqNo());
            Coordinate coordinate = WireCoordinate.read(ack.payload());
            if (name != null && coordinate != null) coordinates.put(name, coordinate);
        }
    }
}
