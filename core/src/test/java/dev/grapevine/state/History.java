package dev.grapevine.state;

import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * The true history, kept apart from the protocol: every write and removal by its dot, and which dots each one replaced,
 * directly or through others. It judges whether a node has an update, and whether it shows a value that it should know
 * to be gone.
 */
final class History {
    record Dot(Origin origin, long version) {}

    private final Map<Dot, StateKey> made = new LinkedHashMap<>();
    private final Map<Dot, Set<Dot>> replacedBy = new HashMap<>(); // a write, and later ones whose authors saw it
    private final Set<Dot> removals = new HashSet<>();

    /** Records a write; {@code before} is the entry at the node, {@code seen} what its author had seen. */
    void wrote(LocalWrite update, Entry before, boolean removal) {
        Dot dot = new Dot(update.origin(), update.version());
        made.put(dot, update.key());
        if (removal) removals.add(dot);
        for (Sibling each : before.siblings())
            replacedBy
                    .computeIfAbsent(new Dot(each.origin(), each.version()), none -> new HashSet<>())
                    .add(dot);
    }

    /** Records a removal of lost bytes; {@code after} is the resulting entry. */
    void gaveUp(LocalWrite removal, Entry after) {
        Dot dot = new Dot(removal.origin(), removal.version());
        Set<Dot> shown = new HashSet<>();
        for (Sibling each : after.siblings()) shown.add(new Dot(each.origin(), each.version()));
        made.forEach((each, key) -> {
            if (key.equals(removal.key())
                    && after.context().covers(each.origin(), each.version())
                    && !shown.contains(each))
                replacedBy.computeIfAbsent(each, none -> new HashSet<>()).add(dot);
        });
        made.put(dot, removal.key());
        removals.add(dot);
    }

    /** For each key, the writes that nobody replaced: what all nodes must show in the end. */
    Map<StateKey, Set<Dot>> standing() {
        Map<StateKey, Set<Dot>> standing = new TreeMap<>();
        made.forEach((dot, key) -> {
            if (!removals.contains(dot) && !replacedBy.containsKey(dot))
                standing.computeIfAbsent(key, none -> new HashSet<>()).add(dot);
        });
        return standing;
    }

    /** The visible entries of a store, in the same form. */
    static Map<StateKey, Set<Dot>> shown(StateStore store) {
        Map<StateKey, Set<Dot>> shown = new TreeMap<>();
        store.entries().forEach((key, entry) -> {
            for (Sibling each : entry.siblings())
                if (!each.value().isDelete())
                    shown.computeIfAbsent(key, none -> new HashSet<>()).add(new Dot(each.origin(), each.version()));
        });
        return shown;
    }

    /** Whether a store shows the update's value or a later one, or has removed it. */
    boolean has(StateStore store, LocalWrite update) {
        return has(store, update.key(), new Dot(update.origin(), update.version()), new HashSet<>());
    }

    private boolean has(StateStore store, StateKey key, Dot dot, Set<Dot> visited) {
        if (!visited.add(dot)) return false;
        Entry entry = store.get(key);
        if (entry != null) {
            for (Sibling each : entry.siblings())
                if (each.origin().equals(dot.origin()) && each.version() == dot.version()) return true;
            // Replaced: the value was here and is gone.
            if (entry.context().covers(dot.origin(), dot.version())) return true;
        }
        // A forgotten removal leaves no trace, so check that the removed values are gone.
        if (removals.contains(dot)) return entry == null || !showsReplacedBy(entry, dot);
        for (Dot next : replacedBy.getOrDefault(dot, Set.of())) if (has(store, key, next, visited)) return true;
        return false;
    }

    private boolean showsReplacedBy(Entry entry, Dot removal) {
        for (Sibling each : entry.siblings())
            if (replacedBy
                    .getOrDefault(new Dot(each.origin(), each.version()), Set.of())
                    .contains(removal)) return true;
        return false;
    }

    /** A value that a store shows although it claims to have seen the replacement; null if there is none. */
    String zombie(StateStore store) {
        for (Map.Entry<StateKey, Entry> each : store.entries().entrySet())
            for (Sibling sibling : each.getValue().siblings())
                for (Dot by : replacedBy.getOrDefault(new Dot(sibling.origin(), sibling.version()), Set.of()))
                    if (store.visibleVersion(by.origin()) >= by.version())
                        return each.getKey() + " shows " + sibling + ", which " + by + " replaced";
        return "";
    }
}
