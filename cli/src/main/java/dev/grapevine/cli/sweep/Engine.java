package dev.grapevine.cli.sweep;

import java.util.List;
import java.util.function.BooleanSupplier;

/** Where simulations run. The place never changes a result. */
public interface Engine extends AutoCloseable {
    /** Takes the results, one at a time. */
    interface Taker {
        /** @param run its number in the list */
        void take(int run, Run.Result result);
    }

    /** Starts the runs in their order, and returns when all are done or {@code stop} is true. */
    void run(List<Run> runs, BooleanSupplier stop, Taker taker);

    /** How many simulations run side by side. */
    int width();

    @Override
    void close();
}
