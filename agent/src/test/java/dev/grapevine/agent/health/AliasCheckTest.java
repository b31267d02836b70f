package dev.grapevine.agent.health;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.Service;
import dev.grapevine.Service.Check;
import dev.grapevine.Service.Health;
import dev.grapevine.agent.catalog.BlockingQueryIndex;
import dev.grapevine.agent.catalog.Catalog;
import dev.grapevine.agent.http.Json;
import dev.grapevine.testkit.GrapevineTest;
import dev.grapevine.testkit.SimulatedCluster;
import java.time.Duration;
import java.util.List;
import java.util.Map;

class AliasCheckTest {
    private static CheckDefinition aliasOf(String service) {
        return CheckDefinition.of(
                Json.convertStrictly(Map.of("Name", "alias-" + service, "AliasService", service), CheckSpec.class),
                false);
    }

    /** Both start as critical. If each waited for the other, all services of the node would stay critical. */
    @GrapevineTest(nodes = 1, seeds = 1)
    void twoAliasesThatAreChecksOfTheNodeDoNotKeepEachOtherCritical(SimulatedCluster cluster) {
        Grapevine node = cluster.node(0);
        Catalog catalog = new Catalog(node, "dc1", false, Duration.ofSeconds(15), new BlockingQueryIndex(null));
        CheckDefinition web = aliasOf("web");
        CheckDefinition db = aliasOf("db");
        cluster.await(node.services().register(Service.named("web")));
        cluster.await(node.services().register(Service.named("db")));
        cluster.await(node.services()
                .setNodeChecks(List.of(web.toCheck(Health.CRITICAL, ""), db.toCheck(Health.CRITICAL, ""))));

        assertThat(AliasCheck.run(web, catalog).health()).isEqualTo(Health.PASSING);
        assertThat(AliasCheck.run(db, catalog).health()).isEqualTo(Health.PASSING);

        cluster.await(node.services().setNodeChecks(List.of(new Check("disk", "disk", Health.CRITICAL, "full"))));
        assertThat(AliasCheck.run(web, catalog).health()).isEqualTo(Health.CRITICAL);
    }
}
