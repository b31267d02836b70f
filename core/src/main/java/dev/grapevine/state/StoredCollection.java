package dev.grapevine.state;

import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Reads one collection of a {@link StateStore}, or one node's state, on any thread. It is fastest if it is reused. */
public final class StoredCollection {
    private final EntryTable table;
    private final StateKey key; // any of the collection
    private volatile EntryTable.@Nullable Partition known;

    StoredCollection(EntryTable table, StateKey key) {
        this.table = table;
        this.key = key;
    }

    private EntryTable.@Nullable Partition partition() {
        EntryTable.Partition partition = known;
        // A partition that was removed stays empty, so one with values is current.
        if (partition != null && partition.keysWithValue > 0) return partition;
        partition = table.partitionOf(key);
        known = partition;
        return partition;
    }

    /** Returns the number of keys with a value, except for {@linkplain Namespaces#isHidden(String) hidden} node state. */
    public int size() {
        EntryTable.Partition partition = partition();
        return partition == null ? 0 : partition.keysWithValue;
    }

    /**
     * Returns the row of a key, which may have no value; null if there is none.
     *
     * @throws IllegalArgumentException if the name is too long for a key
     */
    public @Nullable StoredRow find(String name) {
        StateKey.checkLength(name);
        EntryTable.Partition partition = partition();
        return partition == null ? null : partition.find(name);
    }

    /** Returns whether a key has a value. */
    public boolean contains(String name) {
        StoredRow row = find(name);
        return row != null && row.hasValue();
    }

    /** Returns whether the row that had this {@link StoredRow#number} and {@link StoredRow#identity} is unchanged. */
    public boolean isCurrent(int number, Object identity) {
        EntryTable.Partition partition = partition();
        return partition != null && partition.holds(number, identity);
    }

    /**
     * Returns a supplier of the rows, including those without a value, and then of null. It has each key that is present
     * throughout, and none twice. The order depends only on the store's history.
     */
    public Supplier<@Nullable StoredRow> rows() {
        EntryTable.Partition partition = partition();
        if (partition == null) return () -> null;
        RowTable<byte[], Object>.Cursor cursor = partition.new Cursor();
        return () -> {
            Object row = cursor.next();
            return row == null ? null : new StoredRow(partition.owner, cursor.number(), row);
        };
    }
}
