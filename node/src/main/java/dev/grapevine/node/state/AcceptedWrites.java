package dev.grapevine.node.state;

import dev.grapevine.state.CounterState;
import dev.grapevine.state.LocalWrite;
import dev.grapevine.state.Namespaces;
import dev.grapevine.state.StateCommand;
import dev.grapevine.state.StateCommand.Increment;
import dev.grapevine.state.StateCommand.Update;
import dev.grapevine.state.StateKey;
import dev.grapevine.state.StateStore;
import dev.grapevine.state.StoredCollection;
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

    // A replaced write never travels, so it needs no credit. This bounds what is acknowledged and not applied all the
    // same.
    private static final long MAX_REPLACED_BYTES = 8 << 20;

    private record Slot(Update update, long sequence, long atNanos) {}

    /** A collection that the batch writes to. */
    private record Part(StoredCollection stored, SizeChange sizeChange) {}

    /** The batch's last writes of node state and of shared entries. Completes on the event loop. */
    final CompletableFuture<List<LocalWrite>> lastWrites = new CompletableFuture<>();

    private final Map<StateKey, Slot> slots = new ConcurrentHashMap<>();
    private final Map<String, Part> parts = new ConcurrentHashMap<>(); // by namespace
    private final SizeChange totalChange;
    private final StateStore store;
    private volatile boolean isTaken;
    private long sequence;
    private long bytes;
    private long replacedBytes;

    AcceptedWrites(StateStore store) {
        this.store = store;
        this.totalChange = new SizeChange(store::size);
    }

    /** Returns the last update of a key in these batches; null if there is none. */
    static @Nullable Update latest(List<AcceptedWrites> batches, StateKey key) {
        for (int i = batches.size() - 1; i >= 0; i--) {
            Update update = batches.get(i).get(key);
            if (update != null) return update;
        }
        return null;
    }

    /**
     * Adds an update, unless the batch would grow by more than {@code room} bytes.
     *
     * @param unapplied the batches that the store may lack
     */
    boolean add(StateKey key, Update update, long nowNanos, long room, List<AcceptedWrites> unapplied) {
        Slot old = slots.get(key);
        long growth = Math.max(0, update.queuedBytes() - (old == null ? 0 : old.update.queuedBytes()));
        if (growth > room || isFull()) return false;
        Update merged = update;
        if (old != null && old.update instanceof Increment earlier && update instanceof Increment later) {
            long sum = earlier.delta() + later.delta();
            if (Math.abs(sum) > CounterState.MAX_DELTA || earlier.timeToLiveMillis() != later.timeToLiveMillis())
                return false;
            merged = new Increment(later.counter(), sum, later.timeToLiveMillis());
        }
        Update previous = old == null ? latest(unapplied, key) : old.update;
        slots.put(key, new Slot(merged, sequence++, nowNanos));
        if (update instanceof StateCommand.Write write) count(write, previous);
        bytes += growth;
        if (old != null) replacedBytes += old.update.queuedBytes();
        return true;
    }

    private void count(StateCommand.Write write, @Nullable Update previous) {
        StateKey key = write.key();
        Part part = parts.get(key.namespace());
        if (part == null) {
            StoredCollection stored = store.collectionOf(key);
            part = new Part(stored, new SizeChange(stored::size));
            parts.put(key.namespace(), part);
        }
        boolean hadValue = previous instanceof StateCommand.Write earlier
                ? earlier.value() != null
                : part.stored.contains(key.name());
        int keys = (write.value() != null ? 1 : 0) - (hadValue ? 1 : 0);
        if (keys == 0) return;
        totalChange.add(keys);
        if (!Namespaces.isHidden(key)) part.sizeChange.add(keys);
    }

    /** Returns whether it has coalesced so many writes that the next must wait for the machine. */
    boolean isFull() {
        return replacedBytes >= MAX_REPLACED_BYTES;
    }

    /** Returns how this changes the number of all keys with a value. */
    SizeChange totalChange() {
        return totalChange;
    }

    /** Returns how this changes the size of a collection, or of this node's state; null if it has no write to it. */
    @Nullable
    SizeChange sizeChange(String namespace) {
        Part part = parts.get(namespace);
        return part == null ? null : part.sizeChange;
    }

    long bytes() {
        return bytes;
    }

    @Nullable
    Update get(StateKey key) {
        Slot slot = slots.get(key);
        return slot == null ? null : slot.update;
    }

    /** Puts the writes to a collection, or to this node's state, under the names of their keys. */
    void addWritesTo(Map<String, StateCommand.Write> writes, String namespace) {
        if (!parts.containsKey(namespace)) return;
        slots.forEach((key, slot) -> {
            if (key.namespace().equals(namespace) && slot.update instanceof StateCommand.Write write)
                writes.put(key.name(), write);
        });
    }

    /** Returns whether the store may have some of the writes already. */
    boolean isTaken() {
        return isTaken;
    }

    /** Returns the command, with each key at the place of its last write. */
    StateCommand take() {
        isTaken = true;
        totalChange.beforeApplying();
        for (Part part : parts.values()) part.sizeChange.beforeApplying();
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
