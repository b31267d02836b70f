package dev.grapevine.testkit;

import dev.grapevine.store.Disk;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.ReadableByteChannel;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** A data directory in memory. It outlasts processes, and one at a time may have it open. */
final class VirtualDirectory implements Disk {
    private final Path path;
    private final Map<String, File> files = new TreeMap<>();
    private BooleanSupplier isFull = () -> false;
    private boolean isLocked;
    private int users;

    private final class File implements Output {
        private byte[] bytes = new byte[0];
        private int size;
        private int syncedSize;

        @Override
        public void write(ByteBuffer more) throws IOException {
            int count = more.remaining();
            if (count > 0) checkSpace();
            if (size + count > bytes.length) bytes = Arrays.copyOf(bytes, Math.max(size + count, 2 * size));
            more.get(bytes, size, count);
            size += count;
        }

        @Override
        public void truncate(long length) {
            size = (int) Math.min(size, length);
            syncedSize = Math.min(syncedSize, size);
        }

        @Override
        public void fsync() {
            syncedSize = size;
        }

        @Override
        public void close() {}
    }

    VirtualDirectory(Path path) {
        this.path = path;
    }

    /** @param isFull whether the disk of the host that opens it is full at the moment */
    void lock(BooleanSupplier isFull) throws IOException {
        if (isLocked) throw new IOException(path + " is in use by another node");
        this.isFull = isFull;
        if (files.isEmpty()) checkSpace(); // for the directory and its lock file
        isLocked = true;
        users++;
    }

    /** Cuts each file at any byte that was not fsynced, which may be in the middle of a record. */
    void losePower(RandomGenerator random) {
        for (File file : files.values()) {
            file.truncate(random.nextInt(file.syncedSize, file.size + 1));
            file.fsync();
        }
    }

    private void checkSpace() throws IOException {
        if (isFull.getAsBoolean()) throw new IOException("No space left on device");
    }

    private File file(String name) throws NoSuchFileException {
        File file = files.get(name);
        if (file == null) throw new NoSuchFileException(name);
        return file;
    }

    @Override
    public boolean check() {
        return true;
    }

    @Override
    public boolean wasUsed() {
        return users > 1;
    }

    @Override
    public long firstFileId() {
        return 1;
    }

    @Override
    public @Nullable ReadableByteChannel read(String name) {
        File file = files.get(name);
        return file == null ? null : Channels.newChannel(new ByteArrayInputStream(file.bytes, 0, file.size));
    }

    @Override
    public Output create(String name) {
        File file = new File();
        files.put(name, file);
        return file;
    }

    @Override
    public Output append(String name, long length) throws IOException {
        File file = file(name);
        file.truncate(length);
        return file;
    }

    @Override
    public void rename(String from, String to) throws IOException {
        files.put(to, file(from));
        files.remove(from);
    }

    @Override
    public void preserve(String name, String as) throws IOException {
        files.put(as, file(name));
    }

    @Override
    public void delete(String name) {
        files.remove(name);
    }

    @Override
    public void close() {
        isLocked = false;
    }

    @Override
    public String toString() {
        return path.toString();
    }
}
