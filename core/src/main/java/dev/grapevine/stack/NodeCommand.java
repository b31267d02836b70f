package dev.grapevine.stack;

import dev.grapevine.core.Command;
import dev.grapevine.core.Secret;

/** The application's commands to its node about keys and inspections. Answered with {@link Done}. */
public sealed interface NodeCommand extends Command {
    /** The answer of commands without a result. */
    enum Done {
        DONE
    }

    /**
     * Answers {@link NodeEvent.InspectionRequested}.
     *
     * @param report an encoded {@link InspectionReport}; empty to refuse
     */
    record RespondToInspection(long stream, byte[] report) implements NodeCommand {}

    /** Also opens packets sealed with this key. */
    record InstallKey(@Secret byte[] key) implements NodeCommand {}

    /** Seals with this key from now on. Refused if the key was not added. */
    record UseKey(@Secret byte[] key) implements NodeCommand {}

    /** Forgets this key. Refused if the key is in use. */
    record RemoveKey(@Secret byte[] key) implements NodeCommand {}
}
