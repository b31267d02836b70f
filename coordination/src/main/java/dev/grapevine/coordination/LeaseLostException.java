package dev.grapevine.coordination;

import org.jspecify.annotations.Nullable;

/**
 * Work has gone on after its {@link Lease} was lost or its {@link JobRun} was cancelled, so others may have worked at the same time.
 * What it has written is safe only if the store has checked the fencing token.
 */
public final class LeaseLostException extends RuntimeException {
    private static final long serialVersionUID = 1;

    LeaseLostException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
