package dev.grapevine.stack;

import dev.grapevine.core.Command;

/** The commands of {@link InitialSync}. */
public sealed interface SyncCommand extends Command {
    /** Starts the sync without waiting for it, so that this node can later vouch for others. Completes at once. */
    record Start() implements SyncCommand {}

    /**
     * Completes with {@code true} once this node has everything that the others had at the time of the command, or with
     * {@link dev.grapevine.protocol.TimedOut}.
     */
    record Await(long timeoutNanos) implements SyncCommand {}
}
