package dev.grapevine;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A store that the members share, in which chosen {@linkplain LwwMap LWW maps} survive a stop of all members without data
 * directories; see {@link Grapevine.Builder#backingStore}. The module {@code grapevine-seeds} has one for JDBC.
 *
 * <p>The store is one more replica: of a row and a key in the cluster, the one with the higher timestamp wins. No read or
 * write of a map waits for it. The methods may block, and different nodes call them concurrently. A call is interrupted after
 * 20 s; the node reports that and any exception, and retries. {@link Object#toString} names the store in logs and health.
 */
public interface BackingStore {
    /**
     * The last write of a key.
     *
     * @param key at most 255 bytes of UTF-8, with any characters
     * @param value at most 4 MiB, which must not be modified; null if the key was deleted
     * @param timestamp of the write, {@code > 0}
     * @param deadlineMillis when the value expires, in epoch milliseconds; 0 for never
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record Row(String key, byte @Nullable [] value, long timestamp, long deadlineMillis) {
        // Not compact, since javac then drops the annotation of the array.
        public Row(String key, byte @Nullable [] value, long timestamp, long deadlineMillis) {
            this.key = Objects.requireNonNull(key, "key must not be null");
            this.value = value;
            this.timestamp = timestamp;
            this.deadlineMillis = deadlineMillis;
        }
    }

    /** Returns all rows of a map, including those of deleted keys. It must not miss one that was saved before the call. */
    List<Row> load(String cluster, String map) throws Exception;

    /** Saves a row durably, unless that of its key has a higher timestamp. The comparison and the write must be atomic. */
    void save(String cluster, String map, Row row) throws Exception;

    /** Removes the row of this key if it still has this timestamp. */
    void remove(String cluster, String map, Row row) throws Exception;

    /** Closes the connections that this object keeps open, when a node closes or is suspended. Other calls may follow. */
    default void disconnect() {}
}
