package dev.grapevine.state;

import dev.grapevine.state.StateEvent.Changed;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;

/**
 * The entries that readers see. A restarted node's state stays until its new process has rewritten it.
 *
 * <p>Any thread may call {@link #size} and the methods of {@link #table} that allow it.
 */
final class VisibleEntries {
    final EntryTable table;
    final StateUsage usage;
    final List<Changed> changes = new ArrayList<>(); // not published yet
    final Deadlines deadlines = new Deadlines();

    private final TreeSet<StateKey> inherited = new TreeSet<>(); // node state of ended processes
    private long contentHash;
    private long deletesHash; // their part of it

    private volatile int keysWithValue;

    VisibleEntries(long hashSecret) {
        this.table = new EntryTable(hashSecret);
        this.usage = new StateUsage(table);
    }

    /** Returns the number of keys with a value. */
    int size() {
        return keysWithValue;
    }

    long contentHash() {
        return contentHash;
    }

    long valuesHash() {
        return contentHash ^ deletesHash;
    }

    /** Returns the visible entry, unless it belongs to an ended process; {@link Entry#ABSENT} for none. */
    Entry get(StateKey key) {
        return isInherited(key) ? Entry.ABSENT : table.get(key);
    }

    /** Likewise, for a caller that has the key's row id. */
    Entry get(long rowId, StateKey key) {
        return isInherited(key) ? Entry.ABSENT : table.entry(rowId);
    }

    boolean isInherited(StateKey key) {
        return !inherited.isEmpty() && inherited.contains(key);
    }

    void put(StateKey key, Entry after) {
        long rowId = table.reserve(key);
        put(rowId, key, table.entry(rowId), after);
    }

    /** Like {@link #put(StateKey, Entry)}, for a caller that has the key's row id and the entry in that row. */
    void put(long rowId, StateKey key, Entry before, Entry entry) {
        boolean hasDeadline = before.hasDeadline() || entry.hasDeadline();
        Entry after = hasDeadline ? deadlines.onReplaced(rowId, before, entry) : entry;
        usage.onReplaced(rowId, key, before, after);
        if (after.isAbsent()) table.remove(rowId, key);
        else table.set(rowId, key, after);
        if (Checkpoint.isKey(key)) return;
        if (before.hasValue() != after.hasValue() && !Namespaces.isAnnouncement(key))
            keysWithValue = size() + (after.hasValue() ? 1 : -1); // there is only one writer
        if (before.hasSiblingsOf(after) && (!hasDeadline || before.hasLiveSiblingsOf(after))) return;
        long hashBefore = before.contentHash(key);
        long hashAfter = after.contentHash(key);
        contentHash ^= hashBefore ^ hashAfter;
        deletesHash ^= (before.isDelete() ? hashBefore : 0) ^ (after.isDelete() ? hashAfter : 0);

        changes.add(new Changed(key, before, after));
    }

    /**
     * Marks node state whose process has ended. It stays visible until it is overwritten or {@linkplain #expire
     * expired}.
     */
    void inherit(StateKey key) {
        if (table.get(key).hasValue()) inherited.add(key);
        else put(key, Entry.ABSENT);
    }

    /** Marks a key as written by the current process. Returns whether it was inherited. */
    boolean markCurrent(StateKey key) {
        return !inherited.isEmpty() && inherited.remove(key);
    }

    /** Removes the state of a node's ended processes and returns the number of keys. */
    int expire(String node) {
        List<StateKey> expired =
                List.copyOf(inherited.subSet(new StateKey(node, "", ""), new StateKey(node + '\0', "", "")));
        for (StateKey key : expired) {
            inherited.remove(key);
            put(key, Entry.ABSENT);
        }
        return expired.size();
    }
}
