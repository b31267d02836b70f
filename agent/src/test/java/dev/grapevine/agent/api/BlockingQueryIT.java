package dev.grapevine.agent.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.Service;
import dev.grapevine.agent.catalog.BlockingQueryIndex;
import dev.grapevine.agent.catalog.Catalog;
import dev.grapevine.agent.catalog.Writes;
import dev.grapevine.agent.http.ApiServer;
import dev.grapevine.agent.http.AuthFilter;
import dev.grapevine.agent.http.Route;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class BlockingQueryIT {
    private static final Duration MAX_AGE = Duration.ofSeconds(3);

    @AutoClose
    private final HttpClient client = HttpClient.newHttpClient();

    private static Catalog catalogOf(Grapevine node) {
        return new Catalog(node, "dc1", false, Duration.ofSeconds(15), new BlockingQueryIndex(null));
    }

    private static ApiServer serve(Route route) throws IOException {
        return new ApiServer(
                new InetSocketAddress("127.0.0.1", 0), null, new AuthFilter("", "", Set.of()), List.of(route), 200);
    }

    private HttpResponse<String> get(String uri) throws IOException, InterruptedException {
        return client.send(
                HttpRequest.newBuilder(URI.create(uri))
                        .timeout(Duration.ofSeconds(20))
                        .build(),
                BodyHandlers.ofString());
    }

    /** Repeats a query as a blocking one, whose wait is longer than the test. */
    private HttpResponse<String> next(HttpResponse<String> known) throws IOException, InterruptedException {
        return get(known.uri() + "?index="
                + known.headers().firstValue(BlockingQuery.INDEX).orElseThrow());
    }

    /** Another agent writes and deletes a key while the listener is far behind. It gets no event, but a client has read the key. */
    @Test
    void aWaiterLearnsOfTheEndOfAKeyThatCameAndWentWithoutAnEvent() throws Exception {
        try (ExecutorService listeners = Executors.newSingleThreadExecutor();
                Grapevine a = Grapevine.builder("a").executor(listeners).start();
                Grapevine b = Grapevine.builder("b").start()) {
            b.join(a.member("a").orElseThrow().address().toString()).join();
            Catalog catalog = catalogOf(a);
            await().atMost(Duration.ofSeconds(30)).until(catalog::isReady);
            KvEndpoints kv = new KvEndpoints(catalog, new Answers(catalog.index(), MAX_AGE), new Writes(a, false));
            Set<String> seen = a.state().lwwMap("kv", Codec.BYTES).keys();
            LwwMap<byte[]> remote = b.state().lwwMap("kv", Codec.BYTES);
            Map<String, byte[]> burst = new HashMap<>();
            for (int i = 0; i < 1_100; i++) burst.put("burst/" + i, new byte[0]);
            CompletableFuture<Void> resumed = new CompletableFuture<>();
            try (ApiServer server = serve(Route.route(Route.Methods.GET, "/v1/kv/<key>", kv::get))) {
                listeners.execute(resumed::join);
                remote.putAll(burst).join();
                await().atMost(Duration.ofSeconds(30)).until(() -> seen.size() == burst.size());
                remote.put("flag", new byte[0]).join();
                await().atMost(Duration.ofSeconds(30)).until(() -> seen.contains("flag"));
                HttpResponse<String> known = get(server.address() + "/v1/kv/flag");
                assertThat(known.statusCode()).isEqualTo(200);
                remote.remove("flag").join();
                await().atMost(Duration.ofSeconds(30)).until(() -> !seen.contains("flag"));
                resumed.complete(null);

                assertThat(next(known).statusCode()).isEqualTo(404);
            } finally {
                resumed.complete(null);
            }
        }
    }

    @Test
    void aWaiterForTheMembersLearnsOfTheirServices() throws Exception {
        try (Grapevine a = Grapevine.builder("a").start();
                ApiServer server = serve(Route.route(
                        Route.Methods.GET, "/v1/members", new GrapevineEndpoints(catalogOf(a), "shop")::members))) {
            HttpResponse<String> known = get(server.address() + "/v1/members");

            a.services().register(Service.named("web")).join();

            assertThat(next(known).body()).contains("web");
        }
    }

    @Test
    void aWaiterLearnsOfAFailedNode() throws Exception {
        try (Grapevine a = Grapevine.builder("a")
                        .probeInterval(Duration.ofMillis(100))
                        .start();
                Grapevine b = Grapevine.builder("b").start()) {
            b.join(a.address().toString()).join();
            Catalog catalog = catalogOf(a);
            await().atMost(Duration.ofSeconds(30)).until(() -> catalog.isReady() && a.liveMembers() == 2);
            CatalogEndpoints endpoints = new CatalogEndpoints(catalog, new Answers(catalog.index()), false);
            try (ApiServer server =
                    serve(Route.route(Route.Methods.GET, "/v1/health/state/<state>", endpoints::checksInState))) {
                HttpResponse<String> known = get(server.address() + "/v1/health/state/critical");
                assertThat(known.body()).doesNotContain("serfHealth");

                b.kill();

                assertThat(next(known).body()).contains("\"Node\":\"b\"", "serfHealth");
            }
        }
    }
}
