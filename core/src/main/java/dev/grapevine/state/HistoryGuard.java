package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.core.CoverageProbe;
import dev.grapevine.core.Limit;
import dev.grapevine.internal.Invariant;
import dev.grapevine.state.RetiredOrigins.Position;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Keeps state that is older than the remembered history ({@link RetiredOrigins}) out of the cluster. Every message carries
 * its sender's position, and one from before the horizon is dropped. A replica that finds itself there sets aside all
 * origins that may have been forgotten, with its progress on them, and fetches the state as a new node does. So it neither
 * revives a value nor deletes one.
 */
final class HistoryGuard {
    // The horizon advances no faster, so that many members that end at once do not outdate one that is briefly away.
    // A choice: 400 steps give it 13 minutes.
    private static final long NANOS_PER_STEP = 2_000_000_000L;
    // A choice: time for an application to name its seeds, and for the join.
    private static final long STARTUP_NANOS = 10_000_000_000L;
    // Members see a retirement up to log2 N rounds apart; this covers a thousand.
    private static final int LAG_INTERVALS = 10;

    private final ReplicaContext context;
    private final OriginLogRegistry logs;
    private final Outbox outbox;
    private final FullReconciliation reconciliation;
    private final ReplicationWaits waits;
    private final Runnable newGeneration;
    private final int window;

    private @Nullable Position awaitsGeneration; // the position to skip to then
    private long startedNanos;
    private long steppedNanos;
    private long steppedHorizon;
    private long wantedProgress;
    private long wantedSinceNanos;

    HistoryGuard(
            ReplicaContext context,
            Outbox outbox,
            FullReconciliation reconciliation,
            ReplicationWaits waits,
            Runnable newGeneration) {
        this.context = context;
        this.outbox = outbox;
        this.reconciliation = reconciliation;
        this.waits = waits;
        this.newGeneration = newGeneration;
        logs = context.store.logs;
        window = context.limits.get(Limit.RETIRED_ORIGINS);
    }

    void onStart() {
        startedNanos = context.nowNanos;
        steppedNanos = context.nowNanos;
    }

    /** Notes a suspend, during which the monotonic clock stood still. */
    void onClockJumped(long nanos) {
        startedNanos -= nanos;
    }

    /** Returns whether to handle a message of a peer at this position. */
    boolean admits(Address from, Position peer, StateMessage message) {
        Position own = logs.position();
        boolean isOutdated = peer.count() < own.horizon();
        if (isOutdated || message instanceof StateMessage.Summary && peer.progress() < own.progress())
            outbox.sendDigest(from, List.of()); // any message tells it this node's position
        if (isOutdated) return false;
        if (own.count() < peer.horizon()) {
            if (!context.members.livePeers().contains(from)) return false;
            OriginLog ownLog = logs.get(context.sharedOrigin);
            if (ownLog != null && mayBeForgotten(ownLog, peer)) {
                CoverageProbe.OWN_WRITES_SET_ASIDE.hit();
                awaitsGeneration = peer; // or this process would use its versions again
                newGeneration.run();
                return false;
            }
            skipTo(peer);
        }
        logs.retired = logs.retired.withHorizon(peer.horizon(), peer.horizonMillis(), context.limits);
        if (peer.progress() > logs.position().progress()) catchUp(from, peer);
        return true;
    }

    private void catchUp(Address from, Position peer) {
        if (wantedProgress <= logs.position().progress()) {
            wantedProgress = peer.progress();
            wantedSinceNanos = context.nowNanos;
        }
        if (logs.position().isPartial()
                || context.nowNanos - startedNanos < STARTUP_NANOS
                || context.nowNanos - wantedSinceNanos >= LAG_INTERVALS * context.settings.intervalNanos())
            reconciliation.start(from);
    }

    /** Must precede the renumbering of this node's writes. */
    void beforeNewGeneration() {
        if (awaitsGeneration == null) return;
        skipTo(awaitsGeneration);
        waits.onSetAside(context.sharedOrigin);
        awaitsGeneration = null;
    }

    private boolean mayBeForgotten(OriginLog log, Position peer) {
        // A new process is younger than the horizon, whatever the wall clocks say.
        if (log.origin.equals(context.sharedOrigin) && context.nowNanos - startedNanos < window * NANOS_PER_STEP)
            return false;
        return log.origin.shared() && log.startedMillis <= peer.horizonMillis();
    }

    private void skipTo(Position peer) {
        long missed = peer.count() - logs.position().count();
        reconciliation.abort();
        Map<StateKey, Entry> dropped = context.store.forget(log -> mayBeForgotten(log, peer));
        logs.retired = RetiredOrigins.emptyAt(peer);
        if (dropped.isEmpty()) return;
        CoverageProbe.STATE_SET_ASIDE.hit();
        String reason = "this node was away while " + missed + " writers came and went";
        context.publish(new StateEvent.SetAside(dropped, reason, context.nowNanos));
    }

    /**
     * Counts new retirements, and advances the horizon. A node that may be apart from the cluster does neither: restarts
     * behind a partition must not make its state look recent, or that of the cluster old.
     */
    void update(boolean isTick) {
        long from = Math.max(logs.position().horizon(), -window); // a history starts with the default window
        if (logs.position().count() - window <= from) {
            steppedNanos = context.nowNanos;
            if (!logs.hasNewRetirements()) return;
        }
        boolean mayGetSeeds = isTick && context.view.size() == 1 && context.nowNanos - startedNanos < STARTUP_NANOS;
        if (mayGetSeeds || context.isJoining || context.view.size() < context.members.minLive()) return;
        logs.recordRetirements(context.clock.wallMillis());
        long steps = (context.nowNanos - steppedNanos) / NANOS_PER_STEP;
        if (logs.position().horizon() != steppedHorizon) steps = 0; // a peer has taken them
        else if (steps == 0) return;
        long horizon = Math.min(from + steps, logs.position().count() - window);
        Limit.RETIRED_ORIGINS.crossedIf(horizon > Math.max(0, from));
        Invariant.check(horizon <= logs.position().count() - window, "the horizon stays a window behind");
        logs.retired = logs.retired.withHorizon(horizon, 0, context.limits);
        steppedHorizon = logs.position().horizon();
        steppedNanos = context.nowNanos;
    }
}
