package dev.grapevine.node.ring;

import dev.grapevine.Arbiter;
import dev.grapevine.Metric;
import dev.grapevine.node.metrics.LocalMeters;
import dev.grapevine.node.tasks.BlockingCalls;
import dev.grapevine.ring.RingCommand.ArbiterResult;
import dev.grapevine.ring.RingEvent.CallArbiter;
import dev.grapevine.runtime.Driver;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/** Performs the calls of the {@link Arbiter} that a node's rings ask for, and gives the machine their results. Thread-safe. */
public final class ArbiterCalls {
    private static final long TIMEOUT_SECONDS = TimeUnit.NANOSECONDS.toSeconds(CallArbiter.TIMEOUT_NANOS);
    private static final int MAX_CALLS_PER_RING = 8; // including those that ignore their interrupt

    private final Arbiter arbiter;
    private final String description;
    private final String cluster;
    private final Driver driver;
    private final BlockingCalls blocking;
    private final LocalMeters meters;
    private final Map<String, Semaphore> permits = new ConcurrentHashMap<>(); // by ring

    public ArbiterCalls(Arbiter arbiter, String cluster, Driver driver, BlockingCalls blocking, LocalMeters meters) {
        this.arbiter = arbiter;
        this.description = "the arbiter " + arbiter;
        this.cluster = cluster;
        this.driver = driver;
        this.blocking = blocking;
        this.meters = meters;
    }

    void start(CallArbiter call) {
        long startNanos = meters.start();
        CompletableFuture<ArbiterResult> result = driver.promise();
        Semaphore permit = permits.computeIfAbsent(call.ring(), ring -> new Semaphore(MAX_CALLS_PER_RING));
        BlockingCalls.Call running = driver.isSuspended() || !permit.tryAcquire()
                ? null
                : blocking.spawn("arbiter", () -> {
                    result.complete(perform(call));
                    permit.release();
                });
        ArbiterResult timedOut = failure(call, "did not answer within " + TIMEOUT_SECONDS + " s");
        result.completeOnTimeout(timedOut, TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .thenAcceptAsync(
                        outcome -> {
                            if (outcome.equals(timedOut) && running != null) running.interrupt();
                            driver.submit(() -> outcome, done -> {});
                            String failure = outcome.equals(timedOut) ? LocalMeters.TIMED_OUT : LocalMeters.FAILED;
                            meters.stop(
                                    Metric.ARBITER_CALLS,
                                    startNanos,
                                    call.ring(),
                                    outcome.error() == null ? LocalMeters.OK : failure);
                        },
                        driver.executor());
    }

    private ArbiterResult perform(CallArbiter call) {
        String key = cluster + "/" + call.ring();
        String next = call.next();
        try {
            String value = next == null
                    ? arbiter.read(key).orElse(null)
                    : arbiter.compareAndSet(key, call.expected(), next) ? next : null;
            return new ArbiterResult(call.ring(), call.id(), value, null);
        } catch (Throwable e) { // also a LinkageError, from a missing driver or library
            return failure(call, "failed: " + BlockingCalls.describe(e));
        }
    }

    private ArbiterResult failure(CallArbiter call, String problem) {
        return new ArbiterResult(call.ring(), call.id(), null, description + " " + problem);
    }
}
