package dev.grapevine.state;

import dev.grapevine.core.CoverageProbe;
import dev.grapevine.core.Limit;
import dev.grapevine.core.Limits;
import dev.grapevine.internal.Invariant;
import dev.grapevine.wire.Hash;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The PN-counter CRDT. A counter is a collection of {@linkplain CounterRun runs}, and its value is their sum. Runs that have ended
 * are folded into a {@link CounterLedger} in the entry of the oldest, and then deleted.
 *
 * <p>An instance is a view of the runs that have one deadline, or none.
 */
public final class CounterState {
    /** Maximum magnitude of one increment. */
    public static final long MAX_DELTA = 1L << 40;

    /** The least number of ended runs that are folded at once. */
    private static final int RUNS_PER_FOLD = 4;

    /** A step of compaction: entries to delete, and perhaps a new ledger for the entry of {@code base}. */
    record Compaction(List<StateKey> deleted, @Nullable CounterRun base, CounterLedger ledger) {
        boolean isEmpty() {
            return deleted.isEmpty() && base == null;
        }

        long hash() {
            long hash = Hash.join(ledger.hash(), base == null ? 0 : base.key().hash());
            for (StateKey key : deleted) hash = Hash.join(hash, key.hash());
            return hash;
        }
    }

    final long deadlineMillis;
    final List<CounterRun> open = new ArrayList<>(); // oldest first, as are the other lists
    private final List<CounterRun> folded = new ArrayList<>();
    private final List<CounterRun> late = new ArrayList<>(); // below the watermark: stale copies, or never folded
    private final List<CounterRun> revived = new ArrayList<>(); // by a write that was concurrent with their delete
    private final CounterLedger ledger = new CounterLedger(); // the join of all that is known of the folded runs
    private @Nullable CounterRun base; // the oldest, so that no two members fold two entries into each other

    private CounterState(long deadlineMillis, List<CounterRun> runs) {
        this.deadlineMillis = deadlineMillis;
        runs.sort(Comparator.comparingLong(CounterRun::timestamp).thenComparing(CounterRun::key));
        for (CounterRun run : runs)
            if (run.ledger() != null && (run.first() != null || ledger.lists(run.id()))) ledger.join(run.ledger());
        for (CounterRun run : runs) {
            boolean isAbove = run.timestamp() > ledger.watermark();
            if (base == null && run.first() != null && (isAbove || run.ledger() != null)) base = run;
            if (ledger.lists(run.id()) || run.first() != null && run.ledger() != null) folded.add(run);
            else if (run.first() == null) revived.add(run);
            else (isAbove ? open : late).add(run);
        }
        for (CounterRun run : folded) ledger.add(run.id(), run.timestamp(), run.totals());
        Invariant.check(
                open.size() + folded.size() + late.size() + revived.size() == runs.size(),
                "each run of a counter counts in one way");
    }

    static int runsPerFold(Limits limits) {
        return Math.min(RUNS_PER_FOLD, limits.get(Limit.COUNTER_RUNS));
    }

    /** Returns a counter's entries, without tombstones. */
    static Map<StateKey, Entry> entries(StateStore store, String namespace) {
        Map<StateKey, Entry> entries = new LinkedHashMap<>();
        Namespaces.forEachEntry(store, namespace, (key, entry) -> {
            if (!entry.isTombstone()) entries.put(key, entry);
        });
        return entries;
    }

    /** Returns one view for each deadline, ascending. */
    static List<CounterState> of(Map<StateKey, Entry> entries) {
        Map<Long, List<CounterRun>> byDeadline = new TreeMap<>();
        entries.forEach((key, entry) -> {
            CounterRun run = CounterRun.of(key, entry);
            if (run != null)
                byDeadline
                        .computeIfAbsent(run.deadlineMillis(), absent -> new ArrayList<>())
                        .add(run);
        });
        List<CounterState> views = new ArrayList<>();
        byDeadline.forEach((deadline, runs) -> views.add(new CounterState(deadline, runs)));
        return views;
    }

    /** Returns the counter's value in this store; 0 if there is none. Any thread may call this. */
    public static long value(StateStore store, String counter) {
        long value = 0;
        for (long part : valuesByDeadline(store, counter).values()) value += part;
        return value;
    }

    /** Returns the parts of {@link #value} by when they expire; 0 stands for never. */
    public static Map<Long, Long> valuesByDeadline(StateStore store, String counter) {
        String namespace = Namespaces.counter(counter);
        Map<StateKey, Entry> entries = entries(store, namespace);
        // Runs may have been folded and deleted after their base was visited, so all are read again.
        entries.putAll(entries(store, namespace));
        return valuesByDeadline(entries);
    }

    /** Like {@link #valuesByDeadline(StateStore, String)}, for these entries of one counter. */
    public static Map<Long, Long> valuesByDeadline(Map<StateKey, Entry> entries) {
        Map<Long, Long> values = new TreeMap<>();
        for (CounterState view : of(entries)) {
            if (!view.isLive()) continue;
            long value = view.ledger.value();
            for (CounterRun run : view.open) value += run.totals().value();
            values.put(view.deadlineMillis, value);
        }
        return values;
    }

    /** Returns whether the runs are neither deleted nor expired. */
    boolean isLive() {
        return base != null && Objects.requireNonNull(base.first()).isLive();
    }

    /** Returns a timestamp above that of every run. */
    long nextTimestamp() {
        return Math.min(
                CounterRun.MAX_TIMESTAMP,
                1
                        + Math.max(
                                ledger.lastTimestamp(),
                                open.isEmpty() ? 0 : open.getLast().timestamp()));
    }

    /**
     * Returns the next step, which is safe only if all live members arrive at the same. Then each has the ledger that replaces the
     * deleted entries, and none has more of a run that moves to the sum. And a late run was never folded, or they would have deleted it.
     *
     * @param isRunning whether the process of an origin is live
     * @param allLive whether no member is listed as failed
     */
    Compaction compact(Predicate<Origin> isRunning, boolean allLive, Limits limits) {
        CounterLedger stored = base == null || base.ledger() == null ? new CounterLedger() : base.ledger();
        boolean isStored = ledger.isSameAs(stored);
        List<CounterRun> deleted = new ArrayList<>(revived);
        if (isStored) deleted.addAll(folded);
        deleted.remove(base);
        List<StateKey> deletedKeys = deleted.stream().map(CounterRun::key).toList();
        List<CounterRun> ended = ended(isRunning);
        // A failed member may return with later totals, or with a delete of runs but not of their base.
        boolean folds =
                allLive ? ended.size() >= runsPerFold(limits) : limits.isReached(Limit.COUNTER_RUNS, ended.size());
        int maxRuns = limits.get(Limit.COUNTER_RUNS);
        if (base == null || !folds && late.isEmpty() && (isStored || !allLive && base.ledger() == null))
            return new Compaction(deletedKeys, null, ledger);

        CounterLedger next = new CounterLedger();
        next.join(ledger);
        if (folds) {
            List<CounterRun> withEntries = new ArrayList<>(folded);
            withEntries.remove(base);
            withEntries.addAll(open);
            next.beginFold(withEntries, Math.max(2, maxRuns / 4));
        } else if (!allLive) ended.clear();
        // A run that has not ended is folded once many later ones are, since it would hold back the watermark.
        for (CounterRun run : open)
            if (run.equals(base) || ledger.countAfter(run.timestamp()) >= Math.max(2, maxRuns / 2)) ended.add(run);
        for (CounterRun run : ended) next.add(run.id(), run.timestamp(), run.totals());
        for (CounterRun run : late) next.add(run.id(), nextTimestamp(), run.totals());
        Invariant.check(next.watermark() >= ledger.watermark(), "a counter's watermark never falls");
        assert !deletedKeys.contains(base.key()) : "a compaction keeps the entry that holds the ledger";
        if (!late.isEmpty()) CoverageProbe.LATE_COUNTER_RUN.hit();
        return new Compaction(deletedKeys, base, next);
    }

    /** Returns the open runs whose process is not live, or has begun another. */
    private List<CounterRun> ended(Predicate<Origin> isRunning) {
        List<CounterRun> ended = new ArrayList<>();
        Set<Origin> writers = new HashSet<>(); // never iterated
        for (CounterRun run : open.reversed()) {
            Origin writer = Objects.requireNonNull(run.first()).origin();
            if (!writers.add(writer) || !isRunning.test(writer)) ended.add(run);
        }
        return ended;
    }
}
