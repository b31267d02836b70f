package dev.grapevine.state;

import java.util.BitSet;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Folds this node's old runs of the counters that it changes (see {@link CounterState}). That is safe only if no member
 * has totals that this node lacks. So it waits until all members are live and have confirmed that they hold the same
 * totals of ended processes. A run's key is deleted in a later round, when all members have the base that includes it.
 */
final class CounterCompactor {
    private static final int FIRST_CHECK_INTERVALS = 5; // lets a restarted node fetch its earlier runs

    private final ReplicaContext context;
    private final StateStore store;
    private final Watches watches;
    private final Set<StateKey> bases = new TreeSet<>(); // of the counters that this process has changed
    private long proposedHash;
    private Watches.@Nullable Watch watch;
    private long nextCompareNanos;

    CounterCompactor(ReplicaContext context, Watches watches) {
        this.context = context;
        this.watches = watches;
        store = context.store;
    }

    void onIncrement(StateKey base) {
        if (bases.add(base) && bases.size() == 1) schedule(FIRST_CHECK_INTERVALS * context.settings.intervalNanos());
    }

    private void schedule(long delayNanos) {
        context.timers.set(ReplicaContext.Timer.COMPACT, context.nowNanos + delayNanos);
    }

    /** Returns what members compare; 0 while this node knows that it cannot reach all of them. */
    private long hash() {
        if (!context.members.allLive() || context.isJoining) return 0;
        return CounterState.hashOfEnded(store, context.members::hasEnded);
    }

    /** Returns whether this node has that hash. It visits all counters, so at most once an interval; the proposer retries. */
    boolean agrees(long hash) {
        if (context.nowNanos < nextCompareNanos) return false;
        nextCompareNanos = context.nowNanos + context.settings.intervalNanos();
        return hash() == hash;
    }

    /** Asks all members to agree if there is something to fold. */
    void check() {
        boolean isNeeded = bases.stream().anyMatch(base -> CounterState.needsCompaction(store, base));
        proposedHash = isNeeded ? hash() : 0;
        if (watch != null && watch.agreement != proposedHash) watches.cancel(watch);
        long version = store.visibleVersion(context.sharedOrigin);
        if (proposedHash != 0 && version > 0 && !watches.isRunning(watch))
            watch = watches.start(VersionVector.of(context.sharedOrigin, version), proposedHash, new BitSet(), acks -> {
                if (context.view.isFull(acks)) onAgreed();
            });
        schedule(proposedHash == 0 ? context.settings.heartbeatNanos() : context.settings.collectNanos());
    }

    /** Handles the agreement of all members, which also have this node's earlier writes. */
    private void onAgreed() {
        if (hash() != proposedHash) return;
        Origin origin = context.sharedOrigin;
        for (StateKey base : bases) {
            for (StateKey run : CounterState.foldedRuns(store, base)) store.remove(origin, run, null);
            byte[] folded = CounterState.fold(store, base, context.nodeStateOrigin.runId());
            if (folded != null) store.put(origin, base, null, Value.of(folded), 0);
        }
        context.onLocalWrite(origin);
    }
}
