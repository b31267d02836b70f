package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.Service;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.management.Paging;
import dev.grapevine.runtime.ExtensionHost;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Which failed members operators are shown as history. */
class ReplacedMembersTest {
    private static final Duration A_WHILE = Duration.ofSeconds(30);

    private final List<String> names = new ArrayList<>(List.of("orders-a", "orders-b", "orders-c"));
    private final SimulatedCluster cluster = SimulatedCluster.of(3, 1);

    @BeforeEach
    void start() {
        cluster.settings(index -> Grapevine.builder(names.get(index)));
        cluster.awaitJoined();
        cluster.runFor(A_WHILE);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private Grapevine add(String name, String... services) {
        names.add(name);
        Grapevine node = cluster.add();
        for (String service : services) node.services().register(Service.named(service));
        cluster.runFor(A_WHILE);
        return node;
    }

    private void kill(int index) {
        cluster.powerOff(index);
        cluster.runFor(A_WHILE);
    }

    private static List<String> failedAt(Grapevine node) {
        return ExtensionHost.of(node)
                .management("test")
                .ask(new ManagementRequest.Members("failed", Paging.FIRST))
                .members()
                .stream()
                .map(member -> member.name() + (member.successor().isEmpty() ? "" : " -> " + member.successor()))
                .toList();
    }

    @Test
    void allMembersNameTheSameSuccessorEvenThoseThatCameLater() {
        kill(2);
        assertThat(failedAt(cluster.node(0))).containsExactly("orders-c");

        add("orders-d");
        add("agent");

        for (Grapevine node : cluster.up()) {
            assertThat(failedAt(node)).as(node.name()).containsExactly("orders-c -> orders-d");
            assertThat(ExtensionHost.of(node)
                            .management("test")
                            .ask(new ManagementRequest.Health(true))
                            .unreachable())
                    .isEmpty();
        }
    }

    @Test
    void oneNewMemberReplacesOneAndMayBeReplacedInTurn() {
        kill(1);
        kill(2);
        add("orders-d");
        assertThat(failedAt(cluster.node(0))).containsExactly("orders-b -> orders-d", "orders-c");

        kill(3);
        add("orders-e");
        add("orders-f");
        assertThat(failedAt(cluster.node(0)))
                .containsExactly("orders-b -> orders-d", "orders-c -> orders-e", "orders-d -> orders-f");
    }

    @Test
    void anEarlierMemberARestartAndAnotherApplicationReplaceNobody() {
        add("orders-d");
        kill(2);
        cluster.restart(1);
        add("agent");

        for (Grapevine node : cluster.up())
            assertThat(failedAt(node)).as(node.name()).containsExactly("orders-c");
    }

    @Test
    void aMemberWithServicesIsReplacedByOneThatOffersThem() {
        add("pod-1", "web");
        kill(3);
        add("pod-2", "cache");
        add("3f9a", "web");

        assertThat(failedAt(cluster.node(0))).containsExactly("pod-1 -> 3f9a");
    }

    @Test
    void aRolloutMayStartTheSuccessorFirst() {
        cluster.runFor(Duration.ofMinutes(10));
        add("orders-d");
        kill(2);

        assertThat(failedAt(cluster.node(0))).containsExactly("orders-c -> orders-d");
    }
}
