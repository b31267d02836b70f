package dev.grapevine.runtime;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jetbrains.lincheck.Lincheck;

/** An executor with a thread per task, whose interleavings Lincheck's model checker explores. */
public final class Interleavings implements Executor {
    private static final int INTERLEAVINGS = Integer.getInteger("grapevine.interleavings", 3_000);

    @SuppressWarnings("unused") // see share
    private static volatile Object shared;

    private final Queue<Thread> threads = new ConcurrentLinkedQueue<>();

    /** Runs the scenario in many interleavings, and fails with a trace if it throws or deadlocks in one. */
    public static void explore(Consumer<Interleavings> scenario) {
        Lincheck.runConcurrentTest(INTERLEAVINGS, () -> scenario.accept(new Interleavings()));
    }

    /** Makes Lincheck switch threads at the object's fields. It misses that an object escapes through a lambda. */
    public static <T> T share(T object) {
        shared = object;
        return object;
    }

    @Override
    public void execute(Runnable task) {
        Thread thread = new Thread(task);
        threads.add(thread);
        thread.start();
    }

    /** Waits for all tasks, including those that they start. */
    public void join() {
        try {
            for (Thread thread; (thread = threads.poll()) != null; ) thread.join();
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    /** Stands in for AssertJ, whose every step the model checker would explore. */
    public static void check(boolean condition, Object actual) {
        if (!condition) throw new AssertionError(actual);
    }
}
