package dev.grapevine.node.state;

import dev.grapevine.ClusterTimeoutException;
import dev.grapevine.RejectedException;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.internal.DeadlineHeap;
import dev.grapevine.node.storage.NodeStore;
import dev.grapevine.runtime.Driver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The calls that wait for writes to reach the disk. The event loop passes each to the log's thread once it has applied the writes,
 * and that thread wakes the caller. They share one timer, because setting a timer wakes yet another thread. Thread-safe.
 */
public final class Flushes {
    private final Replica replica;
    private final Driver driver;
    private final NodeStore store;

    // Guarded by this.
    private final DeadlineHeap<Flush> deadlines = new DeadlineHeap<>();
    private @Nullable CompletableFuture<Void> timer;
    private long timerNanos = Long.MAX_VALUE;

    private final class Flush {
        final CompletableFuture<Void> result = driver.promise();
        final DeadlineHeap.Alarm<Flush> alarm = new DeadlineHeap.Alarm<>(this);
        final Duration timeout;

        Flush(Duration timeout) {
            this.timeout = timeout;
        }

        void onApplied(@Nullable Throwable error) {
            if (error != null) end(error);
            else
                driver.adopt(store.flush())
                        .whenComplete((done, failure) -> end(failure == null ? null : rejectionFor(failure)));
        }

        void end(@Nullable Throwable error) {
            remove(this);
            driver.completeLater(result, () -> {
                if (error == null) result.complete(null);
                else result.completeExceptionally(error);
            });
        }
    }

    public Flushes(Replica replica, NodeStore store) {
        this.replica = replica;
        this.store = store;
        driver = replica.driver();
        driver.closed().thenRun(this::cancelTimerIfClosed);
    }

    /** Returns a future that completes when all earlier writes are fsynced. */
    CompletableFuture<Void> start(Duration timeout, long timeoutNanos) {
        driver.checkCaller();
        Flush flush = new Flush(timeout);
        synchronized (this) {
            deadlines.set(flush.alarm, driver.machineNanos() + Math.min(timeoutNanos, Long.MAX_VALUE / 4));
            setTimer();
        }
        replica.writes().whenApplied(flush::onApplied);
        return flush.result;
    }

    private RejectedException rejectionFor(Throwable error) {
        RejectionReason reason = driver.closed().isDone() ? RejectionReason.CLOSED : RejectionReason.STORAGE;
        return new RejectedException(reason, "cannot flush: " + error.getMessage(), error, null);
    }

    private synchronized void remove(Flush flush) {
        deadlines.remove(flush.alarm);
        cancelTimerIfClosed();
    }

    // A timer that outlived its node would keep all of the node's state on the heap.
    private synchronized void cancelTimerIfClosed() {
        if (timer == null || deadlines.size() > 0 || !driver.closed().isDone()) return;
        timer.cancel(false);
        timerNanos = Long.MAX_VALUE;
    }

    private void setTimer() {
        long dueNanos = deadlines.nextDeadlineNanos();
        if (dueNanos >= timerNanos) return;
        if (timer != null) timer.cancel(false);
        timerNanos = dueNanos;
        timer = driver.<Void>promise()
                .completeOnTimeout(null, Math.max(0, dueNanos - driver.machineNanos()), TimeUnit.NANOSECONDS);
        timer.thenRun(() -> onTimer(dueNanos));
    }

    private void onTimer(long dueNanos) {
        List<Flush> overdue = new ArrayList<>();
        synchronized (this) {
            while (deadlines.nextDeadlineNanos() <= dueNanos) overdue.add(deadlines.removeFirst());
            if (timerNanos == dueNanos) timerNanos = Long.MAX_VALUE;
            setTimer();
        }
        for (Flush flush : overdue)
            flush.end(new ClusterTimeoutException(
                    "the disk did not complete a flush within " + flush.timeout.toMillis() + " ms",
                    List.of(replica.owner())));
    }
}
