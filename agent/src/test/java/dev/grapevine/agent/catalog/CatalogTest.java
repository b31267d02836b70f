package dev.grapevine.agent.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.Service;
import dev.grapevine.testkit.Fault;
import dev.grapevine.testkit.SimulatedCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class CatalogTest {
    @Test
    void theEndOfAServiceThatIsOlderThanTheCatalogWakesTheWatchersOfTheList() {
        try (SimulatedCluster cluster = SimulatedCluster.of(1, 1)) {
            Grapevine node = cluster.node(0);
            node.services().register(Service.named("web"));
            cluster.runFor(Duration.ofSeconds(1));
            Catalog catalog = new Catalog(node, "dc1", false, Duration.ofSeconds(15), new BlockingQueryIndex(null));
            cluster.runFor(Duration.ofSeconds(1));
            assertThat(catalog.serviceNames()).containsExactly("web");
            long known = catalog.index().index(Catalog.SERVICES);

            node.services().deregister("web");
            cluster.runFor(Duration.ofSeconds(1));

            assertThat(catalog.serviceNames()).isEmpty();
            assertThat(catalog.index().index(Catalog.SERVICES)).isGreaterThan(known);
        }
    }

    /** A node fails while the agent is cut off from it and its peers, so the agent never sees it alive. */
    @Test
    void aMemberThatIsFirstHeardOfAsFailedWakesTheWatchersOfAllThatListsIt() {
        try (SimulatedCluster cluster = SimulatedCluster.of(3, 1)) {
            cluster.awaitJoined();
            Grapevine agent = cluster.node(2);
            Catalog catalog = new Catalog(agent, "dc1", false, Duration.ofSeconds(15), new BlockingQueryIndex(null));
            Fault cut = cluster.partition(2);
            Grapevine late = cluster.add();
            late.services().register(Service.named("web"));
            cluster.runFor(Duration.ofSeconds(10));
            cluster.crash(3);
            cluster.runFor(Duration.ofSeconds(60));
            List<String> told = new ArrayList<>();
            catalog.onHost(told::add);
            List<String> resources = List.of(Catalog.hostResource(late.name()), Catalog.serviceResource("web"));
            Map<String, Long> known =
                    resources.stream().collect(Collectors.toMap(name -> name, catalog.index()::index));
            assertThat(catalog.host(late.name())).isEmpty();

            cut.heal();
            cluster.eventually(
                    "the agent lists the failed node",
                    Duration.ofMinutes(2),
                    () -> !catalog.instances("web").isEmpty());
            cluster.runFor(Duration.ofSeconds(1));

            assertThat(catalog.host(late.name()).orElseThrow().isLive()).isFalse();
            assertThat(told).contains(late.name());
            known.forEach((name, index) ->
                    assertThat(catalog.index().index(name)).as(name).isGreaterThan(index));
        }
    }
}
