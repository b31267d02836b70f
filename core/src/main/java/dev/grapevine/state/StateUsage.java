package dev.grapevine.state;

import java.util.Arrays;
import java.util.Set;
import java.util.TreeSet;

/**
 * Estimates the memory that the entries take, by collection and in total. Control data is counted apart. Deletes count for
 * nothing, so that they make room at once. Values that have expired but are not purged yet count only in a sum of their own. The machine's thread updates it, and any thread may read it.
 */
final class StateUsage {
    /** What a collection takes besides its entries. */
    static final int COLLECTION_BYTES = 256;

    private static final int VALUE_OVERHEAD_BYTES = 128; // versions and indexes
    private static final int CHECKPOINT_BYTES = 512; // its entry, and its decoded form
    private static final int DEADLINE_BYTES = 32; // in the entry, and in the index
    private static final int LARGE_BYTES = 256 << 10;

    private final EntryTable table;
    private volatile int[] collections = new int[Namespaces.TYPES.length()]; // by type; copied on write
    private volatile Set<StateKey> large = new TreeSet<>(); // copied on write
    private volatile long dataBytes;
    private volatile long controlBytes;
    private volatile long expiredDataBytes;
    private volatile long expiredControlBytes;
    private long historyBytes;

    StateUsage(EntryTable table) {
        this.table = table;
    }

    static long bytes(StateKey key, int valueBytes, boolean hasDeadline) {
        return (long) VALUE_OVERHEAD_BYTES + key.name().length() + valueBytes + (hasDeadline ? DEADLINE_BYTES : 0);
    }

    static long bytes(StateKey key, Sibling sibling) {
        return sibling.value().isDelete() ? 0 : bytes(key, sibling.value().size(), sibling.hasDeadline());
    }

    static long bytes(StateKey key, Entry entry) {
        return bytes(key, entry, true);
    }

    private static long bytes(StateKey key, Entry entry, boolean countsExpired) {
        if (entry.isTombstone() || Checkpoint.isKey(key)) return 0;
        boolean isCounter = Namespaces.isCounter(key.namespace());
        long bytes = 0;
        for (int i = 0; i < entry.siblings().size(); i++) {
            Sibling sibling = entry.siblings().get(i);
            if (sibling.isExpired() && !countsExpired || isCounter && CounterRun.isLedger(sibling)) continue;
            // A counter's run gets a second sibling with its second change, which no quota should reject.
            bytes += bytes > 0 && isCounter ? sibling.value().size() : bytes(key, sibling);
        }
        return bytes;
    }

    private static long expiredBytes(StateKey key, Entry entry) {
        return entry.hasExpiredSibling() ? bytes(key, entry, true) - bytes(key, entry, false) : 0;
    }

    private static boolean isHistory(StateKey key, Sibling sibling) {
        return Checkpoint.isKey(key) || Namespaces.isCounter(key.namespace()) && CounterRun.isLedger(sibling);
    }

    /** Returns the size of the values that shrink when checkpoints are forgotten. They count against no quota. */
    static long historyBytes(StateKey key, Entry entry) {
        long bytes = 0;
        for (int i = 0; i < entry.siblings().size(); i++)
            if (isHistory(key, entry.siblings().get(i)))
                bytes += entry.siblings().get(i).value().size() + (Checkpoint.isKey(key) ? CHECKPOINT_BYTES : 0);
        return bytes;
    }

    /** Only for the machine's thread. */
    long historyBytes() {
        return historyBytes;
    }

    /** Returns the one key that stands for all those which are counted together with this one. */
    static StateKey collectionKey(StateKey key) {
        return new StateKey(key.owner(), key.namespace(), Namespaces.isControl(key) ? Namespaces.SERVICE_PREFIX : "");
    }

    void onReplaced(long rowId, StateKey key, Entry before, Entry after) {
        if (Checkpoint.isKey(key) || Namespaces.isCounter(key.namespace()))
            historyBytes += historyBytes(key, after) - historyBytes(key, before);
        boolean isControl = Namespaces.isControl(key);
        long growth = bytes(key, after, false) - bytes(key, before, false);
        if (before.hasExpiredSibling() || after.hasExpiredSibling())
            addExpired(isControl, expiredBytes(key, after) - expiredBytes(key, before));
        if (growth == 0) return;
        long now = table.addBytes(rowId, isControl, growth);
        long earlier = now - growth;
        if ((now >= LARGE_BYTES) != (earlier >= LARGE_BYTES)) toggleLarge(collectionKey(key));
        int created = Long.signum(now) - Long.signum(earlier);
        if (created != 0 && typeIndex(key) >= 0) {
            int[] next = collections.clone();
            next[typeIndex(key)] += created;
            collections = next;
        }
        long total = totalBytes(isControl) + growth + (long) created * COLLECTION_BYTES;
        if (isControl) controlBytes = total;
        else dataBytes = total;
    }

    private void addExpired(boolean isControl, long growth) {
        long total = expiredBytes(isControl) + growth;
        if (isControl) expiredControlBytes = total;
        else expiredDataBytes = total;
    }

    private void toggleLarge(StateKey collection) {
        Set<StateKey> next = new TreeSet<>(large);
        if (!next.remove(collection)) next.add(collection);
        large = next;
    }

    private static int typeIndex(StateKey key) {
        return key.isShared() && !Namespaces.isControl(key)
                ? Namespaces.TYPES.indexOf(key.namespace().charAt(0))
                : -1;
    }

    int collectionCount() {
        return Arrays.stream(collections).sum();
    }

    long totalBytes(boolean isControl) {
        return isControl ? controlBytes : dataBytes;
    }

    long expiredBytes(boolean isControl) {
        return isControl ? expiredControlBytes : expiredDataBytes;
    }

    long collectionBytes(StateKey key) {
        return table.bytes(key, Namespaces.isControl(key));
    }

    /** Returns how many of the application's collections have the type of this key's; 0 for node state and control data. */
    int collectionsLike(StateKey key) {
        return typeIndex(key) < 0 ? 0 : collections[typeIndex(key)];
    }

    /** Returns the {@link #collectionKey} of the few collections that are large. */
    Set<StateKey> largeCollections() {
        return large;
    }
}
