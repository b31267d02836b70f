package dev.grapevine.examples;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Ring;
import dev.grapevine.RingOptions;
import dev.grapevine.testkit.GrapevineTest;
import dev.grapevine.testkit.SimulatedCluster;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;

class FenceTest {
    private static int awaitOwner(SimulatedCluster cluster, List<Ring> rings, int except) {
        cluster.eventually(
                "the key has an owner",
                Duration.ofSeconds(6),
                () -> IntStream.range(0, 3)
                        .anyMatch(i -> i != except && rings.get(i).owns("report")));
        return IntStream.range(0, 3)
                .filter(i -> rings.get(i).owns("report"))
                .findFirst()
                .orElseThrow();
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void theDatabaseRejectsAnOwnerThatPausedBetweenItsCheckAndItsWrite(SimulatedCluster cluster) throws SQLException {
        try (Connection database = DriverManager.getConnection("jdbc:h2:mem:");
                Statement setup = database.createStatement()) {
            setup.execute("CREATE TABLE fences (name VARCHAR(255) PRIMARY KEY, token BIGINT NOT NULL)");
            setup.execute("INSERT INTO fences VALUES ('report', 0)");
            List<Ring> rings = cluster.nodes().stream()
                    .map(node -> node.ring("jobs", RingOptions.exclusive(3)))
                    .toList();
            int first = awaitOwner(cluster, rings, -1);
            long stale = rings.get(first).fencingToken("report").orElseThrow();
            assertThat(Fence.enter(database, "report", stale)).isTrue();

            cluster.pause(first);
            long current = rings.get(awaitOwner(cluster, rings, first))
                    .fencingToken("report")
                    .orElseThrow();
            assertThat(Fence.enter(database, "report", current)).isTrue();

            assertThat(Fence.enter(database, "report", stale)).isFalse();
            assertThat(Fence.enter(database, "report", current)).isTrue();
        }
    }
}
