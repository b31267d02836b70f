package dev.grapevine;

import java.security.cert.X509Certificate;
import java.util.Set;
import javax.net.ssl.SSLContext;

/**
 * Supplies a node's certificate and trusted CAs. The node asks at its start and then once a second, on a thread of its own.
 * {@code grapevine-tls} has a provider for PEM files.
 */
@FunctionalInterface
public interface TlsProvider {
    /**
     * Returns the current context: the same instance until something has changed. If this throws, a starting node fails,
     * and a running one keeps its context and reports the message in its {@linkplain Grapevine#health health}. So it does if a
     * call takes more than five seconds.
     */
    SSLContext context();

    /**
     * Returns the CAs that the last {@link #context} trusts; empty if they are unknown. Unless a new context is known to
     * trust all that the old one did, the node drops each peer's packets until that has completed a new handshake.
     * And unless they are known, each intermediate CA in a chain counts for its expiry, also one that no path needs.
     */
    default Set<X509Certificate> authorities() {
        return Set.of();
    }
}
