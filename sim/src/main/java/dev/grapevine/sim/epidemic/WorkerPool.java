package dev.grapevine.sim.epidemic;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;

/** A fixed thread pool that runs indexed tasks. Results must not depend on which worker runs which index. */
public final class WorkerPool implements AutoCloseable {
    /** A task, run once for each index. */
    public interface Task {
        void run(int worker, int index);
    }

    private final int threads;
    private final ExecutorService executor;

    /** Starts the threads. */
    public WorkerPool(int threads) {
        this.threads = threads;
        this.executor = Executors.newFixedThreadPool(
                threads, task -> Thread.ofPlatform().daemon().name("epidemic").unstarted(task));
    }

    int threads() {
        return threads;
    }

    /**
     * Runs the task for each index below {@code count} and blocks until all are done.
     *
     * @throws CancelledException if this thread is interrupted
     */
    public void runAll(int count, Task task) {
        AtomicInteger nextIndex = new AtomicInteger();
        List<Future<?>> futures = new ArrayList<>();
        for (int worker = 0; worker < Math.min(threads, count); worker++) {
            int workerIndex = worker;
            futures.add(executor.submit(() -> {
                for (int index; (index = nextIndex.getAndIncrement()) < count; ) task.run(workerIndex, index);
            }));
        }
        try {
            for (Future<?> future : futures) future.get();
        } catch (InterruptedException stopped) {
            nextIndex.set(count);
            Thread.currentThread().interrupt();
            throw new CancelledException();
        } catch (ExecutionException failed) {
            if (failed.getCause() instanceof RuntimeException cause) throw cause;
            throw new IllegalStateException(failed.getCause());
        }
    }

    @Override
    public void close() {
        executor.shutdownNow();
    }
}
