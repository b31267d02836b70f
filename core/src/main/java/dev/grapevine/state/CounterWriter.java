package dev.grapevine.state;

import dev.grapevine.core.CoverageProbe;
import dev.grapevine.core.Limit;
import dev.grapevine.state.StateCommand.Increment;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;

/** Applies this node's changes of counters, each to the {@linkplain CounterRun run} that it has open. */
final class CounterWriter {
    // About the time that others need to declare a paused member failed and to agree on a fold.
    private static final long LONG_PAUSE_NANOS = 10_000_000_000L;

    private final ReplicaContext context;
    private final StateStore store;
    private final Quotas quotas;
    private final int maxCached;
    // The run that was last written, by namespace. Finding it otherwise reads those of all members.
    private final LinkedHashMap<String, StateKey> cached = new LinkedHashMap<>();
    private VersionVector ended = VersionVector.EMPTY;
    private boolean isInMinority;

    CounterWriter(ReplicaContext context, Quotas quotas) {
        this.context = context;
        this.quotas = quotas;
        store = context.store;
        maxCached = context.limits.get(Limit.CACHED_COUNTERS);
    }

    void onReplaced(StateKey key, Entry after) {
        if (!CounterRun.isPlain(after)) cached.remove(key.namespace());
    }

    void onMembersChanged() {
        boolean wasInMinority = isInMinority;
        isInMinority = context.members.aliveCount() < context.members.minLive();
        if (isInMinority && !wasInMinority) endRuns();
    }

    /** Ends the open runs, because this node is or was cut off. The others may fold or delete those, but cannot touch the next ones. */
    private void endRuns() {
        long version = store.visibleVersion(context.sharedOrigin);
        if (version > 0) CoverageProbe.COUNTER_RUNS_ENDED.hit();
        if (version > 0) ended = VersionVector.of(context.sharedOrigin, version);
    }

    void onResume(long pauseNanos) {
        if (pauseNanos >= LONG_PAUSE_NANOS) endRuns();
    }

    /** @param isAccepted whether the quota was checked already */
    LocalWrite add(Increment increment, boolean isAccepted, long ageMillis) {
        String namespace = Namespaces.counter(increment.counter());
        StateKey lastKey = cached.get(namespace);
        CounterRun last = lastKey == null ? null : CounterRun.of(lastKey, store.entryOf(lastKey));
        if (last != null && isOwn(last) && takes(last.deadlineMillis(), increment)) return append(last, increment);

        long timestamp = Math.max(1, context.clock.wallMillis());
        long deadline = increment.timeToLiveMillis() == 0
                ? 0
                : context.clock.wallMillis() - ageMillis + increment.timeToLiveMillis();
        for (CounterState view : CounterState.of(CounterState.entries(store, namespace))) {
            if (!view.isLive() || !takes(view.deadlineMillis, increment)) continue;
            for (CounterRun run : view.open.reversed()) if (isOwn(run)) return append(run, increment);
            timestamp = Math.max(timestamp, view.nextTimestamp());
            deadline = view.deadlineMillis;
        }
        Origin origin = context.sharedOrigin;
        StateKey key = CounterRun.newKey(namespace, timestamp, origin, store);
        Value value = CounterRun.firstValue(increment.delta());
        if (!isAccepted) quotas.require(key, StateUsage.bytes(key, value.size(), deadline != 0));
        return new LocalWrite(key, origin, store.put(origin, key, null, value, 0, deadline));
    }

    private boolean isOwn(CounterRun run) {
        Sibling first = run.first();
        return first != null
                && first.isLive()
                && first.origin().equals(context.sharedOrigin)
                && !first.isCoveredBy(ended);
    }

    /** Returns whether a change belongs to the runs with this deadline. A clock that was ahead must not prolong later changes. */
    private boolean takes(long deadlineMillis, Increment increment) {
        if (increment.timeToLiveMillis() == 0) return deadlineMillis == 0;
        long remainingMillis = deadlineMillis - context.clock.wallMillis();
        return remainingMillis > 0 && remainingMillis <= increment.timeToLiveMillis();
    }

    private LocalWrite append(CounterRun run, Increment increment) {
        assert isOwn(run) : "a process adds only to its own open run";
        cached.put(run.key().namespace(), run.key());
        if (Limit.CACHED_COUNTERS.crossedIf(cached.size() > maxCached)) cached.pollFirstEntry();
        return new LocalWrite(
                run.key(),
                context.sharedOrigin,
                run.write(store, context.sharedOrigin, run.valueAfter(increment.delta())));
    }

    /** Deletes all entries in the collection of this key. */
    LocalWrite delete(StateKey counter) {
        List<StateKey> keys = new ArrayList<>();
        Namespaces.forEachEntry(store, counter.namespace(), (key, entry) -> {
            if (!isOwnTombstone(key, entry)) keys.add(key);
        });
        long version = CounterDeletes.add(counter.namespace(), context);
        for (StateKey key : keys) version = store.removeOrRepeat(context.sharedOrigin, key, null);
        return new LocalWrite(counter, context.sharedOrigin, version);
    }

    /** This process is also in the vector of a run that it has only written. Its delete would have named that run. */
    private boolean isOwnTombstone(StateKey key, Entry entry) {
        long run = CounterRun.idOf(key);
        return entry.isTombstone()
                && entry.context().get(context.sharedOrigin) != 0
                && (run < 0 || CounterDeletes.isNamedByThisProcess(run, context));
    }
}
