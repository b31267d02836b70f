package dev.grapevine.core;

import java.util.concurrent.atomic.LongAdder;

/**
 * An internal limit, beyond which a protocol takes another branch. A simulation shrinks it, so that a short history
 * crosses it; a real node always has the default. All members of a cluster must have the same values. The constants
 * follow the implementation, and may change in any release.
 *
 * @see Limits
 */
@SuppressWarnings("ImmutableEnumChecker") // the count of crossings
public enum Limit {
    /** The deletes that a member remembers after it has collected their tombstones. */
    REMEMBERED_DELETES(1_024, 2, Effect.FORGETS),
    /** The ended runs of a counter that wait for a failed member before they are folded without it. */
    COUNTER_RUNS(64, 2, Effect.FORGETS),
    /** The retired origins that a member remembers. */
    RETIRED_ORIGINS(400, 3, Effect.FORGETS),
    /** The tombstones of last-writer-wins maps that wait for a failed member. */
    TOMBSTONES(100_000, 2, Effect.FORGETS);

    /** What crossing a limit does, by design. */
    public enum Effect {
        /** Something takes longer or costs more traffic. Every guarantee holds. */
        DELAYS,
        /** A call is refused, or a loss is reported. */
        REJECTS,
        /** Something is dropped silently, so that a guarantee has an exception. */
        FORGETS
    }

    private final int defaultValue;
    private final int smallest;
    private final Effect effect;
    private final LongAdder crossings = new LongAdder();

    Limit(int defaultValue, int smallest, Effect effect) {
        this.defaultValue = defaultValue;
        this.smallest = smallest;
        this.effect = effect;
    }

    /** Returns the value on a real node, which is also the largest. */
    public int defaultValue() {
        return defaultValue;
    }

    /** Returns the smallest value with which the protocols work. */
    public int smallest() {
        return smallest;
    }

    /** Returns what crossing this limit does. */
    public Effect effect() {
        return effect;
    }

    /** Counts a crossing if {@code isCrossed}, and returns that argument, so that the call can wrap a condition. */
    public boolean crossedIf(boolean isCrossed) {
        if (isCrossed) crossings.increment();
        return isCrossed;
    }

    /** Returns how often all nodes of this JVM together have crossed this limit, like {@link CoverageProbe#hits}. */
    public long crossings() {
        return crossings.sum();
    }
}
