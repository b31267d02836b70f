package dev.grapevine.tls;

import dev.grapevine.TlsProvider;
import dev.grapevine.tls.internal.PemFiles;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;

/**
 * Reads a member's certificate, its key and the trusted CAs from PEM files, as cert-manager, SPIFFE's helper and {@code
 * openssl} write them, and again when their contents change. Thread-safe.
 */
public final class PemTlsProvider implements TlsProvider {
    private record Loaded(List<ByteBuffer> contents, SSLContext context, Set<X509Certificate> authorities) {}

    private final Path ca;
    private final Path certificate;
    private final Path privateKey;
    private Loaded loaded; // guarded by this

    /**
     * Reads the files.
     *
     * @param ca one or more trusted certificates
     * @param certificate the member's and those of its intermediate CAs, in any order; others are ignored
     * @param privateKey RSA, EC or Ed25519, in PKCS #8, PKCS #1 or SEC 1, and not encrypted
     * @throws IllegalArgumentException if a file cannot be used; the message is one line that names it
     */
    public PemTlsProvider(Path ca, Path certificate, Path privateKey) {
        this.ca = Objects.requireNonNull(ca, "ca must not be null");
        this.certificate = Objects.requireNonNull(certificate, "certificate must not be null");
        this.privateKey = Objects.requireNonNull(privateKey, "privateKey must not be null");
        loaded = load();
    }

    @Override
    public synchronized SSLContext context() {
        if (!contents().equals(loaded.contents)) loaded = load();
        return loaded.context;
    }

    @Override
    public synchronized Set<X509Certificate> authorities() {
        return loaded.authorities;
    }

    /** Modification times would miss a swapped symbolic link, and two writes within their resolution. */
    private List<ByteBuffer> contents() {
        return Stream.of(ca, certificate, privateKey)
                .map(PemFiles::read)
                .map(ByteBuffer::wrap)
                .toList();
    }

    private Loaded load() {
        while (true) {
            Loaded read = new Loaded(
                    contents(),
                    PemFiles.context(ca, certificate, privateKey),
                    Stream.of(PemFiles.certificates(ca))
                            .map(X509Certificate.class::cast)
                            .collect(Collectors.toUnmodifiableSet()));
            if (read.contents.equals(contents())) return read; // otherwise its parts may disagree
        }
    }
}
