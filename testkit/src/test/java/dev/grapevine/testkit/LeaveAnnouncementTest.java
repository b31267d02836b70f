package dev.grapevine.testkit;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.membership.MembershipEvent.Kind;
import dev.grapevine.membership.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A leave is seen as a leave, also where gossip cannot carry it. */
class LeaveAnnouncementTest {
    private static SimulatedCluster start(int nodes, boolean tls) {
        SimulatedCluster cluster = SimulatedCluster.of(nodes, 1);
        if (tls) cluster.settings(index -> Grapevine.builder("node-" + index).tls(cluster.tls(index)));
        cluster.awaitJoined();
        cluster.runFor(ofSeconds(10));
        return cluster;
    }

    @ParameterizedTest(name = "{0} nodes, {1} of them without UDP, TLS: {2}")
    @CsvSource({"2, 1, false", "8, 1, false", "8, 8, false", "3, 1, true"})
    void udpBreaksJustBeforeTheLeave(int nodes, int broken, boolean tls) {
        try (SimulatedCluster cluster = start(nodes, tls)) {
            String leaver = cluster.node(0).name();
            List<Kind> changes = new ArrayList<>();
            for (int index = 1; index < nodes; index++)
                cluster.node(index).onMember(change -> {
                    if (change.member().name().equals(leaver)) changes.add(change.kind());
                });

            cluster.dropUdp(IntStream.range(0, broken).toArray());
            cluster.node(0).close();
            cluster.runFor(ofSeconds(30));

            assertThat(changes)
                    .doesNotContain(Kind.FAILED)
                    .filteredOn(Kind.LEFT::equals)
                    .hasSize(nodes - 1);
        }
    }

    @ParameterizedTest(name = "{0} nodes, {1} cut off, {2} leave, UDP: {3}, TLS: {4}")
    @CsvSource({"4, 1, 1, true, false", "4, 2, 2, true, false", "3, 1, 1, false, false", "3, 1, 1, true, true"})
    void theLeaveFollowsALongPartitionAtOnce(int nodes, int cutOff, int leavers, boolean hasUdp, boolean tls) {
        try (SimulatedCluster cluster = start(nodes, tls)) {
            List<Grapevine> leaving = List.copyOf(cluster.nodes().subList(0, leavers));
            Fault partition = cluster.partition(IntStream.range(0, cutOff).toArray());
            cluster.runFor(ofMinutes(5));
            assertThat(cluster.node(0).liveMembers()).isEqualTo(cutOff);

            partition.heal();
            if (!hasUdp) cluster.dropUdp(0);
            leaving.forEach(Grapevine::leave);
            cluster.runFor(ofSeconds(30));

            for (int index = leavers; index < nodes; index++)
                for (Grapevine leaver : leaving)
                    assertThat(cluster.node(index)
                                    .member(leaver.name())
                                    .orElseThrow()
                                    .status())
                            .isEqualTo(Status.LEFT);
        }
    }

    @ParameterizedTest(name = "{0} peers are dead, frozen: {1}, TLS: {2}")
    @CsvSource({"0, false, false", "2, false, false", "1, true, true"})
    void deadPeersDoNotProlongTheLeave(int dead, boolean isFrozen, boolean tls) {
        try (SimulatedCluster cluster = start(3, tls)) {
            for (int index = 1; index <= dead; index++) {
                if (isFrozen) cluster.pause(index);
                else cluster.powerOff(index);
            }
            cluster.eventually("they fail", ofMinutes(10), () -> cluster.node(0).liveMembers() == 3 - dead);
            cluster.runFor(ofMinutes(2));

            Duration start = cluster.now();
            cluster.await(cluster.node(0).leave());

            assertThat(cluster.now().minus(start)).isLessThan(ofMillis(700));
        }
    }
}
