package dev.grapevine.node.state;

import dev.grapevine.Codec;
import dev.grapevine.state.StateKey;
import dev.grapevine.state.StateStore;
import dev.grapevine.state.StoredRow;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A node's cache of immutable values that have been decoded. Thread-safe, and no caller ever waits.
 *
 * <p>A value is found by the {@linkplain StoredRow#identity identity} of the row that it was decoded from, and rows never
 * change. So no value can be stale, and writes need not know of the cache. It is a hash table whose buckets follow the
 * numbers of the rows, so that a pass over a collection reads it from front to back. Its chains are immutable, so a reader
 * that races with a change can at worst miss a value.
 *
 * <p>A full cache evicts at random. Unlike evicting the least recently used, that still has hits when passes cover a little
 * more than fits. The value of a row that has changed goes when the new one is kept, or when the table is rebuilt.
 */
@SuppressWarnings("ReferenceEquality") // of rows and of CodecIds
public final class DecodedValues {
    private static final int HEAP_SHARE = 8;
    // The size of an object is unknown, so these are an estimate. They include the row, which may outlive its key here.
    private static final int BYTES_PER_STORED_BYTE = 2;
    private static final int BYTES_PER_VALUE = 96;
    private static final int MIN_BUCKETS = 16;
    private static final int MAX_CODECS = 128;

    /** Stands for equal codecs, so that values do not hold on to one that is created for each call, and may be large. */
    private static final class CodecId {
        volatile boolean isReused;
    }

    private record Kept(
            StateKey collection,
            int number,
            Object row,
            CodecId codec,
            Object value,
            int bytes,
            @Nullable Kept next) {
        Kept before(@Nullable Kept other) {
            return other == next ? this : new Kept(collection, number, row, codec, value, bytes, other);
        }
    }

    private final StateStore store;
    private final long maxBytes;
    private final Map<Codec<?>, CodecId> codecs = new ConcurrentHashMap<>();
    private final ReentrantLock lock = new ReentrantLock();

    // Written under the lock.
    private volatile @Nullable Kept[] buckets = new Kept[MIN_BUCKETS];
    private final SplittableRandom random = new SplittableRandom(0);
    private int size;
    private long bytes;

    public DecodedValues(StateStore store, long heapBytes) {
        this.store = store;
        this.maxBytes = heapBytes / HEAP_SHARE;
    }

    /** Returns the values of a collection that this codec, or an equal one, has decoded. */
    <T> Access<T> access(StateKey collection, Codec<?> codec) {
        CodecId id = codecs.get(codec);
        if (id == null) {
            // Views that are open keep their ids.
            if (codecs.size() >= MAX_CODECS) codecs.values().removeIf(other -> !other.isReused);
            if (codecs.size() >= MAX_CODECS) codecs.clear();
            id = codecs.computeIfAbsent(codec, absent -> new CodecId());
        } else if (!id.isReused) id.isReused = true;
        return new Access<>(collection, id);
    }

    /** The values of one collection and one codec. */
    final class Access<T> {
        private final StateKey collection;
        private final int offset;
        private final CodecId codec;

        private Access(StateKey collection, CodecId codec) {
            this.collection = collection;
            this.offset = offsetOf(collection);
            this.codec = codec;
        }

        /** Returns the value of this row; null if it is not kept. */
        @SuppressWarnings("unchecked") // the collection and the codec decide the type
        @Nullable
        T get(StoredRow row) {
            @Nullable Kept[] all = buckets;
            for (Kept kept = all[(offset + row.number()) & (all.length - 1)]; kept != null; kept = kept.next)
                // Collections of two types can share a row in a simulation, and decode it differently.
                if (kept.row == row.identity() && kept.codec == codec && collection.equals(kept.collection))
                    return (T) kept.value;
            return null;
        }

        /** Keeps the value of a row, unless another thread is keeping one. */
        void keep(StoredRow row, T value) {
            long cost = BYTES_PER_VALUE + BYTES_PER_STORED_BYTE * row.sizeBytes();
            if (cost > Math.min(maxBytes, Integer.MAX_VALUE) || !lock.tryLock()) return;
            try {
                add(new Kept(collection, row.number(), row.identity(), codec, value, (int) cost, null));
            } finally {
                lock.unlock();
            }
        }
    }

    private static int offsetOf(StateKey collection) {
        return collection.hashCode() * 0x9E37_79B9;
    }

    private static int bucketOf(Kept kept, @Nullable Kept[] all) {
        return (offsetOf(kept.collection) + kept.number) & (all.length - 1);
    }

    private void add(Kept added) {
        int bucket = bucketOf(added, buckets);
        // A row keeps the values of its first codec and of its last, so codecs that are used once displace only each
        // other.
        Kept first = firstOf(added, buckets[bucket]);
        buckets[bucket] = without(
                buckets[bucket],
                kept -> kept != first && kept.number == added.number && kept.collection.equals(added.collection));
        while (bytes + added.bytes > maxBytes) {
            int evicted = random.nextInt(buckets.length);
            buckets[evicted] = without(buckets[evicted], kept -> true);
        }
        link(added, buckets);
        if (size > buckets.length || buckets.length > MIN_BUCKETS && size < buckets.length / 8) rebuild();
    }

    /** Returns the oldest value in a chain that another codec has decoded from the same row. */
    private static @Nullable Kept firstOf(Kept added, @Nullable Kept chain) {
        Kept first = null;
        for (Kept kept = chain; kept != null; kept = kept.next)
            if (kept.row == added.row && kept.codec != added.codec) first = kept;
        return first;
    }

    private @Nullable Kept without(@Nullable Kept chain, Predicate<Kept> isDropped) {
        if (chain == null) return null;
        Kept rest = without(chain.next, isDropped);
        if (!isDropped.test(chain)) return chain.before(rest);
        size--;
        bytes -= chain.bytes;
        return rest;
    }

    private void link(Kept kept, @Nullable Kept[] all) {
        int bucket = bucketOf(kept, all);
        all[bucket] = kept.before(all[bucket]);
        size++;
        bytes += kept.bytes;
    }

    /** Drops the values of rows that have changed, and fits the table to the others. */
    private void rebuild() {
        @Nullable Kept[] old = buckets;
        for (int bucket = 0; bucket < old.length; bucket++)
            old[bucket] = without(
                    old[bucket], kept -> !store.collectionOf(kept.collection).isCurrent(kept.number, kept.row));
        @Nullable Kept[] rebuilt = new Kept[Math.max(MIN_BUCKETS, Integer.highestOneBit(3 * size))];
        size = 0;
        bytes = 0;
        for (Kept chain : old) linkOldestFirst(chain, rebuilt);
        buckets = rebuilt;
    }

    private void linkOldestFirst(@Nullable Kept chain, @Nullable Kept[] all) {
        if (chain == null) return;
        linkOldestFirst(chain.next, all);
        link(chain, all);
    }
}
