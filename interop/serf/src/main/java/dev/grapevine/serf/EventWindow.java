package dev.grapevine.serf;

import dev.grapevine.serf.memberlist.PushPull;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Deduplicates messages over the last 512 Lamport times, or over fewer if their messages would not fit a push/pull.
 * Source: hashicorp/serf, serf/serf.go, handleUserEvent and handleQuery.
 *
 * @param <T> the identity of a message, with value equality
 */
final class EventWindow<T> {
    static final int SLOTS = 512;
    /** The other half of a push/pull is for the members. */
    private static final int MAX_BYTES = PushPull.MAX_USER_STATE_BYTES / 2;
    /** About what an entry takes on the heap besides its content, and more than it takes in a push/pull. */
    private static final int ENTRY_BYTES = 128;
    /** The member list may still be incomplete. */
    private static final int MIN_SENDERS = 256;

    private static final class Slot<T> {
        final long lTime;
        final Set<T> seen = new LinkedHashSet<>(4);
        long bytes;

        Slot(long lTime) {
            this.lTime = lTime;
        }
    }

    private final List<@Nullable Slot<T>> slots = new ArrayList<>(Collections.nCopies(SLOTS, null));
    private final Consumer<String> warnings;
    private long bytes;
    private long minTime; // earlier times were evicted, so their duplicates cannot be recognized

    EventWindow(Consumer<String> warnings) {
        this.warnings = warnings;
    }

    /** Records {@code id} at {@code lTime} and returns whether it is new. {@code now} is the current Lamport time. */
    boolean add(long lTime, long now, T id, int idBytes) {
        if (lTime < Math.max(minTime, now - SLOTS)) return false;
        Slot<T> slot = slots.get(index(lTime));
        if (slot == null || slot.lTime != lTime) {
            if (slot != null) remove(slot);
            slot = new Slot<>(lTime);
            slots.set(index(lTime), slot);
        }
        if (!slot.seen.add(id)) return false;
        slot.bytes += ENTRY_BYTES + idBytes;
        bytes += ENTRY_BYTES + idBytes;
        if (bytes > MAX_BYTES) evictOldest();
        return true;
    }

    /**
     * Returns whether a Lamport time has more messages than senders. A member sends one at each time, so the rest is a
     * flood, which gossip should not amplify.
     */
    boolean isFlooded(long lTime, int members) {
        Slot<T> slot = slots.get(index(lTime));
        return slot != null && slot.seen.size() > Math.max(members, MIN_SENDERS);
    }

    private void evictOldest() {
        while (bytes > MAX_BYTES) {
            Slot<T> oldest = slots.stream()
                    .filter(Objects::nonNull)
                    .min(Comparator.comparingLong(slot -> slot.lTime))
                    .orElseThrow();
            remove(oldest);
            minTime = oldest.lTime + 1;
        }
        warnings.accept(
                "exceeds " + (MAX_BYTES >> 20) + " MiB, so Lamport times below " + minTime + " are now too old");
    }

    private void remove(Slot<T> slot) {
        slots.set(index(slot.lTime), null);
        bytes -= slot.bytes;
    }

    private static int index(long lTime) {
        return (int) (lTime % SLOTS);
    }

    void forEach(BiConsumer<Long, Set<T>> visitor) {
        for (Slot<T> slot : slots) if (slot != null) visitor.accept(slot.lTime, slot.seen);
    }
}
