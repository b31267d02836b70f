package dev.grapevine.testkit;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Grapevine;
import dev.grapevine.NodeHealth;
import dev.grapevine.Ring;
import dev.grapevine.SeedProvider;
import dev.grapevine.membership.Status;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class SeedProviderTest {
    /** A table in which nodes register themselves. */
    private static final class Registry implements SeedProvider {
        private final Set<String> rows = new LinkedHashSet<>();
        private boolean isDown;
        private int polls;

        @Override
        public List<String> seeds(Context node) throws IOException {
            polls++;
            if (isDown) throw new IOException("connection refused");
            rows.add(node.address().toString());
            return List.copyOf(rows);
        }

        @Override
        public void deregister(Context node) {
            rows.remove(node.address().toString());
        }
    }

    private final Registry registry = new Registry();

    @Test
    void nodesThatStartTogetherJoinAndDeregisterWhenTheyClose() {
        try (SimulatedCluster cluster = SimulatedCluster.of(5, 1)) {
            cluster.seedProvider(registry);
            for (Grapevine node : cluster.nodes()) cluster.await(node.initialSync(ofSeconds(5)));
            cluster.awaitJoined();

            cluster.node(0).close();
            cluster.crash(1);
            cluster.runFor(ofMinutes(1));

            assertThat(registry.rows)
                    .hasSize(4)
                    .doesNotContain(cluster.node(0).address().toString());
        }
    }

    @Test
    void aNodeWhosePeersWereReplacedDuringAPartitionStillSaysThatItIsIsolated() {
        try (SimulatedCluster cluster = SimulatedCluster.of(2, 1)) {
            cluster.seedProvider(registry);
            cluster.awaitJoined();
            cluster.runFor(ofSeconds(30));
            Grapevine alone = cluster.node(0);
            cluster.partition(0);
            cluster.node(1).close();
            Grapevine successor = cluster.add();
            cluster.runFor(ofMinutes(10));
            assertThat(alone.members()).noneMatch(member -> member.status() == Status.FAILED);
            assertThat(alone.health().has(NodeHealth.Kind.ISOLATED)).isTrue();

            successor.close();
            cluster.eventually(
                    "it is the whole cluster",
                    ofMinutes(1),
                    () -> alone.health().isCurrent());
        }
    }

    @Test
    void aLoneNodeIsNotReadyAndOwnsNothingUntilItsProviderAnswers() {
        try (SimulatedCluster cluster = SimulatedCluster.of(1, 2)) {
            registry.isDown = true;
            cluster.seedProvider(registry);
            Grapevine node = cluster.node(0);
            Ring ring = node.ring("jobs");
            CompletableFuture<Void> ready = node.initialSync(ofMinutes(5));

            cluster.always("it waits", ofMinutes(1), () -> !ready.isDone() && !ring.owns("key"));
            assertThat(node.health()
                            .reason(NodeHealth.Kind.NOT_JOINED)
                            .orElseThrow()
                            .message())
                    .contains("connection refused");
            assertThatThrownBy(() -> cluster.await(node.initialSync(ofSeconds(1))))
                    .hasMessageContaining("connection refused");

            registry.isDown = false;
            cluster.eventually("it is the first", ofSeconds(19), () -> ready.isDone() && ring.owns("key"));
            assertThat(ready).isCompleted();
        }
    }

    @Test
    void theColdStartTimeoutBeginsWithTheFirstAnswer() {
        try (SimulatedCluster cluster = SimulatedCluster.of(1, 3)) {
            registry.rows.add("10.9.9.9:7946");
            registry.isDown = true;
            cluster.seedProvider(registry);
            CompletableFuture<Void> ready = cluster.node(0).initialSync(ofMinutes(5));
            cluster.runFor(ofMinutes(1));

            registry.isDown = false;

            cluster.always("it waits for the listed seed", ofSeconds(20), () -> !ready.isDone());
            cluster.eventually("it gives up", ofSeconds(11), ready::isDone);
        }
    }

    @Test
    void aRunningNodeWaitsNeitherForANewSeedNorForAFailedProvider() {
        try (SimulatedCluster cluster = SimulatedCluster.of(1, 4)) {
            cluster.seedProvider(registry);
            Grapevine node = cluster.node(0);
            Ring ring = node.ring("jobs");
            cluster.eventually("it owns the keys", ofSeconds(10), () -> ring.owns("key"));

            registry.rows.add("10.9.9.9:7946");
            cluster.always(
                    "it keeps them",
                    ofSeconds(30),
                    () -> ring.owns("key") && node.health().isCurrent());
            registry.isDown = true;
            cluster.always(
                    "it keeps them",
                    ofSeconds(30),
                    () -> ring.owns("key") && node.health().isCurrent());
        }
    }

    @Test
    void islandsMergeOnceTheListNamesBothAlsoWithPartialViews() {
        for (boolean isPartial : List.of(false, true))
            try (SimulatedCluster cluster = SimulatedCluster.of(4, 5)) {
                if (isPartial)
                    cluster.settings(i -> Grapevine.builder("node-" + i).partialView());
                boolean[] isSplit = {true};
                cluster.seedProvider(node -> IntStream.range(0, 4)
                        .filter(i -> !isSplit[0] || i % 2 == node.name().charAt(5) % 2)
                        .mapToObj(i -> "host-" + cluster.host(i).index())
                        .toList());
                cluster.runFor(ofMinutes(2));
                assertThat(cluster.nodes()).allMatch(node -> node.liveMembers() == 2);

                isSplit[0] = false;

                cluster.eventually(
                        "they merge",
                        ofSeconds(isPartial ? 90 : 12),
                        () -> cluster.nodes().stream().allMatch(node -> node.liveMembers() > 2));
            }
    }

    @Test
    void trafficDoesNotGrowWithTheListAndEndsWhenSeedsVanish() {
        try (SimulatedCluster cluster = SimulatedCluster.of(1, 6)) {
            List<String> listed = new ArrayList<>();
            for (int i = 0; i < 1_000; i++) listed.add("10.9." + i / 250 + "." + (1 + i % 250) + ":7946");
            cluster.seedProvider(node -> listed);
            cluster.runFor(ofMinutes(1));
            assertThat(packets(cluster)).isBetween(8L, 500L);

            listed.clear();
            cluster.runFor(ofSeconds(20));
            long before = packets(cluster);
            cluster.runFor(ofMinutes(5));

            assertThat(packets(cluster)).isEqualTo(before);
        }
    }

    private static long packets(SimulatedCluster cluster) {
        return cluster.host(0).traffic().datagramsSent();
    }

    @Test
    @Tag("slow")
    void aLargerClusterPollsNoMoreOften() {
        try (SimulatedCluster cluster = SimulatedCluster.of(120, 7)) {
            cluster.seedProvider(registry);
            cluster.awaitJoined();
            cluster.runFor(ofSeconds(15));
            registry.polls = 0;

            cluster.runFor(ofMinutes(1));

            assertThat(registry.polls).isBetween(4 * 60, 4 * 90);
        }
    }

    @Test
    void aMalformedEntryDoesNotHideTheOthers() {
        try (SimulatedCluster cluster = SimulatedCluster.of(2, 8)) {
            registry.rows.add("no such:seed");
            cluster.seedProvider(registry);
            cluster.awaitJoined();
        }
    }
}
