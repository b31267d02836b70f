package dev.grapevine.cli.sweep;

import java.util.List;
import java.util.function.BooleanSupplier;

/** Executes simulations. Results do not depend on the implementation. */
public interface Engine extends AutoCloseable {
    /** Receives results; never called concurrently. */
    interface ResultListener {
        /** Accepts the result of the run at {@code index} in the submitted list. */
        void onResult(int index, Run.Result result);
    }

    /** Starts the runs in order, and blocks until all have finished or {@code cancelled} returns true. */
    void run(List<Run> runs, BooleanSupplier cancelled, ResultListener listener);

    @Override
    void close();
}
