package dev.grapevine.state;

import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;

/**
 * A sorted set of rows by their deadlines, in about ten bytes each: a tree whose leaves are short sorted arrays, as in a B+ tree. The
 * deadlines of a leaf share their upper bits, so an item is one long: the lower bits, and then the {@linkplain EntryTable row id}.
 */
final class DeadlineIndex {
    private static final int LEAF_ITEMS = 128;
    private static final int LOWER_BITS = Long.SIZE - 1 - EntryTable.ROW_ID_BITS;

    private record Position(long upperBits, long item) implements Comparable<Position> {
        static Position of(long deadlineMillis, long rowId) {
            long lowerBits = deadlineMillis & (1L << LOWER_BITS) - 1;
            return new Position(deadlineMillis >> LOWER_BITS, lowerBits << EntryTable.ROW_ID_BITS | rowId);
        }

        @Override
        public int compareTo(Position other) {
            return upperBits == other.upperBits
                    ? Long.compare(item, other.item)
                    : Long.compare(upperBits, other.upperBits);
        }
    }

    private static final class Leaf {
        final Position lowerBound;
        long[] items;
        int size;

        Leaf(Position lowerBound, long... items) {
            this.lowerBound = lowerBound;
            this.items = items;
            size = items.length;
        }

        void insert(long item) {
            int at = -Arrays.binarySearch(items, 0, size, item) - 1;
            if (size == items.length) items = Arrays.copyOf(items, size + size / 4 + 1);
            System.arraycopy(items, at, items, at + 1, size++ - at);
            items[at] = item;
        }

        void remove(long item) {
            int at = Arrays.binarySearch(items, 0, size, item);
            System.arraycopy(items, at + 1, items, at, --size - at);
            if (4 * size <= items.length) items = Arrays.copyOf(items, size);
        }

        /** Moves the upper half to a new leaf. */
        Leaf split() {
            long[] upper = Arrays.copyOfRange(items, size / 2, size);
            size /= 2;
            items = Arrays.copyOf(items, size);
            return new Leaf(new Position(lowerBound.upperBits, upper[0]), upper);
        }
    }

    private final TreeMap<Position, Leaf> leaves = new TreeMap<>(); // by lower bound; none is empty

    boolean isEmpty() {
        return leaves.isEmpty();
    }

    /** Adds a row that is not in the index. */
    void add(long deadlineMillis, long rowId) {
        Position position = Position.of(deadlineMillis, rowId);
        Map.Entry<Position, Leaf> floor = leaves.floorEntry(position);
        if (floor == null || floor.getKey().upperBits != position.upperBits) {
            add(new Leaf(new Position(position.upperBits, 0), position.item));
            return;
        }
        floor.getValue().insert(position.item);
        if (floor.getValue().size > LEAF_ITEMS) add(floor.getValue().split());
    }

    private void add(Leaf leaf) {
        leaves.put(leaf.lowerBound, leaf);
    }

    /** Removes a row that was added with this deadline. */
    void remove(long deadlineMillis, long rowId) {
        Position position = Position.of(deadlineMillis, rowId);
        Leaf leaf = leaves.floorEntry(position).getValue();
        leaf.remove(position.item);
        if (leaf.size == 0) leaves.remove(leaf.lowerBound);
    }

    /** Returns the earliest deadline. The index must not be empty. */
    long firstDeadlineMillis() {
        Leaf first = leaves.firstEntry().getValue();
        return first.lowerBound.upperBits << LOWER_BITS | first.items[0] >>> EntryTable.ROW_ID_BITS;
    }

    /** Returns the row of the earliest deadline. */
    long firstRowId() {
        return leaves.firstEntry().getValue().items[0] & (1L << EntryTable.ROW_ID_BITS) - 1;
    }
}
