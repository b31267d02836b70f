package dev.grapevine.state;

import dev.grapevine.core.CoverageProbe;
import dev.grapevine.core.Limit;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes {@link Checkpoint}s, and forgets them after {@code maxSeparation}, or sooner if they take too much memory. The
 * first live member does both. Each other waits its turn, and so acts only if those before it do not.
 */
final class Checkpointer {
    // So much later than maxSeparation is something forgotten at most. A choice against the writes of an idle cluster.
    private static final int CHECKPOINTS_PER_SEPARATION = 64;
    // A choice: a running cluster may be late with a checkpoint by an interval or two, but not by more.
    private static final int MAX_RUNNING_INTERVALS = 4;
    private static final int MEMORY_SHARE = 4; // of the limit for data, on top of it; a quarter of that for LwwDeletes
    private static final int MEMORY_SHARE_FOR_LAGGARDS = 2; // twice as much, while a member is catching up
    private static final int OBJECT_BYTES = 256; // of a retired origin's log, or of a delete that is an entry
    private static final int SHARE_FORGOTTEN_AT_ONCE = 8; // if memory is short. Counters take seconds to shrink
    // A choice: at most 400,000 deletes a second, with other inputs in between.
    private static final long BATCH_PAUSE_NANOS = 10_000_000;

    private final ReplicaContext context;
    private final Checkpoints checkpoints;
    private final HistoryGuard guard;
    private final Laggards laggards;
    private final LwwDeletes deletes;
    private final MajorityClock clock;
    private final SizeLimit limit;
    private final ArrayDeque<Passing> recent = new ArrayDeque<>();
    private long settled; // the newest checkpoint that every connected member has had the time to pass
    private long newest; // when this class last looked
    private long newestNanos;
    private long written; // the last one that this node wrote
    private long dueSinceNanos = Long.MAX_VALUE;
    private long shortenedNanos;
    private volatile boolean isShortOfMemory;

    private record Passing(long checkpoint, long nanos) {}

    Checkpointer(
            ReplicaContext context,
            HistoryGuard guard,
            Laggards laggards,
            LwwDeletes deletes,
            MajorityClock clock,
            SizeLimit limit) {
        this.context = context;
        this.guard = guard;
        this.laggards = laggards;
        this.deletes = deletes;
        this.clock = clock;
        this.limit = limit;
        checkpoints = context.store.checkpoints;
    }

    static long intervalNanos(StateSettings settings) {
        return Math.max(settings.maxSeparationNanos() / CHECKPOINTS_PER_SEPARATION, settings.collectNanos());
    }

    private long intervalNanos() {
        return intervalNanos(context.settings);
    }

    private long maxBytes() {
        return Math.min(
                limit.lowest().dataBytes() / MEMORY_SHARE, (long) context.limits.get(Limit.HISTORY_KIBIBYTES) << 10);
    }

    private long bytes() {
        return context.store.visible.usage.historyBytes() + (long) OBJECT_BYTES * checkpoints.retiredOrigins();
    }

    private boolean hasTooManyDeletes() {
        return deletes.size() > maxBytes() / MEMORY_SHARE / OBJECT_BYTES;
    }

    /** Returns whether memory may be why the horizon is more recent than {@code maxSeparation}. Thread-safe. */
    boolean isShortOfMemory() {
        return isShortOfMemory;
    }

    /** Makes sure that {@link #check} runs while there is anything to do. Called after every input. */
    void schedule() {
        if (checkpoints.newest() != newest) {
            newest = checkpoints.newest();
            newestNanos = context.nowNanos;
            recent.add(new Passing(newest, context.nowNanos));
            dueSinceNanos = Long.MAX_VALUE;
        }
        if (checkpoints.horizon().isNone()) return;
        long nanos = Math.min(intervalNanos(), context.settings.heartbeatNanos());
        if (hasTooManyDeletes() || dueSinceNanos != Long.MAX_VALUE) nanos = context.settings.collectNanos();
        context.schedule(ReplicaContext.Timer.CHECKPOINT, context.nowNanos + nanos);
    }

    void check() {
        while (!recent.isEmpty() && context.nowNanos - recent.element().nanos >= StateSettings.MIN_SEPARATION_NANOS)
            settled = recent.remove().checkpoint;
        isShortOfMemory = 2 * bytes() > maxBytes();
        long ownMillis = context.clock.wallMillis();
        boolean isDue = mustWrite(ownMillis)
                || nextHorizon(ownMillis) != null
                || !checkpoints.forgottenKeys().isEmpty();
        boolean isBehind = guard.isCatchingUp() || laggards.isBehindPeer();
        dueSinceNanos = isDue && !isBehind ? Math.min(dueSinceNanos, context.nowNanos) : Long.MAX_VALUE;
        int rank = written == newest && hasTooManyDeletes() ? 0 : context.view.selfIndex();
        if (dueSinceNanos > context.nowNanos - rank * context.settings.collectNanos()) return;
        long nowMillis = Math.min(clock.read(), Horizon.MAX_MILLIS);
        if (nowMillis == 0 || act(nowMillis) && hasTooManyDeletes())
            context.schedule(
                    ReplicaContext.Timer.CHECKPOINT,
                    context.nowNanos + (nowMillis == 0 ? context.settings.intervalNanos() / 2 : BATCH_PAUSE_NANOS));
    }

    /** Returns whether it has taken over any deletes. */
    private boolean act(long nowMillis) {
        if (nextHorizon(nowMillis) instanceof Checkpoint last) {
            if (Limit.HISTORY_KIBIBYTES.crossedIf(!isOld(last, nowMillis))) shortenedNanos = context.nowNanos;
            checkpoints.setHorizon(last.asHorizon());
        }
        remove(checkpoints.forgottenKeys());
        if (!mustWrite(nowMillis)) return false;
        PackedDeletes taken = deletes.oldest();
        if (taken.size() > 0 || isIntervalOver(nowMillis)) write(nowMillis, taken);
        return taken.size() > 0;
    }

    private boolean mustWrite(long nowMillis) {
        return hasTooManyDeletes() || isIntervalOver(nowMillis);
    }

    /**
     * An idle cluster writes them too, since they show when it was running. A node that may only be on its way to the others does not,
     * until it founds a cluster. Without them, that would pass for new however old it is.
     */
    private boolean isIntervalOver(long nowMillis) {
        boolean isOnItsWay = checkpoints.horizon().cluster() == 0
                ? context.isJoining || context.node().isAwaitingSeeds()
                : context.isJoining && guard.resumedMillis() != 0;
        if (isOnItsWay) return false;
        Checkpoint last = checkpoints.passed().get(newest);
        Horizon horizon = checkpoints.horizon();
        long lastMillis = last != null ? last.wallMillis() : Math.max(horizon.wallMillis(), horizon.foundedMillis());
        return nowMillis - Math.max(lastMillis, guard.resumedMillis()) >= intervalNanos() / 1_000_000
                || context.nowNanos - newestNanos >= intervalNanos()
                || deletes.longestWaitNanos() / 2 >= intervalNanos(); // the others may have collected it
    }

    /** After a stop of all members, the others get an interval to come back before their absence counts. */
    private boolean isOld(Checkpoint checkpoint, long nowMillis) {
        return guard.resumedMillis() == 0
                && nowMillis - checkpoint.wallMillis() >= context.settings.maxSeparationNanos() / 1_000_000;
    }

    /**
     * Returns the id of the last checkpoint since which the cluster has run for {@code maxSeparation}; 0 for none. A
     * long time without checkpoints was a stop of all members, or a step of their clocks.
     */
    private long lastOutlived(long nowMillis) {
        long leftMillis = context.settings.maxSeparationNanos() / 1_000_000;
        long laterMillis = nowMillis;
        for (Checkpoint checkpoint : checkpoints.passed().descendingMap().values()) {
            leftMillis -= Math.clamp(
                    laterMillis - checkpoint.wallMillis(), 0, MAX_RUNNING_INTERVALS * intervalNanos() / 1_000_000);
            if (leftMillis <= 0) return checkpoint.id();
            laterMillis = checkpoint.wallMillis();
        }
        return 0;
    }

    /** Returns the last checkpoint to forget now; null for none. */
    private @Nullable Checkpoint nextHorizon(long nowMillis) {
        if (laggards.exist() && bytes() <= limit.lowest().dataBytes() / MEMORY_SHARE_FOR_LAGGARDS) return null;
        List<Checkpoint> cuts =
                checkpoints.cuts().stream().filter(cut -> cut.id() <= settled).toList();
        boolean shortens = bytes() > maxBytes() && context.nowNanos - shortenedNanos >= context.settings.collectNanos();
        int count = shortens ? Math.ceilDiv(cuts.size(), SHARE_FORGOTTEN_AT_ONCE) : 0;
        long outlived = lastOutlived(nowMillis);
        int end = (int) cuts.stream().filter(cut -> cut.id() <= outlived).count();
        while (count < end && isOld(cuts.get(count), nowMillis)) count++;
        // A clock that was ahead must not hold back the checkpoints after its own.
        for (int i = count; i < end; i++)
            if (isOld(cuts.get(i), nowMillis) && cuts.get(count).wallMillis() > nowMillis) return cuts.get(i);
        return count == 0 ? null : cuts.get(count - 1);
    }

    private void write(long nowMillis, PackedDeletes taken) {
        guard.found();
        OriginLogRegistry logs = context.store.logs;
        Checkpoint next = new Checkpoint(
                Horizon.newId(Math.max(nowMillis, Horizon.millisOf(checkpoints.newest()) + 1), context.random),
                checkpoints.horizon().cluster(),
                nowMillis,
                checkpoints.heads(),
                unlisted(nowMillis),
                logs.vector(log -> log.isRetired() && !log.isArchived() ? log.complete : 0),
                logs.vector(log -> log.ended ? log.gapDigest() : 0),
                taken);
        if (next.parents().size() > 1) CoverageProbe.HISTORIES_MERGED.hit();
        if (taken.size() > 0) CoverageProbe.LWW_DELETE_PACKED.hit();
        context.store.put(context.sharedOrigin, next.key(), null, next.toValue(), 0);
        context.onLocalWrite(context.sharedOrigin);
        written = next.id();
    }

    /** Returns the versions that the newer half of the history does not list. Age or memory may soon end the older half. */
    private VersionVector unlisted(long nowMillis) {
        List<Long> ids = List.copyOf(checkpoints.passed().keySet());
        long halfMillis = Math.max(
                nowMillis - context.settings.maxSeparationNanos() / 2_000_000,
                ids.isEmpty() ? 0 : Horizon.millisOf(ids.get(ids.size() / 2)));
        return context.store.logs.vector(log -> {
            boolean isListed = log.complete <= log.checkpointed && Horizon.millisOf(log.checkpointedIn) >= halfMillis;
            return log.origin.shared() && !log.isRetired() && !isListed ? log.complete : 0;
        });
    }

    private void remove(Collection<StateKey> keys) {
        for (StateKey key : keys) context.store.remove(context.sharedOrigin, key, null);
        if (!keys.isEmpty()) context.onLocalWrite(context.sharedOrigin);
    }
}
