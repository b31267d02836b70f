package dev.grapevine.transport.engine;

import dev.grapevine.core.PeerIdentity;

/**
 * The other end of a TLS connection.
 *
 * @param name the member's name in its hello; empty for a tool
 */
public record TlsPeer(String name, PeerIdentity identity) {
    /** Returns whether the two differ at most by a renewal. */
    boolean isSameHolder(TlsPeer other) {
        return name.equals(other.name)
                && identity.subject().equals(other.identity.subject())
                && identity.alternativeNames().equals(other.identity.alternativeNames());
    }
}
