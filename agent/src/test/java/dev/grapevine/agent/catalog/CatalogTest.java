package dev.grapevine.agent.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.Service;
import dev.grapevine.testkit.SimulatedCluster;
import java.time.Duration;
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
}
