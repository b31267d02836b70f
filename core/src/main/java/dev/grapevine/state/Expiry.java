package dev.grapevine.state;

import dev.grapevine.core.CoverageProbe;
import dev.grapevine.core.Limit;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Ends values that have a time to live, in two steps.
 *
 * <ol>
 * <li>Every node <em>hides</em> a value when its own wall clock passes the deadline ({@link Deadlines}). That changes no
 *     version and no hash, and the node still passes the value on, so a clock that is ahead affects no other node.
 * <li>One node <em>purges</em> it, together with all others that are due ({@link Purges}), which frees it everywhere. That is the writer, if its monotonic
 *     clock agrees. What is left after ten seconds is purged by the live member with the first name, if the clocks of other
 *     hosts agree ({@link MajorityClock}). Every ten seconds the next member has its turn too, since the first may lack the
 *     value, or have a slow clock.
 * </ol>
 */
final class Expiry {
    // A choice: how late a value may be hidden after a step of the wall clock.
    private static final long MAX_SLEEP_MILLIS = 1_000;
    // A choice: the two clocks may differ by this much without a step.
    private static final long JITTER_MILLIS = 100;
    // A choice: far more than the writer's purge takes to spread. Waiting costs only memory.
    private static final long TAKEOVER_NANOS = 10_000_000_000L;

    /** The wall clock was ahead by about {@code offsetMillis} for all writes of {@code origin} after {@code version}. */
    private record Step(Origin origin, long version, long offsetMillis) {
        boolean precedes(Sibling write) {
            return write.origin().equals(origin) && write.version() > version;
        }
    }

    private final ReplicaContext context;
    private final StateStore store;
    private final Deadlines deadlines;
    private final MajorityClock majorityClock;
    private final Purges purges;
    // The least that the wall clock has been ahead of the monotonic one while there were deadlines.
    private long minOffsetMillis = Long.MAX_VALUE;
    private @Nullable Step lastStep;

    Expiry(ReplicaContext context, MajorityClock majorityClock, Purges purges) {
        this.purges = purges;
        this.majorityClock = majorityClock;
        this.context = context;
        this.store = context.store;
        this.deadlines = store.visible.deadlines;
    }

    /** Hides and purges what is due. */
    void tick() {
        long offsetMillis = context.clockOffsetMillis();
        minOffsetMillis = deadlines.isEmpty() ? Long.MAX_VALUE : Math.min(minOffsetMillis, offsetMillis);
        trackSteps(offsetMillis);
        int maxKeys = context.limits.get(Limit.EXPIRIES_PER_INPUT); // so that probes are answered in between
        if (!deadlines.isEmpty()) expire(maxKeys);
        purges.flush();
        purges.apply(maxKeys);
    }

    private void expire(int maxKeys) {
        int remaining = maxKeys;
        for (; remaining > 0 && deadlines.millisUntilNext() <= 0; remaining--) {
            long rowId = deadlines.nextRowId();
            StateKey key = store.visible.table.key(rowId);
            Entry hidden = hide(rowId, key);
            if (hidden.hasValueOf(context.originFor(key))) purge(key, hidden, isOwnAndDue(key));
        }
        remaining = purgeOverdue(remaining);
        long sleepNanos = Limit.EXPIRIES_PER_INPUT.crossedIf(remaining == 0)
                ? 1
                : Math.min(deadlines.millisUntilNext(), MAX_SLEEP_MILLIS) * 1_000_000;
        context.timers.set(ReplicaContext.Timer.EXPIRE_VALUES, context.nowNanos + sleepNanos);
    }

    /** Persists the expiry of values whose deadline passed while the node was down. */
    void onRestored() {
        for (long rowId : deadlines.expiredRowIds()) hide(rowId, store.visible.table.key(rowId));
    }

    /** Returns the entry that is replicated. */
    private Entry hide(long rowId, StateKey key) {
        Entry before = store.visible.table.entry(rowId);
        store.visible.put(rowId, key, before, before);
        if (store.visible.isInherited(key)) return Entry.ABSENT;
        Entry hidden = store.visible.table.entry(rowId);
        store.listener.onReplaced(key, hidden, hidden);
        return hidden;
    }

    private void trackSteps(long offsetMillis) {
        Origin origin = context.sharedOrigin;
        if (lastStep == null
                || !lastStep.origin.equals(origin)
                || Math.abs(offsetMillis - lastStep.offsetMillis) > JITTER_MILLIS)
            lastStep = new Step(origin, context.versionOf(origin.hash()), offsetMillis);
    }

    /** Tests whether this process wrote a value, and its time to live has passed without any step of the wall clock. */
    private Predicate<Sibling> isOwnAndDue(StateKey key) {
        // A later change of a counter keeps the deadline of the first, which may be from before the step.
        Step step = Namespaces.isCounter(key.namespace()) ? null : lastStep;
        return sibling -> {
            long offsetMillis = step != null && step.precedes(sibling) ? step.offsetMillis : minOffsetMillis;
            return context.isLocalOrigin(sibling.origin().hash())
                    && sibling.deadlineMillis() <= context.nowNanos / 1_000_000 + offsetMillis + JITTER_MILLIS;
        };
    }

    /** Looks at up to {@code remaining} keys that their writers have not purged, and returns what is left of that number. */
    private int purgeOverdue(int remaining) {
        for (Deadlines.Wait wait;
                remaining > 0 && (wait = deadlines.longestWait(TAKEOVER_NANOS)) != null;
                remaining--) {
            boolean isInMajority = !context.isJoining && context.members.aliveCount() >= context.members.minLive();
            boolean standsIn = isInMajority && wait.turns() >= context.view.selfIndex();
            long agreedMillis = standsIn ? majorityClock.read() : 0;
            if (standsIn && agreedMillis == 0) break;
            boolean hasAgreed = standsIn && !majorityClock.isOnlyHostLeft();
            Predicate<Sibling> isAgreed =
                    sibling -> hasAgreed && sibling.origin().shared() && sibling.deadlineMillis() <= agreedMillis;
            deadlines.waitAgain(wait.rowId(), isInMajority ? wait.turns() + 1 : 0);
            StateKey key = store.visible.table.key(wait.rowId());
            purge(key, store.entryOf(key), isOwnAndDue(key).or(isAgreed));
        }
        return remaining;
    }

    private void purge(StateKey key, Entry entry, Predicate<Sibling> isDue) {
        List<Sibling> purged = new ArrayList<>(1);
        boolean isBatched =
                key.isShared(); // node state is in a log of its own, whose listeners see its updates in order
        for (Sibling sibling : entry.siblings()) {
            if (sibling.isExpired() && isDue.test(sibling)) purged.add(sibling);
            else if (sibling.hasDeadline()) isBatched = false; // the purge of a slot might take it too
        }
        if (purged.isEmpty()) return;
        if (!context.isLocalOrigin(purged.getFirst().origin().hash()))
            CoverageProbe.EXPIRED_VALUE_PURGED_FOR_WRITER.hit();
        // Beyond a gap, replicas never know that they have all of a purge's slots.
        if (isBatched && store.hasSeen(entry.context())) {
            for (Sibling sibling : purged) purges.add(sibling, entry.context().get(sibling.origin()));
            return;
        }
        // A value that won leaves a delete in its place. Older writes lose against that, and it tells members with a
        // slower clock that this was an expiry.
        boolean leavesDelete = (Namespaces.isLww(key) || !key.isShared()) && purged.contains(entry.latest());
        Origin origin = context.originFor(key);
        store.purge(origin, key, purged, leavesDelete ? entry.latest() : null);
        context.onLocalWrite(origin);
    }
}
