package dev.grapevine.agent.http;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.PrivateKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.KeyStoreBuilderParameters;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Supplies the HTTPS certificate, and reloads it when its file changes so that renewal needs no restart. */
public final class ReloadingKeyStore extends KeyStore.Builder {
    private static final Logger LOG = LoggerFactory.getLogger(ReloadingKeyStore.class);
    private static final Pattern KEY =
            Pattern.compile("-----BEGIN PRIVATE KEY-----([A-Za-z0-9+/=\\s]+)-----END PRIVATE KEY-----");
    private static final KeyStore.PasswordProtection NO_PASSWORD = new KeyStore.PasswordProtection(new char[0]);

    private final Path chain;
    private final Path key;
    private KeyStore current; // guarded by this
    private FileTime lastModified; // of the chain file; guarded by this

    private ReloadingKeyStore(Path chain, Path key) throws IOException, GeneralSecurityException {
        this.chain = chain;
        this.key = key;
        this.lastModified = Files.getLastModifiedTime(chain);
        this.current = read(chain, key);
    }

    /**
     * Returns a TLS context for a PEM certificate chain and its PKCS #8 private key.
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
        } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
            throw new IllegalArgumentException("http.certificate and http.private-key: " + e.getMessage(), e);
        }
    }

    private static KeyStore read(Path chain, Path key) throws IOException, GeneralSecurityException {
        java.security.cert.Certificate[] certificates = java.security.cert.CertificateFactory.getInstance("X.509")
                .generateCertificates(new ByteArrayInputStream(Files.readAllBytes(chain)))
                .toArray(java.security.cert.Certificate[]::new);
        if (certificates.length == 0) throw new IllegalArgumentException(chain + " contains no certificate");
        Matcher matcher = KEY.matcher(Files.readString(key, StandardCharsets.US_ASCII));
        if (!matcher.find())
            throw new IllegalArgumentException(
                    key + " is not a PKCS #8 key; convert it with: openssl pkcs8 -topk8 -nodes -in " + key);
        PrivateKey privateKey = KeyFactory.getInstance(
                        certificates[0].getPublicKey().getAlgorithm())
                .generatePrivate(new PKCS8EncodedKeySpec(Base64.getMimeDecoder().decode(matcher.group(1))));
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        store.setKeyEntry("agent", privateKey, NO_PASSWORD.getPassword(), certificates);
        return store;
    }

    @Override
    public synchronized KeyStore getKeyStore() {
        try {
            FileTime modified = Files.getLastModifiedTime(chain);
            if (!modified.equals(lastModified)) {
                lastModified = modified;
                current = read(chain, key);
            }
        } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
            LOG.warn("cannot reload the certificate, keeping the previous one: {}", e.toString());
        }
        return current;
    }

    @Override
    public KeyStore.ProtectionParameter getProtectionParameter(@Nullable String alias) throws KeyStoreException {
        return NO_PASSWORD;
    }
}
