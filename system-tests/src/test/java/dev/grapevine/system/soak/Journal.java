package dev.grapevine.system.soak;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.OptionalLong;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Runs a member's periodic tasks, and appends what they do and observe to its history file. Each line starts with {@link
 * System#nanoTime}, which is the same clock for all processes on a Linux host.
 */
final class Journal {
    /** Once this file exists beside the histories, writes stop, so that the replicas can converge. */
    static final String STOP_WRITES = "stop-writes";

    /** How many messages, writes and requests each member makes per second. */
    static final int RATE = Integer.getInteger("grapevine.rate", 10);

    static final long INTERVAL_MILLIS = 1_000 / RATE;

    /** Identifies this process. A PID would not: the kernel reuses them within a run. */
    final long startNanos = System.nanoTime();

    final String host;
    final String processId;
    private final Path lines;
    private volatile boolean stopping;

    Journal(String host, Path lines) {
        this.host = host;
        this.processId = host + "/" + startNanos;
        this.lines = lines;
    }

    /** Writes unbuffered, so that the line survives a kill. */
    void write(String line) {
        try {
            Files.writeString(
                    lines, System.nanoTime() + " " + line + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Records a {@link LeaseSample} if this process has a token for the key. */
    void sample(String key, Supplier<OptionalLong> token) {
        long before = System.nanoTime();
        token.get().ifPresent(value -> write("lease " + processId + " " + key + " " + value + " " + before));
    }

    /** Runs a task on a thread of its own, so that one that blocks holds up no other. It goes on during a leave. */
    void every(long millis, Runnable task) {
        Runnable recorded = () -> {
            try {
                task.run();
            } catch (RuntimeException e) {
                if (!stopping) write("failed " + e);
            }
        };
        Executors.newSingleThreadScheduledExecutor()
                .scheduleWithFixedDelay(
                        recorded, ThreadLocalRandom.current().nextLong(millis), millis, TimeUnit.MILLISECONDS);
    }

    /** Like {@link #every}, for a task that changes replicated data. */
    void writeEvery(long millis, Runnable task) {
        every(millis, () -> {
            if (!stopping && !writesStopped()) task.run();
        });
    }

    boolean writesStopped() {
        return Files.exists(lines.resolveSibling(STOP_WRITES));
    }

    void onShutdown() {
        stopping = true;
    }
}
