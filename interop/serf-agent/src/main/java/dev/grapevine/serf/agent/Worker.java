package dev.grapevine.serf.agent;

import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** A single-threaded executor with a bounded queue. Excess tasks are dropped, so submitters never block. */
final class Worker extends ThreadPoolExecutor {
    /** Creates a worker that calls {@code onDropped} for each task that does not fit in the queue. */
    Worker(String name, int capacity, Runnable onDropped) {
        super(
                1,
                1,
                0,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(capacity),
                Thread.ofVirtual().name(name).factory(),
                (task, worker) -> {
                    if (!worker.isShutdown()) onDropped.run();
                });
    }

    /** Submits a final task, evicting the oldest if the queue is full, and shuts down. */
    void executeLast(Runnable task) {
        while (getQueue().remainingCapacity() == 0) getQueue().poll();
        execute(task);
        shutdown();
    }

    /** Discards the queued tasks and shuts down. A running task is not interrupted. */
    void stop() {
        getQueue().clear();
        shutdown();
    }
}
