package dev.grapevine.bench.harness;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** Threads that call a library in a closed loop, and what they send. */
public final class Callers {
    private static final Duration PATIENCE = Duration.ofSeconds(50);

    private Callers() {}

    /** One operation. */
    public interface Step {
        void run() throws Exception;
    }

    /** Runs the same work on several threads, and returns their results. */
    public static <R> List<R> inThreads(int threads, Callable<R> work) throws Exception {
        try (var pool = Executors.newFixedThreadPool(threads)) {
            List<R> results = new ArrayList<>();
            for (Future<R> result : pool.invokeAll(Collections.nCopies(threads, work))) results.add(result.get());
            return results;
        }
    }

    /** Runs work that counts its operations on several threads, and returns their total. */
    public static long count(int threads, Callable<Long> work) throws Exception {
        return Cluster.sum(inThreads(threads, work));
    }

    /** Repeats a step, at least once, until {@link System#nanoTime} has reached the end. Returns how often. */
    public static long repeat(long endNanos, Step step) throws Exception {
        long count = 0;
        do {
            step.run();
            count++;
        } while (System.nanoTime() < endNanos);
        return count;
    }

    /** @throws IllegalStateException if the condition does not come true */
    public static void await(BooleanSupplier condition) {
        for (long end = System.nanoTime() + PATIENCE.toNanos();
                !condition.getAsBoolean();
                LockSupport.parkNanos(100_000))
            if (System.nanoTime() > end)
                throw new IllegalStateException("no progress for " + PATIENCE.toSeconds() + " s");
    }

    public static int random(int bound) {
        return ThreadLocalRandom.current().nextInt(bound);
    }

    public static <T> T any(List<T> choices) {
        return choices.get(random(choices.size()));
    }

    /** Returns at least 16 bytes, of which the first 8 are zero. No two are equal, so that no library can skip a write. */
    public static byte[] payload(int sizeBytes) {
        return ByteBuffer.allocate(sizeBytes)
                .putLong(8, ThreadLocalRandom.current().nextLong())
                .array();
    }
}
