package dev.grapevine.cli.sweep;

import dev.grapevine.sim.epidemic.WorkerPool;
import java.util.List;
import java.util.function.BooleanSupplier;

/** Runs simulations on local threads. */
public record ThreadEngine(int parallelism) implements Engine {
    @Override
    public void run(List<Run> runs, BooleanSupplier cancelled, ResultListener listener) {
        try (WorkerPool workers = new WorkerPool(parallelism)) {
            workers.runAll(runs.size(), (worker, index) -> {
                if (cancelled.getAsBoolean()) return;
                Run.Result result = runs.get(index).call(cancelled);
                if (result == null) return;
                synchronized (listener) {
                    listener.onResult(index, result);
                }
            });
        }
    }

    @Override
    public void close() {}
}
