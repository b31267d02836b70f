package dev.grapevine.state;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Makes local writes at the rate that flow control allows; the others wait. If a waiting key is written again, only the
 * newest value is ever made, unless the author gave a context.
 */
final class Writes {
    private static final int MAX_WAITING = 10_000;

    private final StateReplica replica;
    private final LinkedHashMap<Object, Waiting> waiting = new LinkedHashMap<>();

    private static final class Waiting {
        final StateKey key;
        final List<Long> ids = new ArrayList<>(1);
        byte @Nullable [] value;

        @Nullable
        VersionVector seen;

        boolean stamped;
        boolean counts;
        long by; // change of a counter

        Waiting(StateKey key) {
            this.key = key;
        }
    }

    Writes(StateReplica replica) {
        this.replica = replica;
    }

    void submit(long id, StateCommand.Write write) {
        check(write.key(), write.value());
        VersionVector seen = write.context() == null ? null : VersionVector.of(write.context());
        boolean isUrgent = write.key().isRingKey();
        Waiting each =
                isUrgent ? new Waiting(write.key()) : enqueue(seen == null ? write.key() : new Object(), write.key());
        each.ids.add(id);
        each.value = write.value();
        each.seen = seen;
        each.stamped = write.timestamped();
        if (isUrgent) make(each);
        else admit();
    }

    void submit(long id, StateCommand.Increment count) {
        StateKey key = CounterState.key(count.counter(), replica.facts.node());
        if (count.delta() == Long.MIN_VALUE || Math.abs(count.delta()) > CounterState.MAX_STEP)
            throw new IllegalArgumentException(
                    "a counter moves by at most " + CounterState.MAX_STEP + " at once, not by " + count.delta());
        Waiting each = enqueue(key, key);
        each.ids.add(id);
        each.by += count.delta();
        each.counts = true;
        admit();
    }

    private Waiting enqueue(Object slot, StateKey key) {
        replica.flow.onWrite(replica.nowNanos);
        if (waiting.size() >= MAX_WAITING && !waiting.containsKey(slot))
            throw new IllegalArgumentException(waiting.size() + " writes wait for their turn, the limit is "
                    + MAX_WAITING + ": write slower than " + Math.round(replica.flow.allowed()) + " a second");
        return waiting.computeIfAbsent(slot, none -> new Waiting(key));
    }

    private void check(StateKey key, byte @Nullable [] value) {
        StateStore store = replica.store;
        StateSettings settings = replica.settings;
        if (!key.isShared() && !key.owner().equals(replica.facts.node()))
            throw new IllegalArgumentException("only " + key.owner() + " itself can change its facts");
        if (value == null) return;
        Value.checkSize(value);
        Entry known = store.get(key);
        if ((known == null || !known.hasValue()) && store.size() >= settings.maxEntries())
            throw new IllegalArgumentException(
                    "there are " + store.size() + " keys, the limit is " + settings.maxEntries());
        long bytes = store.contents.bytes() + value.length;
        if (bytes > settings.maxBytes())
            throw new IllegalArgumentException("with " + value.length + " bytes more there would be " + bytes
                    + " bytes of values, the limit is " + settings.maxBytes());
    }

    /** Makes waiting writes as far as the rate allows. */
    void admit() {
        while (!waiting.isEmpty()) {
            if (!replica.flow.take(replica.nowNanos)) {
                replica.timers.set(StateReplica.Timer.ADMIT, replica.flow.nextNanos());
                return;
            }
            make(waiting.pollFirstEntry().getValue());
        }
    }

    private void make(Waiting write) {
        Origin origin = write.key.isShared() ? replica.shared : replica.facts;
        StateStore store = replica.store;
        byte[] value =
                write.counts ? CounterState.add(store.get(write.key), replica.facts.runId(), write.by) : write.value;
        long version = value == null && !write.stamped
                ? store.remove(origin, write.key, write.seen)
                : store.put(
                        origin,
                        write.key,
                        write.seen,
                        value == null ? Value.REMOVED : Value.of(value),
                        write.stamped ? replica.clock.next() : 0);
        LocalWrite update = new LocalWrite(write.key, origin, version);
        for (long id : write.ids) replica.answer(id, update);
        if (version > 0) replica.wrote(origin);
    }
}
