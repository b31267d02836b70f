package dev.grapevine.bench.peers;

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
import javax.net.ssl.SSLServerSocket;
import org.jgroups.JChannel;
import org.jgroups.util.DefaultSocketFactory;

/** Mutual TLS 1.3 with the same certificate and the JDK's default cipher for all libraries. */
public final class BenchTls {
    private BenchTls() {}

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

    /** Call it before the channel connects. */
    public static void secure(JChannel channel, SSLContext context) {
        DefaultSocketFactory sockets = new DefaultSocketFactory(context);
        sockets.setServerSocketConfigurator(socket -> ((SSLServerSocket) socket).setNeedClientAuth(true));
        channel.getProtocolStack().getTransport().setSocketFactory(sockets);
    }
}
