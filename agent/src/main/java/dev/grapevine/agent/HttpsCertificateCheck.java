package dev.grapevine.agent;

import dev.grapevine.NodeHealth;
import dev.grapevine.runtime.CertificateExpiry;
import dev.grapevine.tls.internal.PemFiles;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;

/** Reports an HTTPS certificate that is about to expire, or whose file has become unusable. */
final class HttpsCertificateCheck implements NodeHealth.Check {
    private final Path file;
    private final Path key;
    private volatile List<NodeHealth.Reason> reasons = List.of();

    HttpsCertificateCheck(Path file, Path key) {
        this.file = file;
        this.key = key;
    }

    @Override
    public List<NodeHealth.Reason> reasons() {
        return reasons;
    }

    @Override
    public void onSecond() {
        try {
            PemFiles.keyStore(file, key); // the server keeps its old certificate unless the two match
            List<X509Certificate> chain = Stream.of(PemFiles.certificates(file))
                    .map(X509Certificate.class::cast)
                    .toList();
            reasons = CertificateExpiry.warning(chain, Instant.now())
                    .map(warning -> reason(NodeHealth.Kind.CERTIFICATE_EXPIRING, warning))
                    .stream()
                    .toList();
        } catch (IllegalArgumentException e) {
            reasons = List.of(reason(NodeHealth.Kind.TLS_RELOAD_FAILED, "cannot be reloaded: " + e.getMessage()));
        }
    }

    private static NodeHealth.Reason reason(NodeHealth.Kind kind, String predicate) {
        return new NodeHealth.Reason(kind, List.of(), "http.certificate " + predicate);
    }
}
