package dev.grapevine.store;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.ReadableByteChannel;
import java.util.Arrays;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory disk that can crash during an operation, lose data that was not fsynced, and inject I/O errors. Like
 * Windows, it neither renames nor replaces a file that is open.
 */
final class FaultyDisk implements Disk {
    /** The host crashed during an operation. */
    static final class Crash extends Error {
        private static final long serialVersionUID = 1L;
    }

    private static final class File {
        byte[] bytes = new byte[0];
        int syncedBytes;
        boolean isOpen;
    }

    private final TreeMap<String, File> files = new TreeMap<>();
    private final RandomGenerator random;
    private int operationsLeft = Integer.MAX_VALUE;
    double errorProbability;
    final Semaphore fsyncs = new Semaphore(0); // one permit per fsync
    final Semaphore responding = new Semaphore(1); // operations hang while a test holds the permit
    final CountDownLatch released = new CountDownLatch(1);

    FaultyDisk(RandomGenerator random) {
        this.random = random;
    }

    /** Crashes in the operation that follows this many successful ones. */
    void crashAfter(int operations) {
        operationsLeft = operations;
    }

    /**
     * Returns the disk after a process restart or, with {@code powerLost}, a power failure, which loses or corrupts
     * part of the data that was not fsynced.
     */
    FaultyDisk restarted(boolean powerLost) {
        FaultyDisk after = new FaultyDisk(random);
        files.forEach((name, file) -> {
            File kept = new File();
            int length = file.bytes.length;
            if (powerLost && length > file.syncedBytes) length -= random.nextInt(length - file.syncedBytes + 1);
            kept.bytes = Arrays.copyOf(file.bytes, length);
            if (powerLost)
                for (int i = file.syncedBytes; i < length; i++)
                    if (random.nextInt(64) == 0) kept.bytes[i] = (byte) (random.nextBoolean() ? 0 : random.nextInt());
            kept.syncedBytes = length;
            after.files.put(name, kept);
        });
        return after;
    }

    /** Flips a random bit or truncates a random file. */
    void corrupt() {
        String[] names = files.keySet().toArray(String[]::new);
        File file = files.get(names[random.nextInt(names.length)]);
        if (file.bytes.length == 0) return;
        int at = random.nextInt(file.bytes.length);
        if (random.nextInt(3) == 0) file.bytes = Arrays.copyOf(file.bytes, at);
        else file.bytes[at] ^= (byte) (1 << random.nextInt(8));
    }

    private void operation() throws IOException {
        responding.acquireUninterruptibly();
        responding.release();
        if (operationsLeft-- <= 0) throw new Crash();
        if (errorProbability > 0 && random.nextDouble() < errorProbability) throw new IOException("the disk is full");
    }

    @Override
    public boolean check() {
        return true;
    }

    @Override
    public boolean wasUsed() {
        return !files.isEmpty();
    }

    byte @Nullable [] bytes(String name) {
        File file = files.get(name);
        return file == null ? null : file.bytes;
    }

    /** Adds a file, as a restore from backup would. */
    void put(String name, byte[] bytes) {
        File file = new File();
        file.bytes = bytes;
        file.syncedBytes = bytes.length;
        files.put(name, file);
    }

    @Override
    public @Nullable ReadableByteChannel read(String name) {
        byte[] bytes = bytes(name);
        return bytes == null ? null : Channels.newChannel(new ByteArrayInputStream(bytes));
    }

    @Override
    public Output append(String name, long length) throws IOException {
        operation();
        File file = files.get(name);
        if (file == null) throw new IOException("there is no " + name);
        Output out = output(file);
        try {
            out.truncate(length);
        } catch (IOException e) {
            out.close();
            throw e;
        }
        return out;
    }

    @Override
    public void preserve(String name, String as) throws IOException {
        operation();
        put(as, files.get(name).bytes);
    }

    @Override
    public void close() {
        released.countDown();
    }

    @Override
    public Output create(String name) throws IOException {
        operation();
        File file = new File();
        files.put(name, file);
        return output(file);
    }

    private Output output(File file) {
        file.isOpen = true;
        return new Output() {
            @Override
            public void truncate(long length) throws IOException {
                operation();
                file.bytes = Arrays.copyOf(file.bytes, (int) length);
                file.syncedBytes = (int) Math.min(file.syncedBytes, length);
            }

            @Override
            public void write(ByteBuffer bytes) throws IOException {
                byte[] more = new byte[bytes.remaining()];
                bytes.get(more);
                int written = more.length;
                try {
                    operation();
                } catch (IOException | Crash e) {
                    written = random.nextInt(more.length + 1);
                    throw e;
                } finally {
                    int start = file.bytes.length;
                    file.bytes = Arrays.copyOf(file.bytes, start + written);
                    System.arraycopy(more, 0, file.bytes, start, written);
                }
            }

            @Override
            public void fsync() throws IOException {
                operation();
                file.syncedBytes = file.bytes.length;
                fsyncs.release();
            }

            @Override
            public void close() {
                file.isOpen = false;
            }
        };
    }

    @Override
    public void rename(String from, String to) throws IOException {
        operation();
        if (files.get(from).isOpen || files.containsKey(to) && files.get(to).isOpen)
            throw new IOException("the file is being used by another process");
        files.put(to, files.remove(from));
    }

    @Override
    public void delete(String name) throws IOException {
        operation();
        files.remove(name);
    }
}
