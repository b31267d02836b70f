package dev.grapevine.coordination;

import dev.grapevine.Metric;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One call of {@link DistributedLock#callWithLock}. The lease never reaches a future of the caller, which may be abandoned. */
@SuppressWarnings("FutureReturnValueIgnored") // each outcome completes the result
final class LockedWork<T extends @Nullable Object> {
    private static final Logger LOG = LoggerFactory.getLogger(Coordination.class);

    private final GroupRunner runner;
    private final DistributedLock.Computation<T> work;
    private final CompletableFuture<T> result;
    private final List<Runnable> callersLeases = ThreadBindings.current();

    LockedWork(GroupRunner runner, DistributedLock.Computation<T> work) {
        this.runner = runner;
        this.work = work;
        result = runner.driver.promise();
    }

    CompletableFuture<T> start(CompletableFuture<Lease> acquisition) {
        acquisition.whenCompleteAsync(
                (lease, error) -> {
                    if (error != null) onNotGranted(error);
                    else if (result.isDone()) lease.release();
                    else runUnder(lease);
                },
                runner.driver.executor());
        return result;
    }

    private void onNotGranted(Throwable error) {
        boolean isAwaited = result.getNumberOfDependents() > 0;
        if (result.completeExceptionally(error) && !isAwaited) report("work under a lock has not begun", error);
    }

    private void report(String what, Throwable error) {
        LOG.warn("{}: {}, and nobody waits for it", runner.node.name(), what, error);
        runner.node.meters().record(Metric.LOCK_WORK_FAILURES, 1, runner.group);
    }

    private void runUnder(Lease lease) {
        try {
            T value = call(lease);
            finish(lease, value, null);
        } catch (Exception e) {
            finish(lease, null, e);
        } catch (Error e) {
            finish(lease, null, e);
            throw e;
        }
    }

    private @Nullable T call(Lease lease) throws Exception {
        Lease.Binding interruption = lease.interruptCurrentThreadIfLost();
        Lease.Binding inherited = ThreadBindings.bind(callersLeases);
        Lease.Binding own = lease.bindToCurrentThread();
        try (interruption;
                inherited;
                own) {
            return lease.isHeld()
                    ? work.call(lease)
                    : null; // only now, so that no loss falls between check and binding
        } finally {
            Thread.interrupted(); // the caller's stages may run next on this thread
        }
    }

    private void finish(Lease lease, @Nullable T value, @Nullable Throwable thrown) {
        CompletableFuture<Void> released = lease.release();
        LeaseLostException loss = lease.loss(thrown);
        Throwable error = loss == null ? thrown : loss;
        released.thenRun(() -> {
            boolean isAwaited = result.getNumberOfDependents() > 0;
            if (error == null) result.complete(value);
            else if (!result.completeExceptionally(error) || !isAwaited)
                report("work under " + lease + " has failed", error);
        });
    }
}
