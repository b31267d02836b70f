package dev.grapevine.state;

import java.util.Arrays;
import java.util.Collections;
import java.util.Iterator;
import java.util.Map;
import java.util.TreeMap;

/**
 * A sorted map from versions to {@linkplain EntryTable row ids}: a tree whose leaves are short sorted arrays, as in a B+
 * tree. A slot takes about 17 bytes if versions arrive in order, as they usually do, and any order is fast.
 */
final class VersionIndex {
    private static final int LEAF_SLOTS = 128;

    private final TreeMap<Long, Leaf> leaves = new TreeMap<>(); // by a lower bound of their versions; none is empty

    private static final class Leaf {
        long[] versions = {};
        long[] rowIds = {};
        int size;

        int search(long version) {
            return Arrays.binarySearch(versions, 0, size, version);
        }

        void insert(int at, long version, long rowId) {
            if (size == versions.length) resize(Math.clamp(2L * size, 1, LEAF_SLOTS));
            shift(at, at + 1);
            versions[at] = version;
            rowIds[at] = rowId;
        }

        void remove(int at) {
            shift(at + 1, at);
            if (3 * size <= versions.length) resize(size + size / 2);
        }

        /** Moves the slots from {@code at} on to a new leaf. */
        Leaf split(int at) {
            Leaf upper = new Leaf();
            upper.versions = Arrays.copyOfRange(versions, at, size);
            upper.rowIds = Arrays.copyOfRange(rowIds, at, size);
            upper.size = size - at;
            size = at;
            return upper;
        }

        private void shift(int from, int to) {
            System.arraycopy(versions, from, versions, to, size - from);
            System.arraycopy(rowIds, from, rowIds, to, size - from);
            size += to - from;
        }

        private void resize(int capacity) {
            versions = Arrays.copyOf(versions, capacity);
            rowIds = Arrays.copyOf(rowIds, capacity);
        }
    }

    /** Visits slots in ascending order. The index must not change meanwhile. */
    static final class Cursor {
        private final Iterator<Leaf> following;
        private Leaf leaf;
        private int at;

        private Cursor(Leaf leaf, int at, Iterator<Leaf> following) {
            this.leaf = leaf;
            this.at = at;
            this.following = following;
        }

        /** Moves to the next slot, at first to the first one. Returns false if there is none. */
        boolean next() {
            if (++at < leaf.size) return true;
            if (!following.hasNext()) return false;
            leaf = following.next();
            at = 0;
            return true;
        }

        long version() {
            return leaf.versions[at];
        }

        long rowId() {
            return leaf.rowIds[at];
        }
    }

    boolean isEmpty() {
        return leaves.isEmpty();
    }

    /** Returns the highest version, 0 for none. */
    long lastVersion() {
        if (leaves.isEmpty()) return 0;
        Leaf last = leaves.lastEntry().getValue();
        return last.versions[last.size - 1];
    }

    /** Returns a cursor over the slots above {@code version}. */
    Cursor after(long version) {
        Map.Entry<Long, Leaf> floor = leaves.floorEntry(version);
        Leaf leaf = floor == null ? new Leaf() : floor.getValue();
        int found = leaf.search(version);
        Iterator<Leaf> following = version >= lastVersion()
                ? Collections.emptyIterator()
                : leaves.tailMap(version, false).values().iterator();
        return new Cursor(leaf, found >= 0 ? found : -found - 2, following);
    }

    /** Sets the slot of a version, {@code >= 1}. Returns whether it is new. */
    boolean put(long version, long rowId) {
        Map.Entry<Long, Leaf> floor = leaves.floorEntry(version);
        Leaf leaf = floor == null ? new Leaf() : floor.getValue();
        if (floor == null) leaves.put(0L, leaf);
        int found = leaf.search(version);
        if (found >= 0) {
            leaf.rowIds[found] = rowId;
            return false;
        }
        if (leaf.size < LEAF_SLOTS) {
            leaf.insert(-found - 1, version, rowId);
            return true;
        }
        // Appending leaves a full leaf behind, since it will get no more slots.
        Leaf upper = leaf.split(version > lastVersion() ? LEAF_SLOTS - 1 : LEAF_SLOTS / 2);
        leaves.put(upper.versions[0], upper);
        return put(version, rowId);
    }

    /** Removes the slot of a version. Returns whether there was one. */
    boolean remove(long version) {
        Map.Entry<Long, Leaf> floor = leaves.floorEntry(version);
        int found = floor == null ? -1 : floor.getValue().search(version);
        if (floor == null || found < 0) return false;
        if (floor.getValue().size == 1) leaves.remove(floor.getKey());
        else floor.getValue().remove(found);
        return true;
    }
}
