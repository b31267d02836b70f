package dev.grapevine.examples.dynamo.demo;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** A node in a process of its own, on ports that the system chooses, and an HTTP client for it. */
public final class NodeProcess implements AutoCloseable {
    private static final Pattern READY = Pattern.compile("serves (\\S+) and gossips on \\S+:(\\d+)\\R");
    private static final HttpClient HTTP = HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .proxy(HttpClient.Builder.NO_PROXY)
            .build();
    private static final JsonMapper JSON = new JsonMapper();

    /** An HTTP response. */
    public record Reply(int status, JsonNode body) {}

    private final Process process;
    private final Path log;

    /** Starts a node, with its data and its log in this directory. */
    public NodeProcess(String name, Path directory, String... options) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx256m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "--enable-native-access=ALL-UNNAMED",
                "-cp",
                System.getProperty("java.class.path"),
                "dev.grapevine.examples.dynamo.Main",
                "--name=" + name,
                "--data=" + directory.resolve(name),
                "--http=0",
                "--bind=127.0.0.1:0"));
        command.addAll(List.of(options));
        log = directory.resolve(name + ".log");
        process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
    }

    long pid() {
        return process.pid();
    }

    String url() throws IOException, InterruptedException {
        return awaitReady().group(1);
    }

    int gossipPort() throws IOException, InterruptedException {
        return Integer.parseInt(awaitReady().group(2));
    }

    private Matcher awaitReady() throws IOException, InterruptedException {
        for (long start = System.nanoTime(); ; Thread.sleep(50)) {
            boolean mayStart = process.isAlive() && System.nanoTime() - start < TimeUnit.MINUTES.toNanos(2);
            String output = new String(Files.readAllBytes(log), UTF_8);
            Matcher ready = READY.matcher(output);
            if (ready.find()) return ready;
            if (!mayStart)
                throw new IOException(
                        output.isBlank() ? "a node was stopped while it started" : "a node did not start:\n" + output);
        }
    }

    /** Sends a GET, once the node has started. */
    public Reply get(String path) throws IOException, InterruptedException {
        return send(request(path));
    }

    /** Sends a PUT, once the node has started. */
    public Reply put(String path, String value, @Nullable String context) throws IOException, InterruptedException {
        HttpRequest.Builder request = request(path).PUT(HttpRequest.BodyPublishers.ofString(value));
        return send(context == null ? request : request.header("X-Context", context));
    }

    private HttpRequest.Builder request(String path) throws IOException, InterruptedException {
        return HttpRequest.newBuilder(URI.create(url() + path)).timeout(Duration.ofMinutes(1));
    }

    private static Reply send(HttpRequest.Builder request) throws IOException, InterruptedException {
        HttpResponse<String> response = HTTP.send(request.build(), HttpResponse.BodyHandlers.ofString());
        return new Reply(response.statusCode(), JSON.readTree(response.body()));
    }

    /** Kills the process, like {@code kill -9}. */
    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
