package dev.grapevine.examples.dynamo;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.lmdbjava.ByteArrayProxy;
import org.lmdbjava.CursorIterable;
import org.lmdbjava.Dbi;
import org.lmdbjava.DbiFlags;
import org.lmdbjava.Env;
import org.lmdbjava.EnvFlags;
import org.lmdbjava.LmdbException;
import org.lmdbjava.Txn;

/** Storage in LMDB, with one transaction for each change. LMDB syncs a commit to disk before it returns. */
final class LmdbStorage implements Storage, AutoCloseable {
    private final FileChannel lockFile;
    private final Env<byte[]> env;
    private final Dbi<byte[]> table;

    /** @param maxBytes the size at which the database is full */
    LmdbStorage(Path directory, long maxBytes) throws IOException {
        Files.createDirectories(directory);
        lockFile = FileChannel.open(directory.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        if (lockFile.tryLock() == null) {
            lockFile.close();
            throw new IOException(directory + " is in use by another node; give each its own directory");
        }
        // LMDB's own locks belong to threads of the operating system, which virtual threads do not stay on.
        env = Env.create(ByteArrayProxy.PROXY_BA).setMapSize(maxBytes).open(directory.toFile(), EnvFlags.MDB_NOLOCK);
        table = env.openDbi("keys", DbiFlags.MDB_CREATE);
    }

    @Override
    public synchronized Optional<byte[]> get(String key) {
        try (Txn<byte[]> txn = env.txnRead()) {
            return Optional.ofNullable(table.get(txn, key.getBytes(UTF_8)));
        }
    }

    @Override
    public void put(String key, byte[] bytes) {
        commit(txn -> table.put(txn, key.getBytes(UTF_8), bytes));
    }

    @Override
    public void delete(String key) {
        commit(txn -> table.delete(txn, key.getBytes(UTF_8)));
    }

    private synchronized void commit(Consumer<Txn<byte[]>> change) {
        try (Txn<byte[]> txn = env.txnWrite()) {
            change.accept(txn);
            txn.commit();
        } catch (LmdbException e) {
            throw new UncheckedIOException("cannot write to disk: " + e.getMessage(), new IOException(e));
        }
    }

    @Override
    public synchronized void forEach(BiConsumer<String, byte[]> action) {
        try (Txn<byte[]> txn = env.txnRead();
                CursorIterable<byte[]> entries = table.iterate(txn)) {
            for (var entry : entries) action.accept(new String(entry.key(), UTF_8), entry.val());
        }
    }

    @Override
    public synchronized void close() throws IOException {
        env.close();
        lockFile.close();
    }
}
