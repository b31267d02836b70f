package dev.grapevine.runtime;

import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * A repeated read that may hang or throw anything, such as application code or a file on a lost mount. It runs on another
 * thread, and is not repeated while it hangs. Used by one thread at a time.
 */
public final class BoundedRead<T> {
    private static final long TIMEOUT_SECONDS = 5;

    private final Executor executor;
    private final String source;
    private final Callable<T> read;
    private @Nullable FutureTask<T> running;
    private long deadlineNanos;

    /** @param isSimulated whether to read on the calling thread instead, without a limit */
    public BoundedRead(String source, boolean isSimulated, Callable<T> read) {
        this.executor = isSimulated ? Runnable::run : WorkerPool.SHARED;
        this.source = source;
        this.read = read;
    }

    /** @throws IllegalStateException if the read failed or is overdue, with a message for the operator */
    public T get() {
        if (running == null) {
            running = new FutureTask<>(read);
            deadlineNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS);
            executor.execute(running);
        }
        try {
            T value = running.get(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
            running = null;
            return value;
        } catch (ExecutionException e) {
            running = null;
            throw new IllegalStateException(
                    e.getCause() instanceof Exception cause && cause.getMessage() != null
                            ? cause.getMessage()
                            : source + " failed with " + e.getCause(),
                    e);
        } catch (TimeoutException e) {
            throw new IllegalStateException(source + " has not responded for over " + TIMEOUT_SECONDS + " s", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while waiting for " + source, e);
        }
    }
}
