package dev.grapevine.runtime;

import dev.grapevine.core.PeerIdentity;
import java.security.cert.Certificate;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;

/** Makes a driver wrap a machine's TCP streams in mutual TLS. Thread-safe. */
public interface StreamTls {
    /** Returns a new engine. The driver sets its mode. */
    SSLEngine newEngine();

    /** Returns what this side's certificate says. Only a simulation asks, and only members. */
    default PeerIdentity identity() {
        throw new UnsupportedOperationException("only a member's TLS can be simulated");
    }

    /** Returns what a peer's chain says, which the handshake has accepted. Asked off the event loop, and not if transparent. */
    default PeerIdentity identify(Certificate[] accepted) {
        throw new UnsupportedOperationException("only a member's TLS identifies peers");
    }

    /** Returns whether the streams that the machine opens use TLS. */
    default boolean dials() {
        return true;
    }

    /**
     * Returns whether the machine knows nothing of TLS, so that a stream counts as connected only after the handshake.
     * Otherwise it gets {@link dev.grapevine.core.Input.StreamSecured}, and also the accepted streams without TLS.
     */
    default boolean isTransparent() {
        return true;
    }

    /** Returns the message of a {@link RuntimeEvent.TlsFailed}. */
    default String describe(String peer, SSLException failure) {
        return String.valueOf(failure.getMessage());
    }
}
