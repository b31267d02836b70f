package dev.grapevine.state;

import dev.grapevine.state.StateEvent.Changed;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The entries that readers see. A key keeps its previous values until the bytes of new large values arrive, and a
 * restarted node's state stays until its new process has rewritten it.
 */
final class VisibleEntries {
    final TreeMap<StateKey, Entry> entries = new TreeMap<>();
    final List<Changed> changes = new ArrayList<>(); // not published yet
    private final TreeSet<StateKey> inherited = new TreeSet<>(); // node state of ended processes
    private List<Map.Entry<StateKey, Entry>> unhashed = List.of(); // loaded from disk
    private long contentHash; // excludes the unhashed entries
    private int keysWithValue;

    /** Returns the number of keys with a value. */
    int size() {
        return keysWithValue;
    }

    long contentHash() {
        hash(Integer.MAX_VALUE);
        return contentHash;
    }

    /** Hashes up to {@code limit} entries that were loaded from disk. */
    void hash(int limit) {
        for (int remaining = Math.min(limit, unhashed.size()); remaining > 0; remaining--) {
            Map.Entry<StateKey, Entry> item = unhashed.removeLast();
            contentHash ^= item.getValue().contentHash(item.getKey());
        }
    }

    /** Returns the visible entry, unless it belongs to an ended process; {@link Entry#ABSENT} for none. */
    Entry get(StateKey key) {
        return isInherited(key) ? Entry.ABSENT : entries.getOrDefault(key, Entry.ABSENT);
    }

    boolean hasInherited() {
        return !inherited.isEmpty();
    }

    boolean isInherited(StateKey key) {
        return !inherited.isEmpty() && inherited.contains(key);
    }

    void put(StateKey key, Entry after) {
        Entry before = after.equals(Entry.ABSENT) ? entries.remove(key) : entries.put(key, after);
        if (before == null) before = Entry.ABSENT;
        if (before.hasValue() != after.hasValue()) keysWithValue += after.hasValue() ? 1 : -1;
        if (before.siblings().equals(after.siblings())) return;
        contentHash ^= before.contentHash(key) ^ after.contentHash(key);
        changes.add(new Changed(key, before, after));
    }

    /** Bulk-loads new entries, which must be sorted by key. */
    void fill(List<Map.Entry<StateKey, Entry>> loaded) {
        TreeMap<StateKey, Entry> existing = new TreeMap<>(entries);
        entries.clear();
        entries.putAll(new PresortedMap<>(loaded));
        entries.putAll(existing);
        loaded.forEach(entry -> keysWithValue += entry.getValue().hasValue() ? 1 : 0);
        contentHash();
        unhashed = loaded;
    }

    /**
     * Marks node state whose process has ended. It stays visible until it is overwritten or {@linkplain #expire
     * expired}.
     */
    void inherit(StateKey key) {
        if (entries.getOrDefault(key, Entry.ABSENT).hasValue()) inherited.add(key);
        else put(key, Entry.ABSENT);
    }

    /** Marks a key as written by the current process. */
    void markCurrent(StateKey key) {
        if (!inherited.isEmpty()) inherited.remove(key);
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
