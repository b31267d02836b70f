package dev.grapevine.spring;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;

/**
 * Gives a scheduler a spare thread while one of its own waits for the group, as {@link
 * java.util.concurrent.ForkJoinPool#managedBlock} does. ShedLock runs a task on the thread that has asked for its lock, so
 * that thread has to wait, or the task is lost. Spring's scheduler has no other thread by default.
 */
final class SchedulerThreads implements BeanPostProcessor {
    /** Far longer than a round trip, so that the tasks of a single thread overlap only during an outage. */
    private static final long PATIENCE_MILLIS = 250;

    private static final ThreadLocal<ScheduledThreadPoolExecutor> POOL = new ThreadLocal<>();

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (bean instanceof ThreadPoolTaskScheduler scheduler) markThreads(scheduler.getScheduledThreadPoolExecutor());
        else if (bean instanceof ScheduledThreadPoolExecutor pool) markThreads(pool);
        return bean;
    }

    private static void markThreads(ScheduledThreadPoolExecutor pool) {
        ThreadFactory threads = pool.getThreadFactory();
        pool.setThreadFactory(worker -> threads.newThread(() -> {
            POOL.set(pool);
            worker.run();
        }));
    }

    /** Like {@link CompletableFuture#join}. */
    static <T> T join(CompletableFuture<T> future) {
        ScheduledThreadPoolExecutor pool = POOL.get();
        if (pool == null || completesSoon(future)) return future.join();
        resize(pool, 1);
        try {
            return future.join();
        } finally {
            resize(pool, -1);
        }
    }

    /** Does not use {@code get} with a timeout, which would withdraw the request for a lock. */
    @SuppressWarnings("FutureReturnValueIgnored") // the caller gets the outcome
    private static boolean completesSoon(CompletableFuture<?> future) {
        CountDownLatch done = new CountDownLatch(1);
        future.whenComplete((result, error) -> done.countDown());
        try {
            return done.await(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    private static synchronized void resize(ScheduledThreadPoolExecutor pool, int threads) {
        pool.setCorePoolSize(Math.clamp(pool.getCorePoolSize() + (long) threads, 0, pool.getMaximumPoolSize()));
    }
}
