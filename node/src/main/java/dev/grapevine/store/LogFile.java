package dev.grapevine.store;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Appends batches of {@link RecordCodec} to one file. */
final class LogFile implements AutoCloseable {
    private static final int BUFFER_BYTES = 1 << 16;

    private final RecordCodec records;
    private Disk.Output out;
    private long size; // up to the end of the last complete batch
    private boolean isSynced;
    private boolean isBroken;
    private ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);

    private LogFile(Disk.Output out, long id, long size) {
        this.out = out;
        records = new RecordCodec(id);
        this.size = size;
    }

    static LogFile create(Disk disk, String name, long id) throws IOException {
        LogFile file = new LogFile(disk.create(name), id, RecordCodec.FILE_HEADER_BYTES);
        file.buffer.put(RecordCodec.fileHeader(id));
        return file;
    }

    /** Truncates a file to {@code length} bytes and opens it for appending. */
    static LogFile append(Disk disk, String name, long id, long length) throws IOException {
        return new LogFile(disk.append(name, length), id, length);
    }

    long id() {
        return records.id();
    }

    long size() {
        return size;
    }

    /** Returns whether the file is unusable after an I/O error. */
    boolean isBroken() {
        return isBroken;
    }

    /**
     * Appends a batch of changes atomically; a null value is a delete.
     *
     * @throws IOException if the write fails; the file is then rolled back, or marked as broken
     */
    void append(Map<StoreKey, byte @Nullable []> changes) throws IOException {
        if (changes.isEmpty()) return;
        long added = 0;
        int remaining = changes.size();
        try {
            for (Map.Entry<StoreKey, byte @Nullable []> change : changes.entrySet()) {
                byte[] value = change.getValue();
                int kind = (value == null ? RecordCodec.REMOVE : RecordCodec.PUT)
                        | (--remaining > 0 ? RecordCodec.MORE : 0);
                added += write(kind, change.getKey().bytes(), value);
            }
            flush();
            size += added;
        } catch (IOException e) {
            buffer.clear();
            try {
                out.truncate(size);
            } catch (IOException suppressed) {
                e.addSuppressed(suppressed);
                isBroken = true;
            }
            throw e;
        }
    }

    /** Marks the end of the initial snapshot and fsyncs the file. */
    void endSnapshot() throws IOException {
        isSynced = true; // the file is only renamed into place after the fsync
        size += write(RecordCodec.END, RecordCodec.fileHeader(id()), null);
        flush();
        fsync();
    }

    /** Renames the file. It is closed meanwhile, since Windows cannot rename a file that is open. */
    void rename(Disk disk, String from, String to) throws IOException {
        isBroken = true; // until it is open again
        out.close();
        disk.rename(from, to);
        out = disk.append(to, size);
        isBroken = false;
    }

    /** Fsyncs the file. */
    void fsync() throws IOException {
        try {
            out.fsync();
            isSynced = true;
        } catch (IOException e) {
            isBroken = true; // a failed fsync may drop dirty pages, so only a new file is safe
            throw e;
        }
    }

    private int write(int kind, byte[] key, byte @Nullable [] value) throws IOException {
        int size = RecordCodec.sizeBytes(key, value);
        if (size > buffer.remaining()) {
            flush();
            if (size > buffer.capacity()) buffer = ByteBuffer.allocate(size);
        }
        records.write(buffer, isSynced ? kind | RecordCodec.SYNCED : kind, key, value);
        isSynced = false;
        return size;
    }

    private void flush() throws IOException {
        out.write(buffer.flip());
        if (buffer.capacity() > 16 * BUFFER_BYTES) buffer = ByteBuffer.allocate(BUFFER_BYTES);
        buffer.clear();
    }

    /**
     * Closes the file. If everything is fsynced, first writes a marker that lets recovery tell later corruption from a
     * torn write.
     */
    @Override
    public void close() throws IOException {
        try {
            if (isSynced && !isBroken) {
                write(RecordCodec.END, RecordCodec.fileHeader(id()), null);
                flush();
            }
        } finally {
            out.close();
        }
    }
}
