package dev.grapevine.state;

import dev.grapevine.core.CoverageProbe;
import dev.grapevine.core.Limit;
import dev.grapevine.state.StateMessage.OriginVersion;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds the tombstones that all live members have seen (stability detection), and tells all to collect them. The first
 * member of the view does this; the others take over after staggered delays.
 *
 * <p>A live member may never ack, as when its heap is too small. So each node collects by itself what it has held for {@link
 * #MAX_WAIT_NANOS}. That is safe: a member that has missed a tombstone needs a {@link FullReconciliation}, as after a failure.
 */
final class StabilityTracker {
    // A choice between the memory for tombstones and the full reconciliations of members that lag. With the delay of
    // the
    // samples it stays within the 40 s of the guarantee tombstones-are-collected.
    private static final long MAX_WAIT_NANOS = 25_000_000_000L;
    private static final long SAMPLE_SPACING_NANOS = MAX_WAIT_NANOS / 5;

    /** The versions that this node had completed at some time. */
    private record Sample(long atNanos, VersionVector completed) {}

    private final ReplicaContext context;
    private final Outbox outbox;
    private final Watches watches;
    private final TombstoneCollector collector;
    private final ArrayDeque<Sample> samples = new ArrayDeque<>(0); // oldest first
    private long garbageSinceNanos;
    private Watches.@Nullable Watch watch;

    StabilityTracker(ReplicaContext context, Outbox outbox, Watches watches) {
        this.context = context;
        this.outbox = outbox;
        this.watches = watches;
        collector = context.store.collector;
    }

    /** Makes sure that {@link #check} runs while there is anything to collect. */
    void schedule() {
        if (collector.isEmpty() || context.timers.isSet(ReplicaContext.Timer.COLLECT)) return;
        garbageSinceNanos = context.nowNanos;
        long collectNanos = context.settings.collectNanos();
        long phaseNanos = collectNanos / context.view.size() * context.view.selfIndex();
        context.timers.set(ReplicaContext.Timer.COLLECT, context.nowNanos + collectNanos + phaseNanos);
    }

    void check() {
        // A watch on node state that has since been dropped can never complete.
        if (collector.isEmpty() || watch != null && known(watch.target).size() < watch.target.size())
            watches.cancel(watch);
        if (collector.isEmpty()) {
            samples.clear();
            return;
        }
        long collectNanos = context.settings.collectNanos();
        context.timers.set(ReplicaContext.Timer.COLLECT, context.nowNanos + collectNanos);
        prune();
        collectOverdue();
        int rank = context.view.selfIndex();
        long delayNanos = rank == 0 ? 0 : collectNanos * (2 + Math.min(rank, 16));
        if (context.nowNanos - garbageSinceNanos < delayNanos || watches.isRunning(watch) || collector.isSweeping())
            return;
        if (rank > 0) CoverageProbe.COLLECTION_TAKEN_OVER.hit();
        // The watch must fit a datagram.
        VersionVector target = collector.requiredVersions(context.limits.get(Limit.ORIGINS_PER_COLLECTION));
        if (target.size() > 0) watch = watches.start(target, 0, new BitSet(), this::onAcks);
    }

    private void collectOverdue() {
        if (collector.isSweeping()) return;
        if (samples.isEmpty() || context.nowNanos - samples.getLast().atNanos >= SAMPLE_SPACING_NANOS)
            samples.add(new Sample(context.nowNanos, context.store.logs.vector(log -> log.complete)));
        Sample overdue = null;
        while (context.nowNanos - samples.getFirst().atNanos >= MAX_WAIT_NANOS) overdue = samples.remove();
        if (overdue != null) onCollected(collector.collect(overdue.completed));
    }

    private void onAcks(BitSet acks) {
        if (watch == null || !context.view.isFull(acks)) return;
        var stable = new StateMessage.Stable(context.view.hash(), watch.target);
        outbox.broadcast(StateMessage.Encoded.of(stable));
        onStable(stable);
    }

    void onStable(StateMessage.Stable stable) {
        if (stable.view() == context.view.hash()) onCollected(collector.collect(known(stable.versions())));
    }

    private VersionVector known(List<OriginVersion> versions) {
        VersionVector vector = VersionVector.EMPTY;
        for (OriginVersion version : versions) {
            OriginLog log = context.store.logs.get(version.origin());
            if (log != null) vector = vector.with(log.origin, version.version());
        }
        return vector;
    }

    /** Prunes overlong version vectors, whether or not all members have seen them. */
    void prune() {
        onCollected(collector.pruneLongVectors(context.members::hasEnded));
    }

    void continueSweep() {
        onCollected(collector.step());
    }

    private void onCollected(int count) {
        // Others' rounds do not cover what only this node has, such as the unpruned vectors on its disk.
        if (count > 0 && collector.pollProgress()) garbageSinceNanos = context.nowNanos;
        if (collector.isSweeping()) context.schedule(ReplicaContext.Timer.SWEEP, context.nowNanos);
    }
}
