package dev.grapevine.store;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.ReadableByteChannel;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A {@link Disk} backed by a locked directory. The files are in its subdirectory {@code entries}. */
final class DirectoryDisk implements Disk {
    static final String FILES = "entries";

    private final Path directory;
    private final Path files;
    private DirectoryLock lock;
    private @Nullable Path logFile; // the current log file, to detect its removal
    private @Nullable Object logFileIdentity;

    DirectoryDisk(Path directory) throws IOException {
        this.directory = directory;
        this.files = directory.resolve(FILES);
        Path log = files.resolve(MapLog.LOG);
        if (Files.isRegularFile(log))
            try (ReadableByteChannel file = Files.newByteChannel(log)) {
                LogReader.checkVersion(file); // before the lock, which writes to the directory
            }
        this.lock = DirectoryLock.acquire(directory);
        try {
            createPrivate(files);
        } catch (IOException | RuntimeException | Error e) {
            lock.close();
            throw e;
        }
    }

    /** Creates a directory that only the owner can access, since it holds application data. */
    private static void createPrivate(Path folder) throws IOException {
        if (Files.isDirectory(folder)) return;
        Files.createDirectories(folder);
        PosixFileAttributeView permissions = Files.getFileAttributeView(folder, PosixFileAttributeView.class);
        if (permissions != null) permissions.setPermissions(PosixFilePermissions.fromString("rwx------"));
    }

    /** Uses RandomAccessFile because a FileChannel is closed when a thread that uses it is interrupted. */
    private record OpenFile(RandomAccessFile file) implements Output {
        @Override
        public void write(ByteBuffer bytes) throws IOException {
            file.write(bytes.array(), bytes.arrayOffset() + bytes.position(), bytes.remaining());
            bytes.position(bytes.limit());
        }

        @Override
        public void truncate(long length) throws IOException {
            file.setLength(length);
            file.seek(length);
        }

        @Override
        public void fsync() throws IOException {
            file.getFD().sync();
        }

        @Override
        public void close() throws IOException {
            file.close();
        }
    }

    @Override
    public boolean check() throws IOException {
        boolean lockExists = lock.verify();
        Path file = logFile;
        if (lockExists && (file == null || Objects.equals(identity(file), logFileIdentity))) return true;
        if (!lockExists) {
            lock.close();
            lock = DirectoryLock.acquire(directory);
        }
        createPrivate(files);
        logFile = null; // only now, or the next check would pass although nothing was repaired
        return false;
    }

    private static @Nullable Object identity(Path file) throws IOException {
        try {
            return DirectoryLock.identity(file);
        } catch (NoSuchFileException e) {
            return null;
        }
    }

    private void trackLogFile(Path file) throws IOException {
        logFile = file;
        logFileIdentity = identity(file);
    }

    @Override
    public boolean wasUsed() {
        return lock.existed();
    }

    @Override
    public @Nullable ReadableByteChannel read(String name) throws IOException {
        try {
            return FileChannel.open(files.resolve(name), StandardOpenOption.READ);
        } catch (NoSuchFileException e) {
            return null;
        }
    }

    @Override
    public Output create(String name) throws IOException {
        Files.write(files.resolve(name), new byte[0]);
        return new OpenFile(new RandomAccessFile(files.resolve(name).toFile(), "rw"));
    }

    @Override
    public Output append(String name, long length) throws IOException {
        if (!Files.exists(files.resolve(name))) throw new NoSuchFileException(name);
        Output file = new OpenFile(new RandomAccessFile(files.resolve(name).toFile(), "rw"));
        try {
            file.truncate(length);
            trackLogFile(files.resolve(name));
            return file;
        } catch (IOException e) {
            file.close();
            throw e;
        }
    }

    @Override
    public void rename(String from, String to) throws IOException {
        Path source = files.resolve(from);
        Path target = files.resolve(to);
        try {
            Files.move(source, target, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        } catch (AtomicMoveNotSupportedException e) {
            Files.move(source, target, StandardCopyOption.REPLACE_EXISTING);
        }
        trackLogFile(target);
        PrivateFile.fsyncDirectory(files);
    }

    @Override
    public void preserve(String name, String as) throws IOException {
        Files.deleteIfExists(files.resolve(as));
        try {
            Files.createLink(files.resolve(as), files.resolve(name));
        } catch (IOException | UnsupportedOperationException e) {
            Files.copy(files.resolve(name), files.resolve(as));
        }
    }

    @Override
    public void delete(String name) throws IOException {
        Files.deleteIfExists(files.resolve(name));
    }

    @Override
    public void close() throws IOException {
        lock.close();
    }

    @Override
    public String toString() {
        return directory.toString();
    }
}
