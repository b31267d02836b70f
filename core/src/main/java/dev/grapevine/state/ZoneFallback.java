package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.internal.Timers;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongPredicate;

/**
 * Puts off a large transfer from another zone, because a member of this one probably has the updates or is receiving them. The
 * other zone is asked again if they do not begin to arrive. Delays are random, so that one member fetches for its zone.
 */
final class ZoneFallback {
    // Two intervals until another peer may be asked, and up to four more so that one member goes first.
    private static final int MIN_INTERVALS = 2;
    private static final int MAX_INTERVALS = 6;
    private static final int ADMITTED_INTERVALS = 25; // above the longest timeout of a pull
    private static final int MAX_ORIGINS = 4096;

    /** A peer had more of an origin than this node's {@code version}. */
    private record Deferred(Address peer, long version, boolean isAdmitted) {}

    private final ReplicaContext context;
    private final Outbox outbox;
    private final Map<Long, Deferred> deferred = new HashMap<>(); // by origin hash; never iterated
    private final Timers<Long> timers = new Timers<>();

    ZoneFallback(ReplicaContext context, Outbox outbox) {
        this.context = context;
        this.outbox = outbox;
    }

    /** Returns whether to fetch an origin from this peer now. */
    boolean admits(Address peer, long origin) {
        if (!context.node().isInOtherZone(peer)
                || context.node().sampleZonePeers(1).isEmpty()) return true;
        Deferred known = deferred.get(origin);
        if (known != null && known.version == context.versionOf(origin)) return known.isAdmitted;
        if (deferred.size() >= MAX_ORIGINS) return false; // anti-entropy offers it again
        long intervalNanos = context.settings.intervalNanos();
        put(
                origin,
                new Deferred(peer, context.versionOf(origin), false),
                context.random.nextLong(MIN_INTERVALS * intervalNanos, MAX_INTERVALS * intervalNanos));

        return false;
    }

    private void put(long origin, Deferred entry, long forNanos) {
        deferred.put(origin, entry);
        timers.set(origin, context.nowNanos + forNanos);
        context.schedule(ReplicaContext.Timer.CROSS_ZONES, timers.nextDeadlineNanos());
    }

    /** Asks again for the origins that this zone has not supplied in time. */
    void tick(LongPredicate isPulling) {
        for (Long origin; (origin = timers.pollDue(context.nowNanos)) != null; ) {
            Deferred due = Objects.requireNonNull(deferred.remove(origin));
            if (due.isAdmitted || due.version != context.versionOf(origin) || isPulling.test(origin)) continue;
            put(
                    origin,
                    new Deferred(due.peer, due.version, true),
                    ADMITTED_INTERVALS * context.settings.intervalNanos());
            outbox.send(
                    due.peer,
                    new StateMessage.Request(List.of(new StateMessage.OriginVersion(origin, due.version, 0))));
        }
        context.schedule(ReplicaContext.Timer.CROSS_ZONES, timers.nextDeadlineNanos());
    }
}
