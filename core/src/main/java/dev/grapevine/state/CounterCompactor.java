package dev.grapevine.state;

import dev.grapevine.core.CoverageProbe;
import dev.grapevine.core.Limit;
import dev.grapevine.membership.Member;
import dev.grapevine.state.CounterState.Compaction;
import dev.grapevine.wire.Hash;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Keeps counters from growing with the number of their writers. Every member works out the next steps ({@link
 * CounterState#compact}), and the first of the view takes them once a watch has shown that all have the same.
 */
final class CounterCompactor {
    private final ReplicaContext context;
    private final StateStore store;
    private final Watches watches;
    private final Set<String> candidates =
            new TreeSet<>(); // includes the namespaces of all counters that have a next step
    private final Set<String> crowded =
            new TreeSet<>(); // those that may get one when a member goes, or the horizon moves
    private final Set<String> unlisted = new TreeSet<>(); // those that may get one with the next checkpoint
    private final Set<StateKey> foldedTwice = new TreeSet<>(); // see CounterState.noteEarlierFolds
    private Watches.@Nullable Watch watch;
    private long nextCompareNanos;
    private long horizon; // when the candidates were last chosen
    private long passedCount; // likewise

    CounterCompactor(ReplicaContext context, Watches watches) {
        this.context = context;
        this.watches = watches;
        store = context.store;
        onRestored();
    }

    void onRestored() {
        store.visible.table.forEach(Namespaces::isCounter, (key, entry) -> onReplaced(key, Entry.ABSENT, entry));
    }

    /** Notes that this counter has been deleted, perhaps by a member that lacked the entry with its ledger. */
    void onDeleted(String namespace) {
        if (!crowded.contains(namespace)) return;
        candidates.add(namespace);
        schedule(context.settings.collectNanos());
    }

    /** Called after every input. */
    void update() {
        if (!foldedTwice.isEmpty()) noteEarlierFolds();
        if (passedCount != store.checkpoints.passedCount()) {
            passedCount = store.checkpoints.passedCount();
            if (candidates.addAll(unlisted)) schedule(context.settings.collectNanos());
            unlisted.clear();
        }
        if (horizon == store.checkpoints.horizon().id()) return;
        horizon = store.checkpoints.horizon().id();
        onViewChanged();
    }

    /** This loses nothing, and so needs no agreement. It must not wait for one, since this side may be a minority. */
    private void noteEarlierFolds() {
        for (StateKey key : List.copyOf(foldedTwice)) {
            if (!store.hasSeen(store.entryOf(key).context())) continue;
            apply(earlierFolds(key.namespace()));
            foldedTwice.remove(key);
        }
    }

    private List<Compaction> earlierFolds(String namespace) {
        Map<StateKey, Entry> entries = CounterState.entries(store, namespace);
        return CounterState.of(entries).stream()
                .flatMap(view -> view.noteEarlierFolds(entries).stream())
                .toList();
    }

    void onReplaced(StateKey key, Entry before, Entry after) {
        if (CounterRun.isPlain(after)
                && (CounterRun.isPlain(before)
                        || store.visible.usage.collectionBytes(key) == StateUsage.bytes(key, after))) return;
        candidates.add(key.namespace());
        schedule(context.settings.collectNanos());
        if (after.siblings().stream()
                .anyMatch(sibling -> CounterRun.isLedger(sibling)
                        && before.siblings().stream().noneMatch(sibling::isCopyOf)))
            for (Compaction step : earlierFolds(key.namespace()))
                foldedTwice.add(Objects.requireNonNull(step.base()).key());
    }

    /** Sets a counter's value aside if the entry that has just arrived takes changes away from it. */
    void checkSum(StateKey key, Entry before, Entry after) {
        if (CounterRun.isPlain(after) || after.hasSiblingsOf(before)) return;
        CounterRun run = CounterRun.of(key, after);
        CounterLedger later = run == null || run.first() == null ? null : run.ledger();
        if (run == null || later == null) return;
        Map<StateKey, Entry> entries = CounterState.entries(store, key.namespace());
        entries.put(key, before);
        for (CounterState view : CounterState.of(entries))
            if (view.deadlineMillis == run.deadlineMillis() && view.exceedsSumOf(later)) {
                CoverageProbe.STATE_SET_ASIDE.hit();
                context.publish(new StateEvent.SetAside(
                        entries,
                        "changes of this counter took longer than maxSeparation to reach some members",
                        context.nowNanos));
            }
    }

    void onViewChanged() {
        if (candidates.addAll(crowded)) schedule(context.settings.collectNanos());
    }

    private void schedule(long delayNanos) {
        context.schedule(ReplicaContext.Timer.COMPACT, context.nowNanos + delayNanos);
    }

    /** Returns the steps of the first candidates, and drops those that have none. */
    private List<Compaction> steps() {
        List<Compaction> steps = new ArrayList<>();
        List<Compaction> corrections = new ArrayList<>();
        Iterator<String> remaining = candidates.iterator();
        for (int visited = 0; remaining.hasNext(); visited++) {
            if (context.limits.isReached(Limit.STEPS_PER_COMPACTION, steps.size())) break;
            if (context.limits.isReached(Limit.COUNTERS_PER_COMPACTION, visited)) {
                schedule(context.settings.intervalNanos() / 8);
                break;
            }
            String namespace = remaining.next();
            Map<StateKey, Entry> entries = CounterState.entries(store, namespace);
            List<CounterState> views = CounterState.of(entries);
            if (entries.size() >= context.limits.get(Limit.COUNTER_RUNS)
                    || views.stream().anyMatch(view -> view.hasLines() || !view.deletedLedgers.isEmpty()))
                crowded.add(namespace);
            else crowded.remove(namespace);
            if (views.stream().anyMatch(CounterState::hasUnlistedLines)) unlisted.add(namespace);
            boolean hasDelete = CounterDeletes.hasCounter(namespace, store);
            LongPredicate isNamed = run -> CounterDeletes.hasRun(run, store);
            if (hasDelete && views.stream().anyMatch(CounterState::hasLines))
                for (CounterState view : views) corrections.add(view.without(isNamed));
            // A delete's names precede its tombstones. If they are missing without a gap, the horizon has passed, and
            // no line survives.
            LongPredicate isDeleted = hasDelete ? isNamed : run -> true;
            List<Compaction> own = views.stream()
                    .filter(view -> hasDelete || view.deletedLedgers.stream().allMatch(this::hasSeenAllOf))
                    .map(view -> view.compact(this::isRunning, isDeleted, store, context.limits))
                    .filter(step -> !step.isEmpty() && !isBeyondGap(step.base()))
                    .toList();
            if (!steps.addAll(own)) remaining.remove();
        }
        corrections.removeIf(Compaction::isEmpty);
        if (corrections.isEmpty()) return steps;
        // These complete the application's deletes, and so need no agreement.
        CoverageProbe.FOLDED_RUN_DELETED.hit();
        apply(corrections);
        return List.of();
    }

    /** Returns whether a run has an update that may not be complete before the horizon moves. */
    private boolean isBeyondGap(@Nullable CounterRun run) {
        return run != null
                && run.first() != null
                && !store.hasSeen(store.entryOf(run.key()).context().filter(store.logs::hasEnded));
    }

    private boolean hasSeenAllOf(CounterRun run) {
        return store.hasSeen(store.entryOf(run.key()).context());
    }

    private boolean isRunning(Origin origin) {
        Member member = context.members.writer(origin);
        return member != null && member.isLive();
    }

    /** Returns a hash of the steps, never 0. */
    private static long agreement(List<Compaction> steps) {
        long hash = 0;
        for (Compaction step : steps) hash = Hash.join(hash, step.hash());
        return hash | 1;
    }

    /** Returns whether this node has the same steps. It looks at most once an interval; the proposer retries. */
    boolean agrees(long agreement) {
        if (context.nowNanos < nextCompareNanos) return false;
        nextCompareNanos = context.nowNanos + context.settings.intervalNanos();
        return agreement(steps()) == agreement;
    }

    /** Proposes the next steps, if that is this node's task. */
    void check() {
        List<Compaction> steps = steps();
        boolean proposes = !steps.isEmpty()
                && !context.isJoining
                && store.checkpoints.horizon().cluster() != 0
                && context.view.selfIndex() == 0
                && context.view.size() >= context.members.minLive();
        long agreement = proposes ? agreement(steps) : 0;
        if (watch != null && watch.agreement != agreement) watches.cancel(watch);
        if (proposes && !watches.isRunning(watch))
            watch = watches.start(VersionVector.EMPTY, agreement, new BitSet(), acks -> {
                if (context.view.isFull(acks)) onAgreed(agreement);
            });
        if (!candidates.isEmpty()) schedule(context.settings.collectNanos());
    }

    private void onAgreed(long agreement) {
        List<Compaction> steps = steps();
        schedule(2 * context.settings.intervalNanos());
        if (agreement(steps) == agreement) apply(steps);
    }

    private void apply(List<Compaction> steps) {
        Origin origin = context.sharedOrigin;
        for (Compaction step : steps) {
            CounterRun base = step.base();
            // An interrupted reconciliation may have brought the ledger without the deletes that preceded it.
            if (base != null && base.first() != null && !hasSeenAllOf(base)) continue;
            if (base != null) CoverageProbe.COUNTER_FOLDED.hit();
            for (StateKey key : step.deleted()) store.remove(origin, key, null);
            if (base != null && base.first() == null) base.replace(store, origin, context.clock.wallMillis());
            else if (base != null) base.write(store, origin, CounterRun.valueOf(step.ledger()));
            context.onLocalWrite(origin);
        }
    }
}
