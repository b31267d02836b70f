package dev.grapevine.transport.engine;

import dev.grapevine.core.Address;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * How a packet travels to a peer.
 *
 * @param stream for a reply over TCP, the connection of the request; otherwise 0
 * @param relay the member that forwards the packet; null unless the kind is {@link Kind#RELAY}
 */
record Route(Kind kind, long stream, @Nullable Address relay) {
    /** In order of preference. */
    enum Kind {
        UDP,
        TCP,
        RELAY
    }

    static final Route UDP = new Route(Kind.UDP, 0, null);
    static final Route TCP = new Route(Kind.TCP, 0, null);

    static Route onStream(long stream) {
        return new Route(Kind.TCP, stream, null);
    }

    static Route via(Address relay) {
        return new Route(Kind.RELAY, 0, relay);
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

    boolean isBetterThan(Route other) {
        return kind.compareTo(other.kind) < 0;
    }

    /** Returns this route without the tie to one connection. */
    Route anyStream() {
        return isTcp() ? TCP : this;
    }

    // Hot path: the generated methods are slow until their callers are fully JIT-compiled.
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Route route
                && kind == route.kind
                && stream == route.stream
                && Objects.equals(relay, route.relay);
    }

    @Override
    public int hashCode() {
        return Objects.hash(kind, stream, relay);
    }
}
