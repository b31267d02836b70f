package dev.grapevine.node.ring;

import dev.grapevine.Arbiter;
import dev.grapevine.Metric;
import dev.grapevine.node.metrics.LocalMeters;
import dev.grapevine.node.tasks.BlockingCalls;
import dev.grapevine.runtime.ArbiterRecords;
import dev.grapevine.runtime.Driver;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** Calls the {@link Arbiter} for extensions. It shares no threads and no limit with the {@link ArbiterCalls} of rings. */
public final class LocalArbiterRecords implements ArbiterRecords {
    private static final long TIMEOUT_SECONDS = 10;
    private static final int MAX_CALLS_PER_FOLDER = 8; // including those that ignore their interrupt

    private final Arbiter arbiter;
    private final String description;
    private final String cluster;
    private final Driver driver;
    private final BlockingCalls blocking;
    private final LocalMeters meters;
    private final Map<String, Semaphore> permits = new ConcurrentHashMap<>(); // by folder

    public LocalArbiterRecords(
            Arbiter arbiter, String cluster, Driver driver, BlockingCalls blocking, LocalMeters meters) {
        this.arbiter = arbiter;
        this.description = "the arbiter " + arbiter;
        this.cluster = cluster;
        this.driver = driver;
        this.blocking = blocking;
        this.meters = meters;
    }

    @Override
    public CompletableFuture<Optional<String>> read(String folder, String name) {
        return start(folder, () -> arbiter.read(key(folder, name)));
    }

    @Override
    public CompletableFuture<Boolean> compareAndSet(
            String folder, String name, @Nullable String expected, String value) {
        return start(folder, () -> arbiter.compareAndSet(key(folder, name), expected, value));
    }

    private String key(String folder, String name) {
        return cluster + "/" + folder + "/" + name;
    }

    @SuppressWarnings("FutureReturnValueIgnored") // the stages cannot fail
    private <T> CompletableFuture<T> start(String folder, Callable<T> call) {
        Semaphore permit = permits.computeIfAbsent(folder, absent -> new Semaphore(MAX_CALLS_PER_FOLDER));
        // A node that is closed or suspended has disconnected the arbiter, and must not connect it again.
        if (driver.closed().isDone() || driver.isSuspended())
            return driver.failed(new IOException(description + " is not called while the node is stopped"));
        if (!permit.tryAcquire())
            return driver.failed(new IOException(description + " did not answer, and ignores interrupts"));
        long startNanos = meters.start();
        CompletableFuture<T> result = driver.promise();
        BlockingCalls.Call running = blocking.spawn("arbiter", () -> {
            perform(call, result);
            permit.release();
        });
        CompletableFuture<Void> timeout = driver.delay(TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS));
        timeout.thenRunAsync(
                () -> {
                    TimeoutException error =
                            new TimeoutException(description + " did not answer within " + TIMEOUT_SECONDS + " s");
                    if (result.completeExceptionally(error)) running.interrupt();
                },
                driver.executor());
        result.whenComplete((value, error) -> {
            timeout.cancel(false);
            String failure = error instanceof TimeoutException ? LocalMeters.TIMED_OUT : LocalMeters.FAILED;
            meters.stop(Metric.ARBITER_CALLS, startNanos, folder, error == null ? LocalMeters.OK : failure);
        });
        return result;
    }

    private <T> void perform(Callable<T> call, CompletableFuture<T> result) {
        try {
            result.complete(call.call());
        } catch (Throwable e) { // also a LinkageError, from a missing driver or library
            result.completeExceptionally(new IOException(description + " failed: " + BlockingCalls.describe(e), e));
        }
    }
}
