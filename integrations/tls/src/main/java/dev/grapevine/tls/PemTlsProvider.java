package dev.grapevine.tls;

import dev.grapevine.TlsProvider;
import dev.grapevine.tls.internal.PemSource;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.Objects;
import java.util.Set;
import javax.net.ssl.SSLContext;

/**
 * Reads a member's certificate, its key and the trusted CAs from PEM files, as cert-manager, SPIFFE's helper and {@code
 * openssl} write them, and again when their contents change. Thread-safe.
 */
public final class PemTlsProvider implements TlsProvider {
    private final PemSource files;

    /**
     * Reads the files.
     *
     * @param ca one or more trusted certificates
     * @param certificate the member's, followed by those of its intermediate CAs
     * @param privateKey RSA, EC or Ed25519, in PKCS #8, PKCS #1 or SEC 1, and not encrypted
     * @throws IllegalArgumentException if a file cannot be used; the message is one line that names it
     */
    public PemTlsProvider(Path ca, Path certificate, Path privateKey) {
        files = new PemSource(
                Objects.requireNonNull(ca, "ca must not be null"),
                Objects.requireNonNull(certificate, "certificate must not be null"),
                Objects.requireNonNull(privateKey, "privateKey must not be null"));
    }

    @Override
    public SSLContext context() {
        return files.context();
    }

    @Override
    public Set<X509Certificate> authorities() {
        return files.authorities();
    }
}
