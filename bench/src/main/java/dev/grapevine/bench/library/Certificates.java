package dev.grapevine.bench.library;

import dev.grapevine.tls.internal.CertificateAuthority;
import dev.grapevine.tls.internal.PemFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import javax.net.ssl.SSLContext;

/** Mutual TLS 1.3 with the same certificate and the JDK's default cipher for all libraries. */
public final class Certificates {
    private Certificates() {}

    /** Returns the context of the certificate in this directory, which the first member makes. */
    public static SSLContext context(Path directory) throws IOException, GeneralSecurityException {
        CertificateAuthority ca = new CertificateAuthority(directory);
        if (!Files.exists(ca.certificate("member"))) {
            ca.create(Instant.now().plus(Duration.ofDays(2)));
            ca.issue("member", List.of(), Instant.now().plus(Duration.ofDays(1)));
        }
        return PemFiles.context(
                ca.certificate(CertificateAuthority.CA), ca.certificate("member"), ca.privateKey("member"));
    }
}
