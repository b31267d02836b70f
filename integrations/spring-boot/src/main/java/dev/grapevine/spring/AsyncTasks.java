package dev.grapevine.spring;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.core.task.TaskDecorator;

/**
 * Counts the tasks of the executors that start a thread for each, as Spring Boot's does with virtual threads. Unlike a pool, such
 * an executor does not tell whether it is busy. Thread-safe.
 */
final class AsyncTasks implements BeanPostProcessor {
    /** The application's own decorator must stay, and has no getter. */
    static final String DECORATOR_FIELD = "taskDecorator";

    /** A task that has not started by then was rejected, or waits for one that runs. */
    private static final long START_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final AtomicInteger unstarted = new AtomicInteger();
    private final AtomicInteger running = new AtomicInteger();
    private volatile long submittedNanos;

    @Override
    public Object postProcessBeforeInitialization(Object bean, String name) {
        if (bean instanceof SimpleAsyncTaskExecutor executor) {
            TaskDecorator own =
                    new DirectFieldAccessor(executor).getPropertyValue(DECORATOR_FIELD) instanceof TaskDecorator set
                            ? set
                            : task -> task;
            executor.setTaskDecorator(task -> count(own.decorate(task)));
        }
        return bean;
    }

    private Runnable count(Runnable task) {
        submittedNanos = System.nanoTime();
        unstarted.incrementAndGet();
        AtomicBoolean hasStarted = new AtomicBoolean(); // a scheduler runs it again and again
        return () -> {
            running.incrementAndGet();
            if (!hasStarted.getAndSet(true)) unstarted.decrementAndGet();
            try {
                task.run();
            } finally {
                running.decrementAndGet();
            }
        };
    }

    boolean isBusy() {
        return (unstarted.get() > 0 && System.nanoTime() - submittedNanos < START_NANOS) || running.get() > 0;
    }
}
