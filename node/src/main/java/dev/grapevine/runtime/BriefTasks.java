package dev.grapevine.runtime;

import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Runs the application's brief tasks on the thread of a loop, which saves a change of threads. If a task takes long
 * after all, a guard continues the loop on its own thread.
 */
final class BriefTasks {
    private static final int MOST_WAITING = 64; // more of them run in parallel elsewhere
    private static final long LONG_NANOS = 10_000_000;

    private final String name;
    private final Runnable loop;
    private final ArrayBlockingQueue<Runnable> waiting = new ArrayBlockingQueue<>(MOST_WAITING);
    // When the latest task began: odd while it runs, then even; 0 while the guard sleeps until the next task.
    private final AtomicLong latest = new AtomicLong();
    private volatile boolean closed;
    private @Nullable Thread guard; // used only on the loop

    /**
     * @param name of the guard's thread
     * @param loop runs the loop on the thread that calls it
     */
    BriefTasks(String name, Runnable loop) {
        this.name = name;
        this.loop = loop;
    }

    /** Returns false if enough tasks wait. Callable from any thread. */
    boolean add(Runnable task) {
        return waiting.offer(task);
    }

    boolean isEmpty() {
        return waiting.isEmpty();
    }

    /** Runs the waiting tasks. Returns false if the guard continues the loop. */
    boolean run() {
        for (int left = waiting.size(); left > 0; left--) {
            long now = System.nanoTime() | 1;
            if (latest.getAndSet(now) == 0) wakeGuard();
            Runnable task = waiting.poll();
            if (task != null) task.run();
            Thread.interrupted(); // the next task may belong to another node
            if (!latest.compareAndSet(now, now - 1)) return false;
        }
        return true;
    }

    private void wakeGuard() {
        Thread present = guard;
        // A guard that continues the loop needs another one.
        if (present == null || present == Thread.currentThread())
            guard = Thread.ofPlatform().name(name).daemon(true).start(this::guard);
        else LockSupport.unpark(present);
    }

    // Waking the guard for each task would delay most of them, so it stays awake for a while.
    private void guard() {
        while (!closed) {
            long task = latest.get();
            long left = task + LONG_NANOS - System.nanoTime();
            if (task == 0) {
                LockSupport.park(this);
            } else if (left > 0) {
                LockSupport.parkNanos(this, left);
            } else if (latest.compareAndSet(task, 0) && (task & 1) == 1) {
                loop.run();
                return;
            }
        }
    }

    /** Lets the tasks that have not begun run elsewhere. */
    void handOver(Executor others) {
        for (Runnable task; (task = waiting.poll()) != null; ) others.execute(task);
    }

    /** Ends the guard. */
    void close() {
        closed = true;
        LockSupport.unpark(guard);
    }
}
