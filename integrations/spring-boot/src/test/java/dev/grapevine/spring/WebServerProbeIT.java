package dev.grapevine.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.grapevine.tls.internal.CertificateAuthority;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.catalina.connector.Connector;
import org.apache.catalina.startup.Tomcat;
import org.apache.tomcat.util.net.SSLHostConfig;
import org.apache.tomcat.util.net.SSLHostConfigCertificate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.mock.env.MockEnvironment;

class WebServerProbeIT {
    private static WebServerProbe probe(int port, boolean isSecure) {
        Duration timeout = Duration.ofMillis(300);
        MockEnvironment environment = new MockEnvironment()
                .withProperty("local.server.port", "" + port)
                .withProperty("server.ssl.enabled", "" + isSecure);
        // What clients are told may be a proxy's address.
        var properties = new RegistrationProperties("proxy.invalid", 1, !isSecure, Map.of(), timeout, timeout, timeout);
        return new WebServerProbe(new LocalService("shop", properties, environment), timeout);
    }

    @ParameterizedTest(name = "with TLS and client certificates: {0}")
    @ValueSource(booleans = {false, true})
    void tomcatAnswersOnlyWhileItRunsAndHasAFreeThread(boolean isSecure, @TempDir Path directory) throws Exception {
        Tomcat tomcat = new Tomcat();
        tomcat.setSilent(true);
        tomcat.setBaseDir(directory.toString());
        tomcat.setPort(0);
        tomcat.getHost();
        Connector connector = tomcat.getConnector();
        connector.setProperty("address", "127.0.0.1");
        connector.setProperty("maxThreads", "1");
        if (isSecure) requireCertificates(connector, directory);
        CompletableFuture<Void> upstream = new CompletableFuture<>();
        tomcat.start();
        WebServerProbe probe = probe(connector.getLocalPort(), isSecure);
        try {
            await().until(probe::answers);
            connector.getProtocolHandler().getExecutor().execute(upstream::join);
            assertThat(probe.answers()).isFalse();
            upstream.complete(null);
            await().until(probe::answers);
        } finally {
            upstream.complete(null);
            tomcat.stop();
            tomcat.destroy();
            System.clearProperty("catalina.home"); // or the next server would create this directory again
        }
        assertThat(probe.answers()).isFalse();
    }

    private static void requireCertificates(Connector connector, Path directory) throws Exception {
        CertificateAuthority ca = new CertificateAuthority(directory);
        ca.create(Instant.now().plusSeconds(7_200));
        ca.issue("shop", List.of(), Instant.now().plusSeconds(3_600));
        SSLHostConfig host = new SSLHostConfig();
        var certificate = new SSLHostConfigCertificate(host, SSLHostConfigCertificate.Type.UNDEFINED);
        certificate.setCertificateFile(ca.certificate("shop").toString());
        certificate.setCertificateKeyFile(ca.privateKey("shop").toString());
        host.addCertificate(certificate);
        host.setCertificateVerification("required");
        connector.addSslHostConfig(host);
        connector.setProperty("SSLEnabled", "true");
    }

    @Test
    void aServerThatTheProbeHasNeverReachedIsNotReported() throws IOException {
        int port;
        try (ServerSocket closed = new ServerSocket(0)) {
            port = closed.getLocalPort();
        }
        assertThat(probe(port, false).answers()).isTrue();
    }
}
