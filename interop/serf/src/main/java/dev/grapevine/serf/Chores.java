package dev.grapevine.serf;

import java.util.ArrayDeque;
import java.util.function.BooleanSupplier;

/**
 * Splits long work, such as reading a large state, into steps. Each tick does a few of them, and datagrams are handled
 * in between. One chore is finished before the next begins.
 */
final class Chores {
    /** Steps for each tick. A step takes some ten microseconds: a member, an event, or a kilobyte. */
    private static final int STEPS = 32;

    private final ArrayDeque<BooleanSupplier> waiting = new ArrayDeque<>();

    /** Adds a chore. Each call does one step and returns whether there are more. */
    void add(BooleanSupplier chore) {
        waiting.add(chore);
    }

    boolean isEmpty() {
        return waiting.isEmpty();
    }

    /** Does the next steps. */
    void work() {
        for (int left = STEPS; left > 0 && !waiting.isEmpty(); left--)
            if (!waiting.element().getAsBoolean()) waiting.remove();
    }
}
