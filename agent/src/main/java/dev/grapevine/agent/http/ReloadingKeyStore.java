package dev.grapevine.agent.http;

import dev.grapevine.tls.internal.PemFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.util.List;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.KeyStoreBuilderParameters;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Supplies the HTTPS certificate, and reloads it when its files change so that renewal needs no restart. */
public final class ReloadingKeyStore extends KeyStore.Builder {
    private static final Logger LOG = LoggerFactory.getLogger(ReloadingKeyStore.class);
    private static final KeyStore.PasswordProtection NO_PASSWORD = new KeyStore.PasswordProtection(new char[0]);

    private final Path chain;
    private final Path key;
    private KeyStore current; // guarded by this
    private List<FileTime> lastModified; // guarded by this

    ReloadingKeyStore(Path chain, Path key) {
        this.chain = chain;
        this.key = key;
        this.lastModified = modificationTimes();
        this.current = PemFiles.keyStore(chain, key);
    }

    /**
     * Returns a TLS context for a PEM certificate chain and its private key, as {@link PemFiles} reads them.
     *
     * @throws IllegalArgumentException if the files cannot be read or parsed
     */
    public static SSLContext context(Path chain, Path key) {
        try {
            // This key manager queries the builder on every handshake.
            KeyManagerFactory keys = KeyManagerFactory.getInstance("NewSunX509");
            keys.init(new KeyStoreBuilderParameters(new ReloadingKeyStore(chain, key)));
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(keys.getKeyManagers(), null, null);
            return context;
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            throw new IllegalArgumentException("http.certificate and http.private-key: " + e.getMessage(), e);
        }
    }

    /** Returns an empty list if a file is missing. */
    private List<FileTime> modificationTimes() {
        try {
            return List.of(Files.getLastModifiedTime(chain), Files.getLastModifiedTime(key));
        } catch (IOException e) {
            return List.of();
        }
    }

    @Override
    public synchronized KeyStore getKeyStore() {
        // Both files count: a renewal writes one after the other, and in between they do not match.
        List<FileTime> modified = modificationTimes();
        if (modified.equals(lastModified)) return current;
        lastModified = modified;
        try {
            current = PemFiles.keyStore(chain, key);
        } catch (IllegalArgumentException e) {
            LOG.warn("cannot reload the certificate, keeping the previous one: {}", e.getMessage());
        }
        return current;
    }

    @Override
    public KeyStore.ProtectionParameter getProtectionParameter(@Nullable String alias) throws KeyStoreException {
        return NO_PASSWORD;
    }
}
