package dev.grapevine.system.soak;

import dev.grapevine.testkit.history.Instance;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Runs the actions of a real process on one thread, so that they need no locks. None of the soak's workloads blocks it. */
@SuppressWarnings("FutureReturnValueIgnored") // exceptions go to the listener
final class RealTime implements Instance.Scheduler {
    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
    volatile Consumer<Throwable> onException = thrown -> {};

    @Override
    public long wallMillis() {
        return System.currentTimeMillis();
    }

    @Override
    public void after(double seconds, Runnable action) {
        thread.schedule(() -> run(action), (long) (seconds * 1e9), TimeUnit.NANOSECONDS);
    }

    void every(double seconds, Runnable action) {
        thread.scheduleWithFixedDelay(() -> run(action), 0, (long) (seconds * 1e9), TimeUnit.NANOSECONDS);
    }

    /** Runs an action on the thread, and blocks until it has returned. */
    void await(Runnable action) {
        CompletableFuture.runAsync(() -> run(action), thread).join();
    }

    private void run(Runnable action) {
        try {
            action.run();
        } catch (RuntimeException | AssertionError e) {
            onException.accept(e);
        }
    }

    @Override
    public void sleep(double seconds) {
        try {
            Thread.sleep(Duration.ofNanos((long) (seconds * 1e9)));
        } catch (InterruptedException cancelled) {
            Thread.currentThread().interrupt();
        }
    }
}
