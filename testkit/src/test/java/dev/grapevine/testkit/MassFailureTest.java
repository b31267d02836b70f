package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.membership.MembershipEvent.Kind;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.Observer;
import dev.grapevine.stack.NodeMachine;
import dev.grapevine.swim.Message;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** No running member is declared failed by one that could reach it throughout, and the lists converge in a minute. */
class MassFailureTest {
    private final List<MemberChanged> falseFailures = new ArrayList<>();

    private static int indexOf(String name) {
        return Integer.parseInt(name.substring("node-".length()));
    }

    private SimulatedCluster start(int size, BiPredicate<Integer, Integer> reaches) {
        SimulatedCluster cluster = SimulatedCluster.of(size, 1);
        cluster.awaitJoined();
        cluster.deploy(node -> node.onMember(change -> {
            if (change.kind() == Kind.FAILED
                    && reaches.test(
                            indexOf(node.name()), indexOf(change.member().name()))) falseFailures.add(change);
        }));
        cluster.runFor(Duration.ofSeconds(5));
        return cluster;
    }

    private void assertConverges(SimulatedCluster cluster) {
        cluster.runFor(Duration.ofMinutes(1));
        assertThat(cluster.node(0).liveMembers()).isEqualTo(cluster.size());
        for (int i = 1; i < cluster.size(); i++)
            assertThat(cluster.node(i).members()).isEqualTo(cluster.node(0).members());
        assertThat(falseFailures).isEmpty();
    }

    @Test
    void aTenthRestartsAtOnce() {
        try (SimulatedCluster cluster = start(40, (observer, member) -> true)) {
            for (int i = 0; i < cluster.size(); i += 10) cluster.restart(i);
            assertConverges(cluster);
        }
    }

    /** Self-preservation ends 5 s after the last suspicion, long before their timeouts. */
    @Test
    void aLongSuspicionTimeoutAlsoHoldsInAMassFailure() {
        try (SimulatedCluster cluster = SimulatedCluster.of(20, 1)) {
            cluster.settings(i -> Grapevine.builder("node-" + i).suspicionTimeout(Duration.ofMinutes(1)));
            cluster.awaitJoined();
            for (int i = 10; i < 20; i++) cluster.powerOff(i);

            cluster.always(
                    "none is declared failed",
                    Duration.ofMinutes(1),
                    () -> cluster.node(0).liveMembers() == 20);
            cluster.eventually(
                    "all ten are", Duration.ofMinutes(8), () -> cluster.node(0).liveMembers() == 10);
        }
    }

    // The short partition ends while failure declarations are still being gossiped, and its minority sees a mass
    // failure.
    @ParameterizedTest
    @CsvSource({"60, 9", "30, 600"})
    @Tag("slow")
    void aThirdIsPartitionedAndReturns(int size, int seconds) {
        try (SimulatedCluster cluster = start(size, (observer, member) -> (observer % 3 == 0) == (member % 3 == 0))) {
            Fault partition = cluster.partition(
                    IntStream.range(0, cluster.size() / 3).map(i -> 3 * i).toArray());
            cluster.runFor(Duration.ofSeconds(seconds));
            partition.heal();
            assertConverges(cluster);
        }
    }

    @Test
    @Tag("slow")
    void failedMembersAreProbedFromTheStartAndThenRarely() {
        try (SimulatedCluster cluster = start(40, (observer, member) -> false)) {
            Address crashed = cluster.node(39).address();
            cluster.crash(39);
            cluster.runFor(Duration.ofSeconds(3));
            int[] probes = {0};
            cluster.simulation().onEvent(new Observer() {
                @Override
                public void performing(long atNanos, Host host, Effect effect) {
                    if (effect instanceof Effect.SendDatagram sent
                            && sent.to().equals(crashed)
                            && host.machine() instanceof NodeMachine node)
                        node.peek(sent.packet().duplicate(), message -> {
                            if (message instanceof Message.Ping) probes[0]++;
                        });
                }
            });
            cluster.runFor(Duration.ofSeconds(6));
            assertThat(probes[0]).as("twice a second").isBetween(6, 24);
            cluster.runFor(Duration.ofSeconds(51));
            probes[0] = 0;
            cluster.runFor(Duration.ofMinutes(1));
            assertThat(probes[0]).as("every 3 to 6 s").isBetween(7, 28);
        }
    }

    @Test
    void simulatedNodesShareWhatTheyKnowOfAFailure() {
        try (SimulatedCluster cluster = start(4, (observer, member) -> false)) {
            cluster.crash(3);
            cluster.runFor(Duration.ofSeconds(30));
            assertThat(cluster.node(0).member("node-3").orElseThrow())
                    .matches(member -> !member.isLive())
                    .isSameAs(cluster.node(1).member("node-3").orElseThrow());
        }
    }
}
