package dev.grapevine.state;

import dev.grapevine.core.RejectionReason;
import dev.grapevine.internal.CommandRejectedException;
import dev.grapevine.state.StateCommand.Increment;
import dev.grapevine.state.StateCommand.Update;
import dev.grapevine.state.StateCommand.Write;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Applies local writes in order. They wait here while {@link Followers} are too far behind, or the {@link LargeValueWindow} is full. */
final class WriteQueue {
    private static final int MAX_WRITES_PER_INPUT = 2048; // so that probes are answered in between
    private static final int DELTA_OVERHEAD_BYTES = 24;

    /** A command, and the outcomes of those of its updates that are done. */
    private record Queued(long id, List<Update> updates, boolean isBatch, List<WriteOutcome> outcomes) {}

    private final StateReplica replica;
    private final ArrayDeque<Queued> queue = new ArrayDeque<>();
    private long queuedBytes;

    WriteQueue(StateReplica replica) {
        this.replica = replica;
    }

    /** Queues a command; {@code isBatch} if it is a {@link StateCommand.Batch}. */
    void submit(long id, List<Update> updates, boolean isBatch) {
        if (queuedBytes >= replica.settings.writeQueueBytes())
            throw new CommandRejectedException(RejectionReason.OVERLOADED, replica.settings.writeQueueFullMessage());
        for (Update update : updates) queuedBytes += update.queuedBytes();
        queue.add(new Queued(id, updates, isBatch, new ArrayList<>(updates.size())));
    }

    boolean hasSharedWrites() {
        return queue.stream().flatMap(queued -> queued.updates().stream()).anyMatch(Update::isShared);
    }

    /** Applies as many queued writes as may be applied now. */
    void admit() {
        if (queue.isEmpty()) return;
        long allowed = Math.min(replica.followers.allowedWrites(), MAX_WRITES_PER_INPUT);
        long intervalNanos = replica.settings.intervalNanos(); // a peer's pull or ack ends a wait sooner
        long retryNanos = allowed > 0 ? 1 : intervalNanos;
        for (Queued first; (first = queue.peek()) != null; complete(queue.remove())) {
            for (int i = first.outcomes().size(); i < first.updates().size(); i++) {
                if (allowed-- == 0) {
                    replica.timers.set(StateReplica.Timer.ADMIT, replica.nowNanos + retryNanos);
                    return;
                }
                Update update = first.updates().get(i);
                if (isLarge(update) && !replica.largeValueWindow.tryAdmit()) {
                    replica.timers.set(StateReplica.Timer.ADMIT, replica.nowNanos + intervalNanos);
                    return;
                }
                queuedBytes -= update.queuedBytes();
                first.outcomes().add(apply(update));
            }
        }
    }

    private static boolean isLarge(Update update) {
        byte[] value = update instanceof Write write ? write.value() : null;
        return value != null && value.length > Value.INLINE_BYTES;
    }

    private void complete(Queued command) {
        if (command.isBatch()) replica.complete(command.id(), new WriteOutcome.All(command.outcomes()));
        else if (command.outcomes().getFirst() instanceof WriteOutcome.Rejected(RejectionReason reason, String message))
            replica.reject(command.id(), reason, message);
        else replica.complete(command.id(), command.outcomes().getFirst());
    }

    private WriteOutcome apply(Update update) {
        try {
            update.check();
            return switch (update) {
                case Write write -> apply(write);
                case Increment increment -> apply(increment);
            };
        } catch (CommandRejectedException e) {
            return new WriteOutcome.Rejected(e.reason(), e.getMessage());
        } catch (IllegalArgumentException e) {
            return new WriteOutcome.Rejected(RejectionReason.INVALID, String.valueOf(e.getMessage()));
        }
    }

    private LocalWrite apply(Write write) {
        StateKey key = write.key();
        byte[] bytes = write.value();
        if (!key.isShared() && !key.owner().equals(replica.nodeStateOrigin.node()))
            throw new IllegalArgumentException("only " + key.owner() + " can change its own node state");
        VersionVector context = write.context() == null ? null : VersionVector.of(write.context());
        Origin origin = key.isShared() ? replica.sharedOrigin : replica.nodeStateOrigin;
        if (bytes != null) checkLimits(key, origin, context, bytes);
        if (bytes == null && !write.timestamped())
            return onApplied(key, origin, replica.store.remove(origin, key, context), 0);
        Value value = bytes == null ? Value.DELETED : Value.of(bytes);
        long timestamp = write.timestamped() ? replica.clock.next() : 0;
        long deadline = write.timeToLiveMillis() == 0 ? 0 : replica.clock.wallMillis() + write.timeToLiveMillis();
        return onApplied(
                key, origin, replica.store.put(origin, key, context, value, timestamp, deadline), value.size());
    }

    private void checkLimits(StateKey key, Origin origin, @Nullable VersionVector context, byte[] value) {
        StateStore store = replica.store;
        StateSettings settings = replica.settings;
        if (store.size() >= settings.maxEntries()) {
            Entry current = store.get(key);
            if (current == null || !current.hasValue())
                throw new CommandRejectedException(
                        RejectionReason.LIMIT_EXCEEDED,
                        "too many keys: the store has " + store.size() + ", the limit is " + settings.maxEntries());
        }
        long bytes = store.largeValues.bytes() + value.length;
        if (bytes <= settings.maxBytes()) return;
        VersionVector overwritten = context == null ? store.currentContext(key) : context;
        long ownBytes = 0;
        for (Sibling sibling : store.getMerged(key).siblings()) {
            if (!sibling.isCoveredBy(overwritten)) continue;
            bytes -= sibling.value().size();
            if (sibling.origin().equals(origin)) ownBytes += sibling.value().size();
        }
        // Beyond the limit only this node's own value makes room: several writers may replace another's at once.
        if (bytes > settings.maxBytes() && (ownBytes == 0 || value.length > ownBytes))
            throw new CommandRejectedException(
                    RejectionReason.LIMIT_EXCEEDED,
                    "state is too large: a value of " + value.length + " bytes would bring it to " + bytes
                            + " bytes, the limit is " + settings.maxBytes());
    }

    private LocalWrite apply(Increment increment) {
        StateStore store = replica.store;
        StateKey baseKey = CounterState.baseKey(increment.counter(), replica.nodeStateOrigin.node());
        replica.counters.onIncrement(baseKey);
        long generation = replica.nodeStateOrigin.runId();
        StateKey key = CounterState.keyFor(store, baseKey, generation);
        Value value = Value.of(CounterState.add(store.get(key), generation, increment.delta()));
        return onApplied(key, replica.sharedOrigin, store.put(replica.sharedOrigin, key, null, value, 0), value.size());
    }

    private LocalWrite onApplied(StateKey key, Origin origin, long version, int valueBytes) {
        if (version > 0) {
            boolean isLarge = valueBytes > Value.INLINE_BYTES;
            int bytes = DELTA_OVERHEAD_BYTES + key.name().length() + (isLarge ? 0 : valueBytes);
            replica.followers.onWrite(bytes);
            if (isLarge) replica.largeValueWindow.onWrite(origin, version, valueBytes);
            replica.spreader.onWrite(bytes, isLarge);
            replica.onLocalWrite(origin);
        }
        return new LocalWrite(key, origin, version);
    }
}
