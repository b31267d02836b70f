package dev.grapevine.topic;

import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.Hash;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/**
 * A set of topics as a Bloom filter with one hash function: each topic belongs to one of {@value #BUCKETS} buckets. On the
 * wire it is a flag for "all", or else the number of buckets and their ascending differences, as varints.
 *
 * @param bits one for each bucket, as in {@link BitSet#toByteArray}; must not be modified
 */
public record TopicFilter(byte[] bits) implements Encodable {
    static final int BUCKETS = 1 << 14;

    /** Contains every topic. */
    public static final TopicFilter ALL = all();

    private static TopicFilter all() {
        BitSet buckets = new BitSet();
        buckets.set(0, BUCKETS);
        return of(buckets);
    }

    /** Returns the filter of these {@linkplain #bucket(String) buckets}. */
    public static TopicFilter of(BitSet buckets) {
        return new TopicFilter(buckets.toByteArray());
    }

    /** Returns the bucket of a topic. */
    public static int bucket(String topic) {
        byte[] name = topic.getBytes(StandardCharsets.UTF_8);
        return bucket(name, 0, name.length);
    }

    static int bucket(byte[] name, int offset, int length) {
        long hash = 0;
        for (int i = offset; i < offset + length; i++) hash = 257 * hash + name[i];
        return (int) Hash.mix(hash) & BUCKETS - 1;
    }

    boolean contains(int bucket) {
        return bucket / 8 < bits.length && (bits[bucket / 8] >> bucket % 8 & 1) != 0;
    }

    boolean isEmpty() {
        return bits.length == 0;
    }

    TopicFilter union(TopicFilter other) {
        BitSet buckets = BitSet.valueOf(bits);
        buckets.or(BitSet.valueOf(other.bits));
        return of(buckets);
    }

    @Override
    public TopicFilter visitFields(Fields f) {
        if (f.flag(equals(ALL))) return ALL;
        BitSet buckets = f.isReading() ? new BitSet() : BitSet.valueOf(bits);
        int bucket = -1;
        for (int left = f.count(buckets.cardinality(), BUCKETS, 1); left > 0; left--) {
            bucket += f.varint(buckets.nextSetBit(bucket + 1) - bucket, 1, BUCKETS - 1 - bucket);
            buckets.set(bucket);
        }
        return f.isReading() ? of(buckets) : this;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof TopicFilter filter && Arrays.equals(bits, filter.bits);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(bits);
    }
}
