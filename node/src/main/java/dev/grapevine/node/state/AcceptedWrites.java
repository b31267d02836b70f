package dev.grapevine.node.state;

import dev.grapevine.state.CounterState;
import dev.grapevine.state.LocalWrite;
import dev.grapevine.state.StateCommand;
import dev.grapevine.state.StateCommand.Increment;
import dev.grapevine.state.StateCommand.Update;
import dev.grapevine.state.StateKey;
import dev.grapevine.state.WriteOutcome;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * A batch of writes that were acknowledged before the machine applied them, coalesced by key. The {@link WriteBuffer} adds
 * to it under its lock, and any thread may read it.
 */
final class AcceptedWrites {

    private record Slot(Update update, long sequence, long atNanos) {}

    /** The batch's last writes of node state and of shared entries. Completes on the event loop. */
    final CompletableFuture<List<LocalWrite>> lastWrites = new CompletableFuture<>();

    private final Map<StateKey, Slot> slots = new ConcurrentHashMap<>();
    private volatile boolean isTaken;
    private long sequence;
    private long bytes;

    /** Adds an update, unless the batch would grow by more than {@code room} bytes. */
    boolean add(StateKey key, Update update, long nowNanos, long room) {
        Slot old = slots.get(key);
        // A replaced write keeps half of its credit. That bounds what is acknowledged and not applied,
        // and lets throughput fall gradually with the number of keys, not at once where they stop fitting a batch.
        long growth = update.queuedBytes() - (old == null ? 0 : old.update.queuedBytes() / 2);
        if (growth > room) return false;
        Update merged = update;
        if (old != null && old.update instanceof Increment earlier && update instanceof Increment later) {
            long sum = earlier.delta() + later.delta();
            if (Math.abs(sum) > CounterState.MAX_DELTA || earlier.timeToLiveMillis() != later.timeToLiveMillis())
                return false;
            merged = new Increment(later.counter(), sum, later.timeToLiveMillis());
        }
        slots.put(key, new Slot(merged, sequence++, nowNanos));
        bytes += growth;
        return true;
    }

    long bytes() {
        return bytes;
    }

    @Nullable
    Update get(StateKey key) {
        Slot slot = slots.get(key);
        return slot == null ? null : slot.update;
    }

    /** Notes for each key that is written whether it has a value afterwards. */
    void addPresenceTo(Map<StateKey, Boolean> presence) {
        slots.forEach((key, slot) -> {
            if (slot.update instanceof StateCommand.Write write) presence.put(key, write.value() != null);
        });
    }

    /** Returns whether the store may have some of the writes already. */
    boolean isTaken() {
        return isTaken;
    }

    /** Returns the command, with each key at the place of its last write. */
    StateCommand take() {
        isTaken = true;
        List<Slot> ordered = new ArrayList<>(slots.values());
        ordered.sort(Comparator.comparingLong(Slot::sequence));
        List<Update> updates = new ArrayList<>(ordered.size());
        long[] acceptedNanos = new long[ordered.size()];
        for (Slot slot : ordered) {
            acceptedNanos[updates.size()] = slot.atNanos;
            updates.add(slot.update);
        }
        return new StateCommand.AcceptedBatch(updates, acceptedNanos);
    }

    /** @param outcome the command's result or exception */
    void onApplied(Object outcome) {
        if (outcome instanceof Throwable error) {
            lastWrites.completeExceptionally(error);
            return;
        }
        List<LocalWrite> last = new ArrayList<>(2);
        for (WriteOutcome each : ((WriteOutcome.All) outcome).outcomes().reversed())
            if (each instanceof LocalWrite write
                    && (last.isEmpty()
                            || last.size() == 1
                                    && !write.origin().equals(last.getFirst().origin()))) last.add(write);
        lastWrites.complete(last);
    }
}
