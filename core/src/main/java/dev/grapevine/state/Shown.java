package dev.grapevine.state;

import dev.grapevine.state.StateEvent.Changed;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * What readers see. A key shows its earlier values until the bytes of large ones are here, and a restarted node's facts
 * stay until its new process has written them again.
 */
final class Shown {
    final TreeMap<StateKey, Entry> entries = new TreeMap<>();
    final List<Changed> changes = new ArrayList<>(); // until somebody takes them
    private final TreeSet<StateKey> inherited = new TreeSet<>(); // facts of ended processes
    private List<Map.Entry<StateKey, Entry>> unhashed = List.of(); // came from the disk
    private long contentHash; // without these
    private int live;

    /** Number of keys with a value. */
    int size() {
        return live;
    }

    long contentHash() {
        hash(Integer.MAX_VALUE);
        return contentHash;
    }

    /** Hashes {@code most} entries from the disk. */
    void hash(int most) {
        for (int left = Math.min(most, unhashed.size()); left > 0; left--) {
            Map.Entry<StateKey, Entry> item = unhashed.removeLast();
            contentHash ^= item.getValue().contentHash(item.getKey());
        }
    }

    /** The visible entry, unless it belongs to an ended process; {@link Entry#ABSENT} for none. */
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
        if (before.hasValue() != after.hasValue()) live += after.hasValue() ? 1 : -1;
        if (before.siblings().equals(after.siblings())) return;
        contentHash ^= before.contentHash(key) ^ after.contentHash(key);
        changes.add(new Changed(key, before, after));
    }

    /** Adds entries that are not here yet, ascending by key.  */
    void fill(List<Map.Entry<StateKey, Entry>> all) {
        TreeMap<StateKey, Entry> few = new TreeMap<>(entries);
        entries.clear();
        entries.putAll(new Ascending<>(all));
        entries.putAll(few);
        all.forEach(each -> live += each.getValue().hasValue() ? 1 : 0);
        contentHash();
        unhashed = all;
    }

    /** The process that wrote this fact has ended. Its value stays until somebody replaces or {@link #hide hides} it. */
    void inherit(StateKey key) {
        if (entries.getOrDefault(key, Entry.ABSENT).hasValue()) inherited.add(key);
        else put(key, Entry.ABSENT);
    }

    /** The present process has written this key. */
    void isPresent(StateKey key) {
        if (!inherited.isEmpty()) inherited.remove(key);
    }

    /** Removes the facts of a node's ended processes; returns how many there were. */
    int hide(String node) {
        List<StateKey> left =
                List.copyOf(inherited.subSet(new StateKey(node, "", ""), new StateKey(node + '\0', "", "")));
        for (StateKey key : left) {
            inherited.remove(key);
            put(key, Entry.ABSENT);
        }
        return left.size();
    }
}
