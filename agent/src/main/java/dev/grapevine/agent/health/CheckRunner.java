package dev.grapevine.agent.health;

import dev.grapevine.Service.Health;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The threads and the clock on which checks run. */
final class CheckRunner implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(CheckRunner.class);
    static final int MAX_CONCURRENT_CHECKS = 100;
    private static final long TICK_MILLIS = 100;

    private final AwakeClock clock = new AwakeClock(System::nanoTime);
    // Two threads, so that the clock is read while a tick waits for a lock.
    private final ScheduledThreadPoolExecutor ticker = new ScheduledThreadPoolExecutor(
            2, Thread.ofPlatform().daemon().name("checks-", 0).factory());
    private final ExecutorService networkWorkers = newWorkers("check-");
    private final ExecutorService scriptWorkers = newWorkers("script-");

    CheckRunner() {
        onTick(clock::nowNanos);
    }

    /** Platform threads: a DNS lookup pins the carrier of a virtual thread, and the HTTP server needs those carriers. */
    private static ExecutorService newWorkers(String name) {
        ThreadPoolExecutor workers = new ThreadPoolExecutor(
                MAX_CONCURRENT_CHECKS,
                MAX_CONCURRENT_CHECKS,
                1,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                Thread.ofPlatform().daemon().name(name, 0).factory(),
                new ThreadPoolExecutor.DiscardPolicy()); // only once it is closed
        workers.allowCoreThreadTimeOut(true);
        return workers;
    }

    /** Returns the time of an {@link AwakeClock}. */
    long nowNanos() {
        return clock.nowNanos();
    }

    /** Runs a task ten times per second. */
    void onTick(Runnable task) {
        Runnable guarded = () -> {
            try {
                task.run();
            } catch (RuntimeException e) { // would end the repetition
                if (!ticker.isShutdown()) LOG.warn("cannot update the health checks", e);
            }
        };
        ticker.scheduleWithFixedDelay(guarded, 0, TICK_MILLIS, TimeUnit.MILLISECONDS);
    }

    /**
     * Runs a probe on another thread. One that gets no thread fails, maybe before this returns, since a check without a
     * result never runs again.
     *
     * @return cancels the probe, which kills a script
     */
    Runnable probe(CheckSpec spec, Consumer<CheckResult> onResult) {
        ExecutorService workers = spec.types().contains(CheckType.SCRIPT) ? scriptWorkers : networkWorkers;
        Runnable task = () -> {
            try {
                CheckResult result = probeHere(spec);
                if (!workers.isShutdown()) onResult.accept(result);
            } catch (InterruptedException closed) {
                Thread.currentThread().interrupt();
            } catch (RuntimeException e) {
                LOG.warn("cannot update a health check", e);
            }
        };
        try {
            Future<?> run = workers.submit(task);
            return () -> run.cancel(true);
        } catch (OutOfMemoryError e) {
            onResult.accept(withoutThread(e));
            return () -> {};
        }
    }

    /** Runs a probe on this thread. A failure during a pause of the agent may be its own, so it is tried again. */
    CheckResult probeHere(CheckSpec spec) throws InterruptedException {
        long pauses = clock.pauses();
        CheckResult result = run(spec);
        return result.health() != Health.PASSING && clock.pauses() != pauses ? run(spec) : result;
    }

    private static CheckResult run(CheckSpec spec) throws InterruptedException {
        try {
            return Probes.run(spec);
        } catch (OutOfMemoryError e) {
            return withoutThread(e);
        }
    }

    /** The JVM exits if it runs out of heap, but not at the process's limit of threads. */
    private static CheckResult withoutThread(OutOfMemoryError error) {
        return new CheckResult(Health.CRITICAL, "cannot run the check: " + error.getMessage());
    }

    @Override
    public void close() {
        ticker.shutdownNow();
        networkWorkers.shutdownNow();
        scriptWorkers.shutdownNow();
        try { // scripts would outlive the JVM
            if (!scriptWorkers.awaitTermination(5, TimeUnit.SECONDS)) LOG.warn("a script check may still be running");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
