package dev.grapevine.agent.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class ApiServerIT {
    private static final Duration LIMIT = Duration.ofSeconds(1);

    private final CompletableFuture<Response> release = new CompletableFuture<>();
    private final AtomicInteger blocked = new AtomicInteger();
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private ApiServer start(ApiServer.Timeouts timeouts) throws IOException {
        List<Route> routes = List.of(
                Route.route(Route.Methods.READ, "/echo/<rest>", request -> Response.text(200, request.pathParam())),
                Route.route(Route.Methods.WRITE, "/upload", request -> Response.json(request.body().length)),
                Route.route(Route.Methods.GET, "/block", request -> {
                    blocked.incrementAndGet();
                    return release.get();
                }));
        return new ApiServer(
                new InetSocketAddress("127.0.0.1", 0), null, new AuthFilter("", "", Set.of()), routes, 0, timeouts);
    }

    private CompletableFuture<HttpResponse<String>> get(ApiServer server, String path) {
        return http.sendAsync(
                HttpRequest.newBuilder(URI.create(server.address() + path)).build(), BodyHandlers.ofString());
    }

    @ParameterizedTest
    @CsvSource({"'', ''", "a//b/, a//b/", "a%2Fb, a/b", "a/../b, a/../b", "a;b, a;b", "a+b, a+b", "a%252Bb, a%2Bb"})
    void aPathParameterIsDecodedOnceAndNotNormalized(String raw, String expected) throws Exception {
        try (ApiServer server = start(ApiServer.Timeouts.DEFAULT)) {
            assertThat(get(server, "/echo/" + raw).get().body()).isEqualTo(expected);
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "GET /echo/ HTTP/1.1\r\nX: ",
                "PUT /upload HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9999\r\n\r\n"
            })
    void aClientThatTricklesItsRequestIsDisconnected(String start) throws Exception {
        try (ApiServer server = start(new ApiServer.Timeouts(LIMIT, Duration.ofMinutes(5)));
                Socket socket =
                        new Socket("127.0.0.1", URI.create(server.address()).getPort())) {
            OutputStream out = socket.getOutputStream();
            out.write(start.getBytes(StandardCharsets.US_ASCII));
            await().atMost(Duration.ofSeconds(20))
                    .untilAsserted(
                            () -> assertThatThrownBy(() -> out.write('x')).isInstanceOf(IOException.class));
        }
    }

    @Test
    void aHeaderCannotTurnAGetIntoAWrite() throws Exception {
        try (ApiServer server = start(ApiServer.Timeouts.DEFAULT)) {
            HttpRequest request = HttpRequest.newBuilder(URI.create(server.address() + "/upload"))
                    .header("X-HTTP-Method-Override", "PUT")
                    .build();
            assertThat(http.send(request, BodyHandlers.discarding()).statusCode())
                    .isEqualTo(405);
        }
    }

    /** Uses more requests than Jetty has platform threads. */
    @Test
    void manyBlockedRequestsOutlastBothTimeouts() throws Exception {
        try (ApiServer server = start(new ApiServer.Timeouts(LIMIT.multipliedBy(3), LIMIT.multipliedBy(3)))) {
            // One by one: on a busy host, sending all at once takes longer than the server waits for a request.
            List<CompletableFuture<HttpResponse<String>>> responses = new ArrayList<>();
            while (responses.size() < 300) {
                responses.add(get(server, "/block"));
                await().atMost(Duration.ofSeconds(30))
                        .pollInterval(Duration.ofMillis(1))
                        .pollInSameThread()
                        .until(() -> blocked.get() >= responses.size());
            }
            await().during(LIMIT.multipliedBy(5)).until(() -> responses.stream().noneMatch(CompletableFuture::isDone));

            release.complete(Response.text(200, "done"));
            for (var response : responses) assertThat(response.get().body()).isEqualTo("done");
            assertThat(blocked).as("no request was retried").hasValue(responses.size());
        }
    }
}
