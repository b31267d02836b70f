package dev.grapevine.testkit;

import static java.time.Duration.ofDays;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A node cannot tell by its clocks whether it was suspended or its wall clock has stepped. Only the others know. */
class TopicSuspendTest {
    private final List<String> lost = new ArrayList<>();

    private void subscribe(SimulatedCluster cluster) {
        cluster.deploy(node -> node.topic("t", Codec.STRING).onLost(loss -> lost.add(node.name())));
        cluster.awaitJoined();
        cluster.runFor(ofSeconds(5));
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    void aLossIsReportedAfterABriefPartitionThoughTheClockOfTheOnlyHolderHasStepped(SimulatedCluster cluster) {
        subscribe(cluster);
        Fault unnoticed = cluster.partition(2);
        cluster.node(0).topic("t", Codec.STRING).publish("m");
        cluster.runFor(ofSeconds(1).dividedBy(20));
        cluster.crash(0);
        cluster.simulation().setWallOffset(cluster.host(1), ofDays(3).toMillis());
        cluster.runFor(ofSeconds(1).dividedBy(20));
        unnoticed.heal();
        cluster.runFor(ofSeconds(30));

        assertThat(lost).containsOnlyOnce(cluster.node(2).name());
    }

    @ParameterizedTest(name = "reaped: {0}")
    @ValueSource(booleans = {false, true})
    void aNodeThatWasSuspendedUntilTheOthersForgotAMessageDoesNotMakeThemMissIt(boolean isReaped) {
        try (SimulatedCluster cluster = SimulatedCluster.of(3, 1)) {
            cluster.messageHistory(ofMinutes(1));
            cluster.settings(i -> Grapevine.builder("n" + i).reapFailedAfter(ofMinutes(isReaped ? 1 : 60)));
            subscribe(cluster);
            cluster.node(0).topic("t", Codec.STRING).publish("m");
            cluster.runFor(ofSeconds(1));
            cluster.simulation().suspend(cluster.host(0));
            cluster.runFor(ofMinutes(20));
            cluster.simulation().resume(cluster.host(0));
            cluster.runFor(ofMinutes(3));

            assertThat(cluster.node(1).member("n0").orElseThrow().isLive()).isTrue();
            assertThat(lost).doesNotContain("n1", "n2");
        }
    }
}
