package dev.grapevine.stack;

import dev.grapevine.internal.Timers;
import dev.grapevine.membership.Member;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The broadcasts that the gateway of another zone has yet to ack. A whole zone depends on that one packet, and anti-entropy,
 * which mostly stays within zones, would take several rounds to make up for it.
 */
final class GatewayAcks {
    static final int MAX_ID = (1 << 21) - 1;
    private static final long MIN_TIMEOUT_NANOS = 25_000_000;
    private static final long MAX_ROUND_TRIP_NANOS = 500_000_000;
    private static final long UNKNOWN_ROUND_TRIP_NANOS = 200_000_000;
    private static final int MAX_ZONES = 256; // whose RTT is remembered

    /** @param attempt counts from 1 */
    record Pending(Member gateway, TreeBroadcast.Message message, int attempt, long sentNanos) {}

    private final Map<Integer, Pending> pending = new HashMap<>(); // never iterated
    private final Timers<Integer> timeouts = new Timers<>();
    private final LinkedHashMap<String, Long> roundTrips = new LinkedHashMap<>(); // by zone
    private int lastId;

    /** Starts to wait, and returns the id that the gateway must ack. */
    int add(Pending sent) {
        lastId = lastId % MAX_ID + 1;
        pending.put(lastId, sent);
        long roundTripNanos = roundTrips.getOrDefault(sent.gateway.zone(), UNKNOWN_ROUND_TRIP_NANOS);
        timeouts.set(lastId, sent.sentNanos + MIN_TIMEOUT_NANOS + roundTripNanos * 3 / 2);
        return lastId;
    }

    void onAck(int id, long nowNanos) {
        Pending acked = pending.remove(id);
        if (acked == null) return;
        timeouts.cancel(id);
        onRoundTrip(acked.gateway, nowNanos - acked.sentNanos);
    }

    /** The estimate rises at once and falls gradually, because a needless retry costs a packet per member of the zone. */
    void onRoundTrip(Member member, long nanos) {
        roundTrips.merge(
                member.zone(),
                Math.min(nanos, MAX_ROUND_TRIP_NANOS),
                (before, sample) -> Math.max(sample, (before + sample) / 2));
        if (roundTrips.size() > MAX_ZONES) roundTrips.pollFirstEntry();
    }

    /** Removes a broadcast whose ack is overdue, and backs off for its zone. Returns null if there is none. */
    @Nullable
    Pending pollOverdue(long nowNanos) {
        Integer id = timeouts.pollDue(nowNanos);
        Pending overdue = id == null ? null : pending.remove(id);
        if (overdue != null) onRoundTrip(overdue.gateway, nowNanos - overdue.sentNanos);
        return overdue;
    }

    long nextDeadlineNanos() {
        return timeouts.nextDeadlineNanos();
    }
}
