package dev.grapevine.spring;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.core.task.TaskDecorator;
import org.springframework.scheduling.annotation.AsyncAnnotationAdvisor;

/**
 * Counts the tasks of the executors that start a thread for each, as Spring Boot's does with virtual threads. Unlike a pool, such
 * an executor does not tell whether it is busy. Calls of {@code @Async} methods count too, whatever their executor is. Thread-safe.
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

    /** Puts one advice before Spring's, which runs on the caller's thread, and one after it, which runs on the executor's. */
    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (!(bean instanceof Advised proxy) || proxy.isFrozen()) return bean;
        Advisor[] advisors = proxy.getAdvisors();
        for (int i = advisors.length - 1; i >= 0; i--) {
            if (!(advisors[i] instanceof AsyncAnnotationAdvisor async)) continue;
            proxy.addAdvisor(i + 1, new DefaultPointcutAdvisor(async.getPointcut(), (MethodInterceptor) this::run));
            proxy.addAdvisor(i, new DefaultPointcutAdvisor(async.getPointcut(), (MethodInterceptor) call -> {
                onSubmitted();
                return call.proceed();
            }));
        }
        return bean;
    }

    private @Nullable Object run(MethodInvocation call) throws Throwable {
        running.incrementAndGet();
        unstarted.decrementAndGet();
        try {
            return call.proceed();
        } finally {
            running.decrementAndGet();
        }
    }

    private void onSubmitted() {
        submittedNanos = System.nanoTime();
        unstarted.incrementAndGet();
    }

    private Runnable count(Runnable task) {
        onSubmitted();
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
