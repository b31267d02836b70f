package dev.grapevine.store;

import dev.grapevine.state.StorageRecord;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Recovers a file of {@link RecordCodec}. A torn tail is discarded: an incomplete batch, and everything after unreadable
 * bytes that may never have been fsynced. Unreadable bytes that are known to have been fsynced are corruption; they are
 * skipped and reading continues.
 */
final class LogReader {
    private final ReadableByteChannel file;
    private ByteBuffer window = ByteBuffer.allocate(1 << 16).flip(); // positioned at the next byte
    private long offset; // file offset of that byte
    private final List<StorageRecord> batch = new ArrayList<>();
    private final List<StorageRecord> unconfirmed =
            new ArrayList<>(); // found after unreadable bytes; valid only if those turn out to be corruption
    private long validEnd; // see Extent
    private long snapshotEnd;
    private long corruptBytes;
    private long unreadableBytes; // unreadable bytes not known to have been fsynced

    /**
     * What recovery found in a file.
     *
     * @param validBytes offset of the end of the last valid batch
     * @param snapshotBytes size of the initial snapshot
     * @param tornBytes discarded after the last valid batch
     * @param corruptBytes corrupt bytes before it
     */
    record Extent(long validBytes, long snapshotBytes, long tornBytes, long corruptBytes) {}

    private LogReader(ReadableByteChannel file) {
        this.file = file;
    }

    /**
     * Returns a file's id from its header or, if that is corrupt, from a later copy of the header.
     *
     * @param from the offset at which to start searching
     * @param except an id to skip
     * @return null if there is no header
     * @throws IOException if the file has an unsupported format version
     */
    static @Nullable Long id(ReadableByteChannel file, long from, @Nullable Long except) throws IOException {
        LogReader in = new LogReader(file);
        in.checkVersion();
        while (in.offset < from && in.has(1)) in.skip((int) Math.min(from - in.offset, in.window.remaining()));
        for (; in.has(RecordCodec.FILE_HEADER_BYTES); in.skip(in.isZero() ? 8 : 1)) {
            int header = in.window.position();
            if (!RecordCodec.isFileHeader(in.window, header)) continue;
            long id = in.window.getLong(header + 8);
            if (except == null || id != except) return id;
        }
        return null;
    }

    /** @throws IOException if the file has an unsupported format version */
    static void checkVersion(ReadableByteChannel file) throws IOException {
        new LogReader(file).checkVersion();
    }

    private void checkVersion() throws IOException {
        if (has(RecordCodec.FILE_HEADER_BYTES) && RecordCodec.isOtherVersion(window, window.position()))
            throw new IOException(
                    "the data directory has the format of another version of Grapevine and was left unchanged, so run that version or use an empty directory");
    }

    /** Applies the file's changes to {@code state}, in order. */
    static Extent read(ReadableByteChannel file, long id, Map<StoreKey, byte[]> state) throws IOException {
        LogReader in = new LogReader(file);
        if (!in.has(RecordCodec.FILE_HEADER_BYTES)) return new Extent(0, 0, in.window.remaining(), 0);
        int header = in.window.position();
        boolean isCorrupt = !RecordCodec.isFileHeader(in.window, header) || in.window.getLong(header + 8) != id;
        if (isCorrupt) in.corruptBytes = RecordCodec.FILE_HEADER_BYTES;
        in.skip(RecordCodec.FILE_HEADER_BYTES);
        in.validEnd = in.offset;
        RecordCodec records = new RecordCodec(id);
        while (in.has(1)) in.next(records, state);
        if (in.snapshotEnd > 0)
            return new Extent(in.validEnd, in.snapshotEnd, in.offset - in.validEnd, in.corruptBytes);
        // A file is renamed into place only after its snapshot is complete, so a missing end marker means corruption.
        apply(in.unconfirmed, state);
        apply(in.batch, state);
        return new Extent(in.validEnd, in.snapshotEnd, 0, Math.max(1, in.corruptBytes + in.offset - in.validEnd));
    }

    /** Reads a record, or skips unreadable bytes. */
    private void next(RecordCodec records, Map<StoreKey, byte[]> state) throws IOException {
        int size = record(records);
        if (size == 0) {
            if (unreadableBytes == 0) unconfirmed.addAll(batch); // the rest of this batch is missing
            batch.clear();
            int skipped = isZero() ? 5 : 1; // no record starts with four zero bytes
            skip(skipped);
            unreadableBytes += skipped;
            return;
        }
        byte kind = window.get(window.position() + RecordCodec.HEADER_BYTES);
        if ((kind & RecordCodec.SYNCED) != 0 && unreadableBytes > 0) {
            apply(unconfirmed, state);
            corruptBytes += unreadableBytes;
            unreadableBytes = 0;
        }
        StorageRecord change = change(size);
        if ((kind & 15) != RecordCodec.END) batch.add(change);
        else if (snapshotEnd == 0) snapshotEnd = offset; // later markers indicate a clean shutdown
        if ((kind & RecordCodec.MORE) != 0) return;
        if (unreadableBytes > 0) {
            unconfirmed.addAll(batch);
            batch.clear();
            return;
        }
        apply(batch, state);
        validEnd = offset;
    }

    private static void apply(List<StorageRecord> changes, Map<StoreKey, byte[]> state) {
        for (StorageRecord change : changes) {
            byte[] value = change.value();
            if (value == null) state.remove(new StoreKey(change.key()));
            else state.put(new StoreKey(change.key()), value);
        }
        changes.clear();
    }

    /** Returns the size of the valid record at the current position; 0 if there is none. */
    private int record(RecordCodec records) throws IOException {
        if (!has(RecordCodec.HEADER_BYTES)) return 0;
        int length = window.getInt(window.position());
        if (length < RecordCodec.MIN_BODY_BYTES || length > RecordCodec.MAX_BODY_BYTES) return 0;
        if (window.getShort(window.position() + 4) != records.mark(length)) return 0;
        int size = RecordCodec.HEADER_BYTES + length;
        if (!has(size)) return 0;
        int body = window.position() + RecordCodec.HEADER_BYTES;
        if (window.getInt(body - 4) != records.checksum(length, window, body)) return 0;
        return (window.getShort(body + 1) & 0xFFFF) <= length - RecordCodec.MIN_BODY_BYTES ? size : 0;
    }

    private StorageRecord change(int size) {
        int from = window.position() + RecordCodec.HEADER_BYTES;
        byte[] key = new byte[window.getShort(from + 1) & 0xFFFF];
        window.get(from + 3, key);
        byte[] value = null;
        if ((window.get(from) & 15) != RecordCodec.REMOVE) {
            value = new byte[size - RecordCodec.HEADER_BYTES - RecordCodec.MIN_BODY_BYTES - key.length];
            window.get(from + 3 + key.length, value);
        }
        skip(size);
        return new StorageRecord(key, value);
    }

    /** Returns whether the next eight bytes are zero. */
    private boolean isZero() {
        return window.remaining() >= 8 && window.getLong(window.position()) == 0;
    }

    private void skip(int bytes) {
        window.position(window.position() + bytes);
        offset += bytes;
    }

    /**
     * Buffers the next {@code bytes} bytes; returns false at end of file. The buffer grows only with data actually
     * read, never from a length field.
     */
    private boolean has(int bytes) throws IOException {
        while (window.remaining() < bytes) {
            if (window.remaining() == window.capacity())
                window = ByteBuffer.allocate(2 * window.capacity()).put(window);
            else window.compact();
            int read = file.read(window);
            window.flip();
            if (read < 0) return false;
        }
        return true;
    }
}
