package dev.grapevine.inspect.serf;

import dev.grapevine.coordinates.Coordinate;
import dev.grapevine.serf.memberlist.Message;
import dev.grapevine.serf.memberlist.PacketCodec;
import dev.grapevine.serf.wire.WireCoordinate;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * Estimates round-trip times between Serf members from their network coordinates. A member only sends its coordinate in
 * the ack to a ping, and gossip piggybacked on that ack counts against its retransmit limit, so pings are infrequent.
 */
final class SerfRttEstimator {
    private static final long PING_INTERVAL_NANOS = 30_000_000_000L; // per member
    private static final Duration TIMEOUT = Duration.ofMillis(500); // for all acks
    private static final int MAX_PINGS = 50; // per snapshot

    private final Supplier<PacketCodec> codecs;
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

    /** Members that do not respond keep their previous coordinate. */
    private void ping(List<String> names, Map<String, InetSocketAddress> addresses) throws IOException {
        try (SerfPinger pinger = new SerfPinger(codecs.get())) {
            for (String name : names)
                pinger.send(
                        name,
                        Objects.requireNonNull(addresses.get(name)),
                        seqNo -> new Message.Ping(seqNo, name, null, 0, ""));
            pinger.await(TIMEOUT).forEach((name, response) -> {
                Coordinate coordinate = response instanceof Message.Ack ack ? WireCoordinate.read(ack.payload()) : null;
                if (coordinate != null) coordinates.put(name, coordinate);
            });
        }
    }
}
