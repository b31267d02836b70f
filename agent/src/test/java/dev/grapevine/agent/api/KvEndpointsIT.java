package dev.grapevine.agent.api;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.grapevine.Grapevine;
import dev.grapevine.agent.Agent;
import dev.grapevine.agent.Settings;
import dev.grapevine.agent.catalog.BlockingQueryIndex;
import dev.grapevine.agent.catalog.Catalog;
import dev.grapevine.agent.catalog.Writes;
import dev.grapevine.agent.http.ApiServer;
import dev.grapevine.agent.http.AuthFilter;
import dev.grapevine.agent.http.Response;
import dev.grapevine.agent.http.Route;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class KvEndpointsIT {
    @AutoClose
    private final HttpClient client = HttpClient.newHttpClient();

    private HttpResponse<String> send(String address, String method, String path)
            throws IOException, InterruptedException {
        return client.send(
                HttpRequest.newBuilder(URI.create(address + "/v1/kv/" + path))
                        .method(method, BodyPublishers.noBody())
                        .build(),
                BodyHandlers.ofString());
    }

    /** Returns the index of the response. */
    private long send(ApiServer server, String method, String path) throws IOException, InterruptedException {
        HttpResponse<String> response = send(server.address(), method, path);
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        return response.headers().firstValueAsLong(BlockingQuery.INDEX).orElse(0);
    }

    @Test
    void aDeleteMovesTheIndexOfAPrefixWhoseLastAnswerWasEvicted() throws Exception {
        try (Grapevine node = Grapevine.builder("a").start()) {
            Catalog catalog = new Catalog(node, "dc1", false, Duration.ofSeconds(15), new BlockingQueryIndex(null));
            while (!catalog.isReady()) Thread.sleep(10);
            Answers answers = new Answers(catalog.index());
            KvEndpoints kv = new KvEndpoints(catalog, answers, new Writes(node, false));
            List<Route> routes = List.of(
                    Route.route(Route.Methods.GET, "/v1/kv/<key>", kv::get),
                    Route.route(Route.Methods.WRITE, "/v1/kv/<key>", kv::put),
                    Route.route(Route.Methods.DELETE, "/v1/kv/<key>", kv::delete));
            try (ApiServer server = new ApiServer(
                    new InetSocketAddress("127.0.0.1", 0), null, new AuthFilter("", "", Set.of()), routes, 200)) {
                send(server, "PUT", "app/old");
                send(server, "PUT", "app/new");
                long known = send(server, "GET", "app/?recurse");

                for (int id = 0; id < 20_000; id++)
                    answers.get("other", id, 0, () -> new Answers.Rendered(Response.EMPTY));
                send(server, "DELETE", "app/old");

                assertThat(send(server, "GET", "app/?recurse&wait=1s&index=" + known))
                        .isGreaterThan(known);
            }
        }
    }

    @Test
    void aWriteThatDoesNotReachTheDiskIsNotAcknowledged(@TempDir Path parent) throws Exception {
        Path volume = Files.createDirectory(parent.resolve("volume"));
        Path link = Files.createSymbolicLink(parent.resolve("link"), volume);
        Path directory = link.resolve("data");
        Settings settings = Settings.of(
                Map.of(
                        "name",
                        "a",
                        "bind",
                        "127.0.0.1:0",
                        "http.address",
                        "127.0.0.1:0",
                        "dns.address",
                        "127.0.0.1:0",
                        "data-directory",
                        directory.toString()),
                null,
                Map.of());
        try (Agent agent = Agent.start(settings, () -> settings)) {
            String address = String.valueOf(agent.addresses().http());
            for (String key : List.of("old", "tree/a", "tree/b"))
                assertThat(send(address, "PUT", key).statusCode()).isEqualTo(200);

            // A link, so that the agent gets no moment in which it could create the directory again.
            Files.move(
                    Files.createSymbolicLink(parent.resolve("next"), Files.createFile(parent.resolve("file"))),
                    link,
                    ATOMIC_MOVE);
            await().atMost(Duration.ofSeconds(30))
                    .until(() -> send(address, "PUT", "probe").statusCode() != 200);
            List<HttpResponse<String>> responses = List.of(
                    send(address, "PUT", "new"),
                    send(address, "DELETE", "old"),
                    send(address, "DELETE", "tree/?recurse"));
            Files.move(Files.createSymbolicLink(parent.resolve("next"), volume), link, ATOMIC_MOVE);
            await().atMost(Duration.ofSeconds(30))
                    .until(() -> send(address, "PUT", "probe").statusCode() == 200);

            assertThat(responses).allSatisfy(response -> {
                assertThat(response.statusCode()).isEqualTo(500);
                assertThat(response.body()).contains("may have taken effect");
            });
        }
    }
}
