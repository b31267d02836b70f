package dev.grapevine.transport.engine;

import dev.grapevine.core.Address;
import org.jspecify.annotations.Nullable;

/**
 * How a packet travels to a peer.
 *
 * @param stream for a reply over TCP, the connection of the request; otherwise 0
 * @param relay the member that forwards the packet; null unless the kind is {@link Kind#RELAY}
 */
record Carrier(Kind kind, long stream, @Nullable Address relay) {
    /** In order of preference. */
    enum Kind {
        UDP,
        TCP,
        RELAY
    }

    static final Carrier UDP = new Carrier(Kind.UDP, 0, null);
    static final Carrier TCP = new Carrier(Kind.TCP, 0, null);

    static Carrier onStream(long stream) {
        return new Carrier(Kind.TCP, stream, null);
    }

    static Carrier via(Address relay) {
        return new Carrier(Kind.RELAY, 0, relay);
    }

    boolean isUdp() {
        return kind == Kind.UDP;
    }

    boolean isTcp() {
        return kind == Kind.TCP;
    }

    boolean isRelay() {
        return kind == Kind.RELAY;
    }

    boolean isBetterThan(Carrier other) {
        return kind.compareTo(other.kind) < 0;
    }

    /** Returns this carrier without the tie to one connection. */
    Carrier anyStream() {
        return isTcp() ? TCP : this;
    }
}
