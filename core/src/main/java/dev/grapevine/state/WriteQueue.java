package dev.grapevine.state;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Queues local writes and applies them at the rate that flow control allows. Queued writes to the same key are
 * coalesced, unless they carry a causal context.
 */
final class WriteQueue {
    private static final int MAX_QUEUED = 10_000;

    private final StateReplica replica;
    private final LinkedHashMap<Object, QueuedWrite> queue = new LinkedHashMap<>();
    private long queuedBytes;

    private static final class QueuedWrite {
        final StateKey key;
        final List<Long> ids = new ArrayList<>(1);
        byte @Nullable [] value;

        @Nullable
        VersionVector context;

        boolean timestamped;
        boolean isIncrement;
        long delta; // counter increment

        QueuedWrite(StateKey key) {
            this.key = key;
        }
    }

    WriteQueue(StateReplica replica) {
        this.replica = replica;
    }

    void submit(long id, StateCommand.Write write) {
        check(write.key(), write.value());
        VersionVector context = write.context() == null ? null : VersionVector.of(write.context());
        QueuedWrite queued = enqueue(context == null ? write.key() : new Object(), write.key());
        queued.ids.add(id);
        queuedBytes += size(write.value()) - size(queued.value);
        queued.value = write.value();
        queued.context = context;
        queued.timestamped = write.timestamped();
        admit();
    }

    void submit(long id, StateCommand.Increment increment) {
        StateKey key = CounterState.baseKey(increment.counter(), replica.nodeStateOrigin.node());
        if (increment.delta() == Long.MIN_VALUE || Math.abs(increment.delta()) > CounterState.MAX_DELTA)
            throw new IllegalArgumentException(
                    "counter delta must be at most " + CounterState.MAX_DELTA + " in magnitude: " + increment.delta());
        QueuedWrite queued = enqueue(key, key);
        queued.ids.add(id);
        queued.delta += increment.delta();
        queued.isIncrement = true;
        replica.counters.onIncrement(key);
        admit();
    }

    private static int size(byte @Nullable [] value) {
        return value == null ? 0 : value.length;
    }

    private QueuedWrite enqueue(Object coalescingKey, StateKey key) {
        replica.flow.onWrite(replica.nowNanos);
        if (queue.size() >= MAX_QUEUED && !queue.containsKey(coalescingKey))
            throw new IllegalArgumentException("write queue is full, the limit is " + MAX_QUEUED
                    + ": reduce the write rate below " + Math.round(replica.flow.allowedRate()) + " per second");
        return queue.computeIfAbsent(coalescingKey, absent -> new QueuedWrite(key));
    }

    private void check(StateKey key, byte @Nullable [] value) {
        StateStore store = replica.store;
        StateSettings settings = replica.settings;
        if (!key.isShared() && !key.owner().equals(replica.nodeStateOrigin.node()))
            throw new IllegalArgumentException("only " + key.owner() + " can change its own node state");
        if (value == null) return;
        Value.checkSize(value);
        Entry current = store.get(key);
        if ((current == null || !current.hasValue()) && store.size() >= settings.maxEntries())
            throw new IllegalArgumentException(
                    "too many keys: the store has " + store.size() + ", the limit is " + settings.maxEntries());
        long bytes = store.largeValues.bytes() + queuedBytes + value.length;
        if (bytes > settings.maxBytes())
            throw new IllegalArgumentException("state is too large: a value of " + value.length
                    + " bytes would bring it to " + bytes + " bytes, the limit is " + settings.maxBytes());
    }

    boolean hasSharedWrites() {
        return queue.values().stream().anyMatch(write -> write.key.isShared());
    }

    /** Applies queued writes as far as the rate allows. */
    void admit() {
        while (!queue.isEmpty()) {
            if (!replica.flow.tryAcquire(replica.nowNanos)) {
                replica.timers.set(StateReplica.Timer.ADMIT, replica.flow.nextRetryNanos());
                return;
            }
            QueuedWrite next = queue.pollFirstEntry().getValue();
            queuedBytes -= size(next.value);
            apply(next);
        }
    }

    private void apply(QueuedWrite write) {
        Origin origin = write.key.isShared() ? replica.sharedOrigin : replica.nodeStateOrigin;
        StateStore store = replica.store;
        long generation = replica.nodeStateOrigin.runId();
        StateKey key = write.isIncrement ? CounterState.keyFor(store, write.key, generation) : write.key;
        byte[] value = write.isIncrement ? CounterState.add(store.get(key), generation, write.delta) : write.value;
        long version = value == null && !write.timestamped
                ? store.remove(origin, key, write.context)
                : store.put(
                        origin,
                        key,
                        write.context,
                        value == null ? Value.DELETED : Value.of(value),
                        write.timestamped ? replica.clock.next() : 0);
        LocalWrite result = new LocalWrite(key, origin, version);
        for (long id : write.ids) replica.complete(id, result);
        if (version > 0) replica.onLocalWrite(origin);
    }
}
