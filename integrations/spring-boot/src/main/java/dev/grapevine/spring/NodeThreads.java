package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.Subscription;
import dev.grapevine.runtime.ExtensionHost;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * The starter's threads and timers. They are the node's, so that a simulation runs them in virtual time. Unlike {@link
 * Grapevine#every}, they go on when the node has stopped, and never wait for the application's executor. No task waits for another.
 */
final class NodeThreads {
    private final Grapevine node;

    NodeThreads(Grapevine node) {
        this.node = node;
    }

    void execute(Runnable task) {
        ExtensionHost.of(node).driver().executor().execute(task);
    }

    @SuppressWarnings("FutureReturnValueIgnored") // the executor reports what a task throws
    Subscription after(Duration delay, Runnable task) {
        CompletableFuture<Boolean> timer = node.newFuture();
        timer.thenAccept(isDue -> {
            if (isDue) execute(task);
        });
        timer.completeOnTimeout(true, TimeUnit.NANOSECONDS.convert(delay), TimeUnit.NANOSECONDS);
        return () -> timer.complete(false);
    }

    /** @param delay before the first run, and from the end of each run to the next */
    Subscription every(Duration delay, Runnable task) {
        Repetition repetition = new Repetition(delay, task);
        repetition.schedule();
        return repetition;
    }

    void sleep(Duration time) throws InterruptedException {
        try {
            node.newFuture().get(TimeUnit.NANOSECONDS.convert(time), TimeUnit.NANOSECONDS);
        } catch (TimeoutException | ExecutionException expected) {
            // nobody completes that future
        }
    }

    private final class Repetition implements Subscription {
        private final Duration delay;
        private final Runnable task;
        private Subscription next = () -> {}; // guarded by this
        private volatile boolean isClosed;

        Repetition(Duration delay, Runnable task) {
            this.delay = delay;
            this.task = task;
        }

        synchronized void schedule() {
            if (!isClosed) next = after(delay, this::run);
        }

        private void run() {
            try {
                if (!isClosed) task.run();
            } finally {
                schedule();
            }
        }

        @Override
        public synchronized void close() {
            isClosed = true;
            next.close();
        }
    }
}
