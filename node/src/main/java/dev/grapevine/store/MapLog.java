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
 * Stores a map in one file that contains every change. Once the file is much larger than the map, the map is written to
 * a new file, piece by piece. The new file takes the old one's name after all of it has been forced to disk. So at every
 * moment, the file is complete for a reader or a backup.
 *
 * <p>Not thread-safe: {@link DurableLog} provides the thread.
 */
final class MapLog implements AutoCloseable {
    static final String LOG = "log";
    static final String FRESH = "log.new";
    static final String DAMAGED = "log.damaged";

    private static final Logger LOGGER = LoggerFactory.getLogger(MapLog.class);

    /**
     * The map on its way to a new file.
     *
     * @param since later changes
     */
    private record Copy(LogFile to, Iterator<StorageRecord> rest, Map<Key, byte @Nullable []> since) {}

    private final Disk disk;
    private final long pieceBytes;
    private @Nullable LogFile log; // null after a failure, until a copy is finished
    private @Nullable Copy copy;
    private long lastId;
    private long copyAtBytes;

    /** @param pieceBytes of changes before the map is copied, and in each piece of a copy */
    MapLog(Disk disk, long pieceBytes) {
        this.disk = disk;
        this.pieceBytes = pieceBytes;
    }

    /**
     * Reads the stored map into {@code state}.
     *
     * @throws IOException if it cannot be read, or another version of this library wrote it
     */
    Recovery open(Map<Key, byte[]> state) throws IOException {
        Long id = id(0, null);
        if (id == null && !isThere()) return new Recovery(0, 0, disk.wasUsed());
        LogReader.Extent found = read(id, state);
        // The first page may belong to an older file. Then the seemingly torn end contains another head.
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
        if (damaged > 0) disk.keep(LOG, DAMAGED); // a new file will replace it
        else if (id != null) use(LogFile.append(disk, LOG, id, found.goodBytes()), found.startBytes());
        deleteFresh(); // a process may have died while it copied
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

    /** @param startBytes of the file's initial contents */
    private void use(LogFile file, long startBytes) {
        log = file;
        copyAtBytes = startBytes + Math.max(pieceBytes, startBytes);
    }

    /**
     * Checks that this process still owns the directory and its file.
     *
     * @throws IOException if another process has taken them, or if they were removed
     */
    void check() throws IOException {
        if (disk.check()) return;
        closeLog();
        throw new IOException("somebody removed the files; all is written again");
    }

    /**
     * Whether changes are stored once they are appended and forced. If not, they are stored once a copy is finished.
     */
    boolean isUsable() {
        return log != null;
    }

    /** Whether it is time to copy the map. */
    boolean shouldCopy() {
        return copy == null && (log == null || log.size() >= copyAtBytes);
    }

    /** Whether a copy is in progress. */
    boolean isCopying() {
        return copy != null;
    }

    /**
     * Appends changes, null for a removal. After a crash a reader accepts all or none of them. If this throws, none are
     * stored.
     */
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

    /** Everything appended before survives a power failure once this returns. */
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
     * Starts a copy of the map.
     *
     * @param all the map at a moment after everything that was appended before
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

    /** Writes the next piece of a copy. Returns whether the copy is now complete and has replaced the log. */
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

    /** If there is no room for a copy but the log still works, the log simply stays long. */
    private void failedToCopy(IOException failed) throws IOException {
        giveUpCopy();
        if (log == null) throw failed;
        copyAtBytes = log.size() + pieceBytes;
        LOGGER.warn("{}: the log cannot be shortened for now: {}", disk, failed.toString());
    }

    /** Drops an unfinished copy. */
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
            disk.delete(FRESH); // it takes room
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
