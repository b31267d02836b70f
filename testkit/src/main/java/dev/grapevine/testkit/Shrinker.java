package dev.grapevine.testkit;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Shrinks a failure, first to fewer nodes and then to fewer faults, as long as the same line throws the same exception
 * type.
 */
final class Shrinker {
    private static final int MAX_ATTEMPTS = 60;
    private static final long TIMEOUT_NANOS = 20_000_000_000L;

    /** Reruns the test. */
    interface Runner {
        /** Returns the test's exception; null if it passed. */
        @Nullable
        Throwable run(Trial trial);

        /** Returns the faults of the last run, including skipped ones. */
        List<String> faults();

        /** Returns what happened in the last run. */
        List<String> timeline();
    }

    private final Class<?> test;
    private final Runner runner;
    private final long startNanos = System.nanoTime();
    private Trial smallest;
    private Throwable failure;
    private List<String> faults;
    private List<String> timeline;
    private int attempts;

    Shrinker(Class<?> test, Trial trial, Throwable failure, Runner runner) {
        this.test = test;
        this.runner = runner;
        this.smallest = trial;
        this.failure = failure;
        this.faults = List.copyOf(runner.faults());
        this.timeline = runner.timeline();
    }

    /** Shrinks until no smaller trial fails, or the attempt or time limit is reached. */
    void run(int minNodes) {
        for (int step = smallest.nodes() / 2; step > 0; ) {
            if (smallest.nodes() - step >= minNodes && tryShrink(smallest.with(smallest.nodes() - step))) {
                step = Math.min(step, smallest.nodes() / 2);
                continue;
            }
            step /= 2;
        }
        for (int fault = 0; fault < faults.size(); fault++)
            if (!smallest.without().contains(fault)) tryShrink(smallest.skipping(fault));
    }

    Trial smallest() {
        return smallest;
    }

    Throwable failure() {
        return failure;
    }

    List<String> faults() {
        return faults;
    }

    List<String> timeline() {
        return timeline;
    }

    int attempts() {
        return attempts;
    }

    private boolean tryShrink(Trial trial) {
        if (attempts >= MAX_ATTEMPTS || System.nanoTime() - startNanos > TIMEOUT_NANOS) return false;
        attempts++;
        Throwable thrown = runner.run(trial);
        if (thrown == null
                || thrown.getClass() != failure.getClass()
                || !Objects.equals(failingLine(thrown), failingLine(failure))) return false;
        smallest = trial;
        failure = thrown;
        faults = List.copyOf(runner.faults());
        timeline = runner.timeline();
        return true;
    }

    /** Returns the line of the test class at which it failed. */
    private @Nullable String failingLine(Throwable thrown) {
        for (StackTraceElement frame : thrown.getStackTrace())
            if (frame.getClassName().startsWith(test.getName()))
                return frame.getClassName() + ":" + frame.getLineNumber();
        return null;
    }
}
