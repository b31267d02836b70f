package dev.grapevine.state;

import java.util.Set;
import java.util.TreeSet;

/**
 * Folds this node's old runs of the counters that it changes (see {@link CounterState}). That is safe only if no member
 * has totals that this node lacks. So it waits until all members are live and have confirmed that they hold the same
 * totals of ended processes. A run's key is deleted in a later round, when all members have the base that includes it.
 */
final class CounterCompactor {
    private static final int FIRST_CHECK_INTERVALS = 5; // lets a restarted node fetch its earlier runs

    private final StateReplica replica;
    private final StateStore store;
    private final StabilityTracker stability;
    private final Set<StateKey> bases = new TreeSet<>(); // of the counters that this process has changed
    private long proposedHash;

    CounterCompactor(StateReplica replica, StabilityTracker stability) {
        this.replica = replica;
        this.stability = stability;
        store = replica.store;
    }

    void onIncrement(StateKey base) {
        if (bases.add(base) && bases.size() == 1) schedule(FIRST_CHECK_INTERVALS * replica.settings.intervalNanos());
    }

    private void schedule(long delayNanos) {
        replica.timers.set(StateReplica.Timer.COMPACT, replica.nowNanos + delayNanos);
    }

    /** Returns what members compare; 0 while this node knows that it cannot reach all of them. */
    long hash() {
        if (!replica.members.allLive() || replica.isJoining) return 0;
        return CounterState.hashOfEnded(store, replica.members::hasEnded);
    }

    /** Asks all members to agree if there is something to fold. */
    void check() {
        boolean isNeeded = bases.stream().anyMatch(base -> CounterState.needsCompaction(store, base));
        proposedHash = isNeeded ? hash() : 0;
        stability.proposeAgreement(proposedHash);
        schedule(proposedHash == 0 ? replica.settings.heartbeatNanos() : replica.settings.collectNanos());
    }

    /** Handles the agreement of all members, which also have this node's earlier writes. */
    void onAgreed() {
        if (hash() != proposedHash) return;
        Origin origin = replica.sharedOrigin;
        for (StateKey base : bases) {
            for (StateKey run : CounterState.foldedRuns(store, base)) store.remove(origin, run, null);
            byte[] folded = CounterState.fold(store, base, replica.nodeStateOrigin.runId());
            if (folded != null) store.put(origin, base, null, Value.of(folded), 0);
        }
        replica.onLocalWrite(origin);
    }
}
