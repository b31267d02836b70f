package dev.grapevine.swim;

import dev.grapevine.core.Address;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;

/**
 * Tells membership until when TLS handshakes have held its messages back. While one still does, that time is now.
 *
 * @param endNanos for the messages to one address
 * @param lastEndNanos for those to any
 * @param timeoutNanos how long one may take; 0 without TLS
 */
public record Handshakes(ToLongFunction<Address> endNanos, LongSupplier lastEndNanos, long timeoutNanos) {
    static final Handshakes NONE = new Handshakes(address -> 0, () -> 0, 0);

    boolean usesTls() {
        return timeoutNanos > 0;
    }

    /** Returns when a message left this node. The kernel of a frozen process accepts connections too, so the wait is limited. */
    long sentNanos(Address to, long queuedNanos) {
        return Math.clamp(endNanos.applyAsLong(to), queuedNanos, queuedNanos + timeoutNanos);
    }

    /** Like {@link #sentNanos}, for messages to several peers. */
    long allSentNanos(long queuedNanos) {
        return Math.clamp(lastEndNanos.getAsLong(), queuedNanos, queuedNanos + timeoutNanos);
    }
}
