package dev.grapevine.serf.node;

import dev.grapevine.runtime.WorkerPool;
import dev.grapevine.serf.Snapshot;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Stores a node's snapshot in Serf's file format. The file is read once, then appended to, and compacted when it grows
 * too large. Thread-safe.
 *
 * <p>Source: hashicorp/serf, serf/snapshot.go.
 */
public final class SnapshotFile implements AutoCloseable {
    private static final long FLUSH_MILLIS = 500;
    private static final long MIN_COMPACT_BYTES = 128 << 10;
    private static final long COMPACT_BYTES_PER_NODE = 256;
    private static final long RETRY_MILLIS = 2_000;

    private final Path path;
    private final boolean rejoinAfterLeave;
    private final Consumer<String> onWarning;
    private final Snapshot state;
    private final StringBuilder pending = new StringBuilder();
    private FileChannel channel;
    private long sizeBytes;
    private boolean flushScheduled;
    private boolean needsRewrite;
    private boolean closed;

    private SnapshotFile(Path path, boolean rejoinAfterLeave, Consumer<String> onWarning) throws IOException {
        this.path = path;
        this.rejoinAfterLeave = rejoinAfterLeave;
        this.onWarning = onWarning;
        this.channel = open(path);
        try {
            List<String> skipped = new ArrayList<>();
            String text = new String(Files.readAllBytes(path), StandardCharsets.UTF_8);
            int completeLength = text.lastIndexOf('\n') + 1; // anything after this is a torn write
            this.state =
                    Snapshot.replay(text.substring(0, completeLength).lines().toList(), rejoinAfterLeave, skipped);
            this.sizeBytes = channel.size();
            if (completeLength < text.length()) append("\n"); // terminate the partial line
            for (String line : skipped) onWarning.accept(parseWarning(line));
        } catch (IOException | RuntimeException e) {
            channel.close();
            throw e;
        }
    }

    /** Returns the warning for a line that could not be parsed. */
    private static String parseWarning(String line) {
        if (line.startsWith("alive: ")) return "Failed to parse address: " + line;
        for (String clock : List.of("clock", "event-clock", "query-clock"))
            if (line.startsWith(clock + ": "))
                return "Failed to convert " + clock.replace('-', ' ') + " time: not a number: "
                        + line.substring(clock.length() + 2);
        return "Unrecognized snapshot line: " + line;
    }

    /**
     * Opens or creates a snapshot file.
     *
     * @param rejoinAfterLeave whether to ignore a graceful leave in the file
     * @param onWarning receives warnings about unparsable lines and failed writes
     * @throws IOException if the file cannot be read or written
     */
    public static SnapshotFile open(Path path, boolean rejoinAfterLeave, Consumer<String> onWarning)
            throws IOException {
        return new SnapshotFile(path, rejoinAfterLeave, onWarning);
    }

    /** Returns a copy of the current state. */
    public synchronized Snapshot snapshot() {
        return Snapshot.replay(state.compacted(), false, new ArrayList<>());
    }

    /** Appends a line. It is written within half a second; a leave is written and fsynced immediately. */
    public synchronized void add(String line) {
        if (closed) return;
        state.apply(line, rejoinAfterLeave);
        pending.append(line).append('\n');
        if (line.equals("leave")) flush(true);
        else scheduleFlush(FLUSH_MILLIS);
    }

    private void scheduleFlush(long millis) {
        if (flushScheduled) return;
        flushScheduled = true;
        CompletableFuture.delayedExecutor(millis, TimeUnit.MILLISECONDS, WorkerPool.SHARED)
                .execute(this::scheduledFlush);
    }

    private synchronized void scheduledFlush() {
        flushScheduled = false;
        if (!closed) flush(false);
    }

    private void flush(boolean sync) {
        try {
            String text = pending.toString();
            pending.setLength(0);
            if (!needsRewrite && !text.isEmpty()) append(text);
            if (sync && !needsRewrite) channel.force(true);
            long compactThreshold = Math.max(
                    MIN_COMPACT_BYTES, COMPACT_BYTES_PER_NODE * state.alive().size());
            if (needsRewrite || sizeBytes > compactThreshold) compact();
            needsRewrite = false;
        } catch (IOException e) {
            if (!needsRewrite) onWarning.accept("Failed to update snapshot, will reattempt: " + e.getMessage());
            // The file may end in a partial line. The in-memory state is intact, so rewrite the file on the next
            // attempt.
            needsRewrite = true;
            scheduleFlush(RETRY_MILLIS);
        }
    }

    private void append(String text) throws IOException {
        ByteBuffer bytes = StandardCharsets.UTF_8.encode(text);
        while (bytes.hasRemaining()) sizeBytes += channel.write(bytes);
    }

    private void compact() throws IOException {
        Path temporary = path.resolveSibling(path.getFileName() + ".compact");
        String text = String.join("\n", state.compacted()) + "\n";
        try (FileChannel out = FileChannel.open(
                temporary, StandardOpenOption.CREATE, StandardOpenOption.WRITE, StandardOpenOption.TRUNCATE_EXISTING)) {
            ByteBuffer bytes = StandardCharsets.UTF_8.encode(text);
            while (bytes.hasRemaining()) out.write(bytes);
            out.force(true);
        }
        channel.close();
        Files.move(temporary, path, StandardCopyOption.REPLACE_EXISTING, StandardCopyOption.ATOMIC_MOVE);
        channel = open(path);
        sizeBytes = channel.size();
    }

    private static FileChannel open(Path path) throws IOException {
        return FileChannel.open(path, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    }

    /** Writes and fsyncs the pending lines, then closes the file. */
    @Override
    public synchronized void close() {
        if (closed) return;
        flush(true);
        closed = true;
        try {
            channel.close();
        } catch (IOException e) {
            onWarning.accept("Failed to close snapshot: " + e.getMessage());
        }
    }
}
