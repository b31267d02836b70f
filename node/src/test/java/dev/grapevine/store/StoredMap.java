package dev.grapevine.store;

import dev.grapevine.state.StorageRecord;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** An in-memory map backed by a write-ahead log. */
public final class StoredMap implements AutoCloseable {
    final Map<StoreKey, byte[]> state = new LinkedHashMap<>();
    final WriteAheadLog log;

    public StoredMap(Path directory, Duration fsyncInterval) {
        log = WriteAheadLog.open(directory, fsyncInterval, state);
    }

    StoredMap(Disk disk, long stepBytes) throws IOException {
        log = WriteAheadLog.open(disk, Duration.ofDays(1), stepBytes, state);
    }

    public byte @Nullable [] get(byte[] key) {
        return state.get(new StoreKey(key));
    }

    public void put(byte[] key, byte @Nullable [] value) {
        if (value == null) state.remove(new StoreKey(key));
        else state.put(new StoreKey(key), value);
        log.append(List.of(new StorageRecord(key, value)));
        offer();
    }

    /** Provides a snapshot if the log needs one. */
    void offer() {
        if (log.needsSnapshot()) log.offerSnapshot(snapshot(state));
    }

    static Iterator<StorageRecord> snapshot(Map<StoreKey, byte[]> state) {
        List<StorageRecord> snapshot = new ArrayList<>();
        state.forEach((key, value) -> snapshot.add(new StorageRecord(key.bytes(), value)));
        return snapshot.iterator();
    }

    public CompletableFuture<Void> flush() {
        return log.flush();
    }

    @Override
    public void close() {
        offer();
        log.close();
    }
}
