package dev.grapevine.sim.scenario;

import dev.grapevine.state.Entry;
import dev.grapevine.state.LocalWrite;
import dev.grapevine.state.Origin;
import dev.grapevine.state.Sibling;
import dev.grapevine.state.StateEvent.Changed;
import dev.grapevine.state.StateKey;
import dev.grapevine.state.StateStore;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The true history of all writes, independent of the protocol: when each was made, and which values it replaced. It
 * decides whether a node has an update, and whether a node shows a value that it knows to be replaced.
 */
final class StateHistory {
    private record Dot(Origin origin, long version) {
        static Dot of(Sibling value) {
            return new Dot(value.origin(), value.version());
        }
    }

    private final Map<Dot, Long> madeAt = new HashMap<>(); // looked up, never iterated
    private final Map<Dot, List<Dot>> replacedBy = new HashMap<>(); // likewise
    private final Set<Dot> removals = new HashSet<>(); // likewise
    private final BooleanSupplier isForged;

    /** @param isForged whether a stranger has sent packets in this run */
    StateHistory(BooleanSupplier isForged) {
        this.isForged = isForged;
    }

    /** Adds an update that a node made, with the changes that it caused there. */
    void made(LocalWrite update, List<Changed> changes, long nowNanos) {
        Dot dot = new Dot(update.origin(), update.version());
        madeAt.put(dot, nowNanos);
        boolean shown = false;
        for (Changed change : changes) {
            if (!change.key().equals(update.key())) continue;
            for (Sibling after : change.after().siblings())
                shown |= Dot.of(after).equals(dot);
            for (Sibling before : change.before().siblings())
                if (!shows(change.after(), Dot.of(before)) && !Dot.of(before).equals(dot))
                    replacedBy
                            .computeIfAbsent(Dot.of(before), none -> new ArrayList<>(1))
                            .add(dot);
        }
        if (!shown) removals.add(dot);
    }

    /** Whether a forged packet has told the store that it has updates which were never made. */
    private boolean isMisled(StateStore store, Origin origin) {
        return isForged.getAsBoolean() && !madeAt.containsKey(new Dot(origin, store.visibleVersion(origin)));
    }

    /** When an update was made; 0 if unknown. */
    long madeAtNanos(Origin origin, long version) {
        return madeAt.getOrDefault(new Dot(origin, version), 0L);
    }

    /** Finds a value that a store shows although it has seen the update that replaced it; null if there is none. */
    @Nullable
    String returned(StateStore store) {
        if (replacedBy.isEmpty()) return null;
        for (Map.Entry<StateKey, Entry> each : store.entries().entrySet()) {
            String returned = returned(store, each.getKey(), each.getValue());
            if (returned != null) return returned;
        }
        return null;
    }

    /** The same for one entry. */
    @Nullable
    String returned(StateStore store, StateKey key, Entry entry) {
        for (Sibling value : entry.siblings())
            for (Dot by : replacedBy.getOrDefault(Dot.of(value), List.of()))
                if (store.visibleVersion(by.origin) >= by.version && !isMisled(store, by.origin))
                    return key + " shows " + Dot.of(value) + " again, which " + by + " replaced";
        return null;
    }

    /**
     * Whether a store has the update: it shows the value or a later one, or no longer shows what the update removed.
     */
    boolean has(StateStore store, LocalWrite update) {
        return has(store.get(update.key()), new Dot(update.origin(), update.version()), new HashSet<>());
    }

    private boolean has(@Nullable Entry entry, Dot dot, Set<Dot> visited) {
        if (!visited.add(dot)) return false;
        if (entry != null && entry.context().covers(dot.origin, dot.version)) return true;
        // A removal leaves nothing behind once it is forgotten. Then the removed values must be gone.
        if (removals.contains(dot)) return entry == null || !showsReplacedBy(entry, dot);
        for (Dot next : replacedBy.getOrDefault(dot, List.of())) if (has(entry, next, visited)) return true;
        return false;
    }

    private boolean showsReplacedBy(Entry entry, Dot removal) {
        for (Sibling each : entry.siblings())
            if (replacedBy.getOrDefault(Dot.of(each), List.of()).contains(removal)) return true;
        return false;
    }

    private static boolean shows(Entry entry, Dot dot) {
        for (Sibling each : entry.siblings()) if (Dot.of(each).equals(dot)) return true;
        return false;
    }
}
