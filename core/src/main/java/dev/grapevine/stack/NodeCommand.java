package dev.grapevine.stack;

import dev.grapevine.core.Command;
import dev.grapevine.internal.Secret;

/** Commands for key management and inspection. All complete with {@link Done}. */
public sealed interface NodeCommand extends Command {
    /** The result of commands that return nothing. */
    enum Done {
        DONE
    }

    /**
     * Responds to {@link NodeEvent.ManagementRequested}.
     *
     * @param body see {@link dev.grapevine.management.ManagementCodec}
     */
    record RespondToTool(long stream, int id, byte[] body) implements NodeCommand {}

    /**
     * Makes the node answer the diagnostic requests of tools, which it rejects until then.
     *
     * @param version of the software, at most 64 bytes
     */
    record AllowDiagnosis(String version) implements NodeCommand {}

    /** Installs a key for decryption. */
    record InstallKey(@Secret byte[] key) implements NodeCommand {}

    /** Makes this the primary key, used for encryption. Rejected if it is not installed. */
    record UseKey(@Secret byte[] key) implements NodeCommand {}

    /** Removes a key. Rejected for the primary key. */
    record RemoveKey(@Secret byte[] key) implements NodeCommand {}
}
