package dev.grapevine.cli.output;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;

/** Lets Ctrl-C stop the work, and ends the program only after the result so far is printed. */
public final class Interruption implements AutoCloseable {
    private static final long PATIENCE_SECONDS = 30;

    private final AtomicBoolean asked = new AtomicBoolean();
    private final CountDownLatch printed = new CountDownLatch(1);
    private final Thread hook = new Thread(this::interrupted, "interrupted");

    /** Starts to watch for Ctrl-C. */
    public Interruption() {
        Runtime.getRuntime().addShutdownHook(hook);
    }

    /** True after Ctrl-C. */
    public AtomicBoolean asked() {
        return asked;
    }

    /**
     * Runs {@code work} on its own thread, and stops waiting for it after Ctrl-C.
     *
     * @return whether the work ended
     * @throws IllegalStateException if memory ran out
     */
    public boolean run(Runnable work) throws InterruptedException {
        FutureTask<Boolean> task = new FutureTask<>(work, true);
        Thread.ofPlatform().daemon().name("work").start(task);
        while (!asked.get()) {
            try {
                return task.get(20, TimeUnit.MILLISECONDS);
            } catch (TimeoutException goesOn) {
                // Check for Ctrl-C again.
            } catch (ExecutionException failed) {
                if (failed.getCause() instanceof RuntimeException known) throw known;
                if (failed.getCause() instanceof OutOfMemoryError)
                    throw new IllegalStateException("not enough memory: set GRAPEVINE_OPTS=-Xmx...", failed);
                throw new IllegalStateException(failed.getCause());
            }
        }
        return false;
    }

    @Override
    public void close() {
        printed.countDown();
        if (asked.get()) return;
        try {
            Runtime.getRuntime().removeShutdownHook(hook);
        } catch (IllegalStateException leaving) {
            // The hook already runs, and ends now.
        }
    }

    private void interrupted() {
        asked.set(true);
        try {
            if (!printed.await(PATIENCE_SECONDS, TimeUnit.SECONDS)) System.err.println("stopped before a result");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
