package dev.grapevine.cli.sweep;

import dev.grapevine.sim.epidemic.WorkerPool;
import java.util.List;
import java.util.function.BooleanSupplier;

/** The processors of this machine. */
public record Threads(int width) implements Engine {
    @Override
    public void run(List<Run> runs, BooleanSupplier stop, Taker taker) {
        try (WorkerPool workers = new WorkerPool(width)) {
            workers.runAll(runs.size(), (worker, index) -> {
                if (stop.getAsBoolean()) return;
                Run.Result result = runs.get(index).call(stop);
                if (result == null) return;
                synchronized (taker) {
                    taker.take(index, result);
                }
            });
        }
    }

    @Override
    public void close() {}
}
