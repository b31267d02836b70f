package dev.grapevine.node.tasks;

import dev.grapevine.runtime.Driver;
import dev.grapevine.runtime.SharedThreads;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Runs a node's calls to external systems, each on a thread of its own, so that one that hangs can be interrupted. */
public record BlockingCalls(String node, Driver driver, boolean isSimulated) {
    /** A task that has been started. */
    public interface Call {
        /** Interrupts the task if it is running. */
        void interrupt();
    }

    /** Starts a task. */
    public Call spawn(String purpose, Runnable task) {
        if (isSimulated) return runOnWorker(task);
        try {
            Thread thread = SharedThreads.awaited(
                    Thread.ofPlatform().daemon().name(node + "-" + purpose).start(task));
            return thread::interrupt;
        } catch (OutOfMemoryError e) { // the process's limit of threads; callers rely on the task to run
            return runOnWorker(task);
        }
    }

    private Call runOnWorker(Runnable task) {
        // Only during the task, since the thread goes on to other work.
        List<Thread> running = Collections.synchronizedList(new ArrayList<>(1));
        driver.executor().execute(() -> {
            running.add(Thread.currentThread());
            try {
                task.run();
            } finally {
                running.clear();
            }
        });
        return () -> running.forEach(driver::interrupt);
    }

    /** Returns the failure of a call as one line. */
    public static String describe(@Nullable Throwable error) {
        String text = String.valueOf(error);
        Throwable cause = error == null ? null : error.getCause();
        if (cause != null && !text.contains(String.valueOf(cause.getMessage()))) text += ", caused by " + cause;
        return text.replaceAll("\\s*\\R\\s*", " ");
    }
}
