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
    private static final Leaf NONE = new Leaf(0); // never changed

    private final TreeMap<Long, Leaf> leaves = new TreeMap<>(); // by lower bound; none is empty
    private Leaf last = NONE; // where most operations happen

    private static final class Leaf {
        final long lowerBound;
        long[] versions = {};
        long[] rowIds = {};
        int size;

        Leaf(long lowerBound) {
            this.lowerBound = lowerBound;
        }

        int search(long version) {
            if (size == 0 || version > versions[size - 1]) return -size - 1;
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
            Leaf upper = new Leaf(versions[at]);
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
        return leaves.isEmpty() ? 0 : last.versions[last.size - 1];
    }

    /** Returns a cursor over the slots above {@code version}. */
    Cursor after(long version) {
        Leaf leaf = leafOf(version);
        int found = leaf.search(version);
        Iterator<Leaf> following = version >= last.lowerBound
                ? Collections.emptyIterator()
                : leaves.tailMap(version, false).values().iterator();
        return new Cursor(leaf, found >= 0 ? found : -found - 2, following);
    }

    /** Sets the slot of a version, {@code >= 1}. Returns whether it is new. */
    boolean put(long version, long rowId) {
        Leaf leaf = leafOf(version);
        if (leaf.size == 0) leaf = add(new Leaf(0));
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
        add(leaf.split(version > lastVersion() ? LEAF_SLOTS - 1 : LEAF_SLOTS / 2));
        return put(version, rowId);
    }

    /** Removes the slot of a version. Returns whether there was one. */
    boolean remove(long version) {
        Leaf leaf = leafOf(version);
        int found = leaf.search(version);
        if (found < 0) return false;
        if (leaf.size > 1) leaf.remove(found);
        else {
            leaves.remove(leaf.lowerBound);
            last = leaves.isEmpty() ? NONE : leaves.lastEntry().getValue();
        }
        return true;
    }

    /** Returns the leaf to which a version belongs; {@link #NONE} if it is below all. */
    private Leaf leafOf(long version) {
        if (version >= last.lowerBound) return last;
        Map.Entry<Long, Leaf> floor = leaves.floorEntry(version);
        return floor == null ? NONE : floor.getValue();
    }

    private Leaf add(Leaf leaf) {
        leaves.put(leaf.lowerBound, leaf);
        last = leaves.lastEntry().getValue();
        return leaf;
    }
}
