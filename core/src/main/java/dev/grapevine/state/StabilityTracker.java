package dev.grapevine.state;

import dev.grapevine.core.CoverageProbe;
import dev.grapevine.core.Limit;
import dev.grapevine.state.StateMessage.OriginVersion;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds the tombstones that all live members have seen (stability detection), and tells all to collect them. The first
 * member of the view does this; the others take over after staggered delays.
 */
final class StabilityTracker {
    private final ReplicaContext context;
    private final Outbox outbox;
    private final Watches watches;
    private final TombstoneCollector collector;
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
        if (collector.isEmpty()) return;
        long collectNanos = context.settings.collectNanos();
        context.timers.set(ReplicaContext.Timer.COLLECT, context.nowNanos + collectNanos);
        prune();
        int rank = context.view.selfIndex();
        long delayNanos = rank == 0 ? 0 : collectNanos * (2 + Math.min(rank, 16));
        if (context.nowNanos - garbageSinceNanos < delayNanos || watches.isRunning(watch) || collector.isSweeping())
            return;
        if (rank > 0) CoverageProbe.COLLECTION_TAKEN_OVER.hit();
        // The watch must fit a datagram.
        VersionVector target = collector.requiredVersions(context.limits.get(Limit.ORIGINS_PER_COLLECTION));
        if (target.size() > 0) watch = watches.start(target, 0, new BitSet(), this::onAcks);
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
