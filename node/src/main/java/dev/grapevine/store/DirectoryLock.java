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
final class DirectoryLock implements AutoCloseable {
    private static final Set<Object> OWNED = ConcurrentHashMap.newKeySet(); // by this process
    private static final String SELF = describe(ProcessHandle.current());
    private static final int MOST_BYTES = 1024;
    static final long LOCKED_AT = 1L << 40; // far beyond the contents, so that the lock never blocks a reader

    private final Path file;
    private final Object directoryIdentity;
    private final Object fileIdentity;
    private final boolean wasThere;
    private final RandomAccessFile open; // unlike a FileChannel, not closed by an interrupt

    private DirectoryLock(
            Path file, Object directoryIdentity, Object fileIdentity, boolean wasThere, RandomAccessFile open) {
        this.file = file;
        this.directoryIdentity = directoryIdentity;
        this.fileIdentity = fileIdentity;
        this.wasThere = wasThere;
        this.open = open;
    }

    /**
     * Locks a directory.
     *
     * @param directory created if missing
     * @throws IOException if it is unusable or locked by another node
     */
    static DirectoryLock take(Path directory) throws IOException {
        try {
            Files.createDirectories(directory);
            Object identity = identity(directory);
            if (!OWNED.add(identity)) throw inUse(directory, "of this process");
            RandomAccessFile open = null;
            try {
                Path file = directory.resolve("lock");
                boolean wasThere = Files.exists(file);
                FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)
                        .close(); // NIO has more specific exceptions than RandomAccessFile
                open = new RandomAccessFile(file.toFile(), "rw");
                FileLock lock = open.getChannel().tryLock(LOCKED_AT, 1, false);
                Object fileIdentity = identity(file);
                String owner = owner(open, fileIdentity);
                if (lock == null || owner != null) throw inUse(directory, owner == null ? "" : owner);
                open.setLength(0);
                open.write(text(SELF, fileIdentity).getBytes(StandardCharsets.UTF_8));
                return new DirectoryLock(file, identity, fileIdentity, wasThere, open);
            } catch (IOException | RuntimeException | Error failed) {
                if (open != null) open.close();
                OWNED.remove(identity);
                // Locked by a copy of this library in another class loader.
                if (failed instanceof OverlappingFileLockException) throw inUse(directory, "of this process");
                throw failed;
            }
        } catch (FileSystemException failed) { // its message is often just the file name
            throw new IOException(directory + " cannot be a node's directory: " + reason(failed), failed);
        }
    }

    static String reason(IOException failed) {
        return switch (failed) {
            case FileAlreadyExistsException exists -> "it is a file";
            case AccessDeniedException denied -> "permission denied";
            case NoSuchFileException nowhere -> "it cannot be made";
            case DirectoryNotEmptyException full -> "it is a folder";
            case FileSystemException other -> String.valueOf(other.getReason());
            default -> String.valueOf(failed.getMessage());
        };
    }

    private static IOException inUse(Path directory, String whose) {
        return new IOException(directory + " is in use by another node" + (whose.isEmpty() ? "" : " " + whose)
                + ": give each node a directory of its own");
    }

    static Object identity(Path path) throws IOException {
        Object key = Files.readAttributes(path, BasicFileAttributes.class).fileKey();
        return key == null ? path.toRealPath() : key;
    }

    private static String describe(ProcessHandle process) {
        return process.pid() + " " + process.info().startInstant().orElse(Instant.EPOCH);
    }

    private static String text(String process, Object fileIdentity) {
        return process + " " + fileIdentity;
    }

    private static String named(RandomAccessFile open) throws IOException {
        byte[] bytes = new byte[MOST_BYTES];
        open.seek(0);
        int length = open.read(bytes);
        open.seek(0);
        return new String(bytes, 0, Math.max(0, length), StandardCharsets.UTF_8);
    }

    /** Describes the process named in the lock file; null if that is this process or is no longer running. */
    private static @Nullable String owner(RandomAccessFile open, Object fileIdentity) throws IOException {
        String named = named(open);
        String pid = named.split(" ", 2)[0];
        if (!pid.matches("[0-9]{1,18}") || named.equals(text(SELF, fileIdentity))) return null;
        // A zombie process has no command.
        return ProcessHandle.of(Long.parseLong(pid))
                .filter(process -> process.info().command().isPresent()
                        && text(describe(process), fileIdentity).equals(named))
                .map(process -> "in process " + pid)
                .orElse(null);
    }

    /** Returns whether the lock file existed already. */
    boolean wasThere() {
        return wasThere;
    }

    /**
     * Verifies that this lock is still held.
     *
     * @return false if the directory was deleted
     * @throws IOException if another process has taken the lock
     */
    boolean confirm() throws IOException {
        try {
            if (!identity(file).equals(fileIdentity)) return false;
        } catch (NoSuchFileException removed) {
            return false;
        }
        if (!named(open).equals(text(SELF, fileIdentity)))
            throw new IOException("another process has taken " + file.getParent());
        return true;
    }

    @Override
    public void close() throws IOException {
        try (open) {
            open.setLength(0); // clears the PID, since this process may keep running
        } finally {
            OWNED.remove(directoryIdentity);
        }
    }
}
