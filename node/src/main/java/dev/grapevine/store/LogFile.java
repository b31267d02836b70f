package dev.grapevine.store;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Appends batches of {@link Records} to one file. */
final class LogFile implements AutoCloseable {
    private static final int BUFFER_BYTES = 1 << 16;

    private final Disk.Output out;
    private final Records records;
    private long size; // up to the end of the last complete batch
    private boolean isForced;
    private boolean isBroken;
    private ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);

    private LogFile(Disk.Output out, long id, long size) {
        this.out = out;
        records = new Records(id);
        this.size = size;
    }

    static LogFile create(Disk disk, String name, long id) throws IOException {
        LogFile file = new LogFile(disk.create(name), id, Records.FILE_HEAD_BYTES);
        file.buffer.put(Records.fileHead(id));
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
    void append(Map<Key, byte @Nullable []> changes) throws IOException {
        if (changes.isEmpty()) return;
        long added = 0;
        int left = changes.size();
        try {
            for (Map.Entry<Key, byte @Nullable []> change : changes.entrySet()) {
                byte[] value = change.getValue();
                int kind = (value == null ? Records.REMOVE : Records.PUT) | (--left > 0 ? Records.MORE : 0);
                added += write(kind, change.getKey().bytes(), value);
            }
            flush();
            size += added;
        } catch (IOException failed) {
            buffer.clear();
            try {
                out.truncate(size);
            } catch (IOException worse) {
                failed.addSuppressed(worse);
                isBroken = true;
            }
            throw failed;
        }
    }

    /** Marks the end of the initial snapshot and fsyncs the file. */
    void end() throws IOException {
        isForced = true; // the file is only renamed into place after the fsync
        size += write(Records.END, Records.fileHead(id()), null);
        flush();
        force();
    }

    /** Fsyncs the file. */
    void force() throws IOException {
        try {
            out.force();
            isForced = true;
        } catch (IOException failed) {
            isBroken = true; // a failed fsync may drop dirty pages, so only a new file is safe
            throw failed;
        }
    }

    private int write(int kind, byte[] key, byte @Nullable [] value) throws IOException {
        int size = Records.sizeBytes(key, value);
        if (size > buffer.remaining()) {
            flush();
            if (size > buffer.capacity()) buffer = ByteBuffer.allocate(size);
        }
        records.write(buffer, isForced ? kind | Records.FORCED : kind, key, value);
        isForced = false;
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
            if (isForced && !isBroken) {
                write(Records.END, Records.fileHead(id()), null);
                flush();
            }
        } finally {
            out.close();
        }
    }
}
