package dev.grapevine.examples;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Grapevine;
import dev.grapevine.GrapevineException;
import dev.grapevine.seeds.JdbcBackingStore;
import dev.grapevine.testkit.Deployment;
import dev.grapevine.testkit.GrapevineTest;
import dev.grapevine.testkit.SimulatedCluster;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.h2.jdbcx.JdbcDataSource;

class StoredFeatureFlagsIT {
    @GrapevineTest(nodes = 3, seeds = 2)
    void aSavedFlagSurvivesACrashOfAllInstancesAndIsReadWithoutTheDatabase(SimulatedCluster cluster)
            throws SQLException {
        JdbcDataSource database = new JdbcDataSource();
        database.setURL("jdbc:h2:mem:" + UUID.randomUUID());
        Connection keepsItOpen = database.getConnection();
        try (keepsItOpen) {
            cluster.settings(i -> Grapevine.builder("shop-" + i).backingStore(JdbcBackingStore.of(database), "flags"));
            Deployment<FeatureFlags> flags = cluster.deploy(FeatureFlags::new);
            cluster.node(0).initialSync().join();

            flags.on(cluster.node(0)).setAndSave("new-checkout", true).join();
            for (int i = 0; i < cluster.size(); i++) cluster.crash(i);
            for (int i = 0; i < cluster.size(); i++) cluster.start(i);
            for (Grapevine node : cluster.nodes()) node.initialSync().join();
            assertThat(cluster.nodes()).allMatch(node -> flags.on(node).isOn("new-checkout"));

            keepsItOpen.createStatement().execute("shutdown");
            database.setURL("jdbc:h2:mem:gone;IFEXISTS=TRUE");
            CompletableFuture<Void> saved = flags.on(cluster.node(1)).setAndSave("new-checkout", false);
            cluster.eventually(
                    "all have switched it off",
                    ofSeconds(5),
                    () -> cluster.nodes().stream()
                            .noneMatch(node -> flags.on(node).isOn("new-checkout")));
            assertThatThrownBy(saved::join).hasCauseInstanceOf(GrapevineException.class);
        }
    }
}
