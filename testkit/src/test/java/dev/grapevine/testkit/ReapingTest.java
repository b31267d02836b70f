package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.core.Limit;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent.Kind;
import dev.grapevine.membership.Status;
import dev.grapevine.transport.TransportMode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class ReapingTest {
    private static final Duration REAP_AFTER = Duration.ofMinutes(10);

    @GrapevineTest(nodes = 3, seeds = 3)
    void aFailedMemberIsReapedWithItsStateAfterTheShortestSettingInTheCluster(SimulatedCluster cluster) {
        cluster.settings(index ->
                Grapevine.builder("node-" + index).reapFailedAfter(index == 0 ? REAP_AFTER : Duration.ofDays(1)));
        cluster.awaitJoined();
        cluster.node(2)
                .state()
                .nodeState(Codec.STRING)
                .put("role", "db")
                .join()
                .replicatedToAll()
                .join();
        List<Kind> changes = new ArrayList<>();
        cluster.node(1).onMember(change -> changes.add(change.kind()));

        cluster.crash(2);
        cluster.runFor(REAP_AFTER.minusSeconds(1));
        for (Grapevine node : cluster.up()) {
            assertThat(node.member("node-2"))
                    .hasValueSatisfying(member -> assertThat(member.isLive()).isFalse());
            assertThat(node.state().nodeState(Codec.STRING).get("node-2", "role"))
                    .contains("db");
        }

        cluster.runFor(Duration.ofMinutes(2));
        for (Grapevine node : cluster.up()) {
            assertThat(node.member("node-2").map(Member::status)).contains(Status.LEFT);
            assertThat(node.state().nodeState(Codec.STRING).asMap("node-2")).isEmpty();
        }

        cluster.eventually("the entry is dropped", Duration.ofDays(2), () -> changes.contains(Kind.REAPED));
        assertThat(cluster.node(1).member("node-2")).isEmpty();
        assertThat(changes).endsWith(Kind.FAILED, Kind.LEFT, Kind.REAPED);
    }

    /** With a deploy every day, no node runs for the three days of the default. */
    @GrapevineTest(nodes = 3, seeds = 2)
    void aFailedMemberIsReapedInTimeAlthoughNoNodeRunsForThatLong(SimulatedCluster cluster) {
        cluster.settings(index -> Grapevine.builder("node-" + index).reapFailedAfter(REAP_AFTER));
        cluster.awaitJoined();
        cluster.crash(2);
        Duration due = cluster.now().plus(REAP_AFTER);
        for (int deploys = 0; deploys < 3; deploys++) {
            cluster.runFor(REAP_AFTER.dividedBy(4));
            for (int index = 0; index < 2; index++) {
                cluster.restart(index);
                cluster.runFor(Duration.ofSeconds(15));
            }
        }

        cluster.runFor(due.minus(cluster.now()));
        for (Grapevine node : cluster.up()) assertThat(failed(node)).containsExactly("node-2");
        cluster.runFor(Duration.ofMinutes(1)); // for the detection of the failure
        for (Grapevine node : cluster.up())
            assertThat(node.member("node-2").map(Member::status)).contains(Status.LEFT);
    }

    /** Beyond their limit, members list different failed members, and nobody can take the node state of all of them. */
    @Test
    void aNewcomerDoesNotWaitForTheNodeStateOfFailedMembersThatItDoesNotList() {
        try (SimulatedCluster cluster = SimulatedCluster.of(6, 1)) {
            cluster.shrinkLimits(Map.of(Limit.FAILED_MEMBERS, 2));
            cluster.awaitJoined();
            for (Grapevine node : cluster.nodes())
                node.state().nodeState(Codec.STRING).put("role", "db");
            cluster.runFor(Duration.ofSeconds(5));
            // A member that joins later does not know which of these failed first.
            cluster.crash(3);
            cluster.runFor(Duration.ofSeconds(30));
            cluster.crash(2);
            cluster.runFor(Duration.ofSeconds(30));
            Grapevine later = cluster.add();
            later.initialSync().join();
            cluster.crash(4);
            cluster.runFor(Duration.ofSeconds(30));
            assertThat(failed(cluster.node(0))).containsExactly("node-2", "node-4");
            assertThat(failed(later)).containsExactly("node-3", "node-4");

            for (int newcomers = 0; newcomers < 3; newcomers++)
                cluster.add().initialSync().join();
        }
    }

    private static List<String> failed(Grapevine node) {
        return node.members().stream()
                .filter(member -> !member.isLive())
                .map(Member::name)
                .sorted()
                .toList();
    }

    /** Over TCP a join comes on a stream of its own, on which nobody used to tell the joiner that it had been reaped. */
    @ParameterizedTest
    @EnumSource(TransportMode.class)
    void twoSidesThatHaveReapedEachOtherMerge(TransportMode mode) {
        try (SimulatedCluster cluster = SimulatedCluster.of(4, 1)) {
            cluster.settings(
                    index -> Grapevine.builder("node-" + index).transport(mode).reapFailedAfter(Duration.ofMinutes(1)));
            cluster.awaitJoined();
            Fault partition = cluster.partitionInHalves();
            cluster.runFor(Duration.ofMinutes(12));
            assertThat(cluster.nodes())
                    .allSatisfy(node -> assertThat(node.members()).hasSize(2));

            partition.heal();

            cluster.eventually(
                    "all know each other",
                    Duration.ofMinutes(2),
                    () -> cluster.nodes().stream().allMatch(node -> node.liveMembers() == 4));
        }
    }
}
