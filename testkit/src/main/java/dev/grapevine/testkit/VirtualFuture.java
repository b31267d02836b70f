package dev.grapevine.testkit;

import dev.grapevine.runtime.AbandonableFuture;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * A future of a process. Its blocking methods advance virtual time, and its timeouts are timers of that process. Dependent
 * futures behave the same way.
 */
final class VirtualFuture<T> extends AbandonableFuture<T> {
    private final VirtualTime time;
    private final VirtualTime.Process process;

    /** @param isResource whether a wait that ends early cancels it */
    VirtualFuture(VirtualTime time, VirtualTime.Process process, Contexts contexts, boolean isResource) {
        super(contexts, isResource);
        this.process = process;
        this.time = time;
    }

    private VirtualFuture(VirtualFuture<?> parent) {
        super(parent);
        process = parent.process;
        time = parent.time;
    }

    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
        return new VirtualFuture<>(this);
    }

    @Override
    public Executor defaultExecutor() {
        return time.executor(process);
    }

    @Override
    public T join() {
        if (!isDone()) await(() -> time.await(this));
        return super.join();
    }

    @Override
    public T get() throws InterruptedException, ExecutionException {
        if (!isDone()) awaitInterruptibly(() -> time.await(this));
        return super.get();
    }

    @Override
    public T get(long timeout, TimeUnit unit) throws InterruptedException, ExecutionException, TimeoutException {
        Duration limit = Duration.of(timeout, unit.toChronoUnit());
        if (!isDone() && !awaitInterruptibly(() -> time.await(this, limit)))
            throw new TimeoutException("timed out after " + limit.toMillis() + " ms of virtual time");
        return super.get();
    }

    @Override
    public CompletableFuture<T> orTimeout(long timeout, TimeUnit unit) {
        return schedule(timeout, unit, () -> completeExceptionally(new TimeoutException()));
    }

    @Override
    public CompletableFuture<T> completeOnTimeout(T value, long timeout, TimeUnit unit) {
        return schedule(timeout, unit, () -> complete(value));
    }

    private CompletableFuture<T> schedule(long timeout, TimeUnit unit, Runnable action) {
        if (!isDone()) time.completeAfter(Duration.of(timeout, unit.toChronoUnit()), process, action);
        return this;
    }

    private boolean awaitInterruptibly(Runnable wait) throws InterruptedException {
        try {
            return await(wait);
        } catch (VirtualTime.Interrupted e) {
            if (isDone() && !isCancelled()) return true; // a resource that has arrived must reach its caller
            Thread.interrupted();
            throw new InterruptedException(e.getMessage());
        }
    }

    /** Returns whether this completed during the wait. */
    private boolean await(Runnable wait) {
        try {
            wait.run();
            return isDone();
        } finally {
            abandon();
        }
    }
}
