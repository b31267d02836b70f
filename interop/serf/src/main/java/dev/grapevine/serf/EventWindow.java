package dev.grapevine.serf;

import dev.grapevine.serf.wire.PushPullState;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Deduplicates messages over the last 512 Lamport times. Source: hashicorp/serf, serf/serf.go, handleUserEvent and
 * handleQuery.
 *
 * @param <T> the identity of a message, with value equality
 */
final class EventWindow<T> {
    static final int SLOTS = 512;
    /** A Lamport time has room for a message from each member, within these bounds. More would not fit a push/pull. */
    private static final int MIN_PER_SLOT = 256;

    private static final int MAX_PER_SLOT = PushPullState.MAX_EVENTS;

    private record Slot<T>(long lTime, Set<T> seen) {}

    private final List<@Nullable Slot<T>> slots = new ArrayList<>(Collections.nCopies(SLOTS, null));

    /** Records {@code id} at {@code lTime} and returns whether it is new. {@code now} is the current Lamport time. */
    boolean add(long lTime, long now, T id, int members) {
        if (now > SLOTS && lTime < now - SLOTS) return false;
        int index = (int) (lTime % SLOTS);
        Slot<T> slot = slots.get(index);
        if (slot == null || slot.lTime != lTime) {
            slot = new Slot<>(lTime, new LinkedHashSet<>(4));
            slots.set(index, slot);
        }
        return slot.seen.size() < Math.clamp(members, MIN_PER_SLOT, MAX_PER_SLOT) && slot.seen.add(id);
    }

    void forEach(BiConsumer<Long, Set<T>> visitor) {
        for (Slot<T> slot : slots) if (slot != null) visitor.accept(slot.lTime, slot.seen);
    }
}
