package dev.grapevine.agent.health;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.util.List;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManager;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.jspecify.annotations.Nullable;

/** The TLS settings of a check: {@code TLSSkipVerify} and {@code TLSServerName}. */
final class Tls {
    private Tls() {}

    /** Returns a new context: a shared one would resume sessions, and so skip the verification of the certificate. */
    static SSLContext context(CheckSpec spec) throws IOException {
        // Jetty's accepts every certificate. Being an extended trust manager, it also turns off host name verification.
        return context(Boolean.TRUE.equals(spec.tlsSkipVerify()) ? SslContextFactory.TRUST_ALL_CERTS : null);
    }

    /** Returns a context that trusts nobody, for a client of plain HTTP. The default would read the key and trust stores. */
    static SSLContext unused() throws IOException {
        return context(new TrustManager[0]);
    }

    private static SSLContext context(TrustManager @Nullable [] trust) throws IOException {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, trust, null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new IOException("cannot load the trust store: " + e.getMessage(), e);
        }
    }

    /** Returns the name that the server's certificate must have. */
    static String serverName(CheckSpec spec, Target target) {
        return Fields.firstSet(spec.tlsServerName(), target.host());
    }

    /** Returns parameters that verify the server's name, and send it unless SNI cannot express it (RFC 6066). */
    static SSLParameters parameters(String serverName) {
        SSLParameters parameters = new SSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        if (serverName.matches("[a-zA-Z0-9.-]*[a-zA-Z][a-zA-Z0-9-]*"))
            parameters.setServerNames(List.of(new SNIHostName(serverName)));
        return parameters;
    }
}
