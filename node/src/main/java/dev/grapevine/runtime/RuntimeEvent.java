package dev.grapevine.runtime;

import dev.grapevine.core.Address;
import dev.grapevine.core.Event;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Events from the driver itself. A machine's listener receives them in order with the machine's own events. */
public sealed interface RuntimeEvent extends Event {
    /**
     * The event queue overflowed, and this many events were dropped at this point.
     *
     * @param count {@code > 0}
     */
    record EventsLost(long count) implements RuntimeEvent {}

    /** The machine threw an exception, which is a bug. Its effects so far are performed, and it continues. */
    record MachineError(Throwable cause) implements RuntimeEvent {}

    /** A TLS handshake or record was rejected, by either side. */
    record TlsFailed(Address peer, String message, boolean isDialed) implements RuntimeEvent {}

    /** A disk write failed. The node keeps running and retries every second; each failure is reported. */
    record DiskFailed(IOException cause) implements RuntimeEvent {}

    /** All pending writes have succeeded after a {@link DiskFailed}. */
    record DiskRecovered() implements RuntimeEvent {}

    /** Returns the event for a disk failure, or for a recovery if {@code failed} is null. */
    static RuntimeEvent disk(@Nullable IOException error) {
        return error == null ? new DiskRecovered() : new DiskFailed(error);
    }
}
