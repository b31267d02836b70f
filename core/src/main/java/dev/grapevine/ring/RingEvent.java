package dev.grapevine.ring;

import dev.grapevine.core.Event;
import org.jspecify.annotations.Nullable;

/** Events of {@link RingProtocol}. */
public sealed interface RingEvent extends Event {
    /**
     * The ring's state on this node has changed. What it says holds only while the latest {@link Renewed} lasts.
     *
     * @param owners empty while this node has no evidence of who owns what
     * @param owned what this node owns from now on
     * @param revocation counts the events that took slots away; the application confirms each with {@link
     *     RingCommand.Released}
     * @param stable whether no hand-off is in progress, as far as this node knows
     * @param unavailableReason why this node cannot own keys now; empty if it can
     * @param warning a problem with the ring's settings; empty if there is none
     * @param needsOperator false if the ring works as it should despite the warning
     * @param arbiterError why the last call of the arbiter failed; empty if it did not
     */
    record Changed(
            String ring,
            OwnerTable owners,
            Assignment owned,
            long revocation,
            boolean stable,
            String unavailableReason,
            String warning,
            boolean needsOperator,
            String arbiterError)
            implements RingEvent {}

    /** This node's ownership now lasts until the deadline. */
    record Renewed(String ring, Deadline until) implements RingEvent {}

    /**
     * A fencing token to fsync and then confirm with {@link RingCommand.TokenPersisted}. Published only by a node that
     * persists its state, and rarely: one token covers the next half a million changes.
     */
    record PersistToken(long token) implements RingEvent {}

    /**
     * Asks for a call of the arbiter. A {@link RingCommand.ArbiterResult} with this id must follow, also if it hangs.
     *
     * @param next to write if the record is {@code expected}; null to only read
     */
    record CallArbiter(
            String ring,
            long id,
            @Nullable String expected,
            @Nullable String next) implements RingEvent {
        /** After this long, a call counts as failed. A choice: above a slow commit, and well below a grace period. */
        public static final long TIMEOUT_NANOS = 10_000_000_000L;
    }

    /** The view of a group has changed. Its session holds only while the latest {@link Renewed} lasts. */
    record GroupChanged(String ring, GroupView view) implements RingEvent {}
}
