package dev.grapevine.runtime;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The answer to a command. Code that depends on it may block, so it must not run on the thread that answers. A thread
 * that waits for the answer completes it itself, which saves a change of threads.
 */
public final class Answer<T> extends CompletableFuture<T> {
    private static final long FOREVER = Long.MAX_VALUE / 2;

    private final Function<Object, ? extends @Nullable T> conversion;
    private final Consumer<BooleanSupplier> help;
    private final AtomicReference<@Nullable Thread> waiting = new AtomicReference<>();
    private volatile @Nullable Object result;

    /** @param conversion converts the machine's answer */
    public Answer(Function<Object, ? extends @Nullable T> conversion) {
        this(conversion, hasArrived -> {});
    }

    /** @param help what a thread does before it sleeps without a limit. It can ask whether the answer has arrived */
    public Answer(Function<Object, ? extends @Nullable T> conversion, Consumer<BooleanSupplier> help) {
        this.conversion = conversion;
        this.help = help;
    }

    /**
     * The answer has arrived.
     *
     * @param result the machine's answer, or an exception
     * @param others completes the future if no thread waits for it
     */
    public void arrived(Object result, Executor others) {
        this.result = result;
        Thread thread = waiting.get();
        if (thread == null) others.execute(this::finish);
        else LockSupport.unpark(thread);
    }

    private void finish() {
        Object arrived = result;
        if (arrived == null || isDone()) return;
        try {
            if (arrived instanceof Throwable failed) completeExceptionally(new CompletionException(failed));
            else complete(conversion.apply(arrived));
        } catch (Throwable failed) {
            completeExceptionally(new CompletionException(failed));
        }
    }

    private void await(long nanos) {
        Thread self = Thread.currentThread();
        if (isDone() || !waiting.compareAndSet(null, self)) return;
        if (result == null) whenComplete((value, failed) -> LockSupport.unpark(self)); // somebody else may complete it
        if (result == null && nanos == FOREVER) help.accept(() -> result != null);
        long end = System.nanoTime() + nanos;
        for (long left = nanos; result == null && !isDone() && left > 0 && !self.isInterrupted(); ) {
            if (nanos == FOREVER) LockSupport.park(this); // saves the operating system a timer
            else LockSupport.parkNanos(this, left);
            left = end - System.nanoTime();
        }
        waiting.set(null);
        finish();
    }

    @Override
    public T join() {
        await(FOREVER);
        return super.join();
    }

    @Override
    public T get() throws InterruptedException, ExecutionException {
        await(FOREVER);
        return super.get();
    }

    @Override
    public T get(long timeout, TimeUnit unit) throws InterruptedException, ExecutionException, TimeoutException {
        long end = System.nanoTime() + unit.toNanos(timeout);
        await(unit.toNanos(timeout));
        return super.get(end - System.nanoTime(), TimeUnit.NANOSECONDS);
    }
}
