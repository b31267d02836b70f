package dev.grapevine.ring;

import dev.grapevine.core.Command;
import org.jspecify.annotations.Nullable;

/** Commands to {@link RingProtocol}. All but {@link HandOff} complete at once. */
public sealed interface RingCommand extends Command {
    /** Opens a ring, at most once: its settings never change. */
    record Open(String ring, RingSettings settings) implements RingCommand {}

    /** Confirms that all work on the slots of this {@link RingEvent.Changed#revocation}, and of earlier ones, is over. */
    record Released(String ring, long revocation) implements RingCommand {}

    /** Confirms that all locks of this {@link GroupView#revokedSession} are released. */
    record SessionReleased(String ring, long session) implements RingCommand {}

    /**
     * Gives up all keys and votes for good. Completes when the other members can do without this node, or when waiting
     * for them is pointless. It waits for {@link Released} without a limit.
     */
    record HandOff() implements RingCommand {}

    /** Confirms a {@link RingEvent.PersistToken}, or restores that token after a restart. */
    record TokenPersisted(long token) implements RingCommand {}

    /**
     * Ends a {@link RingEvent.CallArbiter}.
     *
     * @param value what was read or written; null if there is no record, or the write was refused
     * @param error why the outcome is unknown; otherwise null
     */
    record ArbiterResult(
            String ring,
            long id,
            @Nullable String value,
            @Nullable String error) implements RingCommand {}

    /** Gives up the keys of one ring for good, but not the lease, so that their state can follow them. */
    record Drain(String ring) implements RingCommand {}

    /** Asks the voters for a successor of this epoch, even if nothing else changes. */
    record EndEpoch(String ring, long epoch) implements RingCommand {}
}
