package dev.grapevine.state;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The test oracle. Records every write and delete by its dot (origin and version), and which dots overwrote it. Decides
 * whether a node has an update, and whether it has resurrected an overwritten value.
 */
final class History {
    record Dot(Origin origin, long version) {}

    private final Map<Dot, StateKey> keys = new LinkedHashMap<>();
    private final Map<Dot, Set<Dot>> replacedBy = new HashMap<>(); // maps a write to the writes that overwrote it
    private final Map<StateKey, Set<Sibling>> timestamped = new HashMap<>();
    private final Set<Dot> deletes = new HashSet<>();

    /** Records a write; {@code before} holds the values that it overwrites. */
    void recordWrite(LocalWrite write, Entry before, boolean delete) {
        Dot dot = new Dot(write.origin(), write.version());
        keys.put(dot, write.key());
        if (delete) deletes.add(dot);
        for (Sibling sibling : before.siblings())
            replacedBy
                    .computeIfAbsent(new Dot(sibling.origin(), sibling.version()), absent -> new HashSet<>())
                    .add(dot);
    }

    /** Records the timestamp of a write to an LWW map. */
    void recordTimestamp(LocalWrite write, long timestamp) {
        timestamped
                .computeIfAbsent(
                        write.key(),
                        absent -> new TreeSet<>(
                                Comparator.comparingLong(Sibling::timestamp).thenComparing(Comparator.naturalOrder())))
                .add(new Sibling(write.origin(), write.version(), timestamp, Value.DELETED));
    }

    /** Returns the writes to an LWW map that win against this one. */
    private List<Dot> winnersOver(StateKey key, Dot dot) {
        return timestamped.getOrDefault(key, Set.of()).stream()
                .map(write -> new Dot(write.origin(), write.version()))
                .dropWhile(other -> !other.equals(dot))
                .skip(1)
                .toList();
    }

    /** Returns each key's writes that were never overwritten, which all nodes must eventually show. */
    Map<StateKey, Set<Dot>> surviving() {
        Map<StateKey, Set<Dot>> surviving = new TreeMap<>();
        keys.forEach((dot, key) -> {
            if (!deletes.contains(dot)
                    && !replacedBy.containsKey(dot)
                    && winnersOver(key, dot).isEmpty())
                surviving.computeIfAbsent(key, absent -> new HashSet<>()).add(dot);
        });
        return surviving;
    }

    /** Returns the visible entries of a store, in the same form. */
    static Map<StateKey, Set<Dot>> visible(StateStore store) {
        Map<StateKey, Set<Dot>> visible = new TreeMap<>();
        store.entries().forEach((key, entry) -> {
            for (Sibling sibling : entry.siblings())
                if (!sibling.value().isDelete())
                    visible.computeIfAbsent(key, absent -> new HashSet<>())
                            .add(new Dot(sibling.origin(), sibling.version()));
        });
        return visible;
    }

    /** Returns whether a store shows the update's value or a later one, or has removed it. */
    boolean hasUpdate(StateStore store, LocalWrite write) {
        return hasUpdate(store, write.key(), new Dot(write.origin(), write.version()), new HashSet<>());
    }

    private boolean hasUpdate(StateStore store, StateKey key, Dot dot, Set<Dot> visited) {
        if (!visited.add(dot)) return false;
        Entry entry = store.get(key);
        if (entry != null) {
            for (Sibling sibling : entry.siblings())
                if (sibling.origin().equals(dot.origin()) && sibling.version() == dot.version()) return true;
            // The store has seen the write and has since overwritten it.
            if (entry.context().covers(dot.origin(), dot.version())) return true;
        }
        // A collected tombstone leaves no trace, so check that the deleted values are gone.
        if (deletes.contains(dot)) return entry == null || !showsValueDeletedBy(entry, dot);
        for (Dot next : replacedBy.getOrDefault(dot, Set.of())) if (hasUpdate(store, key, next, visited)) return true;
        for (Dot winner : winnersOver(key, dot)) if (hasUpdate(store, key, winner, visited)) return true;
        return false;
    }

    private boolean showsValueDeletedBy(Entry entry, Dot delete) {
        for (Sibling sibling : entry.siblings())
            if (replacedBy
                    .getOrDefault(new Dot(sibling.origin(), sibling.version()), Set.of())
                    .contains(delete)) return true;
        return false;
    }

    /** Describes a lost write: nothing has overwritten it, and a store that has completed it lacks it. Empty if there is none. */
    String findLost(StateStore store) {
        Map<StateKey, Set<Dot>> visible = visible(store);
        for (Map.Entry<StateKey, Set<Dot>> writes : surviving().entrySet())
            for (Dot write : writes.getValue())
                if (store.visibleVersion(write.origin()) >= write.version()
                        && !visible.getOrDefault(writes.getKey(), Set.of()).contains(write))
                    return writes.getKey() + " lacks " + write + ": " + store.get(writes.getKey());
        return "";
    }

    /**
     * Describes a resurrected value: one that a store shows although it has seen its replacement. Empty if there is
     * none.
     */
    String findResurrected(StateStore store) {
        if (replacedBy.isEmpty()) return "";
        List<String> found = new ArrayList<>();
        store.forEach((key, entry) -> { // unlike entries(), it does not sort: this runs after every change
            for (Sibling sibling : entry.siblings())
                for (Dot replacement : replacedBy.getOrDefault(new Dot(sibling.origin(), sibling.version()), Set.of()))
                    if (store.visibleVersion(replacement.origin()) >= replacement.version())
                        found.add(key + " shows " + sibling + ", which " + replacement + " replaced");
        });
        return found.isEmpty() ? "" : found.getFirst();
    }
}
