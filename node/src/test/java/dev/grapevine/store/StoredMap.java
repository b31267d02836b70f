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

/** A map in memory and its log. */
public final class StoredMap implements AutoCloseable {
    final Map<Key, byte[]> state = new LinkedHashMap<>();
    final WriteAheadLog log;

    public StoredMap(Path directory, Duration sync) {
        log = WriteAheadLog.open(directory, sync, state);
    }

    StoredMap(Disk disk, long pieceBytes) throws IOException {
        log = WriteAheadLog.open(disk, Duration.ofDays(1), pieceBytes, state);
    }

    public byte @Nullable [] get(byte[] key) {
        return state.get(new Key(key));
    }

    public void put(byte[] key, byte @Nullable [] value) {
        if (value == null) state.remove(new Key(key));
        else state.put(new Key(key), value);
        log.append(List.of(new StorageRecord(key, value)));
        offer();
    }

    /** Provides the whole map if the log wants it. */
    void offer() {
        if (log.needsSnapshot()) log.offerSnapshot(all(state));
    }

    static Iterator<StorageRecord> all(Map<Key, byte[]> state) {
        List<StorageRecord> all = new ArrayList<>();
        state.forEach((key, value) -> all.add(new StorageRecord(key.bytes(), value)));
        return all.iterator();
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
