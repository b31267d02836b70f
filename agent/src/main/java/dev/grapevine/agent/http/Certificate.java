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

/** The certificate for HTTPS. It is read again when its file has changed, since certificates are renewed. */
public final class Certificate extends KeyStore.Builder {
    private static final Logger LOG = LoggerFactory.getLogger(Certificate.class);
    private static final Pattern KEY =
            Pattern.compile("-----BEGIN PRIVATE KEY-----([A-Za-z0-9+/=\\s]+)-----END PRIVATE KEY-----");
    private static final KeyStore.PasswordProtection NO_PASSWORD = new KeyStore.PasswordProtection(new char[0]);

    private final Path chain;
    private final Path key;
    private KeyStore current; // guarded by this
    private FileTime age; // of the chain; guarded by this

    private Certificate(Path chain, Path key) throws IOException, GeneralSecurityException {
        this.chain = chain;
        this.key = key;
        this.age = Files.getLastModifiedTime(chain);
        this.current = read(chain, key);
    }

    /** @throws IllegalArgumentException with a sentence for the user if the files are of no use */
    public static SSLContext context(Path chain, Path key) {
        try {
            // This kind asks the builder for the present keys at each connection.
            KeyManagerFactory keys = KeyManagerFactory.getInstance("NewSunX509");
            keys.init(new KeyStoreBuilderParameters(new Certificate(chain, key)));
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(keys.getKeyManagers(), null, null);
            return context;
        } catch (IOException | GeneralSecurityException | IllegalArgumentException useless) {
            throw new IllegalArgumentException(
                    "http.certificate and http.private-key: " + useless.getMessage(), useless);
        }
    }

    private static KeyStore read(Path chain, Path key) throws IOException, GeneralSecurityException {
        java.security.cert.Certificate[] certificates = java.security.cert.CertificateFactory.getInstance("X.509")
                .generateCertificates(new ByteArrayInputStream(Files.readAllBytes(chain)))
                .toArray(java.security.cert.Certificate[]::new);
        if (certificates.length == 0) throw new IllegalArgumentException(chain + " has no certificate");
        Matcher found = KEY.matcher(Files.readString(key, StandardCharsets.US_ASCII));
        if (!found.find())
            throw new IllegalArgumentException(
                    key + " has no BEGIN PRIVATE KEY: openssl pkcs8 -topk8 -nodes -in " + key + " writes it so");
        PrivateKey secret = KeyFactory.getInstance(
                        certificates[0].getPublicKey().getAlgorithm())
                .generatePrivate(new PKCS8EncodedKeySpec(Base64.getMimeDecoder().decode(found.group(1))));
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        store.setKeyEntry("agent", secret, NO_PASSWORD.getPassword(), certificates);
        return store;
    }

    @Override
    public synchronized KeyStore getKeyStore() {
        try {
            FileTime now = Files.getLastModifiedTime(chain);
            if (!now.equals(age)) {
                age = now;
                current = read(chain, key);
            }
        } catch (IOException | GeneralSecurityException | IllegalArgumentException useless) {
            LOG.warn("the old certificate stays: {}", useless.toString());
        }
        return current;
    }

    @Override
    public KeyStore.ProtectionParameter getProtectionParameter(@Nullable String alias) throws KeyStoreException {
        return NO_PASSWORD;
    }
}
