package dev.grapevine.state;

import dev.grapevine.wire.Fields;
import java.nio.ByteBuffer;
import java.util.SortedMap;

/**
 * Deletes in LWW maps, as a hash of the key and a timestamp each, sorted by hash. They are searched where they lie, at the
 * end of a {@link Checkpoint}'s value.
 */
final class PackedDeletes {
    private static final int DELETE_BYTES = 2 * Long.BYTES;

    private final ByteBuffer bytes;
    private final long newest;

    /** @throws MalformedPacketException if the remaining bytes end within a delete */
    PackedDeletes(ByteBuffer from) {
        bytes = from.slice();
        Fields.reader(from).check(bytes.remaining() % DELETE_BYTES == 0);
        long max = 0;
        for (int index = 0; index < size(); index++) max = Math.max(max, timestamp(index));
        newest = max;
    }

    /** @param byHash timestamps by {@link StateKey#hash} */
    static PackedDeletes of(SortedMap<Long, Long> byHash) {
        ByteBuffer out = ByteBuffer.allocate(byHash.size() * DELETE_BYTES);
        byHash.forEach((hash, timestamp) -> out.putLong(hash).putLong(timestamp));
        return new PackedDeletes(out.flip());
    }

    /** Gets a delete. */
    interface Visitor {
        void accept(long hash, long timestamp);
    }

    void forEach(Visitor visitor) {
        for (int index = 0; index < size(); index++)
            visitor.accept(bytes.getLong(index * DELETE_BYTES), timestamp(index));
    }

    int size() {
        return bytes.limit() / DELETE_BYTES;
    }

    /** Returns the timestamp with which a delete is listed. It leaves room for that of a later write. */
    static long clamp(long timestamp) {
        return Math.min(timestamp, Long.MAX_VALUE - 1);
    }

    private long timestamp(int index) {
        return clamp(bytes.getLong(index * DELETE_BYTES + Long.BYTES));
    }

    /** Returns the highest timestamp; 0 if there is none. */
    long newest() {
        return newest;
    }

    /** Returns the timestamp of the delete of the key with this {@link StateKey#hash}; 0 if there is none. */
    long timestampOf(long hash) {
        for (int low = 0, high = size() - 1; low <= high; ) {
            int middle = low + high >>> 1;
            long found = bytes.getLong(middle * DELETE_BYTES);
            if (found == hash) return timestamp(middle);
            if (found < hash) low = middle + 1;
            else high = middle - 1;
        }
        return 0;
    }

    void write(Fields out) {
        out.copyRemaining(bytes.duplicate());
    }
}
