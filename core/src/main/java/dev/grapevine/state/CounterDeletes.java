package dev.grapevine.state;

import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Remembers which runs of a counter the application has deleted, as deletes in a hidden LWW map. Members that are apart may
 * meanwhile fold those runs into an older entry which the deleting member lacks, or other runs into an entry which it has deleted. In
 * both cases, a line counts unless its run is named here.
 */
final class CounterDeletes {
    private static final String COUNTERS = Namespaces.lwwMap("grapevine/deleted-counters");
    private static final String RUNS = Namespaces.lwwMap("grapevine/deleted-runs");

    private CounterDeletes() {}

    private static StateKey keyOf(long run) {
        return StateKey.shared(RUNS, Long.toString(run, Character.MAX_RADIX));
    }

    /**
     * Names every run of a counter that this node knows of, also from a tombstone or a line, whether it counts now or not.
     *
     * @return the version of the last write; 0 if there was none
     */
    static long add(String namespace, ReplicaContext context) {
        Set<Long> runs = new TreeSet<>();
        Namespaces.forEachEntry(context.store, namespace, (key, entry) -> {
            if (CounterRun.idOf(key) >= 0) runs.add(CounterRun.idOf(key));
            CounterRun run = CounterRun.of(key, entry);
            if (run != null && run.ledger() != null) runs.addAll(run.ledger().runs());
        });
        // Not again what this process has named. Another's name may never reach the rest.
        runs.removeIf(run -> isNamedByThisProcess(run, context));
        if (runs.isEmpty()) return 0;
        long timestamp = context.clock.next(0);
        for (long run : runs) context.store.put(context.sharedOrigin, keyOf(run), null, Value.DELETED, timestamp);
        return context.store.put(
                context.sharedOrigin, StateKey.shared(COUNTERS, namespace), null, Value.DELETED, timestamp);
    }

    static boolean isNamedByThisProcess(long run, ReplicaContext context) {
        return context.store.entryOf(keyOf(run)).hasValueOf(context.sharedOrigin);
    }

    /** Returns the namespace of the counter whose delete this key records; null for any other key. */
    static @Nullable String counterOf(StateKey key) {
        return key.namespace().equals(COUNTERS) ? key.name() : null;
    }

    static boolean hasCounter(String namespace, StateStore store) {
        return has(StateKey.shared(COUNTERS, namespace), store);
    }

    static boolean hasRun(long run, StateStore store) {
        return has(keyOf(run), store);
    }

    private static boolean has(StateKey key, StateStore store) {
        return !store.entryOf(key).isTombstone() || store.checkpoints.deletedSince(key, 1) != 0;
    }
}
