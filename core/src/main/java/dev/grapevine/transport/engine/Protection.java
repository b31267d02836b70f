package dev.grapevine.transport.engine;

import dev.grapevine.wire.Envelope;
import java.util.List;

/** How a packet is protected, weakest first. */
enum Protection {
    NONE,
    SHARED_KEY,
    /** A TLS connection, or a pairwise key that was sent over one. */
    TLS;

    static final List<Protection> ALL = List.of(values());

    static Protection of(Envelope envelope) {
        return envelope.isEncrypted() ? SHARED_KEY : NONE;
    }

    boolean isAtLeast(Protection other) {
        return compareTo(other) >= 0;
    }

    Protection min(Protection other) {
        return isAtLeast(other) ? other : this;
    }
}
