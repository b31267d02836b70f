package dev.grapevine.agent.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsExchange;
import com.sun.net.httpserver.HttpsServer;
import dev.grapevine.Service.Health;
import dev.grapevine.agent.http.Json;
import io.grpc.InsecureServerCredentials;
import io.grpc.Server;
import io.grpc.ServerCredentials;
import io.grpc.TlsServerCredentials;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.services.HealthStatusManager;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.net.ssl.ExtendedSSLSession;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The checks against real servers. Those with TLS have a certificate for {@code db.example} that the JDK trusts. */
class ProbesIT {
    private static final String LONG_NAME = "x".repeat(200);
    private static final InetSocketAddress ANY_PORT = new InetSocketAddress("127.0.0.1", 0);
    private static Server plain;
    private static Server secure;
    private static HttpsServer https;

    @BeforeAll
    static void startServers(@TempDir Path directory) throws Exception {
        Path store = directory.resolve("keys.p12");
        List<String> keytool = new ArrayList<>(
                List.of(System.getProperty("java.home") + "/bin/keytool", "-keystore", store.toString()));
        keytool.addAll(
                List.of("-genkeypair -keyalg EC -dname CN=db -ext SAN=dns:db.example -storepass secret".split(" ")));
        assertThat(new ProcessBuilder(keytool).start().waitFor()).isZero();
        KeyStore keys = KeyStore.getInstance(store.toFile(), "secret".toCharArray());
        KeyManagerFactory own = KeyManagerFactory.getInstance("SunX509");
        own.init(keys, "secret".toCharArray());
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(own.getKeyManagers(), null, null);
        System.setProperty("javax.net.ssl.trustStore", store.toString());
        System.setProperty("javax.net.ssl.trustStorePassword", "secret");

        plain = grpcServer(InsecureServerCredentials.create());
        secure = grpcServer(TlsServerCredentials.newBuilder()
                .keyManager(own.getKeyManagers())
                .build());
        https = HttpsServer.create(ANY_PORT, 0);
        https.setHttpsConfigurator(new HttpsConfigurator(context));
        https.createContext("/", exchange -> {
            ExtendedSSLSession session = (ExtendedSSLSession) ((HttpsExchange) exchange).getSSLSession();
            exchange.sendResponseHeaders(session.getRequestedServerNames().isEmpty() ? 204 : 200, -1);
            exchange.close();
        });
        https.start();
    }

    private static Server grpcServer(ServerCredentials credentials) throws IOException {
        HealthStatusManager health = new HealthStatusManager();
        health.setStatus("down", ServingStatus.NOT_SERVING);
        health.setStatus("starting", ServingStatus.UNKNOWN);
        health.setStatus(LONG_NAME, ServingStatus.SERVING);
        return NettyServerBuilder.forAddress(ANY_PORT, credentials)
                .addService(health.getHealthService())
                .build()
                .start();
    }

    @AfterAll
    static void stopServers() {
        System.clearProperty("javax.net.ssl.trustStore");
        System.clearProperty("javax.net.ssl.trustStorePassword");
        plain.shutdownNow();
        secure.shutdownNow();
        https.stop(0);
    }

    private static CheckResult run(String type, String target, String... options) throws InterruptedException {
        Map<String, Object> fields = new HashMap<>(Map.of(type, target, "Timeout", "30s"));
        for (String option : options) if (!option.isEmpty()) fields.put(option.split("=")[0], option.split("=")[1]);
        return Probes.run(Json.convertStrictly(fields, CheckSpec.class));
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            GRPC,   PLAIN,          '',                                           PASSING,  gRPC SERVING
            GRPC,   PLAIN/LONG,     '',                                           PASSING,  gRPC SERVING
            GRPC,   PLAIN/down,     '',                                           CRITICAL, gRPC NOT_SERVING
            GRPC,   PLAIN/starting, '',                                           CRITICAL, gRPC UNKNOWN
            GRPC,   PLAIN/other,    '',                                           CRITICAL, gRPC status 5
            GRPC,   127.0.0.1:1,    '',                                           CRITICAL, cannot connect
            GRPC,   SECURE,         '',                                           CRITICAL, check failed
            GRPC,   SECURE,         grpc_use_tls=true,                            CRITICAL, TLS failed
            GRPC,   SECURE,         grpc_use_tls=true tls_skip_verify=true,       PASSING,  gRPC SERVING
            GRPC,   SECURE,         GRPCUseTLS=true TLSServerName=db.example,     PASSING,  gRPC SERVING
            GRPC,   SECURE,         GRPCUseTLS=true TLSServerName=other.example,  CRITICAL, TLS failed
            H2PING, PLAIN,          h2ping_use_tls=false,                         PASSING,  HTTP/2 ping
            H2PING, SECURE,         tls_server_name=db.example,                   PASSING,  HTTP/2 ping
            H2PING, PLAIN,          '',                                           CRITICAL, ''
            TCP,    WEB,            tcp_use_tls=true,                             CRITICAL, TLS failed
            TCP,    WEB,            tcp_use_tls=true tls_skip_verify=true,        PASSING,  connected
            TCP,    WEB,            TCPUseTLS=true TLSServerName=db.example,      PASSING,  connected
            HTTP,   https://WEB/,   '',                                           CRITICAL, TLS failed
            HTTP,   https://WEB/,   TLSServerName=db.example,                     PASSING,  HTTP 200
            HTTP,   https://WEB/,   TLSServerName=other.example,                  CRITICAL, TLS failed
            HTTP,   https://WEB/a b?c|%, TLSSkipVerify=true,                      PASSING,  HTTP 204
            """)
    void reportsWhatTheServerSays(String type, String target, String options, Health health, String output)
            throws Exception {
        CheckResult result = run(
                type,
                target.replace("PLAIN", "127.0.0.1:" + plain.getPort())
                        .replace("SECURE", "127.0.0.1:" + secure.getPort())
                        .replace("WEB", "127.0.0.1:" + https.getAddress().getPort())
                        .replace("LONG", LONG_NAME),
                options.split(" "));
        assertThat(result.health()).as(result.output()).isEqualTo(health);
        assertThat(result.output()).startsWith(output);
    }

    @ParameterizedTest
    @CsvSource({"GRPC,''", "H2PING,h2ping_use_tls=false", "TCP,tcp_use_tls=true"})
    void aSilentServerTimesOut(String type, String option) throws Exception {
        try (ServerSocket silent = new ServerSocket(0, 1, ANY_PORT.getAddress())) {
            assertThat(run(type, "127.0.0.1:" + silent.getLocalPort(), option, "Timeout=200ms"))
                    .isEqualTo(new CheckResult(Health.CRITICAL, "timed out after 200 ms"));
        }
    }

    /** Opening a file blocks while another process has a lease on it, as it does on a lost mount. */
    @Test
    @EnabledOnOs(OS.LINUX)
    void aTrustStoreThatHangsFailsTheCheckInTimeAndHoldsOneThread(@TempDir Path directory) throws Exception {
        String usual = System.getProperty("javax.net.ssl.trustStore");
        Path store = Files.copy(Path.of(usual), directory.resolve("leased.p12"));
        String script =
                "$| = 1; $SIG{IO} = 'IGNORE'; open F, '+<', $ARGV[0]; fcntl F, 1024, 1 or die; print 'x'; <STDIN>";
        Process holder = new ProcessBuilder("perl", "-e", script, store.toString()).start();
        String url = "https://127.0.0.1:" + https.getAddress().getPort();
        try {
            assumeTrue(holder.getInputStream().read() == 'x', "this file system has no leases");
            System.setProperty("javax.net.ssl.trustStore", store.toString());
            for (int i = 0; i < 2; i++)
                assertThat(run("HTTP", url, "Timeout=100ms").output()).isEqualTo("timed out after 100 ms");
            assertThat(Thread.getAllStackTraces().values())
                    .filteredOn(stack -> Arrays.toString(stack).contains("Tls.context"))
                    .hasSize(1);
            assertThat(run("HTTP", "http://127.0.0.1:1").output()).startsWith("cannot connect");
        } finally {
            System.setProperty("javax.net.ssl.trustStore", usual);
            holder.destroy();
        }
        assertThat(run("HTTP", url, "TLSServerName=db.example").health()).isEqualTo(Health.PASSING);
    }

    @Test
    void udpFailsOnlyIfThePortIsClosed() throws Exception {
        String address;
        try (DatagramSocket silent = new DatagramSocket(ANY_PORT)) {
            address = "127.0.0.1:" + silent.getLocalPort();
            assertThat(run("UDP", address, "Timeout=300ms").health()).isEqualTo(Health.PASSING);
        }
        assertThat(run("UDP", address)).isEqualTo(new CheckResult(Health.CRITICAL, "port unreachable"));
    }

    @ParameterizedTest
    @CsvSource({"127.0.0.1", "::1"})
    void localhostStandsForBothLoopbackAddresses(String address) throws Exception {
        HttpServer server;
        try {
            server = HttpServer.create(new InetSocketAddress(address, 0), 0);
        } catch (SocketException e) {
            server = abort("this host has no " + address);
        }
        server.createContext(
                "/",
                exchange -> exchange.sendResponseHeaders(
                        exchange.getRequestHeaders().getFirst("Host").startsWith("localhost:") ? 200 : 400, -1));
        server.start();
        try {
            for (String host : List.of("localhost:", ":")) {
                String authority = host + server.getAddress().getPort();
                assertThat(run("TCP", authority).health()).isEqualTo(Health.PASSING);
                assertThat(run("HTTP", "http://" + authority).output()).isEqualTo("HTTP 200");
            }
        } finally {
            server.stop(0);
        }
    }
}
