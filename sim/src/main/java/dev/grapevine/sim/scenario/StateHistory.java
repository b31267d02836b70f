package dev.grapevine.sim.scenario;

import dev.grapevine.state.Entry;
import dev.grapevine.state.LocalWrite;
import dev.grapevine.state.Origin;
import dev.grapevine.state.Sibling;
import dev.grapevine.state.StateEvent.Changed;
import dev.grapevine.state.StateKey;
import dev.grapevine.state.StateStore;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A test oracle for replicated state: the true history of all writes, independent of the protocol. It decides whether a
 * node has an update, and whether a node has resurrected a value that it knows was overwritten.
 */
final class StateHistory {
    private record Dot(Origin origin, long version) {
        static Dot of(Sibling value) {
            return new Dot(value.origin(), value.version());
        }
    }

    private final Map<Dot, Long> writeTimes = new HashMap<>(); // looked up, never iterated
    private final Map<Dot, List<Dot>> replacedBy = new HashMap<>(); // likewise
    private final Set<Dot> deletes = new HashSet<>(); // likewise
    private final Map<StateKey, List<Dot>> lwwWrites = new HashMap<>(); // likewise
    private final Map<Dot, Long> timestamps = new HashMap<>(); // likewise
    private final BooleanSupplier isForged;

    /** @param isForged whether an attacker has injected packets in this run */
    StateHistory(BooleanSupplier isForged) {
        this.isForged = isForged;
    }

    /** Records a local write and the changes that it caused on the writer. */
    void recordWrite(LocalWrite update, List<Changed> changes, long nowNanos) {
        Dot dot = new Dot(update.origin(), update.version());
        writeTimes.put(dot, nowNanos);
        boolean visible = false;
        for (Changed change : changes) {
            if (!change.key().equals(update.key())) continue;
            for (Sibling after : change.after().siblings())
                visible |= Dot.of(after).equals(dot);
            for (Sibling after : change.after().siblings())
                if (after.timestamp() != 0
                        && Dot.of(after).equals(dot)
                        && timestamps.put(dot, after.timestamp()) == null)
                    lwwWrites
                            .computeIfAbsent(update.key(), absent -> new ArrayList<>())
                            .add(dot);
            for (Sibling before : change.before().siblings())
                if (!contains(change.after(), Dot.of(before)) && !Dot.of(before).equals(dot))
                    replacedBy
                            .computeIfAbsent(Dot.of(before), absent -> new ArrayList<>(1))
                            .add(dot);
        }
        if (!visible) deletes.add(dot);
    }

    /** Returns whether a forged packet has advanced the store's version beyond the real writes. */
    private boolean isMisled(StateStore store, Origin origin) {
        return isForged.getAsBoolean() && !writeTimes.containsKey(new Dot(origin, store.visibleVersion(origin)));
    }

    /** Returns the time of a write, or 0 if it is unknown. */
    long writtenAtNanos(Origin origin, long version) {
        return writeTimes.getOrDefault(new Dot(origin, version), 0L);
    }

    /**
     * Describes a value that is visible although the store has seen the update that replaced it. Returns null if there
     * is none.
     */
    @Nullable
    String findResurrected(StateStore store) {
        if (replacedBy.isEmpty()) return null;
        List<String> found = new ArrayList<>();
        store.forEach((key, entry) -> {
            String resurrected = findResurrected(store, key, entry);
            if (resurrected != null) found.add(resurrected);
        });
        return found.isEmpty() ? null : found.getFirst();
    }

    /** Checks one entry for a resurrected value. */
    @Nullable
    String findResurrected(StateStore store, StateKey key, Entry entry) {
        for (Sibling value : entry.siblings())
            for (Dot replacement : replacedBy.getOrDefault(Dot.of(value), List.of()))
                if (store.visibleVersion(replacement.origin) >= replacement.version
                        && !isMisled(store, replacement.origin))
                    return key + " resurrected " + Dot.of(value) + ", which " + replacement + " replaced";
        return null;
    }

    /**
     * Returns whether a store reflects the update: it has the value or a later one, or lacks what the update deleted.
     */
    boolean has(StateStore store, LocalWrite update) {
        Entry entry = store.get(update.key());
        Dot dot = new Dot(update.origin(), update.version());
        Set<Dot> visited = new HashSet<>();
        if (has(entry, dot, visited)) return true;
        // An LWW map keeps no trace of a write that has lost against a concurrent one.
        Comparator<Dot> lww = Comparator.<Dot>comparingLong(write -> timestamps.getOrDefault(write, Long.MAX_VALUE))
                .thenComparing(Dot::origin);
        return lwwWrites.getOrDefault(update.key(), List.of()).stream()
                .anyMatch(other -> lww.compare(other, dot) > 0 && has(entry, other, visited));
    }

    private boolean has(@Nullable Entry entry, Dot dot, Set<Dot> visited) {
        if (!visited.add(dot)) return false;
        if (entry != null && entry.context().covers(dot.origin, dot.version)) return true;
        // A garbage-collected tombstone leaves no trace, so check that the deleted values are gone.
        if (deletes.contains(dot)) return entry == null || !containsReplacedBy(entry, dot);
        for (Dot next : replacedBy.getOrDefault(dot, List.of())) if (has(entry, next, visited)) return true;
        return false;
    }

    private boolean containsReplacedBy(Entry entry, Dot delete) {
        for (Sibling sibling : entry.siblings())
            if (replacedBy.getOrDefault(Dot.of(sibling), List.of()).contains(delete)) return true;
        return false;
    }

    private static boolean contains(Entry entry, Dot dot) {
        for (Sibling sibling : entry.siblings()) if (Dot.of(sibling).equals(dot)) return true;
        return false;
    }
}
