package dev.grapevine.state;

import dev.grapevine.core.Command;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The application's commands to replicated state. */
public sealed interface StateCommand extends Command {
    /**
     * Writes or removes a value; answered with the {@link Update} once flow control allows it.
     *
     * @param key a fact of this node, or a shared entry
     * @param value at most 16 MiB; null to remove
     * @param seen what the author saw of the entry, as {@link Context#bytes}; null for everything that this node has
     * @param stamped whether the value gets a hybrid logical time
     */
    @SuppressWarnings("ArrayRecordComponent") // passed on, never compared
    record Write(StateKey key, byte @Nullable [] value, byte @Nullable [] seen, boolean stamped)
            implements StateCommand {}

    /** Adds {@code by} to a counter; may be negative. Answered with the {@link Update}. */
    record Count(String counter, long by) implements StateCommand {}

    /**
     * Waits until enough members have an update of this node; answered with a {@link SeenBy}.
     *
     * @param life of the {@link Update}'s origin
     * @param version of the update
     * @param members how many, this node included; 0 for a majority of all members, failed ones included; -1 for all
     *     live ones, if these are a majority. Without a number, a node that was given seeds waits until it has met another member
     */
    record Await(StateKey key, long life, long version, int members) implements StateCommand {
        /** Waits for this update. */
        public Await(Update update, int members) {
            this(update.key(), update.origin().life(), update.version(), members);
        }
    }

    /**
     * Returns stored {@link StateEvent.Keep} items to a new process, before all other inputs. May come in pieces. This
     * node writes its own facts again. If something is missing or unreadable, it compares all shared entries with those of
     * others. Answered with {@code true}; refused if this node has entries already.
     *
     * @param whole whether the disk has lost nothing
     * @param more whether further pieces follow; all take effect with the last
     */
    record Restore(List<Stored> items, boolean whole, boolean more) implements StateCommand {}

    /** Reports for a minute how many members have this node's writes. Answered with {@code true}. */
    record Follow() implements StateCommand {}
}
