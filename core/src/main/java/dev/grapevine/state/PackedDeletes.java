package dev.grapevine.state;

import dev.grapevine.wire.Fields;
import java.nio.ByteBuffer;
import java.util.SortedMap;

/**
 * Deletes in LWW maps, as a hash of the key and a timestamp each, sorted by hash. They stay where they lie, at the
 * end of a {@link Checkpoint}'s value, and a {@link DeleteIndex} refers to them.
 */
final class PackedDeletes {
    private static final int DELETE_BYTES = 2 * Long.BYTES;

    private final ByteBuffer bytes;
    private final long newest;

    /** @throws MalformedPacketException if the remaining bytes end within a delete, or the hashes do not ascend */
    PackedDeletes(ByteBuffer from) {
        bytes = from.slice();
        Fields in = Fields.reader(from);
        in.check(bytes.remaining() % DELETE_BYTES == 0);
        // A key that was listed many times would make a long chain in the index.
        for (int index = 1; index < size(); index++) in.check(hash(index - 1) < hash(index));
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
        for (int index = 0; index < size(); index++) visitor.accept(hash(index), timestamp(index));
    }

    int size() {
        return bytes.limit() / DELETE_BYTES;
    }

    /** Returns the timestamp with which a delete is listed. It leaves room for that of a later write. */
    static long clamp(long timestamp) {
        return Math.min(timestamp, Long.MAX_VALUE - 1);
    }

    /** Returns the {@link StateKey#hash} of a delete's key. */
    long hash(int index) {
        return bytes.getLong(index * DELETE_BYTES);
    }

    long timestamp(int index) {
        return clamp(bytes.getLong(index * DELETE_BYTES + Long.BYTES));
    }

    /** Returns the highest timestamp; 0 if there is none. */
    long newest() {
        return newest;
    }

    void write(Fields out) {
        out.copyRemaining(bytes.duplicate());
    }
}
