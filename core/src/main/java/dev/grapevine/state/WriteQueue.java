package dev.grapevine.state;

import dev.grapevine.core.Limit;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.internal.CommandRejectedException;
import dev.grapevine.internal.Invariant;
import dev.grapevine.protocol.Protocol.Effect;
import dev.grapevine.state.StateCommand.Increment;
import dev.grapevine.state.StateCommand.Update;
import dev.grapevine.state.StateCommand.Write;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Applies local writes in order. They wait here while {@link Followers} are too far behind, except for control data. */
final class WriteQueue {
    private static final long MAX_CREDIT_BYTES = 4 << 20; // 10,000 small writes, which the event loop applies at once
    private static final int DELTA_OVERHEAD_BYTES = 24;
    private static final int MAX_GROWTH_PER_QUEUED_BYTE = 2; // a long key with a deadline, in a new collection

    /** A command, and the outcomes of those of its updates that are done. */
    private record Queued(long id, List<Update> updates, boolean isBatch, List<WriteOutcome> outcomes) {}

    private final ReplicaContext context;
    private final Followers followers;
    private final WriteSpreader spreader;
    private final CounterWriter counters;
    private final Quotas quotas;
    private final Consumer<Effect<StateMessage>> effects;
    private final ArrayDeque<Queued> queue = new ArrayDeque<>();
    private long queuedBytes;
    private boolean hasWritten;
    private volatile long credit;

    WriteQueue(
            ReplicaContext context,
            Followers followers,
            WriteSpreader spreader,
            CounterWriter counters,
            Quotas quotas,
            Consumer<Effect<StateMessage>> effects) {
        this.context = context;
        this.followers = followers;
        this.spreader = spreader;
        this.counters = counters;
        this.quotas = quotas;
        this.effects = effects;
    }

    /** Queues a command; {@code isBatch} if it is a {@link StateCommand.Batch}. */
    void submit(long id, List<Update> updates, boolean isBatch) {
        if (updates.stream().allMatch(update -> Namespaces.isControl(update.key()))) {
            List<WriteOutcome> outcomes = new ArrayList<>(updates.size());
            for (Update update : updates) outcomes.add(apply(update, false, 0));
            complete(new Queued(id, updates, isBatch, outcomes));
            return;
        }
        if (queuedBytes >= context.settings.writeQueueBytes())
            throw new CommandRejectedException(RejectionReason.OVERLOADED, context.settings.writeQueueFullMessage());
        for (Update update : updates) queuedBytes += update.queuedBytes();
        queue.add(new Queued(id, updates, isBatch, new ArrayList<>(updates.size())));
    }

    void submit(long id, StateCommand.AcceptedBatch batch) {
        admit(Long.MAX_VALUE, Integer.MAX_VALUE); // for their order; the credit has covered them
        List<WriteOutcome> outcomes = new ArrayList<>(batch.updates().size());
        for (Update update : batch.updates())
            outcomes.add(apply(update, true, (context.nowNanos - batch.acceptedNanos()[outcomes.size()]) / 1_000_000));
        effects.accept(new Effect.Complete<>(id, new WriteOutcome.All(outcomes)));
    }

    /** See {@link StateReplica#writeCredit}. */
    long credit(StateKey key) {
        return quotas.room(key, credit * MAX_GROWTH_PER_QUEUED_BYTE) / MAX_GROWTH_PER_QUEUED_BYTE;
    }

    /** Grants what the window has room for. The first write has shown that this node may write at all. */
    void updateCredit(boolean hasNameConflict) {
        if (!hasWritten) return;

        credit = hasNameConflict || !queue.isEmpty() ? 0 : Math.clamp(followers.allowedBytes(), 0, MAX_CREDIT_BYTES);
    }

    boolean hasSharedWrites() {
        return queue.stream().flatMap(queued -> queued.updates().stream()).anyMatch(Update::isShared);
    }

    /** Applies as many queued writes as may be applied now. */
    void admit() {
        if (queue.isEmpty()) return;
        long allowedBytes = followers.allowedBytes();
        admit(allowedBytes, context.limits.get(Limit.WRITES_PER_INPUT)); // so that probes are answered in between
        Invariant.check(
                queue.isEmpty() ? queuedBytes == 0 : queuedBytes >= 0,
                "the queued bytes are those of the queued writes");
        long retryNanos = allowedBytes > 0 ? 1 : context.settings.intervalNanos(); // a pull ends the wait sooner
        if (!queue.isEmpty()) context.schedule(ReplicaContext.Timer.ADMIT, context.nowNanos + retryNanos);
    }

    private void admit(long bytes, int writes) {
        for (Queued first; (first = queue.peek()) != null; complete(queue.remove())) {
            for (int i = first.outcomes().size(); i < first.updates().size(); i++) {
                if (bytes <= 0 || Limit.WRITES_PER_INPUT.crossedIf(writes-- == 0)) return;
                Update update = first.updates().get(i);
                bytes -= update.queuedBytes();
                queuedBytes -= update.queuedBytes();
                first.outcomes().add(apply(update, false, 0));
            }
        }
    }

    private void complete(Queued command) {
        Invariant.check(
                command.outcomes().size() == command.updates().size(),
                "a batch completes with an outcome for each write");
        if (command.isBatch())
            effects.accept(new Effect.Complete<>(command.id(), new WriteOutcome.All(command.outcomes())));
        else if (command.outcomes().getFirst() instanceof WriteOutcome.Rejected(RejectionReason reason, String message))
            effects.accept(new Effect.Reject<>(command.id(), reason, message));
        else
            effects.accept(
                    new Effect.Complete<>(command.id(), command.outcomes().getFirst()));
    }

    private WriteOutcome apply(Update update, boolean isAccepted, long ageMillis) {
        hasWritten = true;
        try {
            update.check();
            return switch (update) {
                case Write write -> apply(write, isAccepted, ageMillis);
                case Increment increment -> onCounterWritten(counters.add(increment, isAccepted, ageMillis));
                case StateCommand.Load load -> apply(load);
                case StateCommand.DeleteCounter delete -> onCounterWritten(counters.delete(delete.key()));
            };
        } catch (CommandRejectedException e) {
            return new WriteOutcome.Rejected(e.reason(), e.getMessage());
        } catch (IllegalArgumentException e) {
            return new WriteOutcome.Rejected(RejectionReason.INVALID, String.valueOf(e.getMessage()));
        }
    }

    private LocalWrite apply(Write write, boolean isAccepted, long ageMillis) {
        StateKey key = write.key();
        byte[] bytes = write.value();
        if (!key.isShared() && !key.owner().equals(context.nodeStateOrigin.node()))
            throw new IllegalArgumentException("only " + key.owner() + " can change its own node state");
        VersionVector seen = write.context() == null ? null : VersionVector.of(write.context());
        Origin origin = context.originFor(key);
        if (bytes != null && !isAccepted) checkLimits(write, origin, seen, bytes);
        if (bytes == null && !write.timestamped())
            return onApplied(key, origin, context.store.removeOrRepeat(origin, key, seen), 0);
        Value value = bytes == null
                ? Value.DELETED
                : Namespaces.isSet(key) ? SetCompactor.valueAfter(context.store.entryOf(key), origin) : Value.of(bytes);
        long timestamp = write.timestamped() ? context.clock.next(ageMillis) : 0;
        long deadline =
                write.timeToLiveMillis() == 0 ? 0 : context.clock.wallMillis() - ageMillis + write.timeToLiveMillis();
        return onApplied(key, origin, context.store.put(origin, key, seen, value, timestamp, deadline), value.size());
    }

    private LocalWrite apply(StateCommand.Load load) {
        StateKey key = load.key();
        Origin origin = context.sharedOrigin;
        if (context.store.lastWriteSince(key, load.timestamp()) != 0) return new LocalWrite(key, origin, 0);
        Value value = load.value() == null ? Value.DELETED : Value.of(load.value());
        long version = context.store.put(origin, key, null, value, load.timestamp(), load.deadlineMillis());
        return onApplied(key, origin, version, value.size());
    }

    private void checkLimits(Write write, Origin origin, @Nullable VersionVector seen, byte[] value) {
        StateKey key = write.key();
        if (seen != null) checkSiblings(key, seen, value);
        long bytes = StateUsage.bytes(key, value.length, write.timeToLiveMillis() != 0);
        if (quotas.room(key, bytes) >= bytes) return;
        long replacedBytes = 0;
        long ownBytes = 0;
        for (Sibling sibling : context.store.entryOf(key).siblings()) {
            if (sibling.isExpired() || seen != null && !sibling.isCoveredBy(seen)) continue;
            replacedBytes += StateUsage.bytes(key, sibling);
            if (sibling.origin().equals(origin)) ownBytes += StateUsage.bytes(key, sibling);
        }
        // Beyond the quota of a multi-value map only this node's own value makes room: several writers may replace
        // another's at once.
        long freedBytes = Namespaces.isLww(key) || Namespaces.isSet(key) ? replacedBytes : ownBytes;
        if (bytes > freedBytes) quotas.require(key, bytes - replacedBytes);
    }

    private void checkSiblings(StateKey key, VersionVector seen, byte[] value) {
        long bytes = SiblingLimit.bytes(Value.of(value));
        for (Sibling sibling : context.store.entryOf(key).siblings())
            if (!sibling.isCoveredBy(seen)) bytes += SiblingLimit.bytes(sibling.value());
        if (bytes > SiblingLimit.MAX_BYTES)
            throw new CommandRejectedException(
                    RejectionReason.TOO_LARGE,
                    "the siblings of " + key.name() + " would take " + bytes + " bytes, the limit is "
                            + SiblingLimit.MAX_BYTES + ": read the key again and merge them");
    }

    private LocalWrite onCounterWritten(LocalWrite write) {
        return onApplied(write.key(), write.origin(), write.version(), 2 * Long.BYTES);
    }

    private LocalWrite onApplied(StateKey key, Origin origin, long version, int valueBytes) {
        if (version > 0) {
            spreader.onWrite(origin, version, DELTA_OVERHEAD_BYTES + key.name().length() + valueBytes);
            context.onLocalWrite(origin);
        }
        return new LocalWrite(key, origin, version);
    }
}
