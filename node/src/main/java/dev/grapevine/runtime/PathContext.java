package dev.grapevine.runtime;

import java.security.GeneralSecurityException;
import java.security.KeyManagementException;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Set;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLContextSpi;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLServerSocketFactory;
import javax.net.ssl.SSLSessionContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * A TLS context that takes its own chain and those of peers in any order; see {@code CertificatePath}. Unlike other contexts it
 * tells what it is made of, so that two can be combined in a {@code CaOverlap}.
 */
public final class PathContext extends SSLContext {
    final @Nullable CertifiedKey key;
    final X509ExtendedTrustManager trust;

    private PathContext(SSLContext context, @Nullable CertifiedKey key, X509ExtendedTrustManager trust) {
        super(new Forwarder(context), context.getProvider(), context.getProtocol());
        this.key = key;
        this.trust = trust;
    }

    /** @param key null for a client without a certificate */
    public static PathContext of(@Nullable CertifiedKey key, X509ExtendedTrustManager trust) {
        CertifiedKey ordered = key == null ? null : key.orderedFor(List.of(trust.getAcceptedIssuers()));
        KeyManager keys = ordered == null ? null : new ChosenKeyManager(List.of(ordered), engine -> 0);
        return new PathContext(plain(keys, new PathTrustManager(List.of(trust))), ordered, trust);
    }

    static SSLContext plain(@Nullable KeyManager keys, TrustManager trust) {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(keys == null ? null : new KeyManager[] {keys}, new TrustManager[] {trust}, null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new IllegalArgumentException("cannot set up TLS: " + e.getMessage(), e);
        }
    }

    Set<X509Certificate> authorities() {
        return Set.copyOf(List.of(trust.getAcceptedIssuers()));
    }

    private static final class Forwarder extends SSLContextSpi {
        private final SSLContext context;

        Forwarder(SSLContext context) {
            this.context = context;
        }

        @Override
        protected void engineInit(KeyManager[] keys, TrustManager[] trust, SecureRandom random)
                throws KeyManagementException {
            throw new KeyManagementException("this context is initialized already");
        }

        @Override
        protected SSLEngine engineCreateSSLEngine() {
            return context.createSSLEngine();
        }

        @Override
        protected SSLEngine engineCreateSSLEngine(String host, int port) {
            return context.createSSLEngine(host, port);
        }

        @Override
        protected SSLSocketFactory engineGetSocketFactory() {
            return context.getSocketFactory();
        }

        @Override
        protected SSLServerSocketFactory engineGetServerSocketFactory() {
            return context.getServerSocketFactory();
        }

        @Override
        protected SSLSessionContext engineGetClientSessionContext() {
            return context.getClientSessionContext();
        }

        @Override
        protected SSLSessionContext engineGetServerSessionContext() {
            return context.getServerSessionContext();
        }
    }
}
