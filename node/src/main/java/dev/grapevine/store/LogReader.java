package dev.grapevine.store;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Recovers a file of {@link Records}. A torn tail is discarded: an incomplete batch, and everything after unreadable
 * bytes that may never have been fsynced. Unreadable bytes that are known to have been fsynced are corruption; they are
 * skipped and reading continues.
 */
final class LogReader {
    private final ReadableByteChannel file;
    private ByteBuffer window = ByteBuffer.allocate(1 << 16).flip(); // positioned at the next byte
    private long offset; // file offset of that byte
    private final List<Change> batch = new ArrayList<>();
    private final List<Change> doubtful =
            new ArrayList<>(); // found after unreadable bytes; valid only if those turn out to be corruption
    private long good; // see Extent
    private long start;
    private long damaged;
    private long unsound; // unreadable bytes not known to have been fsynced

    /** Receives the file's changes in order; a null value is a delete. */
    interface Sink {
        void change(byte[] key, byte @Nullable [] value);
    }

    /**
     * What recovery found in a file.
     *
     * @param goodBytes offset of the end of the last valid batch
     * @param startBytes size of the initial snapshot
     * @param tornBytes discarded after the last valid batch
     * @param damagedBytes corrupt bytes before it
     */
    record Extent(long goodBytes, long startBytes, long tornBytes, long damagedBytes) {}

    private record Change(byte[] key, byte @Nullable [] value) {}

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
        if (in.has(Records.FILE_HEAD_BYTES) && Records.isOtherVersion(in.window, in.window.position()))
            throw new IOException("was written by another version of this library; it is left as it is");
        while (in.offset < from && in.has(1)) in.skip((int) Math.min(from - in.offset, in.window.remaining()));
        for (; in.has(Records.FILE_HEAD_BYTES); in.skip(in.isZero() ? 8 : 1)) {
            int head = in.window.position();
            if (!Records.isFileHead(in.window, head)) continue;
            long id = in.window.getLong(head + 8);
            if (except == null || id != except) return id;
        }
        return null;
    }

    static Extent read(ReadableByteChannel file, long id, Sink sink) throws IOException {
        LogReader in = new LogReader(file);
        if (!in.has(Records.FILE_HEAD_BYTES)) return new Extent(0, 0, in.window.remaining(), 0);
        int head = in.window.position();
        boolean isDamaged = !Records.isFileHead(in.window, head) || in.window.getLong(head + 8) != id;
        if (isDamaged) in.damaged = Records.FILE_HEAD_BYTES;
        in.skip(Records.FILE_HEAD_BYTES);
        in.good = in.offset;
        Records records = new Records(id);
        while (in.has(1)) in.next(records, sink);
        if (in.start > 0) return new Extent(in.good, in.start, in.offset - in.good, in.damaged);
        // A file is renamed into place only after its snapshot is complete, so a missing end marker means corruption.
        deliver(in.doubtful, sink);
        deliver(in.batch, sink);
        return new Extent(in.good, in.start, 0, Math.max(1, in.damaged + in.offset - in.good));
    }

    /** Reads a record, or skips unreadable bytes. */
    private void next(Records records, Sink sink) throws IOException {
        int size = record(records);
        if (size == 0) {
            if (unsound == 0) doubtful.addAll(batch); // the rest of this batch is missing
            batch.clear();
            int skipped = isZero() ? 5 : 1; // no record starts with four zero bytes
            skip(skipped);
            unsound += skipped;
            return;
        }
        byte kind = window.get(window.position() + Records.HEAD_BYTES);
        if ((kind & Records.FORCED) != 0 && unsound > 0) {
            deliver(doubtful, sink);
            damaged += unsound;
            unsound = 0;
        }
        Change change = change(size);
        if ((kind & 15) != Records.END) batch.add(change);
        else if (start == 0) start = offset; // later markers indicate a clean shutdown
        if ((kind & Records.MORE) != 0) return;
        if (unsound > 0) {
            doubtful.addAll(batch);
            batch.clear();
            return;
        }
        deliver(batch, sink);
        good = offset;
    }

    private static void deliver(List<Change> changes, Sink sink) {
        changes.forEach(each -> sink.change(each.key, each.value));
        changes.clear();
    }

    /** Returns the size of the valid record at the current position; 0 if there is none. */
    private int record(Records records) throws IOException {
        if (!has(Records.HEAD_BYTES)) return 0;
        int length = window.getInt(window.position());
        if (length < Records.LEAST_BODY_BYTES || length > Records.MAX_BODY_BYTES) return 0;
        if (window.getShort(window.position() + 4) != records.mark(length)) return 0;
        int size = Records.HEAD_BYTES + length;
        if (!has(size)) return 0;
        int body = window.position() + Records.HEAD_BYTES;
        if (window.getInt(body - 4) != records.checksum(length, window, body)) return 0;
        return (window.getShort(body + 1) & 0xFFFF) <= length - Records.LEAST_BODY_BYTES ? size : 0;
    }

    private Change change(int size) {
        int from = window.position() + Records.HEAD_BYTES;
        byte[] key = new byte[window.getShort(from + 1) & 0xFFFF];
        window.get(from + 3, key);
        byte[] value = null;
        if ((window.get(from) & 15) != Records.REMOVE) {
            value = new byte[size - Records.HEAD_BYTES - Records.LEAST_BODY_BYTES - key.length];
            window.get(from + 3 + key.length, value);
        }
        skip(size);
        return new Change(key, value);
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
