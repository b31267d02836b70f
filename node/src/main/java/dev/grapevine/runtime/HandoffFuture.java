package dev.grapevine.runtime;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A future whose completion the event loop hands to another thread, because dependent stages are application code. If
 * nothing depends on it but one thread in {@link #join} or {@link #get}, that thread completes it, which takes one context
 * switch instead of two.
 */
final class HandoffFuture<T> extends AbandonableFuture<T> {
    private static final Runnable NOTHING = () -> {};

    private final AtomicBoolean isAwaited = new AtomicBoolean();
    // What the first waiter must run. It has no dependent stages, so the event loop may complete it.
    private final CompletableFuture<Runnable> handoff = new CompletableFuture<>();

    /** @param isResource see {@link Driver#resourcePromise} */
    HandoffFuture(Contexts contexts, boolean isResource) {
        super(contexts, isResource);
    }

    private HandoffFuture(HandoffFuture<?> parent) {
        super(parent);
    }

    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
        return awaitsResource() ? new HandoffFuture<>(this) : super.newIncompleteFuture();
    }

    /** Passes the task that completes this future to its waiter. Returns false if another thread must run it. */
    boolean tryHandOff(Runnable completion) {
        return isAwaited.get() && getNumberOfDependents() <= 1 && handoff.complete(completion);
    }

    @Override
    public T join() {
        if (beginWait()) handoff.join().run();
        return super.join();
    }

    @Override
    public T get() throws InterruptedException, ExecutionException {
        if (beginWait()) {
            try {
                handoff.get();
            } catch (InterruptedException e) {
                giveUp(e);
            } finally {
                endWait();
            }
        }
        return super.get();
    }

    @Override
    public T get(long timeout, TimeUnit unit) throws InterruptedException, ExecutionException, TimeoutException {
        if (beginWait()) {
            try {
                handoff.get(timeout, unit);
            } catch (InterruptedException e) {
                giveUp(e);
            } catch (TimeoutException e) {
                giveUp(e);
            } finally {
                endWait();
            }
        }
        return super.get(timeout, unit);
    }

    /** Returns whether the calling thread is the first that has to wait. */
    private boolean beginWait() {
        if (isDone() || !isAwaited.compareAndSet(false, true)) return false;
        handle((result, error) -> handoff.complete(NOTHING)); // for every other way to complete
        AdaptiveYield.briefly(handoff::isDone);
        return true;
    }

    /** Refuses later completions, and runs the one that may have come at the same time as a timeout or an interrupt. */
    private void endWait() {
        handoff.complete(NOTHING);
        handoff.join().run();
    }

    /** Returns normally if a resource has arrived meanwhile, which the caller must get. */
    private <E extends Exception> void giveUp(E reason) throws E {
        if (abandon()) throw reason;
        if (reason instanceof InterruptedException) Thread.currentThread().interrupt();
    }
}
