package dev.grapevine.agent.api;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.agent.catalog.BlockingQueryIndex;
import dev.grapevine.agent.catalog.Catalog;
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
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class KvEndpointsIT {
    @AutoClose
    private final HttpClient client = HttpClient.newHttpClient();

    /** Returns the index of the response. */
    private long send(ApiServer server, String method, String path) throws IOException, InterruptedException {
        HttpResponse<String> response = client.send(
                HttpRequest.newBuilder(URI.create(server.address() + "/v1/kv/" + path))
                        .method(method, BodyPublishers.noBody())
                        .build(),
                BodyHandlers.ofString());
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        return response.headers().firstValueAsLong(BlockingQuery.INDEX).orElse(0);
    }

    @Test
    void aDeleteMovesTheIndexOfAPrefixWhoseLastAnswerWasEvicted() throws Exception {
        try (Grapevine node = Grapevine.builder("a").start()) {
            Catalog catalog = new Catalog(node, "dc1", false, Duration.ofSeconds(15), new BlockingQueryIndex(null));
            while (!catalog.isReady()) Thread.sleep(10);
            Answers answers = new Answers(catalog.index());
            KvEndpoints kv = new KvEndpoints(catalog, answers);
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
}
