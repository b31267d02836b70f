package dev.grapevine.testkit;

import dev.grapevine.core.Address;
import dev.grapevine.core.Event;
import dev.grapevine.core.PeerIdentity;
import dev.grapevine.runtime.RuntimeEvent;
import dev.grapevine.runtime.StreamTls;
import dev.grapevine.sim.scenario.SimulatedTls;
import dev.grapevine.sim.scenario.SimulatedTls.Failure;
import java.security.cert.CertificateExpiredException;
import java.util.function.LongSupplier;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** Connects a member's TLS to the simulated handshake, and fails that with the exceptions of the JDK. */
record VirtualCertificates(StreamTls tls, LongSupplier epochMillis) implements SimulatedTls.Certificates {
    @Override
    public PeerIdentity own() {
        return tls.identity();
    }

    @Override
    public boolean dials() {
        return tls.dials();
    }

    @Override
    public @Nullable Failure verify(PeerIdentity peer) {
        if (!VirtualAuthority.haveSameIssuer(own(), peer)) return Failure.UNTRUSTED;
        return epochMillis.getAsLong() > peer.notAfterMillis() ? Failure.EXPIRED : null;
    }

    @Override
    public Event report(Address remote, Failure failure, boolean isDialed) {
        SSLException error = switch (failure) {
            case EXPIRED -> new SSLException(new CertificateExpiredException());
            case UNTRUSTED -> new SSLException("PKIX path building failed");
            case NOT_TLS -> new SSLException("Unrecognized SSL message");
            case REFUSED_BY_PEER -> new SSLException("Received fatal alert: certificate_unknown");
        };
        return new RuntimeEvent.TlsFailed(
                remote, tls.describe(isDialed ? remote.toString() : remote.host(), error), isDialed);
    }
}
