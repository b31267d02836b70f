package dev.grapevine.state;

import dev.grapevine.internal.Invariant;
import dev.grapevine.wire.Hash;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Finds a key's last delete in any number of {@link Checkpoint}s, in constant expected time. Timestamps cannot narrow that
 * search: after one clock has been ahead, every checkpoint has a delete that is later than all other writes.
 *
 * <p>It is a hash table with chaining. The deletes stay in their checkpoints, and the table has only <em>references</em> to
 * them, which take 6 to 8 bytes per delete. It grows by one bucket at a time, so it never stalls the event loop (Litwin,
 * "Linear hashing", VLDB 1980).
 *
 * <p>Several checkpoints may list the same key, and any of them may be removed first. So a chain has all deletes of a key,
 * and <b>the first of them has the highest timestamp</b>. Only a removal visits the others.
 */
final class DeleteIndex {
    private static final int NONE = -1;
    private static final int DELETES_PER_BUCKET = 2;
    // A reference is the number of a page and a position in it, so that an int suits checkpoints of any size.
    private static final int PAGE_BITS = 8;
    private static final int PAGE_SIZE = 1 << PAGE_BITS;

    /** Consecutive deletes of one checkpoint, each with the reference that follows it in its chain. */
    private static final class Page {
        final PackedDeletes deletes;
        final int from;
        final int[] next;

        Page(PackedDeletes deletes, int from) {
            this.deletes = deletes;
            this.from = from;
            next = new int[Math.min(PAGE_SIZE, deletes.size() - from)];
        }
    }

    private final long hashSecret;
    private final Map<Long, int[]> pageNumbers = new TreeMap<>(); // by the id of the checkpoint
    private final List<@Nullable Page> pages = new ArrayList<>();
    private final ArrayDeque<Integer> freePageNumbers = new ArrayDeque<>(0);
    private int[] heads = {NONE}; // the first reference of each bucket's chain; its length is a power of two
    private int buckets = 1; // those in use, which are more than half
    private int size;

    /** Creates an empty index. The secret protects against hash flooding, and affects no result. */
    DeleteIndex(long hashSecret) {
        this.hashSecret = hashSecret;
    }

    /** Returns the highest timestamp of the deletes of the key with this {@link StateKey#hash}; 0 if there is none. */
    long timestampOf(long hash) {
        int first = find(hash);
        return first == NONE ? 0 : Math.max(0, timestamp(first));
    }

    /** Adds the deletes of a checkpoint that is not in the index. */
    void add(long checkpoint, PackedDeletes deletes) {
        int[] numbers = new int[Math.ceilDiv(deletes.size(), PAGE_SIZE)];
        pageNumbers.put(checkpoint, numbers);
        size += deletes.size();
        while (size > DELETES_PER_BUCKET * buckets) addBucket();
        for (int i = 0; i < numbers.length; i++) numbers[i] = addPage(new Page(deletes, i * PAGE_SIZE));
    }

    /** Removes the deletes of a checkpoint that is in the index. */
    void remove(long checkpoint) {
        for (int number : Objects.requireNonNull(pageNumbers.remove(checkpoint))) removePage(number);
        if (size > 0) return;
        heads = new int[] {NONE};
        buckets = 1;
    }

    private int addPage(Page page) {
        if (freePageNumbers.isEmpty()) {
            Invariant.check(pages.size() <= Integer.MAX_VALUE >> PAGE_BITS, "a reference to a delete fits an int");
            freePageNumbers.add(pages.size());
            pages.add(null);
        }
        int number = freePageNumbers.remove();
        pages.set(number, page);
        for (int i = 0; i < page.next.length; i++) link(number << PAGE_BITS | i);
        return number;
    }

    private void removePage(int number) {
        int count = page(number << PAGE_BITS).next.length;
        for (int i = 0; i < count; i++) {
            int reference = number << PAGE_BITS | i;
            long hash = hash(reference);
            boolean wasFirst = find(hash) == reference;
            unlink(reference);
            if (wasFirst) moveHighestToFront(hash);
        }
        size -= count;
        pages.set(number, null);
        freePageNumbers.add(number);
    }

    // ---- chains ----

    /** Returns the first delete of a key in its chain; {@link #NONE} if it has none. */
    private int find(long hash) {
        int at = heads[bucketOf(hash)];
        while (at != NONE && hash(at) != hash) at = next(at);
        return at;
    }

    private void link(int reference) {
        long hash = hash(reference);
        int first = find(hash);
        boolean isHighest = first == NONE || timestamp(reference) >= timestamp(first);
        insert(reference, bucketOf(hash), isHighest ? NONE : first);
    }

    /** Inserts a delete after another in a bucket's chain, or at its front if that is {@link #NONE}. */
    private void insert(int reference, int bucket, int previous) {
        setNext(reference, previous == NONE ? heads[bucket] : next(previous));
        if (previous == NONE) heads[bucket] = reference;
        else setNext(previous, reference);
    }

    private void unlink(int reference) {
        int bucket = bucketOf(hash(reference));
        int previous = NONE;
        for (int at = heads[bucket]; at != reference; at = next(at)) previous = at;
        if (previous == NONE) heads[bucket] = next(reference);
        else setNext(previous, next(reference));
    }

    private void moveHighestToFront(long hash) {
        int highest = find(hash);
        if (highest == NONE) return;
        for (int at = next(highest); at != NONE; at = next(at))
            if (hash(at) == hash && timestamp(at) > timestamp(highest)) highest = at;
        unlink(highest);
        link(highest);
    }

    // ---- buckets ----

    private int bucketOf(long hash) {
        int bucket = (int) Hash.mix(hash ^ hashSecret) & heads.length - 1;
        return bucket < buckets ? bucket : bucket - heads.length / 2;
    }

    /** Splits the chain that the new bucket has shared with an older one so far. Both parts keep their order. */
    private void addBucket() {
        if (buckets == heads.length) heads = Arrays.copyOf(heads, 2 * buckets);
        int added = buckets++;
        int older = added - heads.length / 2;
        int at = heads[older];
        heads[older] = NONE;
        heads[added] = NONE;
        for (int lastOfOlder = NONE, lastOfAdded = NONE; at != NONE; ) {
            int following = next(at);
            if (bucketOf(hash(at)) == added) {
                insert(at, added, lastOfAdded);
                lastOfAdded = at;
            } else {
                insert(at, older, lastOfOlder);
                lastOfOlder = at;
            }
            at = following;
        }
    }

    // ---- references ----

    private Page page(int reference) {
        return Objects.requireNonNull(pages.get(reference >> PAGE_BITS));
    }

    private long hash(int reference) {
        Page page = page(reference);
        return page.deletes.hash(page.from + reference % PAGE_SIZE);
    }

    private long timestamp(int reference) {
        Page page = page(reference);
        return page.deletes.timestamp(page.from + reference % PAGE_SIZE);
    }

    private int next(int reference) {
        return page(reference).next[reference % PAGE_SIZE];
    }

    private void setNext(int reference, int next) {
        page(reference).next[reference % PAGE_SIZE] = next;
    }
}
