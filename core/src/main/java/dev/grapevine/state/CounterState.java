package dev.grapevine.state;

import dev.grapevine.core.Limit;
import dev.grapevine.core.Limits;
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
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;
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

    /**
     * A step of compaction: entries to delete, and perhaps a new ledger for the entry of {@code base}. A base that is deleted
     * itself is only replaced by an empty run, which takes the ledger in the next step.
     */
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
    private final List<CounterRun> revived = new ArrayList<>(); // by a write that was concurrent with their delete
    final List<CounterRun> deletedLedgers =
            new ArrayList<>(); // the deleted entries into which runs were folded meanwhile
    private final CounterLedger ledger = new CounterLedger(); // the join of all that is known of the folded runs
    private final List<CounterRun> undeleted = new ArrayList<>();

    private CounterState(long deadlineMillis, List<CounterRun> runs) {
        this.deadlineMillis = deadlineMillis;
        runs.sort(Comparator.comparingLong(CounterRun::timestamp).thenComparing(CounterRun::key));
        for (CounterRun run : runs) {
            if (run.ledger() == null) continue;
            if (run.first() != null || ledger.lists(run.id())) ledger.join(run.ledger());
            else deletedLedgers.add(run);
        }
        for (CounterRun run : runs) {
            if (run.first() != null) undeleted.add(run);
            if (ledger.lists(run.id()) || run.first() != null && run.ledger() != null) folded.add(run);
            else (run.first() == null ? revived : open).add(run);
        }
        for (CounterRun run : folded) ledger.raise(run.id(), run.totals());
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
        return !undeleted.isEmpty()
                && Objects.requireNonNull(undeleted.getFirst().first()).isLive();
    }

    /** Returns a timestamp above that of every run. */
    long nextTimestamp() {
        return Math.min(
                CounterRun.MAX_TIMESTAMP,
                1 + (undeleted.isEmpty() ? 0 : undeleted.getLast().timestamp()));
    }

    /** Returns whether the counter has lines that a later horizon turns into a sum. */
    boolean hasLines() {
        return ledger.hasLines();
    }

    /** See {@link CounterLedger#hasUnlistedLines}. */
    boolean hasUnlistedLines() {
        return ledger.hasUnlistedLines();
    }

    /** See {@link CounterLedger#exceedsSumOf}. */
    boolean exceedsSumOf(CounterLedger later) {
        return ledger.exceedsSumOf(later);
    }

    /** Returns the step that takes these runs out of the ledger; it is empty if the ledger counts none of them. */
    Compaction without(LongPredicate isDeleted) {
        CounterLedger next = new CounterLedger();
        next.join(ledger);
        next.delete(isDeleted);
        CounterRun holder = undeleted.stream()
                .filter(run -> run.ledger() != null)
                .findFirst()
                .orElse(null);
        return new Compaction(List.of(), next.isSameAs(ledger) ? null : holder, next);
    }

    /**
     * Returns the steps that tell each ledger of the earlier folds of its lines, which were made on another side of a
     * partition. When that side turns them into its sum, nothing else would show that they are the same lines.
     */
    List<Compaction> noteEarlierFolds(Map<StateKey, Entry> entries) {
        return undeleted.stream()
                .filter(run -> run.ledger() != null)
                .filter(run -> CounterRun.ledgersIn(entries.getOrDefault(run.key(), Entry.ABSENT)).stream()
                        .anyMatch(ledger::hasEarlierFoldThan))
                .map(run -> new Compaction(List.of(), run, ledger))
                .toList();
    }

    /**
     * Returns the next step, which is safe only if all live members arrive at the same. Then each has the ledger that
     * replaces the deleted entries.
     *
     * @param isRunning whether the process of an origin is live
     * @param isDeleted whether the application has deleted a run
     */
    Compaction compact(Predicate<Origin> isRunning, LongPredicate isDeleted, StateStore store, Limits limits) {
        Checkpoints checkpoints = store.checkpoints;
        // The oldest, so that no two members fold two entries into each other.
        CounterRun base = undeleted.isEmpty() ? null : undeleted.getFirst();
        long horizonMillis = Horizon.millisOf(checkpoints.horizon().checkpoint());
        CounterLedger next = new CounterLedger();
        next.join(ledger);
        // A delete removes only the runs that it names. Others may have been folded into its entries before it arrived.
        for (CounterRun run : deletedLedgers)
            if (run.ledger() != null && !run.isExpired()) next.join(run.ledger().survivors(isDeleted, horizonMillis));
        if (!next.isSameAs(ledger)) {
            if (base != null && open.contains(base))
                next.add(base.id(), Horizon.millisOf(checkpoints.newest()), base.totals());
            return new Compaction(List.of(), base == null ? deletedLedgers.getFirst() : base, next);
        }

        boolean isStored = ledger.isSameAs(base == null || base.ledger() == null ? new CounterLedger() : base.ledger());
        List<CounterRun> others = new ArrayList<>(folded);
        others.remove(base);
        List<StateKey> deleted = Stream.concat(revived.stream(), isStored ? others.stream() : Stream.empty())
                .map(CounterRun::key)
                .toList();
        if (base != null && base.ledger() != null && checkpoints.listsAll(store.entryOf(base.key())))
            next.noteListed(base.ledger(), Horizon.millisOf(checkpoints.newest()));
        next.sumUp(horizonMillis, others);
        List<CounterRun> ended = ended(isRunning);
        if (!limits.isReached(Limit.COUNTER_RUNS, ended.size())) ended.clear();
        if (base == null || ended.isEmpty() && isStored && next.isSameAs(ledger))
            return new Compaction(deleted, null, ledger);
        if (open.contains(base)) ended.add(base);
        for (CounterRun run : ended) next.add(run.id(), Horizon.millisOf(checkpoints.newest()), run.totals());
        assert !deleted.contains(base.key()) : "a compaction keeps the entry that holds the ledger";
        return new Compaction(deleted, base, next);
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
