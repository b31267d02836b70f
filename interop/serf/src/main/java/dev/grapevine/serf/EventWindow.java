package dev.grapevine.serf;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Remembers what was received at each of the last 512 Lamport times, so that nothing is handled twice. Source:
 * hashicorp/serf, serf/serf.go, handleUserEvent and handleQuery.
 *
 * @param <T> what is compared, with value equality
 */
final class EventWindow<T> {
    static final int SLOTS = 512;
    /** Limit for one Lamport time. Only a flood brings more. */
    private static final int MAX_PER_SLOT = 256;

    private record Slot<T>(long lTime, Set<T> seen) {}

    private final List<@Nullable Slot<T>> slots = new ArrayList<>();

    EventWindow() {
        for (int i = 0; i < SLOTS; i++) slots.add(null);
    }

    /** Whether {@code what} is new at {@code lTime}, with the clock at {@code now}. If so, remembers it. */
    boolean add(long lTime, long now, T what) {
        if (now > SLOTS && lTime < now - SLOTS) return false;
        int index = (int) (lTime % SLOTS);
        Slot<T> slot = slots.get(index);
        if (slot == null || slot.lTime != lTime) {
            slot = new Slot<>(lTime, new LinkedHashSet<>(4));
            slots.set(index, slot);
        }
        return slot.seen.size() < MAX_PER_SLOT && slot.seen.add(what);
    }

    void forEach(BiConsumer<Long, Set<T>> visitor) {
        for (Slot<T> slot : slots) if (slot != null) visitor.accept(slot.lTime, slot.seen);
    }
}
