package dev.grapevine.state;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Bounds the size of an entry, which always travels whole.
 *
 * <p>An LWW map keeps only the winner. A write's timestamp exceeds that of the value which it replaces, so a loser could
 * never win later. A multi-value map keeps its smallest siblings up to {@link #MAX_BYTES}. That order makes the result
 * independent of the order of merges: where a sibling did not fit, no larger one does.
 */
final class SiblingLimit {
    static final int MAX_BYTES = 8 << 20;
    private static final int HEADER_BYTES = 32; // of a sibling, so that their number is bounded too

    final List<StateEvent.SiblingsDropped> dropped = new ArrayList<>(); // not published yet
    private final Map<StateKey, Long> smallestDroppedBytes = new TreeMap<>();

    /** Returns how much of the limit a value takes. */
    static long bytes(Value value) {
        return HEADER_BYTES + (long) value.size();
    }

    private static long bytes(Entry entry) {
        return entry.valueBytes() + (long) HEADER_BYTES * entry.siblings().size();
    }

    /** Returns the entry without the siblings that are not kept. */
    Entry apply(StateKey key, Entry entry) {
        if (entry.siblings().size() <= 1) return entry;
        if (Namespaces.isLww(key)) return new Entry(entry.context(), List.of(entry.latest()));
        long bytes = bytes(entry);
        if (bytes <= MAX_BYTES) return entry;
        List<Sibling> kept = new ArrayList<>(entry.siblings());
        kept.sort(Comparator.comparingInt(sibling -> sibling.value().size())); // stable, so then by dot
        while (bytes > MAX_BYTES && kept.size() > 1) {
            long largest = bytes(kept.removeLast().value());
            smallestDroppedBytes.merge(key, largest, Math::min);
            bytes -= largest;
        }
        dropped.add(new StateEvent.SiblingsDropped(key, entry.siblings().size() - kept.size(), MAX_BYTES));
        kept.sort(null);
        return new Entry(entry.context(), List.copyOf(kept));
    }

    /**
     * Returns whether a merge has removed the LWW winner of {@code side} without a later write, as happens when a delete is
     * collected, while {@code side} may have dropped losers that {@code other} has not seen. A replica that gets those only
     * now keeps them.
     */
    static boolean mayHaveLostAWinner(Entry side, Entry other, Entry merged) {
        return !side.isTombstone()
                && (merged.isTombstone()
                        || merged.latest().timestamp() < side.latest().timestamp())
                && !merged.context().equals(other.context());
    }

    /** Returns, once, whether a sibling that was dropped here would fit now. A replica that gets it only now keeps it. */
    boolean hasRoomAgain(StateKey key, Entry entry) {
        Long smallest = smallestDroppedBytes.isEmpty() ? null : smallestDroppedBytes.get(key);
        return smallest != null && bytes(entry) + smallest <= MAX_BYTES && smallestDroppedBytes.remove(key) != null;
    }
}
