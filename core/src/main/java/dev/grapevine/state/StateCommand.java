package dev.grapevine.state;

import dev.grapevine.core.Command;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.internal.CommandRejectedException;
import dev.grapevine.wire.Wire;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The application's commands to replicated state. */
public sealed interface StateCommand extends Command {
    /** A change of one key. Completes with a {@link LocalWrite} once it is applied, which backpressure may delay. */
    sealed interface Update extends StateCommand {
        /** The least {@link #queuedBytes}. */
        long MIN_QUEUED_BYTES = 400;

        /** Throws {@link IllegalArgumentException}, or {@link CommandRejectedException} for its size, if no replica would accept this update. */
        void check();

        /** Returns whether it changes a shared entry and not node state. */
        default boolean isShared() {
            return key().isShared();
        }

        /** Returns the key that it changes, or one that stands for its counter. */
        StateKey key();

        /** Returns about how much memory it takes while it waits, with its key and the caller's future. */
        default long queuedBytes() {
            return MIN_QUEUED_BYTES + (this instanceof Write write && write.value() != null ? write.value().length : 0);
        }
    }

    /** Applies updates in order. Completes with {@link WriteOutcome.All} once each is applied or rejected. */
    record Batch(List<Update> updates) implements StateCommand {}

    /**
     * Applies updates that were acknowledged within {@link StateReplica#writeCredit}, so at once and regardless of limits.
     * Completes with {@link WriteOutcome.All}.
     *
     * @param acceptedNanos when each was acknowledged, on the machine's clock; its timestamp and its time to live count from then
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record AcceptedBatch(List<Update> updates, long[] acceptedNanos) implements StateCommand {}

    /**
     * Writes or deletes a value.
     *
     * @param key in this node's node state, or a shared entry
     * @param value at most {@link Value#MAX_BYTES}; null to delete
     * @param context the causal context that the author read, as {@link VersionVector#bytes}; null to replace
     *     everything that this node has
     * @param timestamped whether the value gets a hybrid logical timestamp
     * @param timeToLiveMillis from when the write is applied, at most {@link #MAX_TIME_TO_LIVE_MILLIS}; 0 for no expiry
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record Write(
            StateKey key,
            byte @Nullable [] value,
            byte @Nullable [] context,
            boolean timestamped,
            long timeToLiveMillis)
            implements Update {
        /** The longest time to live: a thousand years. */
        public static final long MAX_TIME_TO_LIVE_MILLIS = 365_250L * 86_400_000;

        // Not compact, since javac then drops the annotations of the arrays, which other modules need.
        public Write(
                StateKey key,
                byte @Nullable [] value,
                byte @Nullable [] context,
                boolean timestamped,
                long timeToLiveMillis) {
            if (timeToLiveMillis < 0 || timeToLiveMillis > (value == null ? 0 : MAX_TIME_TO_LIVE_MILLIS))
                throw new IllegalArgumentException("timeToLiveMillis is out of range: " + timeToLiveMillis);
            this.key = key;
            this.value = value;
            this.context = context;
            this.timestamped = timestamped;
            this.timeToLiveMillis = timeToLiveMillis;
        }

        /** Creates a write that never expires. */
        public Write(StateKey key, byte @Nullable [] value, byte @Nullable [] context, boolean timestamped) {
            this(key, value, context, timestamped, 0);
        }

        @Override
        public void check() {
            if (!Wire.isValidUnicode(key.name()) || !Wire.isValidUnicode(key.namespace()))
                throw new IllegalArgumentException("key or collection name has an unpaired surrogate: " + key.name());
            if (value != null && value.length > Value.MAX_BYTES)
                throw new CommandRejectedException(
                        RejectionReason.TOO_LARGE,
                        "value is " + value.length + " bytes, the limit is " + Value.MAX_BYTES + " (4 MiB)");
        }
    }

    /**
     * Repeats a write to an LWW map that was kept outside the cluster, with its timestamp and regardless of quotas. It changes
     * nothing, and completes with version 0, if the key has had a write that is at least as late.
     *
     * @param value null for a delete
     * @param deadlineMillis as in {@link Sibling}
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record Load(StateKey key, byte @Nullable [] value, long timestamp, long deadlineMillis) implements Update {
        // Not compact, for the reason given in Write.
        public Load(StateKey key, byte @Nullable [] value, long timestamp, long deadlineMillis) {
            this.key = key;
            this.value = value;
            this.timestamp = timestamp;
            this.deadlineMillis = value == null ? 0 : deadlineMillis;
        }

        @Override
        public void check() {
            new Write(key, value, null, true).check();
            if (!Namespaces.isLww(key)
                    || timestamp <= 0
                    || deadlineMillis < 0
                    || deadlineMillis > Sibling.MAX_DEADLINE_MILLIS)
                throw new IllegalArgumentException(
                        key + " cannot have the timestamp " + timestamp + " and the deadline " + deadlineMillis);
        }

        @Override
        public long queuedBytes() {
            return MIN_QUEUED_BYTES + (value == null ? 0 : value.length);
        }
    }

    /** Deletes all changes of a counter that this node has. */
    record DeleteCounter(String counter) implements Update {
        @Override
        public void check() {
            Namespaces.counter(counter);
        }

        @Override
        public StateKey key() {
            return StateKey.shared(Namespaces.counter(counter), "");
        }
    }

    /**
     * Adds {@code delta}, which may be negative, to a counter.
     *
     * @param timeToLiveMillis as in {@link Write}, unless earlier changes expire sooner: then this one expires with them
     */
    record Increment(String counter, long delta, long timeToLiveMillis) implements Update {
        public Increment {
            if (timeToLiveMillis < 0 || timeToLiveMillis > Write.MAX_TIME_TO_LIVE_MILLIS)
                throw new IllegalArgumentException("timeToLiveMillis is out of range: " + timeToLiveMillis);
        }

        /** Creates a change that never expires. */
        public Increment(String counter, long delta) {
            this(counter, delta, 0);
        }

        @Override
        public void check() {
            if (delta < -CounterState.MAX_DELTA || delta > CounterState.MAX_DELTA)
                throw new IllegalArgumentException(
                        "counter delta must be at most " + CounterState.MAX_DELTA + " in magnitude: " + delta);
        }

        @Override
        public StateKey key() {
            return StateKey.shared(Namespaces.counter(counter), "");
        }
    }

    /**
     * Waits until enough members have a write of this node. Completes with a {@link ReplicationProgress}, or with {@link
     * dev.grapevine.protocol.TimedOut}.
     *
     * @param runId of the write's origin
     * @param version of the write; 0 for all writes so far of the key's kind
     * @param members how many, including this node; 0 for a majority of all members, including failed ones; -1 for all
     *     live members, unless they may be a minority partition. With 0 a node that has seeds first waits until it has
     *     joined, and with -1 until then or until it assumes a cold start
     */
    record AwaitReplication(StateKey key, long runId, long version, int members, long timeoutNanos)
            implements StateCommand {
        /** Creates the command for this write. */
        public AwaitReplication(LocalWrite write, int members, long timeoutNanos) {
            this(write.key(), write.origin().runId(), write.version(), members, timeoutNanos);
        }

        /** Creates the command for a simulation, which measures how long replication takes without a timeout. */
        public AwaitReplication(LocalWrite write, int members) {
            this(write, members, Long.MAX_VALUE);
        }
    }

    /**
     * Loads persisted {@link StateEvent.Persist} records into a new process, in one or more batches and before any
     * other input. The node rewrites its own node state. If records are missing or corrupt, it runs a full
     * reconciliation. Completes with {@code true}; rejected if the node already has entries.
     *
     * @param intact whether the storage has lost nothing
     * @param more whether further batches follow; all take effect with the last
     */
    record Restore(List<StorageRecord> items, boolean intact, boolean more) implements StateCommand {}

    /** Publishes {@link StateEvent.ConvergenceChanged} events for the next minute. Completes with {@code true}. */
    record TrackConvergence() implements StateCommand {}

    /** Sets the {@linkplain Quotas quota} of the collections with this name, for this node's writes. Completes with {@code true}. */
    record SetQuota(String collection, long bytes) implements StateCommand {
        public SetQuota {
            Namespaces.ofAllTypes(collection); // validates it
            if (bytes <= 0)
                throw new IllegalArgumentException("the quota of " + collection + " must be positive: " + bytes);
        }
    }

    /** Names the namespaces that belong in a backing store, so that a drain can tell them apart. Completes with {@code true}. */
    record SetStored(List<String> namespaces) implements StateCommand {}

    /** Has all live members audit all their values now. Completes with an {@link AuditResult}, also after the timeout. */
    record Verify(long timeoutNanos) implements StateCommand {}
}
