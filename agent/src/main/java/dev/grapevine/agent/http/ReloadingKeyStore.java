package dev.grapevine.agent.http;

import dev.grapevine.tls.internal.PemFiles;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.KeyStoreBuilderParameters;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Supplies the HTTPS certificate, and reloads it when its files change so that renewal needs no restart. Only the thread
 * that {@linkplain #watch watches} them reads the files, so a lost mount blocks neither handshakes nor health.
 */
public final class ReloadingKeyStore extends KeyStore.Builder {
    private static final Logger LOG = LoggerFactory.getLogger(ReloadingKeyStore.class);
    private static final KeyStore.PasswordProtection NO_PASSWORD = new KeyStore.PasswordProtection(new char[0]);
    private static final Duration INTERVAL = Duration.ofSeconds(1);

    private final Path chain;
    private final Path key;
    private List<ByteBuffer> loaded; // used by one thread at a time
    private volatile KeyStore current;
    private volatile @Nullable String failure;
    private volatile long reloads;

    /**
     * Reads a PEM certificate chain and its private key, as {@link PemFiles} does.
     *
     * @throws IllegalArgumentException if the files cannot be read or parsed
     */
    public ReloadingKeyStore(Path chain, Path key) {
        this.chain = chain;
        this.key = key;
        try {
            loaded = read();
            current = PemFiles.keyStore(chain, key);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("http.certificate and http.private-key: " + e.getMessage(), e);
        }
    }

    /** Returns the chain that is being served, the leaf first. */
    public List<X509Certificate> chain() {
        KeyStore store = current;
        try {
            return Stream.of(store.getCertificateChain(store.aliases().nextElement()))
                    .map(X509Certificate.class::cast)
                    .toList();
        } catch (KeyStoreException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Returns why the files cannot replace the chain that is being served. */
    public Optional<String> failure() {
        return Optional.ofNullable(failure);
    }

    /** Returns how many attempts to read the files have ended. It stops growing while a read hangs. */
    public long reloads() {
        return reloads;
    }

    SSLContext context() {
        try {
            // This key manager queries the builder on every handshake.
            KeyManagerFactory keys = KeyManagerFactory.getInstance("NewSunX509");
            keys.init(new KeyStoreBuilderParameters(this));
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(keys.getKeyManagers(), null, null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JVM cannot serve TLS: " + e.getMessage(), e);
        }
    }

    /** Starts a thread that reloads every second until it is interrupted. */
    Thread watch() {
        return Thread.ofPlatform().daemon().name("https-reload").start(() -> {
            try {
                while (true) {
                    Thread.sleep(INTERVAL);
                    reload();
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // there is one writer
    void reload() {
        try {
            List<ByteBuffer> read = read();
            if (!read.equals(loaded)) current = PemFiles.keyStore(chain, key);
            loaded = read;
            failure = null;
        } catch (IllegalArgumentException e) {
            if (failure == null)
                LOG.warn("cannot reload the certificate, keeping the previous one: {}", e.getMessage());
            failure = e.getMessage();
        }
        reloads++;
    }

    /** Modification times would miss a swapped symbolic link, and two writes within their resolution. */
    private List<ByteBuffer> read() {
        return List.of(ByteBuffer.wrap(PemFiles.read(chain)), ByteBuffer.wrap(PemFiles.read(key)));
    }

    @Override
    public KeyStore getKeyStore() {
        return current;
    }

    @Override
    public KeyStore.ProtectionParameter getProtectionParameter(@Nullable String alias) {
        return NO_PASSWORD;
    }
}
