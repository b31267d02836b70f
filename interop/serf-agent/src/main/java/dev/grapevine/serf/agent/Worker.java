package dev.grapevine.serf.agent;

import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** A single-threaded executor with a bounded queue. Excess tasks are dropped, so submitters never block. */
final class Worker extends ThreadPoolExecutor {
    private final AtomicBoolean isDropping = new AtomicBoolean();

    /**
     * Creates a worker that calls {@code onDropped} if a task does not fit in the queue, and then not again until it
     * has finished one. The warning about a dropped log line is a log line too.
     */
    Worker(String name, int capacity, Runnable onDropped) {
        super(
                1,
                1,
                0,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(capacity),
                Thread.ofVirtual().name(name).factory());
        setRejectedExecutionHandler((task, worker) -> {
            if (!isShutdown() && !isDropping.getAndSet(true)) onDropped.run();
        });
    }

    @Override
    protected void afterExecute(Runnable task, @Nullable Throwable failure) {
        isDropping.set(false);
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
