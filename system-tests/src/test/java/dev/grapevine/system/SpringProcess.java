package dev.grapevine.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;

/** A running application of a {@link SpringBuild}. */
record SpringProcess(ChildProcess process, int port) implements AutoCloseable {
    /**
     * A request of the load-balanced client.
     *
     * @param port where it went; 0 if the client knew no instance
     * @param outcome {@code ok}, or the exception
     */
    record Request(long epochMillis, int port, String outcome) {
        boolean isLost() {
            return !outcome.equals("ok");
        }
    }

    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private static final Pattern REQUEST = Pattern.compile("^request (\\d+) (\\d+) (.*)\n", Pattern.MULTILINE);

    SpringProcess awaitReady() {
        await().atMost(Duration.ofMinutes(5))
                .until(() -> process.output().contains("\nready\n")
                        || !process.handle().isAlive());
        process.awaitOutput("^ready$");
        return this;
    }

    /** Returns the body of the response. */
    String send(String method, String path) throws IOException, InterruptedException {
        return exchange(method, path).body();
    }

    HttpResponse<String> exchange(String method, String path) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
                .method(method, HttpRequest.BodyPublishers.noBody())
                .build();
        return HTTP.send(request, HttpResponse.BodyHandlers.ofString());
    }

    /** Returns the finished requests that this client began at that time or later. */
    List<Request> requestsSince(long epochMillis) {
        return REQUEST.matcher(process.output())
                .results()
                .map(line -> new Request(Long.parseLong(line.group(1)), Integer.parseInt(line.group(2)), line.group(3)))
                .filter(request -> request.epochMillis() >= epochMillis)
                .toList();
    }

    /** Waits until this client has sent a successful request to each of the instances. */
    void awaitRequestsTo(List<SpringProcess> instances) {
        long start = System.currentTimeMillis();
        await().atMost(Duration.ofMinutes(3))
                .pollInterval(Duration.ofMillis(500))
                .untilAsserted(() -> assertThat(requestsSince(start).stream()
                                .filter(request -> !request.isLost())
                                .map(Request::port)
                                .distinct())
                        .containsAll(instances.stream().map(SpringProcess::port).toList()));
    }

    /** Sends SIGTERM and waits for the exit. */
    void stopGracefully() throws InterruptedException {
        process.handle().destroy();
        process.awaitExit(Duration.ofMinutes(2));
    }

    /** Sends SIGKILL. */
    @Override
    public void close() {
        process.close();
    }
}
