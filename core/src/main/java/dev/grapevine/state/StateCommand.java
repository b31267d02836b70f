package dev.grapevine.state;

import dev.grapevine.core.Command;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The application's commands to replicated state. */
public sealed interface StateCommand extends Command {
    /**
     * Writes or removes a value; answered with the {@link LocalWrite} once flow control allows it.
     *
     * @param key a fact of this node, or a shared entry
     * @param value at most 16 MiB; null to remove
     * @param context what the author saw of the entry, as {@link VersionVector#bytes}; null for everything that this node has
     * @param timestamped whether the value gets a hybrid logical time
     */
    @SuppressWarnings("ArrayRecordComponent") // passed on, never compared
    record Write(StateKey key, byte @Nullable [] value, byte @Nullable [] context, boolean timestamped)
            implements StateCommand {}

    /** Adds {@code by} to a counter; may be negative. Answered with the {@link LocalWrite}. */
    record Increment(String counter, long delta) implements StateCommand {}

    /**
     * Waits until enough members have an update of this node; answered with a {@link ReplicationProgress}.
     *
     * @param runId of the {@link LocalWrite}'s origin
     * @param version of the update
     * @param members how many, this node included; 0 for a majority of all members, failed ones included; -1 for all
     *     live ones, if these are a majority. Without a number, a node that was given seeds waits until it has met another member
     */
    record AwaitReplication(StateKey key, long runId, long version, int members) implements StateCommand {
        /** Waits for this update. */
        public AwaitReplication(LocalWrite write, int members) {
            this(write.key(), write.origin().runId(), write.version(), members);
        }
    }

    /**
     * Returns stored {@link StateEvent.Persist} items to a new process, before all other inputs. May come in pieces. This
     * node writes its own facts again. If something is missing or unreadable, it compares all shared entries with those of
     * others. Answered with {@code true}; refused if this node has entries already.
     *
     * @param intact whether the disk has lost nothing
     * @param more whether further pieces follow; all take effect with the last
     */
    record Restore(List<StorageRecord> items, boolean intact, boolean more) implements StateCommand {}

    /** Reports for a minute how many members have this node's writes. Answered with {@code true}. */
    record TrackConvergence() implements StateCommand {}
}
