package dev.grapevine.agent.health;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.grapevine.agent.http.Json;
import java.io.BufferedOutputStream;
import java.io.File;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Persists registrations and statuses in an append-only file. Each line is a JSON array of entries that count together
 * or not at all. Once most of the file is obsolete, a snapshot replaces it atomically. Thread-safe.
 */
final class Journal {
    /** The copy of a file that had corrupt lines. */
    static final String DAMAGED = "services.damaged";

    private static final Logger LOG = LoggerFactory.getLogger(Journal.class);
    private static final long MIN_REWRITE_BYTES = 1 << 20;

    /**
     * What is known about a service or a check; with nothing but the key, it is deleted. The component names are the
     * file's keys.
     *
     * @param check null if it comes from a configuration file, of which only the status is kept
     * @param lines only in the header of a snapshot: its length, with that line
     */
    @JsonInclude(JsonInclude.Include.NON_NULL)
    record Entry(
            String key,
            @Nullable Registration service,
            @Nullable CheckDefinition check,
            HealthCheck.@Nullable Saved status,
            @Nullable Integer lines) {
        static Entry deleted(String key) {
            return new Entry(key, null, null, null, null);
        }

        static Entry ofService(String id, @Nullable Registration service) {
            return new Entry("service/" + id, service, null, null, null);
        }

        static Entry ofCheck(String id, @Nullable CheckDefinition check, HealthCheck.@Nullable Saved status) {
            return new Entry(checkKey(id), null, check, status, null);
        }

        static String checkKey(String id) {
            return "check/" + id;
        }

        /** Returns the key of the service that it belongs to, or else its own. */
        private String owner() {
            return check == null ? key : ofService(check.serviceId(), null).key;
        }
    }

    private final @Nullable Path file;
    private final Map<String, Entry> entries = new LinkedHashMap<>(); // guarded by this
    private final List<Entry> unwritten = new ArrayList<>(); // guarded by this
    private final ReentrantLock writeLock = new ReentrantLock();
    private long bytesUntilRewrite; // 0 while the file may end in a partial line; guarded by writeLock
    private boolean isIncomplete; // the file lacks more than the unwritten entries; guarded by writeLock

    /** @param directory null to persist nothing */
    Journal(@Nullable Path directory) throws IOException {
        file = directory == null ? null : directory.resolve("services.jsonl");
        if (file != null && Files.exists(file)) load(file);
    }

    /** Loads what it can: a corrupt file must not prevent the agent from starting. */
    private void load(Path source) throws IOException {
        String[] lines = new String(Files.readAllBytes(source), StandardCharsets.UTF_8).split("\n", -1);
        Path backup = source.resolveSibling(DAMAGED);
        boolean isCorrupt = false;
        int snapshotLines = 1;
        for (int i = 0; i < lines.length - 1; i++)
            try {
                Entry[] line = Json.read(lines[i].getBytes(StandardCharsets.UTF_8), Entry[].class);
                for (Entry entry : Json.orEmpty(Arrays.asList(line))) {
                    if (entry.lines() != null) snapshotLines = entry.lines();
                    apply(entry);
                }
            } catch (IllegalArgumentException e) {
                isCorrupt = true;
                LOG.warn(
                        "line {} of {} is corrupt and its changes are lost; {} is a copy: {}",
                        i + 1,
                        source,
                        backup,
                        e.getMessage());
            }
        // A crash can cut off only what was appended to the snapshot, and never acknowledged.
        boolean isTruncated = lines.length - 1 < snapshotLines;
        if (isTruncated) LOG.warn("{} is truncated and the rest is lost; {} is a copy", source, backup);
        else if (!lines[lines.length - 1].isEmpty()) LOG.info("discarded a torn write at the end of {}", source);
        if (!isCorrupt && !isTruncated) return;
        Files.copy(source, backup, StandardCopyOption.REPLACE_EXISTING);
        rewrite(source, entries.values()); // or the next start would report the same loss again
    }

    /** Returns whether the entry changed anything. */
    private boolean apply(Entry entry) {
        if (entry.service() == null && entry.status() == null) return entries.remove(entry.key()) != null;
        return !entry.equals(entries.put(entry.key(), entry));
    }

    synchronized Map<String, Entry> entries() {
        return new LinkedHashMap<>(entries);
    }

    /** Adds entries that the next {@link #sync} writes together. */
    synchronized void append(List<Entry> batch) {
        if (file != null) for (Entry entry : batch) if (apply(entry)) unwritten.add(entry);
    }

    /** Returns once all entries appended so far are on disk, even if the file was deleted. Concurrent callers share one fsync. */
    void sync() throws IOException {
        if (file == null) return;
        writeLock.lock();
        try {
            boolean exists = Files.exists(file);
            List<Entry> batch;
            List<Entry> all;
            synchronized (this) {
                isIncomplete |= !exists && !(entries.isEmpty() && unwritten.isEmpty());
                if (unwritten.isEmpty() && !isIncomplete) return;
                batch = List.copyOf(unwritten);
                unwritten.clear();
                all = bytesUntilRewrite <= 0 || isIncomplete ? List.copyOf(entries.values()) : null;
            }
            isIncomplete = true; // unless the write succeeds
            if (all != null) rewrite(file, all);
            else bytesUntilRewrite -= write(file, List.of(batch));
            isIncomplete = false;
        } finally {
            writeLock.unlock();
        }
    }

    private void rewrite(Path target, Collection<Entry> all) throws IOException {
        Path directory = Objects.requireNonNull(target.toAbsolutePath().getParent());
        Files.createDirectories(directory);
        Path temporary = Files.createTempFile(directory, "services", ".new"); // readable by the owner only
        try {
            long bytes = write(temporary, snapshot(all));
            Files.move(temporary, target, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
            syncDirectory(directory);
            bytesUntilRewrite = Math.max(MIN_REWRITE_BYTES, bytes);
        } finally {
            Files.deleteIfExists(temporary);
        }
    }

    /** A service shares its line with its checks, because it would pass if only they were lost. */
    private static List<List<Entry>> snapshot(Collection<Entry> all) {
        List<List<Entry>> lines = new ArrayList<>(all.stream()
                .collect(Collectors.groupingBy(Entry::owner, LinkedHashMap::new, Collectors.toList()))
                .values());
        lines.addFirst(List.of(new Entry("snapshot", null, null, null, lines.size() + 1)));
        return lines;
    }

    private static void syncDirectory(Path directory) throws IOException {
        if (File.separatorChar == '\\') return; // Windows cannot open a directory
        try (FileChannel channel = FileChannel.open(directory)) {
            channel.force(true);
        }
    }

    /** Appends lines and returns their size. Unlike a channel, a stream survives an interrupt of its thread. */
    private static long write(Path target, List<List<Entry>> lines) throws IOException {
        try (FileOutputStream stream = new FileOutputStream(target.toFile(), true)) {
            OutputStream out = new BufferedOutputStream(stream);
            long bytes = 0;
            for (List<Entry> line : lines) {
                byte[] json = Json.write(line);
                out.write(json);
                out.write('\n');
                bytes += json.length + 1;
            }
            out.flush();
            stream.getFD().sync();
            return bytes;
        }
    }
}
