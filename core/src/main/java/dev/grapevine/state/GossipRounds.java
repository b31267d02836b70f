package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.core.Limit;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The schedule of anti-entropy: how long rounds go on, which origins they mention, and which they may request. */
final class GossipRounds {
    // Each round of pull squares the share of members that lack an update (Demers et al. 1987).
    private static final int REPAIR_ROUNDS = 3;
    private static final int MAX_TRACKED_REQUESTS = 100_000;

    private final ReplicaContext context;
    private final long intervalNanos;
    private final LinkedHashSet<OriginLog> latestChanged = new LinkedHashSet<>(); // newest first
    private Map<Long, Long> requestedUntilNanos = new HashMap<>(); // by origin hash; never iterated
    private long untilNanos;

    GossipRounds(ReplicaContext context) {
        this.context = context;
        intervalNanos = context.settings.intervalNanos();
    }

    /**
     * Keeps gossiping for about as many rounds as an update needs to reach all members, plus a margin. After a
     * {@code broadcast} a few repair rounds are enough; the digests in probes catch the rest.
     */
    void extend(boolean broadcast) {
        int rounds = broadcast
                ? REPAIR_ROUNDS
                : 36 - Integer.numberOfLeadingZeros(context.members.livePeers().size() + 1);
        untilNanos = Math.max(untilNanos, context.nowNanos + rounds * intervalNanos);
        if (isIdle())
            context.timers.set(
                    ReplicaContext.Timer.EXCHANGE, context.nowNanos + 1 + context.random.nextLong(intervalNanos) / 2);
    }

    void scheduleNext() {
        if (context.nowNanos < untilNanos)
            context.timers.set(ReplicaContext.Timer.EXCHANGE, context.nowNanos + intervalNanos);
    }

    boolean isIdle() {
        return !context.timers.isSet(ReplicaContext.Timer.EXCHANGE);
    }

    @Nullable
    Address randomPeer() {
        List<Address> others = context.members.livePeers();
        if (others.isEmpty()) return null;
        Address peer = others.get(context.random.nextInt(others.size()));
        return context.node().preferOwnZone(peer);
    }

    /** Notes that a log has new updates: summaries list it for a while, and the next request for it may go out. */
    void onAdvanced(OriginLog log) {
        log.changedNanos = context.nowNanos;
        latestChanged.addFirst(log);
        while (context.limits.isExceeded(Limit.RECENT_ORIGINS, latestChanged.size())
                || !isRecent(latestChanged.getLast())) latestChanged.removeLast();
        requestedUntilNanos.remove(log.origin.hash());
    }

    private boolean isRecent(OriginLog log) {
        return log.changedNanos >= context.nowNanos - (REPAIR_ROUNDS + 1) * intervalNanos;
    }

    /** Returns the logs that have changed lately, newest first. */
    List<OriginLog> recent() {
        return latestChanged.stream()
                .filter(log -> isRecent(log) && log.lastDigest != 0)
                .toList();
    }

    /** Returns whether to request an origin now. Requests go to one peer at a time, and to the next only after a timeout. */
    boolean mayRequest(long origin) {
        if (context.nowNanos < requestedUntilNanos.getOrDefault(origin, Long.MIN_VALUE)) return false;
        if (requestedUntilNanos.size() > MAX_TRACKED_REQUESTS) requestedUntilNanos.clear();
        requestedUntilNanos.put(origin, context.nowNanos + PullResponder.HOLD_INTERVALS * intervalNanos);
        return true;
    }

    /** Stops requesting the node state of a non-member until membership changes. */
    void ignoreNonMember(Origin origin) {
        requestedUntilNanos.put(origin.hash(), Long.MAX_VALUE);
    }

    boolean isIgnored(long origin) {
        return requestedUntilNanos.getOrDefault(origin, 0L) == Long.MAX_VALUE;
    }

    void onMembersChanged() {
        requestedUntilNanos = new HashMap<>(); // clear() would keep the capacity of a catch-up
    }
}
