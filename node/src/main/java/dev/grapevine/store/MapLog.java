package dev.grapevine.store;

import dev.grapevine.state.StorageRecord;
import java.io.IOException;
import java.nio.channels.ReadableByteChannel;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores a map as a single append-only log file. When the file has grown to about twice its initial snapshot, it is
 * compacted: the map is written incrementally to a new file, which is fsynced and then atomically renamed. A reader or
 * backup therefore always sees a complete file.
 *
 * <p>Not thread-safe: {@link WriteAheadLog} calls it from its writer thread.
 */
final class MapLog implements AutoCloseable {
    static final String LOG = "log";
    static final String COMPACTING = "log.new";
    static final String CORRUPT = "log.damaged";

    private static final Logger LOGGER = LoggerFactory.getLogger(MapLog.class);

    /**
     * A compaction in progress.
     *
     * @param since changes appended after the snapshot was taken
     */
    private record Compaction(LogFile to, Iterator<StorageRecord> remaining, Map<StoreKey, byte @Nullable []> since) {}

    private final Disk disk;
    private final long stepBytes;
    private @Nullable LogFile log; // null after a failure, until a compaction has replaced it
    private @Nullable Compaction compaction;
    private long lastId;
    private long compactAtBytes;

    /** @param stepBytes minimum growth before a compaction, and the size of each compaction step */
    MapLog(Disk disk, long stepBytes) {
        this.disk = disk;
        this.stepBytes = stepBytes;
    }

    /**
     * Recovers the stored map into {@code state}.
     *
     * @throws IOException if the log is unreadable or has an unsupported format version
     */
    Recovery open(Map<StoreKey, byte[]> state) throws IOException {
        Long id = id(0, null);
        if (id == null && !logExists()) return new Recovery(0, 0, disk.wasUsed());
        LogReader.Extent found = read(id, state);
        // The first page may be stale data of an older file. The apparently torn tail then contains the real header.
        Long other = found.tornBytes() == 0 ? null : id(found.validBytes(), id);
        if (other != null) {
            Map<StoreKey, byte[]> more = new LinkedHashMap<>();
            LogReader.Extent better = read(other, more);
            if (better.validBytes() > found.validBytes()) {
                found = better;
                id = other;
                state.clear();
                state.putAll(more);
            }
        }
        if (id != null) lastId = id;
        long corruptBytes = id == null ? Math.max(1, found.tornBytes()) : found.corruptBytes();
        if (corruptBytes > 0) disk.preserve(LOG, CORRUPT); // a compaction will replace it
        else if (id != null) use(LogFile.append(disk, LOG, id, found.validBytes()), found.snapshotBytes());
        deleteCompactionFile(); // left over from a crash during compaction
        return new Recovery(id == null ? 0 : found.tornBytes(), corruptBytes, false);
    }

    private boolean logExists() throws IOException {
        try (ReadableByteChannel file = disk.read(LOG)) {
            return file != null;
        }
    }

    private @Nullable Long id(long from, @Nullable Long except) throws IOException {
        try (ReadableByteChannel file = disk.read(LOG)) {
            return file == null ? null : LogReader.id(file, from, except);
        }
    }

    private LogReader.Extent read(@Nullable Long id, Map<StoreKey, byte[]> state) throws IOException {
        try (ReadableByteChannel file = disk.read(LOG)) {
            if (file == null) throw new IOException(LOG + " is gone");
            return LogReader.read(file, id == null ? 0 : id, state);
        }
    }

    /** @param snapshotBytes size of the file's initial snapshot */
    private void use(LogFile file, long snapshotBytes) {
        log = file;
        compactAtBytes = snapshotBytes + Math.max(stepBytes, snapshotBytes);
    }

    /**
     * Verifies that this process still holds the directory lock and that the log file still exists.
     *
     * @throws IOException if not
     */
    void check() throws IOException {
        if (disk.check()) return;
        closeLog();
        throw new IOException("the log was deleted; rewriting it");
    }

    /** Returns whether appends reach the log. If not, changes are only durable once a compaction completes. */
    boolean isUsable() {
        return log != null;
    }

    /** Returns whether a compaction is due. */
    boolean shouldCompact() {
        return compaction == null && (log == null || log.size() >= compactAtBytes);
    }

    /** Returns whether a compaction is in progress. */
    boolean isCompacting() {
        return compaction != null;
    }

    /** Appends a batch of changes atomically; a null value is a delete. If this throws, none are stored. */
    void append(Map<StoreKey, byte @Nullable []> changes) throws IOException {
        LogFile to = log;
        if (to != null) {
            try {
                to.append(changes);
            } finally {
                if (to.isBroken()) closeLog();
            }
        }
        if (compaction != null) compaction.since.putAll(changes);
    }

    /** Fsyncs the log. */
    void fsync() throws IOException {
        LogFile to = log;
        if (to == null) return;
        try {
            to.fsync();
        } finally {
            if (to.isBroken()) closeLog();
        }
    }

    /**
     * Starts a compaction.
     *
     * @param snapshot a snapshot of the map that includes all changes appended so far
     */
    void startCompaction(Iterator<StorageRecord> snapshot) throws IOException {
        abortCompaction();
        lastId = Math.max(lastId + 1, disk.firstFileId());
        try {
            compaction = new Compaction(LogFile.create(disk, COMPACTING, lastId), snapshot, new LinkedHashMap<>());
        } catch (IOException e) {
            onCompactionFailed(e);
        }
    }

    /** Performs one compaction step. Returns whether the compaction is complete and has replaced the log. */
    boolean compactStep() throws IOException {
        Compaction current = compaction;
        if (current == null) return false;
        try {
            Map<StoreKey, byte @Nullable []> batch = new LinkedHashMap<>();
            for (long bytes = 0; bytes < stepBytes && current.remaining.hasNext(); ) {
                StorageRecord next = current.remaining.next();
                byte[] value = next.value();
                batch.put(new StoreKey(next.key()), value);
                bytes += next.key().length + (value == null ? 0 : value.length);
            }
            current.to.append(batch);
            if (current.remaining.hasNext()) return false;
            current.to.append(current.since);
            current.to.endSnapshot();
        } catch (IOException e) {
            onCompactionFailed(e);
            return false;
        }
        closeLog();
        current.to.rename(disk, COMPACTING, LOG);
        compaction = null;
        use(current.to, current.to.size());
        return true;
    }

    /**
     * A failed compaction, for example on a full disk, is not fatal while the current log works; it is retried later.
     */
    private void onCompactionFailed(IOException e) throws IOException {
        abortCompaction();
        if (log == null) throw e;
        compactAtBytes = log.size() + stepBytes;
        LOGGER.warn("{}: compaction failed, will retry: {}", disk, e.toString());
    }

    /** Aborts the compaction in progress, if any. */
    void abortCompaction() {
        Compaction aborted = compaction;
        compaction = null;
        if (aborted == null) return;
        try {
            aborted.to.close();
        } catch (IOException ignored) {
            // it is deleted next
        }
        deleteCompactionFile();
    }

    private void deleteCompactionFile() {
        try {
            disk.delete(COMPACTING); // frees disk space
        } catch (IOException e) {
            LOGGER.debug("{}: failed to delete {}", disk, COMPACTING, e);
        }
    }

    private void closeLog() {
        LogFile old = log;
        log = null;
        try {
            if (old != null) old.close();
        } catch (IOException ignored) {
            // the file is not used again
        }
    }

    /** Releases the directory without another write, as the end of a process does. */
    void abandon() throws IOException {
        disk.close();
    }

    @Override
    public void close() throws IOException {
        abortCompaction();
        closeLog();
        disk.close();
    }
}
