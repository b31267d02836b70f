package dev.grapevine.runtime;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import org.jspecify.annotations.Nullable;

/**
 * The scheduler behind the timeouts of all nodes' futures. The JDK has one thread for the timeouts of a whole process, and runs
 * their dependent stages on it, so a single stage that blocks would stop every timer. This one leaves the stages to the workers.
 * Thread-safe.
 */
@SuppressWarnings("FutureReturnValueIgnored") // a timer never fails
final class TimeoutScheduler {
    private static final Map<CompletableFuture<Boolean>, ScheduledFuture<?>> PENDING = new ConcurrentHashMap<>();
    private static @Nullable ScheduledThreadPoolExecutor scheduler; // while an event loop is open; guarded by the class

    private TimeoutScheduler() {}

    /** Completes a future with true after this time. Completing it earlier removes the timer. */
    static void start(CompletableFuture<Boolean> timer, long nanos) {
        Runnable fire = () -> WorkerPool.SHARED.execute(() -> timer.complete(true));
        ScheduledFuture<?> task;
        synchronized (TimeoutScheduler.class) {
            if (scheduler == null) {
                timer.completeOnTimeout(true, nanos, NANOSECONDS);
                return;
            }
            task = scheduler.schedule(fire, nanos, NANOSECONDS);
            PENDING.put(timer, task);
        }
        timer.thenRun(() -> {
            PENDING.remove(timer);
            task.cancel(false);
        });
    }

    static synchronized void open() {
        scheduler = new ScheduledThreadPoolExecutor(
                1, SharedThreads.of(Thread.ofPlatform().name("grapevine-timer")));
        scheduler.setRemoveOnCancelPolicy(true);
    }

    /** Ends the thread. Somebody may still wait for a pending timeout, so those move to the JDK's. */
    static synchronized void close() {
        if (scheduler != null) scheduler.shutdownNow();
        scheduler = null;
        try {
            PENDING.forEach((timer, task) -> timer.completeOnTimeout(true, task.getDelay(NANOSECONDS), NANOSECONDS));
        } catch (OutOfMemoryError e) { // the process's limit of threads, which must not keep a node from closing
            RuntimeLog.LOG.error("cannot start a thread; timeouts of the closed nodes' futures may not fire", e);
        }
        PENDING.clear();
    }
}
