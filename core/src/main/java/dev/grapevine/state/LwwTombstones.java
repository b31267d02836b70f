package dev.grapevine.state;

import dev.grapevine.core.CoverageProbe;
import dev.grapevine.core.Limit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Expires deletes in LWW maps. Such a delete is first stored as a timestamped value, so that it wins against older concurrent
 * writes. After ten minutes, unless a member is failed, or when there are too many, a node converts them to ordinary
 * tombstones, which are soon collected; {@link CollectedDeletes} then takes over. Any node may do this; each waits for a
 * different time, so that usually only one does. The deletes that expired values leave ({@link Expiry}) end in the same way.
 */
final class LwwTombstones {
    static final long GRACE_NANOS = 600_000_000_000L; // the bound of the guarantee members-converge
    // For the writes of a member that has returned: above the 35 s that the guarantees allow them.
    static final long CATCH_UP_NANOS = 60_000_000_000L;
    // A choice: at most 100,000 deletes a second, with other inputs in between.
    private static final long BATCH_PAUSE_NANOS = 10_000_000;

    private final ReplicaContext context;
    private final LinkedHashMap<StateKey, Long> deletedAtNanos =
            new LinkedHashMap<>(); // when each delete arrived, oldest first
    private final long graceNanos;
    private final int maxTombstones;
    private final int batchSize;
    private long allLiveSinceNanos;
    private boolean allLive = true;
    private boolean isFirst = true; // of the live members

    LwwTombstones(ReplicaContext context) {
        this.context = context;
        maxTombstones = context.limits.get(Limit.TOMBSTONES);
        batchSize = context.limits.get(Limit.TOMBSTONES_PER_BATCH);
        graceNanos = GRACE_NANOS + Math.floorMod(context.nodeStateOrigin.hash(), GRACE_NANOS);
        context.store.forEach((key, entry) -> onReplaced(key, Entry.ABSENT, entry));
    }

    void onReplaced(StateKey key, Entry before, Entry after) {
        boolean wasDelete = !deletedAtNanos.isEmpty() && deletedAtNanos.remove(key) != null;
        if (wasDelete && after.isTombstone() && Namespaces.isLww(key))
            context.store.collectedDeletes.add(key, before.latest().timestamp());
        if (after.isTombstone() || !after.latest().value().isDelete()) return;
        if (!key.isShared() && !key.owner().equals(context.nodeStateOrigin.node())) return;
        // An old delete does not wait again on a new member, or short-lived members would pass it on for ever.
        long deletedMillis =
                Math.max(after.latest().timestamp() >>> 16, after.latest().deadlineMillis());
        boolean isOld = context.clock.wallMillis() - deletedMillis > graceNanos / 1_000_000;
        if (isOld) deletedAtNanos.putFirst(key, context.nowNanos - graceNanos + CATCH_UP_NANOS);
        else deletedAtNanos.put(key, context.nowNanos);
        if (isOld || excess() > 0 || !context.timers.isSet(ReplicaContext.Timer.EXPIRE_LWW_TOMBSTONES)) setTimer();
    }

    /** A failed member may bring back a write from before a delete. One that is gone for good is not waited for. */
    void onMembersChanged() {
        if (!allLive) allLiveSinceNanos = context.nowNanos;
        allLive = context.members.allLive();
        isFirst = context.members.isFirstLive(context.nodeStateOrigin.node());
        if (excess() > 0) setTimer();
    }

    private int excess() {
        int spare = isFirst ? 0 : Math.ceilDiv(maxTombstones, 4); // so that the first member usually acts alone
        return deletedAtNanos.size() - maxTombstones - spare;
    }

    /** Returns whether the grace period since {@code sinceNanos} is over, and no member can still hold unreplicated updates. */
    boolean isGraceOver(long sinceNanos) {
        return allLive && (!context.isJoining || context.isColdStart) && graceEndNanos(sinceNanos) <= context.nowNanos;
    }

    private long graceEndNanos(long sinceNanos) {
        return Math.max(sinceNanos + graceNanos, allLiveSinceNanos + CATCH_UP_NANOS);
    }

    /** Returns when to convert a delete. The same ones are overdue on all members after an outage, so they take turns. */
    private long conversionNanos(long sinceNanos) {
        long turnNanos = allLiveSinceNanos + CATCH_UP_NANOS + (isFirst ? 0 : graceNanos - GRACE_NANOS);
        return Math.max(graceEndNanos(sinceNanos), turnNanos);
    }

    private void setTimer() {
        long nextRoundNanos = context.nowNanos + context.settings.intervalNanos();
        long dueNanos = Math.max(
                nextRoundNanos, conversionNanos(deletedAtNanos.firstEntry().getValue()));
        int excess = excess();
        if (excess > 0) dueNanos = excess > batchSize ? context.nowNanos + BATCH_PAUSE_NANOS : nextRoundNanos;
        // Never later than it is already, or a steady stream of deletes would postpone it for ever.
        ReplicaContext.Timer timer = ReplicaContext.Timer.EXPIRE_LWW_TOMBSTONES;
        context.timers.set(timer, Math.min(dueNanos, context.timers.deadlineNanos(timer)));
    }

    /** Converts the expired deletes to ordinary tombstones. */
    void expire() {
        List<StateKey> expired = new ArrayList<>();
        int excess = excess();
        for (Map.Entry<StateKey, Long> entry : deletedAtNanos.entrySet()) {
            boolean isDue = isGraceOver(entry.getValue()) && conversionNanos(entry.getValue()) <= context.nowNanos;
            if (!isDue && expired.size() >= excess) break;
            if (Limit.TOMBSTONES_PER_BATCH.crossedIf(expired.size() == batchSize)) break;
            Limit.TOMBSTONES.crossedIf(!isDue);
            expired.add(entry.getKey());
        }
        for (StateKey key : expired) {
            Origin origin = context.originFor(key);
            CoverageProbe.LWW_DELETE_EXPIRED.hit();
            context.store.remove(origin, key, null);
            context.onLocalWrite(origin);
        }
        if (!deletedAtNanos.isEmpty()) setTimer();
    }
}
