package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.Topic;
import dev.grapevine.WriteResult;
import dev.grapevine.membership.Member;
import dev.grapevine.transport.TransportMode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A dead pod's address goes to a pod of another application with the same cluster name. The two stay apart. */
class AddressReuseTest {
    private static final long SEED = Long.getLong("grapevine.seed", 1);
    private static final int NODES = 5;
    private static final int VICTIM = 4; // not a seed: whoever answers at a seed's address is joined on purpose

    /** Writes and publishes under its own name, and notes everything that it ever sees of another application. */
    private static final class Application {
        final String name;
        final SimulatedCluster cluster;
        final List<String> foreign = new ArrayList<>();

        Application(String name, SimulatedCluster cluster) {
            this.name = name;
            this.cluster = cluster;
            cluster.deploy(node -> {
                node.onMember(change -> see(node, "member", change.member().name()));
                node.state().lwwMap("map", Codec.STRING).onChange(change -> see(node, "key", change.key()));
                node.topic("topic", Codec.STRING).onMessage(message -> see(node, "message", message.value()));
                node.onRumor(Codec.STRING, rumor -> see(node, "rumor", rumor.value()));
                node.query("who", Codec.STRING, Codec.STRING).onRequest(query -> see(node, "query", query.sender()));
                return node;
            });
            cluster.awaitJoined();
        }

        private void see(Grapevine node, String kind, String text) {
            if (!text.startsWith(name)) foreign.add(node.name() + " saw the " + kind + " " + text);
        }

        void work() {
            for (Grapevine node : cluster.up()) {
                node.state()
                        .lwwMap("map", Codec.BYTES)
                        .put(node.name(), new byte[cluster.random().nextBoolean() ? 10 : 5_000]);
                node.topic("topic", Codec.STRING).publish(node.name());
                node.gossip(Codec.STRING, node.name());
                node.query("who", Codec.STRING, Codec.STRING).send("");
            }
        }

        void assertUndisturbed() {
            assertThat(foreign).isEmpty();
            cluster.awaitJoined();
            Grapevine writer = cluster.up().getLast();
            assertThat(writer.members()).extracting(Member::name).allMatch(member -> member.startsWith(name));
            writer.state()
                    .lwwMap("map", Codec.STRING)
                    .put(name, "last")
                    .thenCompose(WriteResult::replicatedToAll)
                    .join();
            writer.topic("topic", Codec.STRING)
                    .publish(name)
                    .thenCompose(Topic.Publication::deliveredToAll)
                    .join();
        }
    }

    @ParameterizedTest(name = "{0}, key: {1}, {2} s after the crash")
    @CsvSource({
        "AUTO, false, 0", "AUTO, true, 0", "AUTO, false, 20", "AUTO, true, 20",
        "TCP, false, 0", "TCP, true, 0", "TCP, false, 20", "TCP, true, 20"
    })
    @Tag("slow")
    void clustersDoNotMerge(TransportMode transport, boolean hasKey, int downSeconds) {
        try (SimulatedCluster cluster = SimulatedCluster.of(NODES, SEED)) {
            cluster.settings(pods("orders", transport, hasKey));
            Application orders = new Application("orders", cluster);
            Application billing =
                    new Application("billing", cluster.startOtherCluster(3, pods("billing", transport, hasKey)));
            workFor(5, orders, billing);

            cluster.crash(VICTIM);
            workFor(downSeconds, orders, billing);
            cluster.reuseAddress(VICTIM, billing.cluster);
            workFor(60, orders, billing);

            orders.assertUndisturbed();
            billing.assertUndisturbed();
            cluster.start(VICTIM);
            workFor(10, orders, billing);
            orders.assertUndisturbed();
            billing.assertUndisturbed();
        }
    }

    @ParameterizedTest(name = "key: {0}, paused for {1} s, by a suspend: {2}")
    @CsvSource({"false, 1, false", "false, 30, false", "false, 5, true", "true, 30, false"})
    @Tag("slow")
    void repliesToPacketsThatWaitedThroughAPauseDoNotReachTheNextOwnerOfTheAddress(
            boolean hasKey, int seconds, boolean isSuspend) {
        try (SimulatedCluster cluster = SimulatedCluster.of(NODES, SEED)) {
            cluster.settings(pods("orders", TransportMode.AUTO, hasKey));
            Application orders = new Application("orders", cluster);
            Application billing = new Application(
                    "billing", cluster.startOtherCluster(3, pods("billing", TransportMode.AUTO, hasKey)));
            workFor(5, orders, billing);

            if (isSuspend) cluster.simulation().suspend(cluster.host(1));
            else cluster.pause(1);
            cluster.node(VICTIM).state().lwwMap("map", Codec.STRING).put("orders", "unread");
            cluster.runFor(Duration.ofSeconds(seconds));
            cluster.reuseAddress(VICTIM, billing.cluster);
            cluster.runFor(Duration.ofSeconds(1));
            cluster.resume(1);
            workFor(30, orders, billing);

            orders.assertUndisturbed();
            billing.assertUndisturbed();
        }
    }

    @ParameterizedTest(name = "{0}, key: {1}")
    @CsvSource({"AUTO, false", "AUTO, true", "TCP, false", "TCP, true"})
    @Tag("slow")
    void anAddressAtWhichTwoMembersAreStillListedIsProtectedToo(TransportMode transport, boolean hasKey) {
        try (SimulatedCluster cluster = SimulatedCluster.of(NODES, SEED)) {
            AtomicInteger starts = new AtomicInteger();
            cluster.settings(i -> pods("orders", transport, hasKey).apply(starts.getAndIncrement()));
            Application orders = new Application("orders", cluster);
            Application billing =
                    new Application("billing", cluster.startOtherCluster(3, pods("billing", transport, hasKey)));
            workFor(5, orders, billing);

            cluster.crash(VICTIM);
            cluster.start(VICTIM);
            cluster.runFor(Duration.ofMillis(100));
            assertThat(cluster.node(0).members()).hasSize(NODES + 1);
            cluster.reuseAddress(VICTIM, billing.cluster);
            workFor(30, orders, billing);

            orders.assertUndisturbed();
            billing.assertUndisturbed();
        }
    }

    @Test
    @Tag("slow")
    void aRestartedNodeDoesNotJoinAnotherApplicationAtTheAddressesInItsDataDirectory(@TempDir Path disks) {
        try (SimulatedCluster cluster = SimulatedCluster.of(NODES, SEED)) {
            cluster.settings(
                    i -> pods("orders", TransportMode.AUTO, true).apply(i).dataDirectory(disks.resolve("disk" + i)));
            Application orders = new Application("orders", cluster);
            Application billing =
                    new Application("billing", cluster.startOtherCluster(3, pods("billing", TransportMode.AUTO, true)));
            cluster.runFor(Duration.ofMinutes(1));

            cluster.crash(3);
            cluster.reuseAddress(VICTIM, billing.cluster);
            cluster.start(3);
            workFor(30, orders, billing);

            orders.assertUndisturbed();
            billing.assertUndisturbed();
        }
    }

    @Test
    @Tag("slow")
    void aSeedsNameThatNoLongerResolvesDoesNotLeadToItsOldAddress() {
        try (SimulatedCluster cluster = SimulatedCluster.of(NODES, SEED)) {
            cluster.settings(pods("orders", TransportMode.AUTO, true));
            cluster.seedsByName();
            Application orders = new Application("orders", cluster);
            Application billing =
                    new Application("billing", cluster.startOtherCluster(3, pods("billing", TransportMode.AUTO, true)));
            cluster.runFor(Duration.ofSeconds(5));

            cluster.reuseAddress(0, billing.cluster);
            workFor(120, orders, billing);

            orders.assertUndisturbed();
            billing.assertUndisturbed();
        }
    }

    private static void workFor(int seconds, Application one, Application other) {
        for (int i = 0; i < seconds; i += 5) {
            one.work();
            other.work();
            one.cluster.runFor(Duration.ofSeconds(5));
        }
    }

    /**
     * The earlier pod at an address had a clock that was ahead, so it looks like the later one. Once both are listed as failed or
     * left, what is sent to the address must not all be meant for the earlier one.
     */
    @ParameterizedTest(name = "{0}, {1}, the earlier pod has left: {2}")
    @CsvSource({
        "AUTO, plain, true", "AUTO, key, true", "AUTO, tls, true", "TCP, plain, true", "TCP, key, true",
                "TCP, tls, true",
        "AUTO, plain, false", "AUTO, key, false", "AUTO, tls, false", "TCP, plain, false", "TCP, key, false",
                "TCP, tls, false"
    })
    void anEarlierPodWhoseClockWasAheadDoesNotHideTheNextAtItsAddress(
            TransportMode transport, String security, boolean hasLeft) {
        try (SimulatedCluster cluster = SimulatedCluster.of(2, SEED)) {
            AtomicInteger starts = new AtomicInteger();
            cluster.settings(i -> {
                int pod = starts.getAndIncrement();
                Grapevine.Builder builder =
                        pods("orders", transport, security.equals("key")).apply(pod);
                return security.equals("tls") ? builder.tls(cluster.tls(i)) : builder;
            });
            cluster.awaitJoined();
            cluster.node(1).close();
            cluster.simulation().setWallOffset(cluster.host(1), 60_000);
            cluster.start(1);
            cluster.runFor(Duration.ofSeconds(5));
            if (hasLeft) cluster.node(1).close();
            else cluster.powerOff(1);
            cluster.simulation().setWallOffset(cluster.host(1), 0);
            cluster.start(1);
            String name = cluster.node(1).name();
            BooleanSupplier isListed = () -> cluster.node(0).members().stream()
                    .anyMatch(member -> member.name().equals(name) && member.isLive());
            assertThat(cluster.runUntil(isListed, Duration.ofSeconds(5))).isTrue();
            Fault cut = cluster.partition(1);
            cluster.runFor(Duration.ofSeconds(20));
            assertThat(isListed.getAsBoolean()).isFalse();

            cut.heal();

            assertThat(cluster.runUntil(isListed, Duration.ofSeconds(30))).isTrue();
            cluster.awaitJoined();
        }
    }

    private static IntFunction<Grapevine.Builder> pods(String application, TransportMode transport, boolean hasKey) {
        return index -> {
            Grapevine.Builder builder =
                    Grapevine.builder(application + "-" + index).transport(transport);
            return hasKey ? builder.encryptionKey(new byte[32]) : builder;
        };
    }
}
