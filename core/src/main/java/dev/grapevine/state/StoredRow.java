package dev.grapevine.state;

import org.jspecify.annotations.Nullable;

/** One state of one key of a {@link StoredCollection}. It unpacks only what it is asked for. Immutable. */
public final class StoredRow {
    private final String owner;
    private final int number;
    private final Object row; // as in EntryTable

    StoredRow(String owner, int number, Object row) {
        this.owner = owner;
        this.number = number;
        this.row = row;
    }

    /** Returns the key's place in its collection. Numbers are dense, and a key keeps its own until it is collected. */
    public int number() {
        return number;
    }

    /** Returns an object that stands for this state of the key: rows with the very same one have the same name and entry. */
    public Object identity() {
        return row;
    }

    public String name() {
        return row instanceof KeyedEntry keyed ? keyed.key().name() : PackedEntry.name((byte[]) row);
    }

    /** See {@link Entry#hasValue}. */
    public boolean hasValue() {
        return hasValue(row);
    }

    static boolean hasValue(Object row) {
        return row instanceof KeyedEntry keyed ? keyed.entry().hasValue() : PackedEntry.hasValue((byte[]) row);
    }

    /** See {@link Entry#latestValue}. */
    public byte @Nullable [] latestValue() {
        return row instanceof KeyedEntry keyed ? keyed.entry().latestValue() : PackedEntry.latestValue((byte[]) row);
    }

    public Entry entry() {
        return row instanceof KeyedEntry keyed ? keyed.entry() : PackedEntry.entry((byte[]) row, owner);
    }

    /** Returns about how many bytes the name and the values take. */
    public long sizeBytes() {
        return row instanceof KeyedEntry keyed
                ? keyed.key().name().length() + keyed.entry().valueBytes()
                : ((byte[]) row).length;
    }
}
