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
 * <p>Not thread-safe: {@link DurableLog} calls it from its writer thread.
 */
final class MapLog implements AutoCloseable {
    static final String LOG = "log";
    static final String FRESH = "log.new";
    static final String DAMAGED = "log.damaged";

    private static final Logger LOGGER = LoggerFactory.getLogger(MapLog.class);

    /**
     * A compaction in progress.
     *
     * @param since changes appended after the snapshot was taken
     */
    private record Copy(LogFile to, Iterator<StorageRecord> rest, Map<Key, byte @Nullable []> since) {}

    private final Disk disk;
    private final long pieceBytes;
    private @Nullable LogFile log; // null after a failure, until a compaction has replaced it
    private @Nullable Copy copy;
    private long lastId;
    private long copyAtBytes;

    /** @param pieceBytes minimum growth before a compaction, and the size of each compaction step */
    MapLog(Disk disk, long pieceBytes) {
        this.disk = disk;
        this.pieceBytes = pieceBytes;
    }

    /**
     * Recovers the stored map into {@code state}.
     *
     * @throws IOException if the log is unreadable or has an unsupported format version
     */
    Recovery open(Map<Key, byte[]> state) throws IOException {
        Long id = id(0, null);
        if (id == null && !isThere()) return new Recovery(0, 0, disk.wasUsed());
        LogReader.Extent found = read(id, state);
        // The first page may be stale data of an older file. The apparently torn tail then contains the real header.
        Long other = found.tornBytes() == 0 ? null : id(found.goodBytes(), id);
        if (other != null) {
            Map<Key, byte[]> more = new LinkedHashMap<>();
            LogReader.Extent better = read(other, more);
            if (better.goodBytes() > found.goodBytes()) {
                found = better;
                id = other;
                state.clear();
                state.putAll(more);
            }
        }
        if (id != null) lastId = id;
        long damaged = id == null ? Math.max(1, found.tornBytes()) : found.damagedBytes();
        if (damaged > 0) disk.keep(LOG, DAMAGED); // a compaction will replace it
        else if (id != null) use(LogFile.append(disk, LOG, id, found.goodBytes()), found.startBytes());
        deleteFresh(); // left over from a crash during compaction
        return new Recovery(id == null ? 0 : found.tornBytes(), damaged, false);
    }

    private boolean isThere() throws IOException {
        try (ReadableByteChannel file = disk.read(LOG)) {
            return file != null;
        }
    }

    private @Nullable Long id(long from, @Nullable Long except) throws IOException {
        try (ReadableByteChannel file = disk.read(LOG)) {
            return file == null ? null : LogReader.id(file, from, except);
        }
    }

    private LogReader.Extent read(@Nullable Long id, Map<Key, byte[]> state) throws IOException {
        try (ReadableByteChannel file = disk.read(LOG)) {
            if (file == null) throw new IOException(LOG + " is gone");
            return LogReader.read(file, id == null ? 0 : id, (key, value) -> {
                if (value == null) state.remove(new Key(key));
                else state.put(new Key(key), value);
            });
        }
    }

    /** @param startBytes size of the file's initial snapshot */
    private void use(LogFile file, long startBytes) {
        log = file;
        copyAtBytes = startBytes + Math.max(pieceBytes, startBytes);
    }

    /**
     * Verifies that this process still holds the directory lock and that the log file still exists.
     *
     * @throws IOException if not
     */
    void check() throws IOException {
        if (disk.check()) return;
        closeLog();
        throw new IOException("somebody removed the files; all is written again");
    }

    /** Returns whether appends reach the log. If not, changes are only durable once a compaction completes. */
    boolean isUsable() {
        return log != null;
    }

    /** Returns whether a compaction is due. */
    boolean shouldCopy() {
        return copy == null && (log == null || log.size() >= copyAtBytes);
    }

    /** Returns whether a compaction is in progress. */
    boolean isCopying() {
        return copy != null;
    }

    /** Appends a batch of changes atomically; a null value is a delete. If this throws, none are stored. */
    void append(Map<Key, byte @Nullable []> changes) throws IOException {
        LogFile to = log;
        if (to != null) {
            try {
                to.append(changes);
            } finally {
                if (to.isBroken()) closeLog();
            }
        }
        if (copy != null) copy.since.putAll(changes);
    }

    /** Fsyncs the log. */
    void force() throws IOException {
        LogFile to = log;
        if (to == null) return;
        try {
            to.force();
        } finally {
            if (to.isBroken()) closeLog();
        }
    }

    /**
     * Starts a compaction.
     *
     * @param all a snapshot of the map that includes all changes appended so far
     */
    void beginCopy(Iterator<StorageRecord> all) throws IOException {
        giveUpCopy();
        lastId = Math.max(lastId + 1, System.currentTimeMillis());
        try {
            copy = new Copy(LogFile.create(disk, FRESH, lastId), all, new LinkedHashMap<>());
        } catch (IOException failed) {
            failedToCopy(failed);
        }
    }

    /** Performs one compaction step. Returns whether the compaction is complete and has replaced the log. */
    boolean copy() throws IOException {
        Copy now = copy;
        if (now == null) return false;
        try {
            Map<Key, byte @Nullable []> piece = new LinkedHashMap<>();
            for (long bytes = 0; bytes < pieceBytes && now.rest.hasNext(); ) {
                StorageRecord next = now.rest.next();
                byte[] value = next.value();
                piece.put(new Key(next.key()), value);
                bytes += next.key().length + (value == null ? 0 : value.length);
            }
            now.to.append(piece);
            if (now.rest.hasNext()) return false;
            now.to.append(now.since);
            now.to.end();
        } catch (IOException failed) {
            failedToCopy(failed);
            return false;
        }
        closeLog();
        disk.rename(FRESH, LOG);
        copy = null;
        use(now.to, now.to.size());
        return true;
    }

    /**
     * A failed compaction, for example on a full disk, is not fatal while the current log works; it is retried later.
     */
    private void failedToCopy(IOException failed) throws IOException {
        giveUpCopy();
        if (log == null) throw failed;
        copyAtBytes = log.size() + pieceBytes;
        LOGGER.warn("{}: the log cannot be shortened for now: {}", disk, failed.toString());
    }

    /** Aborts the compaction in progress, if any. */
    void giveUpCopy() {
        Copy half = copy;
        copy = null;
        if (half == null) return;
        try {
            half.to.close();
        } catch (IOException ignored) {
            // it is deleted next
        }
        deleteFresh();
    }

    private void deleteFresh() {
        try {
            disk.delete(FRESH); // frees disk space
        } catch (IOException later) {
            LOGGER.debug("{}: {} is left behind", disk, FRESH, later);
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

    @Override
    public void close() throws IOException {
        giveUpCopy();
        closeLog();
        disk.close();
    }
}
