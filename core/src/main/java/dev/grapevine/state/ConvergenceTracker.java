package dev.grapevine.state;

import dev.grapevine.core.Convergence;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reports how many members have all of this node's writes, and the age of the oldest that one of them lacks. */
final class ConvergenceTracker {
    private static final int MAX_UNREPLICATED = 4096;
    // Prometheus' default scrape interval, so that tracking lasts from one reading to the next.
    private static final long TRACKING_NANOS = 60_000_000_000L;

    private record UnreplicatedWrite(Origin origin, long version, long nanos) {}

    private final ReplicaContext context;
    private final AckedVersions acked;
    private final Watches watches;
    private final Deque<UnreplicatedWrite> unreplicated = new ArrayDeque<>(); // oldest first
    private final List<Watches.Watch> running = new ArrayList<>();
    private long untilNanos = Long.MIN_VALUE;
    private long sinceNanos;
    private @Nullable Convergence lastReported;

    ConvergenceTracker(ReplicaContext context, AckedVersions acked, Watches watches) {
        this.context = context;
        this.acked = acked;
        this.watches = watches;
    }

    /** Asks the members, and publishes changes, for the next minute. */
    void track() {
        if (!isTracking()) sinceNanos = context.nowNanos;
        untilNanos = context.nowNanos + TRACKING_NANOS;
    }

    private boolean isTracking() {
        return context.nowNanos < untilNanos;
    }

    void onLocalWrite(Origin origin) {
        long nanos = context.nowNanos;
        // Ages count only from when tracking starts, so until then the latest write stands for all.
        if (!isTracking()) unreplicated.removeIf(write -> write.origin.equals(origin));
        // Coalesce writes within one interval, and all once there is no room: only the age of the oldest matters.
        for (UnreplicatedWrite last : unreplicated.reversed()) {
            if (!last.origin.equals(origin)) continue;
            if (nanos - last.nanos < context.settings.intervalNanos() || unreplicated.size() >= MAX_UNREPLICATED) {
                nanos = last.nanos;
                unreplicated.removeLastOccurrence(last);
            }
            break;
        }
        unreplicated.addLast(new UnreplicatedWrite(origin, context.store.visibleVersion(origin), nanos));
    }

    /** A member that has just arrived is not known to have the writes that all earlier ones confirmed. */
    void onViewChanged() {
        for (Origin origin : context.localOrigins()) if (!context.view.isFull(upToDate(origin))) onLocalWrite(origin);
    }

    void onNewOrigins() {
        unreplicated.clear();
        running.forEach(watches::cancel);
    }

    private BitSet upToDate(Origin origin) {
        return acked.membersWith(origin, context.store.visibleVersion(origin));
    }

    void ask() {
        for (Origin origin : context.localOrigins())
            if (!context.view.isFull(upToDate(origin)))
                running.add(acked.ask(origin, context.store.visibleVersion(origin), new BitSet()));
    }

    /** Takes new acks into account. */
    void update() {
        if (lastReported == null && !isTracking()) return;
        for (UnreplicatedWrite oldest; (oldest = unreplicated.peekFirst()) != null && isReplicated(oldest); )
            unreplicated.pollFirst();
        running.removeIf(watch -> !watches.isRunning(watch));
        if (isTracking() && running.isEmpty() && !unreplicated.isEmpty())
            context.schedule(ReplicaContext.Timer.TRACK, context.nowNanos + context.settings.intervalNanos() / 4);
        Convergence current = convergence();
        boolean same = lastReported != null
                && lastReported.upToDate() == current.upToDate()
                && lastReported.members() == current.members()
                && (lastReported.lagNanos() == 0) == (current.lagNanos() == 0);
        // Nobody is asked once tracking has ended, so a listener that still waits needs an event to renew it.
        if (same && (isTracking() || current.lagNanos() == 0)) return;
        lastReported = isTracking() ? current : null;
        context.publish(new StateEvent.ConvergenceChanged(current));
    }

    private boolean isReplicated(UnreplicatedWrite write) {
        return context.view.isFull(acked.membersWith(write.origin, write.version));
    }

    Convergence convergence() {
        int members = context.view.size();
        for (UnreplicatedWrite write : unreplicated) {
            if (isReplicated(write)) continue;
            BitSet upToDate = upToDate(context.nodeStateOrigin);
            upToDate.and(upToDate(context.sharedOrigin));
            // Writes older than the first request were not tracked until then, so their age does not count.
            return new Convergence(
                    upToDate.cardinality(), members, Math.max(1, context.nowNanos - Math.max(write.nanos, sinceNanos)));
        }
        return new Convergence(members, members, 0);
    }
}
