package dev.grapevine.agent.health;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.grapevine.Service.Health;
import dev.grapevine.agent.http.Json;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HttpCheckIT {
    private final HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);

    HttpCheckIT() throws IOException {
        server.createContext("/", HttpCheckIT::echo);
        server.createContext("/seen", HttpCheckIT::echoCredentials);
        server.start();
    }

    @AfterEach
    void stop() {
        server.stop(0);
    }

    /** Responds with the status in the path, and with the query as the Location. */
    private static void echo(HttpExchange exchange) throws IOException {
        try (exchange) {
            String text = exchange.getRequestMethod() + " "
                    + exchange.getRequestHeaders().getFirst("Secret") + " "
                    + new String(exchange.getRequestBody().readAllBytes(), UTF_8);
            String location = exchange.getRequestURI().getQuery();
            if (location != null) exchange.getResponseHeaders().set("Location", location);
            exchange.sendResponseHeaders(
                    Integer.parseInt(exchange.getRequestURI().getPath().substring(1)), 0);
            exchange.getResponseBody().write(text.getBytes(UTF_8));
        }
    }

    private static void echoCredentials(HttpExchange exchange) throws IOException {
        try (exchange) {
            String text = exchange.getRequestURI().getRawPath() + " "
                    + exchange.getRequestHeaders().get("Authorization");
            exchange.sendResponseHeaders(200, 0);
            exchange.getResponseBody().write(text.getBytes(UTF_8));
        }
    }

    private CheckResult run(String method, String path) throws Exception {
        return run(
                "http://127.0.0.1:PORT" + path,
                Map.of("Method", method, "Body", "b", "Header", Map.of("Secret", List.of("s"))));
    }

    private CheckResult run(String address, Map<String, Object> extraFields) throws Exception {
        Map<String, Object> fields = new HashMap<>(extraFields);
        fields.put("Timeout", "1m");
        fields.put("HTTP", address.replace("PORT", "" + server.getAddress().getPort()));
        return new HttpCheck(Json.convertStrictly(fields, CheckSpec.class)).run();
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            GET,  /200,                            PASSING,  HTTP 200 GET s
            PUT,  /429,                            WARNING,  HTTP 429 PUT s b
            POST, /503,                            CRITICAL, HTTP 503 POST s b
            POST, /302?/200,                       PASSING,  HTTP 200 GET s
            POST, /307?/200,                       PASSING,  HTTP 200 POST s b
            GET,  /302?http://localhost:PORT/200,  PASSING,  HTTP 200 GET null
            GET,  /302?/302?/302?/302?/302?/302?/, CRITICAL, HTTP 302 GET s
            """)
    void theFinalResponseDecides(String method, String path, Health health, String output) throws Exception {
        assertThat(run(method, path)).isEqualTo(new CheckResult(health, output));
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            http://127.0.0.1:PORT/seen/grün,                           /seen/gr%C3%BCn null
            http://u:p+%40@127.0.0.1:PORT/seen,                        /seen [Basic dTpwK0A=]
            http://u:p@127.0.0.1:PORT/302?/seen,                       /seen [Basic dTpw]
            http://u:p@127.0.0.1:PORT/302?http://localhost:PORT/seen,  /seen null
            """)
    void sendsThePathAndCredentialsOfTheUrl(String address, String expected) throws Exception {
        assertThat(run(address, Map.of()).output()).isEqualTo("HTTP 200 " + expected);
    }

    @Test
    void anAuthorizationHeaderOverridesTheUrlsCredentials() throws Exception {
        Map<String, Object> header = Map.of("Header", Map.of("authorization", List.of("Bearer t")));
        assertThat(run("http://u:p@127.0.0.1:PORT/seen", header).output()).isEqualTo("HTTP 200 /seen [Bearer t]");
    }

    @Test
    void aRedirectIsCriticalIfTheCheckForbidsIt() throws Exception {
        assertThat(run("http://127.0.0.1:PORT/302?/200", Map.of("DisableRedirects", true)))
                .isEqualTo(new CheckResult(Health.CRITICAL, "HTTP 302 GET null"));
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            HTTP, http://127.0.0.1:1/,    1m,  cannot connect: Connection refused
            HTTP, http://127.0.0.1:PORT/, 1ms, timed out after 1 ms
            TCP,  127.0.0.1:1,            1m,  cannot connect: Connection refused
            TCP,  127.0.0.1:http,         1m,  invalid port
            """)
    void describesFailures(String kind, String address, String timeout, String output) throws Exception {
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            Map<String, Object> check =
                    Map.of(kind, address.replace("PORT", "" + silent.getLocalPort()), "Timeout", timeout);
            Registration service = Json.convertStrictly(Map.of("Name", "web", "Check", check), Registration.class);
            assertThat(Probes.run(service.allChecks().getFirst())).isEqualTo(new CheckResult(Health.CRITICAL, output));
        }
    }

    @Test
    void doesNotFollowARedirectToAFile() {
        assertThatIOException()
                .isThrownBy(() -> run("GET", "/302?file://localhost/etc/passwd"))
                .withMessageContaining("is not a URL");
    }
}
