package dev.grapevine.cli.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.awaitility.Awaitility.await;

import dev.grapevine.core.GossipMode;
import dev.grapevine.sim.epidemic.LinkReliability;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(300)
class LiveClusterIT {
    private static LiveCluster start(int nodes, int fanout, GossipMode exchange, int roundMillis) throws IOException {
        LiveCluster cluster =
                new LiveCluster(new GossipOptions(nodes, fanout, exchange, Duration.ofMillis(roundMillis)), 0, 1);
        cluster.join();
        return cluster;
    }

    private static LiveCluster.View until(LiveCluster cluster, Predicate<LiveCluster.View> condition) {
        return await().pollInterval(Duration.ofMillis(20))
                .atMost(Duration.ofMinutes(1))
                .until(() -> cluster.view("", 0), condition);
    }

    private static RumorTrace.View rumor(LiveCluster.View view) {
        return Objects.requireNonNull(view.rumor());
    }

    private static List<Integer> informed(LiveCluster.View view) {
        return IntStream.range(0, view.nodes().size())
                .filter(node -> rumor(view).informedAt().get(node) != null)
                .boxed()
                .toList();
    }

    @Test
    void aCutStopsTheRumorAndMakesWritesConcurrentUntilItHeals() throws IOException {
        try (LiveCluster cluster = start(6, 1, GossipMode.PUSH_PULL, 20)) {
            cluster.setCut(true);
            cluster.write(0, List.of("milk"));
            cluster.write(5, List.of("eggs"));
            cluster.startRumor(1);

            LiveCluster.View cut = until(
                    cluster,
                    view -> informed(view).size() >= 3
                            && view.cart().stream()
                                            .mapToInt(version -> version.nodes().size())
                                            .sum()
                                    == 6);
            assertThat(informed(cut)).containsExactly(0, 1, 2);
            assertThat(rumor(cut).notes()).containsExactly("cut");
            assertThat(rumor(cut).payloads()).isGreaterThanOrEqualTo(2);
            assertThat(cut.cart())
                    .extracting(version -> version.siblings() + " " + version.vector() + " at " + version.nodes())
                    .containsExactly("[milk] {0=1} at [0, 1, 2]", "[eggs] {5=1} at [3, 4, 5]");

            cluster.setCut(false);
            LiveCluster.View healed = until(
                    cluster,
                    view -> rumor(view).lastRound() != null && view.cart().size() == 1);
            assertThat(healed.cart().getFirst().siblings()).containsExactly("eggs", "milk");

            cluster.write(0, List.of());
            assertThat(until(
                                    cluster,
                                    view -> view.cart().size() == 1
                                            && view.cart().getFirst().siblings().size() == 1)
                            .cart()
                            .getFirst()
                            .vector())
                    .isEqualTo(Map.of(0, 2L, 5, 1L));
        }
    }

    @Test
    @Tag("long")
    void theOthersDetectAKilledNodeAndTheRumorDoesNotWaitForIt() throws IOException {
        try (LiveCluster cluster = start(6, 1, GossipMode.PUSH, 20)) {
            cluster.kill(4);
            cluster.startRumor(0);

            LiveCluster.View seen = until(
                    cluster,
                    view -> rumor(view).lastRound() != null
                            && view.nodes().get(4).failedAt() == 5);
            assertThat(informed(seen)).containsExactly(0, 1, 2, 3, 5);
            assertThat(seen.nodes().get(4).evidence()).contains("suspicion timed out");
        }
    }

    /** The bound is four standard errors of the mean, by the model's own deviation. */
    @ParameterizedTest(name = "{0} with a fanout of {1} and a loss of {2}")
    @CsvSource({"PUSH, 1, 0", "PULL, 1, 0", "PUSH_PULL, 1, 0", "PUSH, 3, 0", "PUSH_PULL, 1, 0.3"})
    @Tag("long")
    void realNodesTakeAsManyRoundsAsTheTheoryBesideThem(GossipMode exchange, int fanout, double loss)
            throws IOException {
        int nodes = 40;
        int rumors = 16;
        try (LiveCluster cluster = start(nodes, fanout, exchange, 300)) {
            cluster.setLoss(loss);
            double total = 0;
            for (int origin = 0; origin < rumors; origin++) {
                cluster.startRumor(origin);
                RumorTrace.View trace = rumor(until(cluster, view -> rumor(view).lastRound() != null));
                total += Objects.requireNonNull(trace.lastRound());
                assertThat(trace.payloads()).isEqualTo(nodes - 1);
            }
            var theory = cluster.options
                    .theory(nodes, nodes, LinkReliability.withLoss(loss))
                    .rounds();
            assertThat(total / rumors).isCloseTo(theory.mean(), within(4 * theory.sd() / Math.sqrt(rumors)));
        }
    }
}
