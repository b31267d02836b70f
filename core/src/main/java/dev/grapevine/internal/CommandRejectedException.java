package dev.grapevine.internal;

import dev.grapevine.core.Effect;
import dev.grapevine.core.RejectionReason;

/** Ends the handling of a command before it changes state. It never leaves the machine, which rejects the command. */
public final class CommandRejectedException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final RejectionReason reason;
    private final String message;

    public CommandRejectedException(RejectionReason reason, String message) {
        super(message, null, false, false);
        this.reason = reason;
        this.message = message;
    }

    public RejectionReason reason() {
        return reason;
    }

    @Override
    public String getMessage() {
        return message;
    }

    /** Returns the effect that rejects the command with this id. */
    public Effect.Reject toEffect(long id) {
        return new Effect.Reject(id, reason, message);
    }
}
