package dev.grapevine.serf.node;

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
 * Keeps a node's snapshot in a file. It reads the file once, then appends to it, and rewrites it when it has grown. The
 * reference agent reads what we write, and we read what it writes. Thread-safe.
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
    private final Consumer<String> complaints;
    private final Snapshot state;
    private final StringBuilder waiting = new StringBuilder();
    private FileChannel channel;
    private long sizeBytes;
    private boolean flushPlanned;
    private boolean broken;
    private boolean closed;

    private SnapshotFile(Path path, boolean rejoinAfterLeave, Consumer<String> complaints) throws IOException {
        this.path = path;
        this.rejoinAfterLeave = rejoinAfterLeave;
        this.complaints = complaints;
        this.channel = open(path);
        try {
            List<String> skipped = new ArrayList<>();
            String text = new String(Files.readAllBytes(path), StandardCharsets.UTF_8);
            int whole = text.lastIndexOf('\n') + 1; // what follows was cut short by a crash
            this.state = Snapshot.replay(text.substring(0, whole).lines().toList(), rejoinAfterLeave, skipped);
            this.sizeBytes = channel.size();
            if (whole < text.length()) append("\n"); // the next line must not continue it
            for (String line : skipped) complaints.accept(complaint(line));
        } catch (IOException | RuntimeException e) {
            channel.close();
            throw e;
        }
    }

    /** The error in a line, in the reference's words. */
    private static String complaint(String line) {
        if (line.startsWith("alive: ")) return "Failed to parse address: " + line;
        for (String clock : List.of("clock", "event-clock", "query-clock"))
            if (line.startsWith(clock + ": "))
                return "Failed to convert " + clock.replace('-', ' ') + " time: strconv.ParseUint: parsing \""
                        + line.substring(clock.length() + 2) + "\": invalid syntax";
        return "Unrecognized snapshot line: " + line;
    }

    /**
     * Opens a file, or creates it.
     *
     * @param rejoinAfterLeave whether to ignore a graceful leave in the file
     * @param complaints receives lines that cannot be read, and errors of later writes
     * @throws IOException if the file cannot be read or written
     */
    public static SnapshotFile open(Path path, boolean rejoinAfterLeave, Consumer<String> complaints)
            throws IOException {
        return new SnapshotFile(path, rejoinAfterLeave, complaints);
    }

    /** The current state; an independent copy. */
    public synchronized Snapshot snapshot() {
        Snapshot copy = new Snapshot();
        for (String line : state.compacted()) copy.apply(line, false);
        return copy;
    }

    /** Adds a line. It is written within half a second, a leave at once. */
    public synchronized void add(String line) {
        if (closed) return;
        state.apply(line, rejoinAfterLeave);
        waiting.append(line).append('\n');
        if (line.equals("leave")) flush(true);
        else plan(FLUSH_MILLIS);
    }

    private void plan(long millis) {
        if (flushPlanned) return;
        flushPlanned = true;
        CompletableFuture.delayedExecutor(millis, TimeUnit.MILLISECONDS, Thread::startVirtualThread)
                .execute(this::plannedFlush);
    }

    private synchronized void plannedFlush() {
        flushPlanned = false;
        if (!closed) flush(false);
    }

    private void flush(boolean sync) {
        try {
            String text = waiting.toString();
            waiting.setLength(0);
            if (!broken && !text.isEmpty()) append(text);
            if (sync && !broken) channel.force(true);
            long most = Math.max(
                    MIN_COMPACT_BYTES, COMPACT_BYTES_PER_NODE * state.alive().size());
            if (broken || sizeBytes > most) compact();
            broken = false;
        } catch (IOException failed) {
            if (!broken) complaints.accept("Failed to update snapshot, will reattempt: " + failed.getMessage());
            // The file may end in half a line, but the state is complete: the file is rewritten as soon as possible.
            broken = true;
            plan(RETRY_MILLIS);
        }
    }

    private void append(String text) throws IOException {
        ByteBuffer bytes = StandardCharsets.UTF_8.encode(text);
        while (bytes.hasRemaining()) sizeBytes += channel.write(bytes);
    }

    private void compact() throws IOException {
        Path fresh = path.resolveSibling(path.getFileName() + ".compact");
        String text = String.join("\n", state.compacted()) + "\n";
        try (FileChannel out = FileChannel.open(
                fresh, StandardOpenOption.CREATE, StandardOpenOption.WRITE, StandardOpenOption.TRUNCATE_EXISTING)) {
            ByteBuffer bytes = StandardCharsets.UTF_8.encode(text);
            while (bytes.hasRemaining()) out.write(bytes);
            out.force(true);
        }
        channel.close();
        Files.move(fresh, path, StandardCopyOption.REPLACE_EXISTING, StandardCopyOption.ATOMIC_MOVE);
        channel = open(path);
        sizeBytes = channel.size();
    }

    private static FileChannel open(Path path) throws IOException {
        return FileChannel.open(path, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    }

    /** Writes all waiting lines to the disk and closes the file. */
    @Override
    public synchronized void close() {
        if (closed) return;
        flush(true);
        closed = true;
        try {
            channel.close();
        } catch (IOException failed) {
            complaints.accept("Failed to close snapshot: " + failed.getMessage());
        }
    }
}
