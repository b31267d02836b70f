package dev.grapevine.state;

import dev.grapevine.internal.Interner;
import dev.grapevine.internal.Invariant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Entries by key, written by one thread and read by any ({@link RowTable} has the argument). Each collection, and each
 * node's state, is a <em>partition</em> with a table of its own, so that listing it does not depend on the size of the
 * others. A row is the array of a {@link PackedEntry} or, if the entry cannot be packed, a {@link KeyedEntry}.
 *
 * <p>A key has a <em>row id</em> from {@link #reserve} until {@link #remove}, by which other indexes refer to it.
 */
final class EntryTable {
    /** A row id is the number of its partition, and then that of its row. The limits of the state leave both far below theirs. */
    static final int ROW_ID_BITS = 50;

    private static final int ROW_NUMBER_BITS = 26;

    Interner interner = Interner.NONE; // for the rows

    private final long hashSecret;
    private final ToIntFunction<StateKey> partitionHash = this::partitionHash;
    private final RowTable<StateKey, Partition> partitions = new RowTable<>() {
        @Override
        boolean hasKey(Partition partition, StateKey key) {
            return partition.namespace.equals(key.namespace()) && partition.owner.equals(key.owner());
        }

        @Override
        int hashOfKeyIn(Partition partition) {
            return partitionHash(new StateKey(partition.owner, partition.namespace, ""));
        }
    };

    final class Partition extends RowTable<byte[], Object> {
        final String owner;
        final String namespace;
        volatile long dataBytes; // see StateUsage
        volatile long controlBytes;
        volatile int keysWithValue; // see StoredCollection#size

        Partition(String owner, String namespace) {
            this.owner = owner;
            this.namespace = namespace;
        }

        @Override
        int hashOfKeyIn(Object row) {
            return hash(PackedEntry.packName(key(row).name()));
        }

        /** Returns the row with this name; null if there is none. Any thread may call it. */
        @Nullable
        StoredRow find(String name) {
            byte[] packedName = PackedEntry.packName(name);
            int number = find(hash(packedName), packedName);
            Object row = number == NONE ? null : row(number);
            // If the number has gone to another key meanwhile, this one was removed.
            return row != null && hasKey(row, packedName) ? new StoredRow(owner, number, row) : null;
        }

        /** Counts a change after it is made, so that a reader who waits for a size then finds its keys. */
        void count(StateKey key, Object oldRow, boolean hasValue) {
            if (hasValue == StoredRow.hasValue(oldRow) || Namespaces.isHidden(key)) return;
            int count = keysWithValue + (hasValue ? 1 : -1); // there is only one writer
            keysWithValue = count;
        }

        StateKey key(Object row) {
            return row instanceof KeyedEntry keyed
                    ? keyed.key()
                    : new StateKey(owner, namespace, PackedEntry.name((byte[]) row));
        }

        Entry entry(Object row) {
            return row instanceof KeyedEntry keyed ? keyed.entry() : PackedEntry.entry((byte[]) row, owner);
        }

        @Override
        boolean hasKey(Object row, byte[] packedName) {
            byte[] packed = row instanceof KeyedEntry keyed
                    ? PackedEntry.packName(keyed.key().name())
                    : (byte[]) row;
            return PackedEntry.hasName(packed, packedName);
        }

        void forEachEntry(BiConsumer<StateKey, Entry> action) {
            forEach(row -> {
                Entry entry = entry(row);
                if (!entry.isAbsent()) action.accept(key(row), entry);
            });
        }
    }

    /** Creates an empty table. The secret protects against hash flooding, and affects no result or order. */
    EntryTable(long hashSecret) {
        this.hashSecret = hashSecret;
    }

    // ---- any thread ----

    /** Returns the entry of a key; {@link Entry#ABSENT} if there is none. */
    Entry get(StateKey key) {
        Partition partition = partitions.get(key, partitionHash);
        if (partition == null) return Entry.ABSENT;
        Object row = row(partition, key.name());
        return row == null ? Entry.ABSENT : partition.entry(row);
    }

    /** Returns the partition that has the owner and namespace of this key; null if there is none. */
    @Nullable
    Partition partitionOf(StateKey key) {
        return partitions.get(key, partitionHash);
    }

    /** Visits the entries that have the owner and namespace of this key. */
    void forEachInPartitionOf(StateKey key, BiConsumer<StateKey, Entry> action) {
        Partition partition = partitions.get(key, partitionHash);
        if (partition != null) partition.forEachEntry(action);
    }

    /** Visits the entries whose namespace matches. */
    void forEach(Predicate<String> namespaces, BiConsumer<StateKey, Entry> action) {
        partitions.forEach(partition -> {
            if (namespaces.test(partition.namespace)) partition.forEachEntry(action);
        });
    }

    /** Visits a key with an empty name for each partition. */
    void forEachPartition(Consumer<StateKey> action) {
        partitions.forEach(partition -> action.accept(new StateKey(partition.owner, partition.namespace, "")));
    }

    /** Returns what {@link #addBytes} has summed for the partition of this key. */
    long bytes(StateKey key, boolean isControl) {
        Partition partition = partitions.get(key, partitionHash);
        return partition == null ? 0 : isControl ? partition.controlBytes : partition.dataBytes;
    }

    // ---- the writer ----

    /** Adds to one of the two sizes of a row's partition, and returns the sum. */
    long addBytes(long rowId, boolean isControl, long bytes) {
        Partition partition = partition(rowId);
        long sum = bytes + (isControl ? partition.controlBytes : partition.dataBytes);
        if (isControl) partition.controlBytes = sum;
        else partition.dataBytes = sum;
        return sum;
    }

    /** Returns whether no key has a row. */
    boolean isEmpty() {
        return partitions.isEmpty();
    }

    /** Returns the row id of a key, {@code >= 0}. A new row has {@link Entry#ABSENT}. */
    long reserve(StateKey key) {
        int partition = partitions.find(key, partitionHash);
        if (partition == RowTable.NONE)
            partition = partitions.add(partitionHash(key), new Partition(key.owner(), key.namespace()));
        long first = (long) partition << ROW_NUMBER_BITS;
        Partition rows = partition(first);
        byte[] name = PackedEntry.packName(key.name());
        int nameHash = hash(name);
        int number = rows.find(nameHash, name);
        if (number == RowTable.NONE) number = rows.add(nameHash, new KeyedEntry(key, Entry.ABSENT));
        Invariant.check(first >>> ROW_ID_BITS == 0 && number >>> ROW_NUMBER_BITS == 0, "a row id has room for its row");
        return first + number;
    }

    StateKey key(long rowId) {
        return partition(rowId).key(row(rowId));
    }

    Entry entry(long rowId) {
        return partition(rowId).entry(row(rowId));
    }

    /** Sets the entry of the key that has this row id. */
    void set(long rowId, StateKey key, Entry entry) {
        Object row = PackedEntry.canPack(key, entry)
                ? interner.intern(PackedEntry.pack(key.name(), entry))
                : new KeyedEntry(key, entry);
        Partition rows = partition(rowId);
        Object oldRow = row(rowId);
        rows.set(rowNumber(rowId), row);
        rows.count(key, oldRow, entry.hasValue());
    }

    /** Removes the key that has this row id, which another key may then get. */
    void remove(long rowId, StateKey key) {
        Partition rows = partition(rowId);
        Object oldRow = row(rowId);
        rows.remove(hash(PackedEntry.packName(key.name())), rowNumber(rowId));
        rows.count(key, oldRow, false);
        if (rows.isEmpty()) partitions.remove(partitionHash(key), partitionNumber(rowId));
    }

    /**
     * Returns all rows as they are now, including those with {@link Entry#ABSENT}. This only copies references. The
     * stream unpacks them, and any thread may consume it.
     */
    Stream<KeyedEntry> snapshot() {
        List<Object> rows = new ArrayList<>();
        List<Partition> partitionOfRow = new ArrayList<>();
        partitions.forEach(partition -> partition.forEach(row -> {
            rows.add(row);
            partitionOfRow.add(partition);
        }));
        return IntStream.range(0, rows.size()).mapToObj(i -> {
            Partition partition = partitionOfRow.get(i);
            return new KeyedEntry(partition.key(rows.get(i)), partition.entry(rows.get(i)));
        });
    }

    private static int partitionNumber(long rowId) {
        return (int) (rowId >>> ROW_NUMBER_BITS);
    }

    private static int rowNumber(long rowId) {
        return (int) rowId & (1 << ROW_NUMBER_BITS) - 1;
    }

    private Partition partition(long rowId) {
        return partitions.ownRow(partitionNumber(rowId));
    }

    private Object row(long rowId) {
        return partition(rowId).ownRow(rowNumber(rowId));
    }

    private @Nullable Object row(Partition partition, String name) {
        byte[] packedName = PackedEntry.packName(name);
        return partition.get(hash(packedName), packedName);
    }

    private int partitionHash(StateKey key) {
        return hash(PackedEntry.packName(key.isShared() ? key.namespace() : key.owner()));
    }

    private int hash(byte[] packedName) {
        return (int) SipHash.of(hashSecret, packedName);
    }
}
