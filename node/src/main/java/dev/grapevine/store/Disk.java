package dev.grapevine.store;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import org.jspecify.annotations.Nullable;

/**
 * The file operations that the store needs. Tests and the testkit implement it to inject torn writes, lost writes and I/O
 * errors.
 */
public interface Disk extends AutoCloseable {
    /** A file open for writing. */
    interface Output extends AutoCloseable {
        /** Appends {@code bytes}. If it throws, it may have appended any part of them. */
        void write(ByteBuffer bytes) throws IOException;

        /** Truncates the file to {@code length} bytes. */
        void truncate(long length) throws IOException;

        /** Fsyncs the file. */
        void fsync() throws IOException;

        @Override
        void close() throws IOException;
    }

    /**
     * Verifies that this process still holds the directory lock and that the log file still exists.
     *
     * @return false if either was deleted; the directory is then recreated
     * @throws IOException if another process holds the lock, or the directory cannot be recreated
     */
    boolean check() throws IOException;

    /** Returns whether a previous process used this directory. */
    boolean wasUsed();

    /** Returns the lowest id for a new file, so that stale blocks of a lost log do not pass for its own. */
    default long firstFileId() {
        return System.currentTimeMillis();
    }

    /** Opens a file for reading; returns null if it does not exist. */
    @Nullable
    ReadableByteChannel read(String name) throws IOException;

    /** Creates a file, replacing any existing one. */
    Output create(String name) throws IOException;

    /** Truncates a file to {@code length} bytes and opens it for appending. */
    Output append(String name, long length) throws IOException;

    /** Renames a file atomically and durably, replacing any existing one. Neither may be open. */
    void rename(String from, String to) throws IOException;

    /** Preserves a file's current contents under another name. */
    void preserve(String name, String as) throws IOException;

    /** Deletes a file if it exists. */
    void delete(String name) throws IOException;

    /** Releases the directory. */
    @Override
    void close() throws IOException;
}
