package dev.grapevine.cli.output;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;

/** Lets Ctrl-C cancel the work, and delays the JVM's exit until the partial result has been printed. */
public final class InterruptHandler implements AutoCloseable {
    private static final long PRINT_TIMEOUT_SECONDS = 30;

    private final AtomicBoolean cancelled = new AtomicBoolean();
    private final CountDownLatch printed = new CountDownLatch(1);
    private final Thread hook = new Thread(this::onShutdown, "interrupted");

    /** Installs the shutdown hook. */
    public InterruptHandler() {
        Runtime.getRuntime().addShutdownHook(hook);
    }

    /** Returns the flag that Ctrl-C sets. */
    public AtomicBoolean cancelled() {
        return cancelled;
    }

    /**
     * Runs {@code work} on its own thread, and stops waiting for it after Ctrl-C.
     *
     * @return whether the work completed
     * @throws IllegalStateException if it ran out of memory
     */
    public boolean run(Runnable work) throws InterruptedException {
        FutureTask<Boolean> task = new FutureTask<>(work, true);
        Thread.ofPlatform().daemon().name("work").start(task);
        while (!cancelled.get()) {
            try {
                return task.get(20, TimeUnit.MILLISECONDS);
            } catch (TimeoutException stillRunning) {
                // Check for Ctrl-C again.
            } catch (ExecutionException e) {
                if (e.getCause() instanceof RuntimeException cause) throw cause;
                if (e.getCause() instanceof OutOfMemoryError)
                    throw new IllegalStateException("not enough memory: set GRAPEVINE_OPTS=-Xmx...", e);
                throw new IllegalStateException(e.getCause());
            }
        }
        return false;
    }

    @Override
    public void close() {
        printed.countDown();
        if (cancelled.get()) return;
        try {
            Runtime.getRuntime().removeShutdownHook(hook);
        } catch (IllegalStateException shuttingDown) {
            // The JVM is already shutting down; the hook returns now.
        }
    }

    private void onShutdown() {
        cancelled.set(true);
        try {
            if (!printed.await(PRINT_TIMEOUT_SECONDS, TimeUnit.SECONDS)) System.err.println("stopped before a result");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
