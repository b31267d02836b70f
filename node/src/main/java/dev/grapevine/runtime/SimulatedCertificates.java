package dev.grapevine.runtime;

import java.security.cert.X509Certificate;
import java.util.Set;
import javax.net.ssl.SSLContext;

/** What a simulation gives a member in place of a handshake with itself and the system's clock. */
public interface SimulatedCertificates {
    /**
     * Stands in for {@link TlsCredentials#check}.
     *
     * @throws IllegalArgumentException if the context is not from the simulation
     */
    TlsCredentials check(SSLContext context, Set<X509Certificate> authorities);

    /** Returns the host's wall clock, in epoch milliseconds. */
    long epochMillis();
}
