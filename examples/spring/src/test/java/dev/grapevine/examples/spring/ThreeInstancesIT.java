package dev.grapevine.examples.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.BufferedReader;
import java.io.IOException;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs three instances as separate processes that join through one seed. */
@Timeout(180)
class ThreeInstancesIT {
    private static final Pattern PORT = Pattern.compile("Tomcat started on port (\\d+)");

    private final HttpClient http = HttpClient.newHttpClient();
    private final List<Process> processes = new ArrayList<>();

    @Test
    void instancesShareFlagsAndStayReadyWhenOneDies() throws Exception {
        String seed = "127.0.0.1:" + freePort();
        int first = start("one", seed, "");
        int second = start("two", "127.0.0.1:0", seed);
        assertThat(put(first, "/flags/dark-mode", "on")).isEqualTo(200);
        awaitResponse(second, "/flags/dark-mode", "on"::equals);

        int third = start("three", "127.0.0.1:0", seed);
        awaitResponse(third, "/actuator/health/readiness", body -> body.contains("\"UP\""));
        assertThat(get(third, "/flags/dark-mode").body())
                .as("once ready, it has what the others have")
                .isEqualTo("on");
        awaitResponse(first, "/instances", body -> body.contains(":" + third));
        awaitResponse(first, "/actuator/grapevine", body -> body.split("\"alive\"", -1).length == 4);

        processes.get(1).destroyForcibly();
        awaitResponse(first, "/actuator/grapevine/two", body -> body.contains("\"failed\""));
        assertThat(get(first, "/actuator/health/readiness").statusCode()).isEqualTo(200);
        assertThat(get(first, "/actuator/health/liveness").statusCode()).isEqualTo(200);
        assertThat(get(first, "/actuator/metrics/grapevine.members").body()).contains("status");

        processes.get(2).destroy(); // SIGTERM
        awaitResponse(first, "/actuator/grapevine/three", body -> body.contains("\"left\""));
    }

    @AfterEach
    void killAll() {
        processes.forEach(Process::destroyForcibly);
    }

    /** Starts an instance and returns the port of its web server. */
    private int start(String name, String bind, String seeds) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                FlagsApplication.class.getName(),
                "--server.port=0",
                "--grapevine.name=" + name);
        builder.environment().put("GRAPEVINE_BIND", bind);
        builder.environment().put("GRAPEVINE_SEEDS", seeds);
        Process process = builder.redirectErrorStream(true).start();
        processes.add(process);
        BufferedReader output = process.inputReader();
        StringBuilder log = new StringBuilder();
        for (String line = output.readLine(); line != null; line = output.readLine()) {
            log.append(line).append('\n');
            Matcher port = PORT.matcher(line);
            if (port.find()) {
                Thread.ofVirtual().start(() -> drain(output));
                return Integer.parseInt(port.group(1));
            }
        }
        throw new AssertionError(name + " did not start:\n" + log);
    }

    /** Drains the output, so that the process never blocks on a full pipe. */
    private static void drain(BufferedReader output) {
        try {
            while (output.readLine() != null) {}
        } catch (IOException closed) {
            // the process has exited
        }
    }

    private static int freePort() throws IOException {
        try (ServerSocket socket = new ServerSocket(0)) {
            return socket.getLocalPort();
        }
    }

    /** Polls a path until it returns 200 and a matching body. */
    private void awaitResponse(int port, String path, Predicate<String> expected) {
        await(path)
                .atMost(Duration.ofMinutes(1))
                .until(
                        () -> get(port, path),
                        response -> response.statusCode() == 200 && expected.test(response.body()));
    }

    private HttpResponse<String> get(int port, String path) throws Exception {
        return http.send(HttpRequest.newBuilder(uri(port, path)).build(), BodyHandlers.ofString());
    }

    private int put(int port, String path, String body) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(uri(port, path))
                .header("Content-Type", "text/plain")
                .PUT(BodyPublishers.ofString(body))
                .build();
        return http.send(request, BodyHandlers.discarding()).statusCode();
    }

    private static URI uri(int port, String path) {
        return URI.create("http://127.0.0.1:" + port + path);
    }
}
