package dev.grapevine.examples.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs a storefront and two order services as separate processes that join through one seed. */
@Timeout(180)
class ThreeInstancesIT {
    private static final Pattern PORT = Pattern.compile("Tomcat started on port (\\d+) ");
    private static final Duration WAIT = Duration.ofMinutes(1);

    private final HttpClient http = HttpClient.newHttpClient();
    private final List<Process> processes = new ArrayList<>();

    @TempDir
    Path logs;

    @Test
    void theServicesWorkTogetherAndStayReadyWhenOneDies() throws Exception {
        String seed = "127.0.0.1:" + freePort();
        start("storefront", "front", seed, "");
        start("orders", "two", "127.0.0.1:0", seed);
        int front = portOf("front");
        int second = portOf("two");
        await().atMost(WAIT)
                .until(() -> send("PUT", front, "/prices/tea/400", "").statusCode() == 200);
        assertThat(send("PUT", front, "/discount", "{\"percent\": 25}").statusCode())
                .isEqualTo(200);
        awaitResponse(second, "/prices/tea", "300"::equals);
        assertThat(get(front, "/prices/coffee").statusCode()).isEqualTo(404);

        start("orders", "three", "127.0.0.1:0", seed);
        int third = portOf("three");
        awaitResponse(third, "/actuator/health/readiness", body -> body.contains("\"UP\""));
        assertThat(get(third, "/prices/tea").body())
                .as("once ready, it has what the others have")
                .isEqualTo("300");
        awaitResponse(front, "/actuator/grapevine", body -> body.split("\"alive\"", -1).length == 4);

        assertThat(send("PUT", second, "/prices/tea/800", "").statusCode()).isEqualTo(200);
        awaitResponse(third, "/prices/tea", "600"::equals); // it had cached the old price

        Stream<String> feed = http.send(
                        HttpRequest.newBuilder(uri(front, "/shipments")).build(), BodyHandlers.ofLines())
                .body();
        await("both take and ship orders").atMost(WAIT).untilAsserted(() -> {
            send("POST", front, "/orders/tea", "");
            assertThat(get(second, "/orders").body()).contains("\"takenBy\":\"two\"", "\"takenBy\":\"three\"");
            assertThat(logs.resolve("front"))
                    .content()
                    .contains("two has shipped the tea", "three has shipped the tea");
        });
        send("POST", front, "/orders/tea", "");
        try (feed) {
            assertThat(feed.filter(line -> line.startsWith("data:")).findFirst().orElseThrow())
                    .contains("\"product\":\"tea\"");
        }
        assertThat(traceIds("front", "two has shipped"))
                .as("the listener continues the publisher's trace")
                .isNotEmpty()
                .isSubsetOf(traceIds("two", "shipping order"));

        await().atMost(WAIT)
                .until(() -> send("POST", second, "/restock/tea", "").statusCode() == 200);
        await().atMost(WAIT).until(() -> send("POST", third, "/coupons/ann", "").statusCode() == 429);
        assertThat(send("POST", second, "/coupons/ann", "").statusCode())
                .as("the limit is shared")
                .isNotEqualTo(200);

        for (String report : List.of("health", "rings?key=a", "topics", "services/orders", "members/two"))
            awaitResponse(front, "/actuator/grapevine/" + report, body -> body.contains("\"three\""));
        assertThat(get(front, "/actuator/grapevine/state?limit=1").body()).contains("\"lww-map\"");
        assertThat(get(front, "/actuator/grapevine/state/prices").statusCode())
                .as("entries are hidden")
                .isEqualTo(400);
        assertThat(get(front, "/actuator/grapevine/rings/none").statusCode()).isEqualTo(404);

        processes.get(1).destroyForcibly();
        awaitResponse(front, "/actuator/grapevine/two", body -> body.contains("\"status\":\"failed\""));
        await().atMost(WAIT).untilAsserted(() -> {
            for (int i = 0; i < 4; i++)
                assertThat(send("POST", front, "/orders/tea", "").body()).contains("\"takenBy\":\"three\"");
        });
        awaitResponse(front, "/orders", body -> !body.contains("\"shippedBy\":null"));
        assertThat(get(front, "/actuator/health/readiness").statusCode()).isEqualTo(200);
        assertThat(get(front, "/actuator/health/liveness").statusCode()).isEqualTo(200);
        assertThat(get(front, "/actuator/metrics/grapevine.members").body()).contains("status");

        processes.get(2).destroy(); // SIGTERM
        awaitResponse(front, "/actuator/grapevine/three", body -> body.contains("\"left\""));
    }

    @AfterEach
    void killAll() {
        processes.forEach(Process::destroyForcibly);
    }

    private void start(String service, String name, String bind, String seeds) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "@../../.mvn/c1.options",
                "-cp",
                System.getProperty("java.class.path"),
                Shop.class.getName(),
                service,
                "--server.port=0",
                "--grapevine.coordination.startup-timeout=0", // the first order service has no majority
                "--grapevine.name=" + name);
        builder.environment().put("GRAPEVINE_BIND", bind);
        builder.environment().put("GRAPEVINE_SEEDS", seeds);
        processes.add(builder.redirectErrorStream(true)
                .redirectOutput(logs.resolve(name).toFile())
                .start());
    }

    /** Waits for an instance's web server. */
    private int portOf(String name) throws IOException {
        await().atMost(WAIT.multipliedBy(2))
                .untilAsserted(() -> assertThat(logs.resolve(name)).content().containsPattern(PORT));
        Matcher port = PORT.matcher(Files.readString(logs.resolve(name)));
        return Integer.parseInt(port.results().findFirst().orElseThrow().group(1));
    }

    /** Returns the trace ids of an instance's log lines with this text. */
    private List<String> traceIds(String name, String text) throws IOException {
        return Pattern.compile("\\[(\\p{XDigit}{32})-.*" + text)
                .matcher(Files.readString(logs.resolve(name)))
                .results()
                .map(line -> line.group(1))
                .toList();
    }

    private static int freePort() throws IOException {
        try (ServerSocket socket = new ServerSocket(0)) {
            return socket.getLocalPort();
        }
    }

    /** Polls a path until it returns 200 and a matching body. */
    private void awaitResponse(int port, String path, Predicate<String> expected) {
        await(path)
                .atMost(WAIT)
                .until(
                        () -> get(port, path),
                        response -> response.statusCode() == 200 && expected.test(response.body()));
    }

    private HttpResponse<String> get(int port, String path) throws Exception {
        return http.send(HttpRequest.newBuilder(uri(port, path)).build(), BodyHandlers.ofString());
    }

    private HttpResponse<String> send(String method, int port, String path, String body) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(uri(port, path))
                .header("Content-Type", "application/json")
                .method(method, BodyPublishers.ofString(body))
                .build();
        return http.send(request, BodyHandlers.ofString());
    }

    private static URI uri(int port, String path) {
        return URI.create("http://127.0.0.1:" + port + path);
    }
}
