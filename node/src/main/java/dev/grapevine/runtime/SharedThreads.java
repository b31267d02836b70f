package dev.grapevine.runtime;

import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * The threads that serve all nodes. They wait for further work only while an event loop is open, and they do not keep the
 * class loader of the application that needed them first. Thread-safe.
 */
public final class SharedThreads {
    static final ClassLoader LOADER = SharedThreads.class.getClassLoader();
    static final long KEEP_ALIVE_NANOS = 10_000_000_000L;

    // The node's own last tasks take milliseconds, so a thread that takes this long runs the application's code.
    private static final long END_TIMEOUT_NANOS = 1_000_000_000L;
    private static final long POLL_MILLIS = 10;

    private static final Set<Thread> THREADS =
            Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));
    private static final ThreadPoolExecutor HANDSHAKES = handshakePool();
    private static int openLoops; // guarded by the class

    private SharedThreads() {}

    /** Returns a factory of daemon threads that inherit neither the context class loader nor thread locals. */
    public static ThreadFactory of(Thread.Builder.OfPlatform builder) {
        ThreadFactory threads =
                builder.daemon().inheritInheritableThreadLocals(false).factory();
        return task -> {
            Thread thread = threads.newThread(task);
            thread.setContextClassLoader(LOADER);
            return awaited(thread);
        };
    }

    /** Makes {@link #awaitEnd} wait for a thread, which must end by itself when its node does. Returns that thread. */
    public static Thread awaited(Thread thread) {
        THREADS.add(thread);
        return thread;
    }

    /** Half of the cores, so that a storm of handshakes leaves the others to the application. A connection queues one step at most. */
    private static ThreadPoolExecutor handshakePool() {
        int count = Math.max(1, Runtime.getRuntime().availableProcessors() / 2);
        var threads = new ThreadPoolExecutor(
                count,
                count,
                KEEP_ALIVE_NANOS,
                TimeUnit.NANOSECONDS,
                new LinkedBlockingQueue<>(),
                of(Thread.ofPlatform().name("grapevine-tls-", 0)));
        threads.allowCoreThreadTimeOut(true);
        return threads;
    }

    /** Returns the executor for the steps of TLS handshakes. */
    static Executor handshakes() {
        return HANDSHAKES;
    }

    static synchronized void onLoopStarted() {
        if (openLoops++ > 0) return;
        setKeepAlive(KEEP_ALIVE_NANOS);
        TimeoutScheduler.open();
    }

    static synchronized void onLoopEnded() {
        if (--openLoops > 0) return;
        setKeepAlive(1); // the JDK's pool refuses 0
        TimeoutScheduler.close();
    }

    private static synchronized boolean isAnyLoopOpen() {
        return openLoops > 0;
    }

    private static void setKeepAlive(long nanos) {
        WorkerPool.SHARED.setKeepAlive(nanos);
        HANDSHAKES.setKeepAliveTime(nanos, TimeUnit.NANOSECONDS);
    }

    /** Unless an event loop is open, waits up to a second until the threads have ended. It waits for each thread only once. */
    public static void awaitEnd() {
        long startNanos = System.nanoTime();
        try {
            for (List<Thread> alive; !isAnyLoopOpen() && !(alive = othersAlive()).isEmpty(); ) {
                if (System.nanoTime() - startNanos >= END_TIMEOUT_NANOS) {
                    alive.forEach(THREADS::remove);
                    return;
                }
                alive.getFirst().join(POLL_MILLIS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static List<Thread> othersAlive() {
        synchronized (THREADS) {
            return THREADS.stream()
                    .filter(thread -> thread.isAlive() && !thread.equals(Thread.currentThread()))
                    .toList();
        }
    }
}
