package dev.grapevine.node.tasks;

import dev.grapevine.Subscription;
import dev.grapevine.runtime.Driver;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/** Repeats a task with a fixed delay on a driver's clock; see {@link dev.grapevine.Grapevine#every}. */
public final class PeriodicTask implements Subscription {
    private final Driver driver;
    private final Executor executor;
    private final long delayNanos;
    private final Runnable task;
    private volatile boolean closed;

    private PeriodicTask(Driver driver, Executor executor, long delayNanos, Runnable task) {
        this.executor = executor;
        this.driver = driver;
        this.delayNanos = delayNanos;
        this.task = task;
    }

    public static Subscription start(Driver driver, Executor executor, Duration delay, Runnable task) {
        Objects.requireNonNull(task, "task must not be null");
        if (!delay.isPositive()) throw new IllegalArgumentException("delay must be positive: " + delay);
        driver.checkCaller();
        long nanos = Math.min(TimeUnit.NANOSECONDS.convert(delay), Long.MAX_VALUE / 2); // avoids overflow
        PeriodicTask periodic = new PeriodicTask(driver, executor, nanos, task);
        periodic.schedule();
        return periodic;
    }

    private void schedule() {
        if (hasEnded()) return;
        driver.delay(delayNanos).thenRun(() -> executor.execute(this::run));
    }

    private void run() {
        try {
            if (!hasEnded() && !driver.isSuspended()) task.run();
        } finally {
            schedule();
        }
    }

    private boolean hasEnded() {
        return closed || driver.closed().isDone();
    }

    @Override
    public void close() {
        closed = true;
    }
}
