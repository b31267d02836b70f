package dev.grapevine.transport.engine;

import dev.grapevine.core.Address;
import org.jspecify.annotations.Nullable;

/**
 * Where a message came from.
 *
 * @param sender the sender's advertised address if it has said so; otherwise {@code replyTo}
 * @param replyTo where a {@link Delivery#DIRECT} reply goes; behind a NAT this is not the advertised address
 * @param exchange the stream on which to {@linkplain Transport#reply reply}; 0 unless the message is part of an exchange
 * @param isTcp whether the last hop was TCP
 * @param isValidated false if {@code replyTo} may be spoofed
 * @param peer who sent it according to TLS; null without TLS, or if it was relayed without proof
 */
public record Source(
        Address sender,
        Address replyTo,
        long exchange,
        boolean isTcp,
        boolean isValidated,
        @Nullable TlsPeer peer) {
    /** Returns whether it is a TLS peer that has given no member name, and so has not had one checked. */
    public boolean isTool() {
        return peer != null && peer.name().isEmpty();
    }
}
