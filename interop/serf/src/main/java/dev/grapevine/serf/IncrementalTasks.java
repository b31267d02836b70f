package dev.grapevine.serf;

import java.util.ArrayDeque;
import java.util.function.BooleanSupplier;

/**
 * Runs long tasks, such as merging a large state, in small steps so that packets are handled in between. Each tick runs
 * a few steps. Tasks run one at a time, in FIFO order.
 */
final class IncrementalTasks {
    /** A step takes roughly ten microseconds: one member, one event or one kilobyte. */
    private static final int STEPS_PER_TICK = 32;

    private final ArrayDeque<BooleanSupplier> queue = new ArrayDeque<>();

    /** Adds a task. Each call of it runs one step and returns whether more remain. */
    void add(BooleanSupplier task) {
        queue.add(task);
    }

    boolean isEmpty() {
        return queue.isEmpty();
    }

    void runSteps() {
        for (int remaining = STEPS_PER_TICK; remaining > 0 && !queue.isEmpty(); remaining--)
            if (!queue.element().getAsBoolean()) queue.remove();
    }
}
