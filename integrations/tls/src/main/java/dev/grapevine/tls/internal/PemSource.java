package dev.grapevine.tls.internal;

import dev.grapevine.TlsProvider;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/** Reads PEM files, and again when their contents change. Thread-safe. */
public final class PemSource implements TlsProvider {
    private record Loaded(List<ByteBuffer> contents, SSLContext context, Set<X509Certificate> authorities) {}

    private final @Nullable Path ca;
    private final Path certificate;
    private final Path privateKey;
    private Loaded loaded; // guarded by this

    /**
     * @param ca null for a server that asks for no client certificates
     * @throws IllegalArgumentException if a file cannot be used; the message is one line that names it
     */
    public PemSource(@Nullable Path ca, Path certificate, Path privateKey) {
        this.ca = ca;
        this.certificate = certificate;
        this.privateKey = privateKey;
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
                .filter(Objects::nonNull)
                .map(PemFiles::read)
                .map(ByteBuffer::wrap)
                .toList();
    }

    private Loaded load() {
        while (true) {
            Loaded read = new Loaded(
                    contents(),
                    PemFiles.context(ca, certificate, privateKey),
                    Optional.ofNullable(ca).map(PemFiles::certificates).stream()
                            .flatMap(Stream::of)
                            .map(X509Certificate.class::cast)
                            .collect(Collectors.toUnmodifiableSet()));
            if (read.contents.equals(contents())) return read; // otherwise its parts may disagree
        }
    }
}
