package dev.grapevine.runtime;

import java.util.ArrayDeque;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Cached platform threads for tasks that may block or compute for any time. Virtual threads would not isolate such tasks:
 * they are not preempted, and before JDK 24 one that waits inside {@code synchronized} keeps its carrier.
 *
 * <p>While tasks are queued, one <i>spare</i> worker is awake and has no task, so no task depends on the end of another. When
 * it takes one, it wakes or starts the next spare. Once each core has a worker, the spare joins them only if the queue has
 * stalled. So thousands of short tasks share a few threads, and each one that is stuck has its own. Thread-safe.
 */
public final class WorkerPool implements Executor {
    /** The pool of all nodes in this process. It has no threads after ten idle seconds, or after the last node. */
    public static final WorkerPool SHARED = new WorkerPool(
            Runtime.getRuntime().availableProcessors(),
            SharedThreads.of(Thread.ofPlatform().name("grapevine-worker-", 0)));

    // The queue has stalled if fewer than so many tasks have left it in this time.
    private static final int STALL_TASKS = 8;
    private static final long STALL_NANOS = 200_000;

    private final int cores;
    private final ThreadFactory threads;

    // The rest is written under the lock.
    private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
    private final ArrayDeque<Thread> idle = new ArrayDeque<>(); // a stack, so that surplus threads expire
    private volatile @Nullable Thread spare;
    private volatile long keepAliveNanos = SharedThreads.KEEP_ALIVE_NANOS;
    private int joined; // workers that have begun since one last ran out of tasks
    private long taken;
    private boolean lacksThreads;

    WorkerPool(int cores, ThreadFactory threads) {
        this.cores = cores;
        this.threads = threads;
    }

    /** Queues a task, whose exceptions are logged. Never blocks, and never runs it on the calling thread. */
    @Override
    public void execute(Runnable task) {
        Thread woken;
        synchronized (this) {
            tasks.add(task);
            woken = appointSpare();
        }
        LockSupport.unpark(woken);
    }

    /** Sets how long a worker waits for a task before it ends, also for those that are waiting. */
    synchronized void setKeepAlive(long nanos) {
        keepAliveNanos = nanos;
        idle.forEach(LockSupport::unpark);
    }

    /** Returns the thread to unpark after releasing the lock, if any. */
    private @Nullable Thread appointSpare() {
        if (spare != null || tasks.isEmpty()) return null;
        spare = idle.poll();
        if (spare != null) return spare;
        startSpare();
        return null;
    }

    private void startSpare() {
        try {
            Thread thread = threads.newThread(this::work);

            thread.start();
            spare = thread;
            lacksThreads = false;
        } catch (OutOfMemoryError e) { // the process's limit of threads, which must not end an event loop
            if (!lacksThreads)
                RuntimeLog.LOG.error("cannot start a thread; callbacks wait for those that are running", e);
            lacksThreads = true;
        }
    }

    private void work() {
        do {
            awaitStall();
            for (Runnable task = takeAsSpare(); task != null; task = takeOrBecomeIdle()) run(task);
        } while (awaitAppointment());
    }

    /** Waits for as long as every core has a worker, and they move the queue along. */
    private void awaitStall() {
        long enough = 0;
        while (true) {
            synchronized (this) {
                if (joined < cores || tasks.isEmpty() || taken < enough) return;
                enough = taken + STALL_TASKS;
            }
            LockSupport.parkNanos(this, STALL_NANOS);
        }
    }

    private @Nullable Runnable takeAsSpare() {
        Runnable task;
        Thread woken;
        synchronized (this) {
            spare = null;
            joined++;
            task = takeOrBecomeIdle();
            woken = appointSpare();
        }
        LockSupport.unpark(woken);
        return task;
    }

    private synchronized @Nullable Runnable takeOrBecomeIdle() {
        if (tasks.isEmpty()) {
            joined = 0;
            idle.push(Thread.currentThread());
            return null;
        }
        taken++;
        return tasks.remove();
    }

    private static void run(Runnable task) {
        try {
            Thread.interrupted(); // it was meant for an earlier task
            task.run();
        } catch (Throwable e) {
            RuntimeLog.LOG.error("uncaught exception in a task", e);
        } finally {
            Thread.currentThread().setContextClassLoader(SharedThreads.LOADER);
        }
    }

    /** Waits until this idle worker is the spare. Returns false if it has expired instead. */
    private boolean awaitAppointment() {
        Thread self = Thread.currentThread();
        long idleSinceNanos = System.nanoTime();
        AdaptiveYield.briefly(() -> self.equals(spare));
        while (!self.equals(spare)) {
            long remainingNanos = idleSinceNanos + keepAliveNanos - System.nanoTime();
            if (remainingNanos <= 0) {
                synchronized (this) {
                    return !idle.removeLastOccurrence(self);
                }
            }
            Thread.interrupted(); // or parking would return at once
            LockSupport.parkNanos(this, remainingNanos);
        }
        return true;
    }
}
