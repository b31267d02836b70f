package dev.grapevine.runtime;

import dev.grapevine.core.PeerIdentity;
import dev.grapevine.transport.engine.Admission;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.cert.Certificate;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Collection;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * A member's TLS context, and what a handshake with itself has shown. That is the only way to see into a context, and it
 * also spares the first peer the 0.4 s of a JVM's first handshake.
 *
 * @param chain the certificates that this node depends on: its own, and then the intermediate CAs on its path
 * @param authorities the CAs that the context trusts; empty if they are unknown
 * @param caIds a hash of the CA at the end of that path, if it is known; in a {@code CaOverlap}, then that of the previous CA.
 *     A client offers its ids with ALPN (RFC 7301), and a server answers with the first of its own that was offered. The
 *     extension that TLS has for this purpose lists the names of CAs, which stay the same in a renewal
 * @param fault why the context rejects that chain, as the rest of a sentence about this node; null if it does not
 */
public record TlsCredentials(
        SSLContext context,
        List<X509Certificate> chain,
        Set<X509Certificate> authorities,
        List<String> caIds,
        @Nullable String fault)
        implements StreamTls {
    private static final Set<Integer> NAME_TYPES = Set.of(1, 2, 6, 7); // email, DNS, URI, IP: RFC 5280, section 4.2.1.6
    private static final Set<String> CLIENT_USAGES = Set.of("1.3.6.1.5.5.7.3.2", "2.5.29.37.0"); // clientAuth, any
    private static final int MAX_ROUND_TRIPS = 3; // with a HelloRetryRequest

    /** @throws IllegalArgumentException if the context has no certificate for TLS 1.3 */
    public static TlsCredentials check(SSLContext context) {
        return check(context, Set.of());
    }

    /** @param declared the CAs that the context's provider says it trusts */
    static TlsCredentials check(SSLContext context, Set<X509Certificate> declared) {
        TlsHandshake client = new TlsHandshake(newEngine(context), true);
        TlsHandshake server = new TlsHandshake(newEngine(context), false);
        ByteBuffer toClient = ByteBuffer.allocate(0);
        Certificate[] chain = null;
        SSLException failure = null;
        for (int i = 0; i < MAX_ROUND_TRIPS && failure == null && !server.isComplete(); i++) {
            toClient = server.step(client.step(toClient));
            SSLSession session = server.engine.getHandshakeSession();
            if (chain == null && session != null) chain = session.getLocalCertificates();
            failure = client.failure() != null ? client.failure() : server.failure();
        }
        if (chain == null)
            throw new IllegalArgumentException("tls has no certificate with a private key for TLS 1.3", failure);
        Set<X509Certificate> authorities = context instanceof PathContext own ? own.authorities() : declared;
        List<X509Certificate> sent = x509(chain);
        Optional<CertificatePath> path = CertificatePath.find(sent, authorities, Instant.now());
        return new TlsCredentials(
                context,
                failure == null
                        ? dependenciesOfAccepted(sent, authorities)
                        : path.map(CertificatePath::withoutRoot).orElseGet(() -> CertificatePath.candidates(sent)),
                authorities,
                path.map(found -> idOf(found.authority())).stream().toList(),
                failure == null ? null : TlsFault.describe(failure));
    }

    private static List<X509Certificate> x509(Certificate[] chain) {
        return Stream.of(chain).map(X509Certificate.class::cast).toList();
    }

    /** If the path is unknown, any intermediate CA may be on it, except one that has expired: the chain was accepted. */
    private static List<X509Certificate> dependenciesOfAccepted(
            List<X509Certificate> chain, Set<X509Certificate> authorities) {
        Instant now = Instant.now();
        return CertificatePath.find(chain, authorities, now)
                .map(CertificatePath::withoutRoot)
                .orElseGet(() -> CertificatePath.candidates(chain.stream()
                        .filter(each -> each.equals(chain.getFirst()) || !CertificatePath.hasExpired(each, now))
                        .toList()));
    }

    private static String idOf(X509Certificate authority) {
        try {
            byte[] hash = MessageDigest.getInstance("SHA-256").digest(authority.getEncoded());
            return "grapevine-ca/" + HexFormat.of().formatHex(hash);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("cannot hash the CA " + authority.getSubjectX500Principal(), e);
        }
    }

    /** Returns a copy with another fault. */
    public TlsCredentials withFault(@Nullable String other) {
        return new TlsCredentials(context, chain, authorities, caIds, other);
    }

    private static SSLEngine newEngine(SSLContext context) {
        SSLEngine engine = context.createSSLEngine();
        engine.setEnabledProtocols(new String[] {"TLSv1.3"});
        return engine;
    }

    @Override
    public SSLEngine newEngine() {
        SSLEngine engine = newEngine(context);
        if (caIds.isEmpty()) return engine;
        SSLParameters parameters = engine.getSSLParameters();
        parameters.setApplicationProtocols(caIds.toArray(String[]::new));
        engine.setSSLParameters(parameters);
        // Without a selector, a server would refuse a client that has none of its ids.
        engine.setHandshakeApplicationProtocolSelector((server, offered) ->
                caIds.stream().filter(offered::contains).findFirst().orElse(""));
        return engine;
    }

    @Override
    public boolean isTransparent() {
        return false;
    }

    /** An alert does not say what is wrong with a certificate, so this node's own check has to. */
    @Override
    public String describe(String peer, SSLException failure) {
        if (!String.valueOf(failure.getMessage()).contains("Received fatal alert"))
            return "refused " + peer + ", which " + TlsFault.describe(failure);
        if (fault != null) return peer + " refused this node, which " + fault;
        return peer + " refused this node's certificate: check that it trusts the CA "
                + chain.getLast().getIssuerX500Principal() + ", and that its clock is right";
    }

    /** A member is a client too. The JDK checks only the side that it is on, which would admit any web server of the CA. */
    static void checkClientUsage(Certificate server) throws SSLException {
        try {
            List<String> usages = ((X509Certificate) server).getExtendedKeyUsage();
            if (usages != null && Collections.disjoint(usages, CLIENT_USAGES))
                throw new SSLException("its extended key usage lacks clientAuth");
        } catch (CertificateParsingException e) {
            throw new SSLException(e);
        }
    }

    @Override
    public PeerIdentity identity() {
        return identityOf(chain);
    }

    @Override
    public PeerIdentity identify(Certificate[] accepted) {
        return identityOf(dependenciesOfAccepted(x509(accepted), authorities));
    }

    private static PeerIdentity identityOf(List<X509Certificate> dependencies) {
        X509Certificate leaf = dependencies.getFirst();
        long notAfterMillis = dependencies.stream()
                .mapToLong(each -> each.getNotAfter().getTime())
                .reduce(Long.MAX_VALUE, Math::min);
        return new PeerIdentity(leaf.getSubjectX500Principal().getName(), alternativeNames(leaf), notAfterMillis);
    }

    private static List<String> alternativeNames(X509Certificate certificate) {
        try {
            Collection<List<?>> names = certificate.getSubjectAlternativeNames();
            if (names == null) return List.of();
            return names.stream()
                    .filter(name -> NAME_TYPES.contains(name.getFirst()))
                    .map(name -> Admission.canonicalName((String) name.get(1)))
                    .toList();
        } catch (CertificateParsingException e) {
            return List.of();
        }
    }
}
