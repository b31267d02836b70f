package dev.grapevine.store;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Instant;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * An exclusive lock on a data directory.
 *
 * <p>A file lock alone is not enough: under POSIX, a process loses its locks on a file when it closes any descriptor of
 * that file, as an in-process backup would. So locks within this JVM are tracked in a set, and the lock file holds the
 * owner's PID, which the owner verifies while writing. The lock file also holds its own file key, so that a copy of the
 * directory is not considered locked.
 */
public final class DirectoryLock implements AutoCloseable {
    private static final Set<Object> OWNED = ConcurrentHashMap.newKeySet(); // by this process
    private static final String SELF = describe(ProcessHandle.current());
    private static final int MAX_FILE_BYTES = 1024;
    static final long LOCKED_AT = 1L << 40; // far beyond the contents, so that the lock never blocks a reader

    private final Path file;
    private final Object directoryIdentity;
    private final Object fileIdentity;
    private final boolean existed;
    private final RandomAccessFile handle; // unlike a FileChannel, not closed by an interrupt
    private boolean isClosed;

    private DirectoryLock(
            Path file, Object directoryIdentity, Object fileIdentity, boolean existed, RandomAccessFile handle) {
        this.file = file;
        this.directoryIdentity = directoryIdentity;
        this.fileIdentity = fileIdentity;
        this.existed = existed;
        this.handle = handle;
    }

    /**
     * Locks a directory.
     *
     * @param directory created if missing
     * @throws IOException if it is unusable or locked by another node
     */
    public static DirectoryLock acquire(Path directory) throws IOException {
        try {
            Files.createDirectories(directory);
            Object identity = identity(directory);
            if (!OWNED.add(identity)) throw inUse(directory, "of this process");
            RandomAccessFile handle = null;
            try {
                Path file = directory.resolve("lock");
                boolean existed = Files.exists(file);
                FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)
                        .close(); // NIO has more specific exceptions than RandomAccessFile
                handle = new RandomAccessFile(file.toFile(), "rw");
                FileLock lock = handle.getChannel().tryLock(LOCKED_AT, 1, false);
                Object fileIdentity = identity(file);
                String owner = owner(handle, fileIdentity);
                if (lock == null || owner != null) throw inUse(directory, owner == null ? "" : owner);
                handle.setLength(0);
                handle.write(contents(SELF, fileIdentity).getBytes(StandardCharsets.UTF_8));
                return new DirectoryLock(file, identity, fileIdentity, existed, handle);
            } catch (IOException | RuntimeException | Error error) {
                if (handle != null) handle.close();
                OWNED.remove(identity);
                // Locked by a copy of this library in another class loader.
                if (error instanceof OverlappingFileLockException) throw inUse(directory, "of this process");
                throw error;
            }
        } catch (FileSystemException error) { // its message is often just the file name
            throw new IOException(directory + " cannot be used as a data directory: " + reason(error), error);
        }
    }

    static String reason(IOException error) {
        return switch (error) {
            case FileAlreadyExistsException exists -> "it is a file";
            case AccessDeniedException denied -> "permission denied";
            case NoSuchFileException missing -> "it cannot be created";
            case DirectoryNotEmptyException full -> "it is a directory";
            case FileSystemException other -> String.valueOf(other.getReason());
            default -> String.valueOf(error.getMessage());
        };
    }

    private static IOException inUse(Path directory, String holder) {
        return new IOException(directory + " is in use by another node" + (holder.isEmpty() ? "" : " " + holder)
                + ": give each node its own data directory");
    }

    static Object identity(Path path) throws IOException {
        Object key = Files.readAttributes(path, BasicFileAttributes.class).fileKey();
        return key == null ? path.toRealPath() : key;
    }

    private static String describe(ProcessHandle process) {
        return process.pid() + " " + process.info().startInstant().orElse(Instant.EPOCH);
    }

    private static String contents(String process, Object fileIdentity) {
        return process + " " + fileIdentity;
    }

    private static String readContents(RandomAccessFile handle) throws IOException {
        byte[] bytes = new byte[MAX_FILE_BYTES];
        handle.seek(0);
        int length = handle.read(bytes);
        handle.seek(0);
        return new String(bytes, 0, Math.max(0, length), StandardCharsets.UTF_8);
    }

    /** Describes the process named in the lock file; null if that is this process or is no longer running. */
    private static @Nullable String owner(RandomAccessFile handle, Object fileIdentity) throws IOException {
        String contents = readContents(handle);
        String pid = contents.split(" ", 2)[0];
        if (!pid.matches("[0-9]{1,18}") || contents.equals(contents(SELF, fileIdentity))) return null;
        // A zombie process has no command.
        return ProcessHandle.of(Long.parseLong(pid))
                .filter(process -> process.info().command().isPresent()
                        && contents(describe(process), fileIdentity).equals(contents))
                .map(process -> "in process " + pid)
                .orElse(null);
    }

    /** Returns whether the lock file existed already. */
    boolean existed() {
        return existed;
    }

    /**
     * Verifies that this lock is still held.
     *
     * @return false if the directory was deleted, or the lock closed
     * @throws IOException if another process has taken the lock
     */
    boolean verify() throws IOException {
        if (isClosed) return false;
        try {
            if (!identity(file).equals(fileIdentity)) return false;
        } catch (NoSuchFileException e) {
            return false;
        }
        if (!readContents(handle).equals(contents(SELF, fileIdentity)))
            throw new IOException("another process has locked " + file.getParent());
        return true;
    }

    @Override
    public void close() throws IOException {
        if (isClosed) return; // the directory may have another owner by now
        isClosed = true;
        try (handle) {
            handle.setLength(0); // clears the PID, since this process may keep running
        } finally {
            OWNED.remove(directoryIdentity);
        }
    }
}
