package dev.grapevine.agent.api;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.Service;
import dev.grapevine.Service.Health;
import dev.grapevine.agent.catalog.BlockingQueryIndex;
import dev.grapevine.agent.catalog.Catalog;
import dev.grapevine.agent.dns.DnsResolver;
import dev.grapevine.agent.dns.DnsSettings;
import dev.grapevine.agent.dns.Lookups;
import dev.grapevine.agent.http.ApiServer;
import dev.grapevine.agent.http.AuthFilter;
import dev.grapevine.agent.http.Response;
import dev.grapevine.agent.http.Route;
import dev.grapevine.membership.Profile;
import dev.grapevine.sim.Latency;
import dev.grapevine.sim.Link;
import dev.grapevine.testkit.Fault;
import dev.grapevine.testkit.GrapevineTest;
import dev.grapevine.testkit.SimulatedCluster;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import tools.jackson.databind.json.JsonMapper;

/** The set-up of docs/how-to/regions.md: the agent's DNS and HTTP on members in simulated regions. */
class RegionsIT {
    // Member i is in region i % 3. The names are not in the order of distance.
    private static final List<String> REGIONS = List.of("Europe", "us", "asia");
    private static final int EUROPE = 0;
    private static final int US = 1;
    private static final int ASIA = 2;
    private static final int FIRST_PORT = 8000;
    private static final Duration SPREAD = Duration.ofSeconds(10);
    private static final Duration OUTAGE = Duration.ofMinutes(1);

    private final BlockingQueue<Runnable> forSimulation = new LinkedBlockingQueue<>();
    private final List<Catalog> catalogs = new ArrayList<>();

    /** Takes round trips in milliseconds. */
    private static void connect(SimulatedCluster cluster, int europeUs, int usAsia, int europeAsia) {
        long[][] delays = {{1, europeUs, europeAsia}, {europeUs, 1, usAsia}, {europeAsia, usAsia, 1}};
        for (long[] row : delays) Arrays.setAll(row, i -> row[i] * 500_000);
        // Not cluster.link: that is a fault, which shrinking would leave out.
        cluster.simulation()
                .network()
                .link(Link.LAN
                        .latency(new Latency.Matrix(delays))
                        .jitter(2_000_000)
                        .loss(0.01));
    }

    private void start(SimulatedCluster cluster) {
        connect(cluster, 80, 180, 300);
        cluster.settings(
                i -> Grapevine.builder("node-" + i).profile(Profile.WAN).tags(Map.of("zone", REGIONS.get(i % 3))));
        catalogs.clear();
        for (Grapevine node : cluster.nodes())
            catalogs.add(new Catalog(node, "dc1", false, Duration.ofSeconds(15), new BlockingQueryIndex(null)));
        for (int region = 0; region < 3; region++) setHealth(cluster, region, Health.PASSING);
        cluster.eventually("all are ready", OUTAGE, () -> catalogs.stream().allMatch(Catalog::isReady));
        cluster.runFor(SPREAD);
    }

    private static int[] membersIn(SimulatedCluster cluster, int region) {
        return IntStream.range(0, cluster.size()).filter(i -> i % 3 == region).toArray();
    }

    private static void setHealth(SimulatedCluster cluster, int region, Health health) {
        for (int i : membersIn(cluster, region))
            cluster.node(i)
                    .services()
                    .register(Service.named("web")
                            .port(FIRST_PORT + region)
                            .with(new Service.Check("http", "HTTP", health, "")));
    }

    @GrapevineTest(nodes = 9, seeds = 1, firstSeed = 5)
    void lookupsFailOverToTheNearestRegionAndBack(SimulatedCluster cluster) throws Exception {
        start(cluster);
        for (int region = 0; region < 3; region++) assertAnswers(region, region);

        setHealth(cluster, EUROPE, Health.CRITICAL);
        cluster.runFor(SPREAD);
        assertAnswers(EUROPE, US);

        Fault outage = cluster.partition(membersIn(cluster, US));
        cluster.runFor(OUTAGE);
        assertAnswers(EUROPE, ASIA);
        assertAnswers(US, US);
        assertThat(catalogs.get(US).majority().isLost()).isTrue();
        assertThat(catalogs.get(EUROPE).majority().isLost()).isFalse();

        outage.heal();
        cluster.runFor(OUTAGE);
        assertAnswers(EUROPE, US);

        setHealth(cluster, EUROPE, Health.PASSING);
        setHealth(cluster, ASIA, Health.CRITICAL);
        cluster.runFor(SPREAD);
        assertAnswers(EUROPE, EUROPE);
        assertAnswers(ASIA, US);
    }

    @GrapevineTest(nodes = 9, seeds = 1)
    void theOrderFollowsTheNetworkAndEqualZonesShareTheLoad(SimulatedCluster cluster) throws Exception {
        start(cluster);
        setHealth(cluster, EUROPE, Health.CRITICAL);
        cluster.runFor(SPREAD);
        BlockingQueryIndex indexes = catalogs.get(EUROPE).index();
        long index = indexes.index("web");

        connect(cluster, 80, 180, 85);
        cluster.runFor(Duration.ofMinutes(5));
        assertAnswers(EUROPE, US, ASIA);
        assertThat(indexes.index("web")).as("wakes blocking queries").isGreaterThan(index);

        connect(cluster, 300, 180, 85);
        cluster.runFor(Duration.ofMinutes(10));
        assertAnswers(EUROPE, ASIA);
    }

    @GrapevineTest(nodes = 9, seeds = 1)
    void writesAndMessagesReachAllRegionsAlsoAfterAnOutage(SimulatedCluster cluster) {
        start(cluster);
        List<String> received = new ArrayList<>();
        for (Grapevine node : cluster.nodes())
            node.onMessage("events", Codec.STRING, message -> received.add(node.name() + " " + message.value()));
        cluster.runFor(SPREAD);
        IntPredicate allHave = count -> received.size() == count * cluster.size()
                && cluster.nodes().stream()
                        .allMatch(node -> config(node).asMap().size() == count);
        for (int i = 1; i <= 30; i++) {
            int count = i;
            writeAndPublish(cluster.node(i % 9), "before-" + i);
            cluster.eventually("all have update " + i, SPREAD, () -> allHave.test(count));
        }
        assertThat(cluster.nodes()).allMatch(node -> node.liveMembers() == cluster.size());

        Fault outage = cluster.partition(membersIn(cluster, ASIA));
        cluster.runFor(OUTAGE.dividedBy(2));
        for (int region = 0; region < 3; region++) writeAndPublish(cluster.node(region), "during-" + region);
        cluster.runFor(OUTAGE.dividedBy(2));
        outage.heal();
        cluster.eventually("all have caught up", OUTAGE, () -> allHave.test(33));
        assertThat(received).doesNotHaveDuplicates();
    }

    @Tag("long")
    @GrapevineTest(nodes = 90, seeds = 1)
    void ninetyMembersFailOver(SimulatedCluster cluster) throws Exception {
        lookupsFailOverToTheNearestRegionAndBack(cluster);
    }

    @Tag("long")
    @GrapevineTest(nodes = 90, seeds = 1)
    void ninetyMembersShareData(SimulatedCluster cluster) {
        writesAndMessagesReachAllRegionsAlsoAfterAnOutage(cluster);
    }

    private static void writeAndPublish(Grapevine node, String text) {
        config(node).put(text, text).join();
        node.topic("events", Codec.STRING).publish(text).join();
    }

    private static LwwMap<String> config(Grapevine node) {
        return node.state().lwwMap("config", Codec.STRING);
    }

    private void assertAnswers(int region, Integer... expected) throws Exception {
        for (int i = region; i < catalogs.size(); i += 3)
            assertThat(Lookups.ports(new DnsResolver(catalogs.get(i), new DnsSettings(0, false, true)), "web"))
                    .as("DNS of node-%d", i)
                    .map(port -> port - FIRST_PORT)
                    .containsOnly(expected);
        assertThat(JsonMapper.shared().readTree(get(catalogs.get(region))).findValues("Port"))
                .as("HTTP")
                .map(port -> port.asInt() - FIRST_PORT)
                .containsOnly(expected);
    }

    /** Requests the service's health. The endpoint runs on this thread, since no other may use a simulated node. */
    private String get(Catalog catalog) throws Exception {
        CatalogEndpoints endpoints = new CatalogEndpoints(catalog, new Answers(catalog.index()), true);
        Route route = Route.route(Route.Methods.READ, "/v1/health/service/<name>", request -> {
            FutureTask<Response> task = new FutureTask<>(() -> endpoints.serviceHealth(request));
            forSimulation.add(task);
            return task.get();
        });
        try (ApiServer server = new ApiServer(
                        new InetSocketAddress("127.0.0.1", 0),
                        null,
                        new AuthFilter("", "", Set.of()),
                        List.of(route),
                        200);
                HttpClient client = HttpClient.newHttpClient()) {
            var response = client.sendAsync(
                    HttpRequest.newBuilder(URI.create(server.address() + "/v1/health/service/web"))
                            .build(),
                    BodyHandlers.ofString());
            Objects.requireNonNull(forSimulation.poll(1, TimeUnit.MINUTES)).run();
            return response.get().body();
        }
    }
}
