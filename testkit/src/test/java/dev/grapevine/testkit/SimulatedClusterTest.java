package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.ClusterTimeoutException;
import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.RejectedException;
import dev.grapevine.ReplicationResult;
import dev.grapevine.Response;
import dev.grapevine.Topic;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.sim.Latency;
import dev.grapevine.sim.Link;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(600) // ends a deadlock; it says nothing about speed
class SimulatedClusterTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(15);

    /** The rumors that each process received. */
    private static Deployment<List<String>> rumors(SimulatedCluster cluster) {
        return cluster.deploy(node -> {
            List<String> texts = new ArrayList<>();
            node.onRumor(Codec.STRING, rumor -> texts.add(rumor.value()));
            return texts;
        });
    }

    @GrapevineTest(nodes = 6, seeds = 3)
    void aPublicationWaitsUntilAllMembersHaveTheMessage(SimulatedCluster cluster) {
        List<String> arrived = new ArrayList<>();
        cluster.deploy(
                node -> node.topic("t", Codec.STRING).onMessage(message -> arrived.add(node.name() + message.value())));
        cluster.loss(0.3);
        Topic.Delivery delivery = cluster.node(0)
                .topic("t", Codec.STRING)
                .publish("!")
                .join()
                .deliveredToAll()
                .join();
        assertThat(delivery).isEqualTo(new Topic.Delivery(6, 6));
        assertThat(arrived).hasSize(6);
    }

    @GrapevineTest(nodes = 12, seeds = 5)
    void aCrashIsKnownToAllWithItsEvidence(SimulatedCluster cluster) {
        Grapevine victim = cluster.node(3);
        cluster.crash(3);
        cluster.eventually(
                "all know that it failed",
                TIMEOUT,
                () -> cluster.up().stream()
                        .allMatch(node -> node.member("node-3").orElseThrow().status() == Status.FAILED));
        for (Grapevine node : cluster.up())
            assertThat(node.why("node-3").getLast().status()).isEqualTo(Status.FAILED);
        assertThat(cluster.up()).hasSize(11).doesNotContain(victim);
        assertThat(victim.isClosed()).isTrue();
        assertThat(cluster.start(3)).isSameAs(cluster.node(3)).isNotSameAs(victim);
        cluster.awaitJoined();
    }

    @GrapevineTest(nodes = 8, seeds = 5)
    void aRumorPassesAHealedPartition(SimulatedCluster cluster) {
        Deployment<List<String>> received = rumors(cluster);
        Fault split = cluster.partitionInHalves();
        cluster.node(0).gossip(Codec.STRING, "over here");
        cluster.eventually(
                "one half has heard it",
                TIMEOUT,
                () -> cluster.nodes().subList(0, 4).stream()
                        .allMatch(node -> received.on(node).contains("over here")));
        assertThat(cluster.nodes().subList(4, 8))
                .allMatch(node -> received.on(node).isEmpty());
        split.heal();
        split.heal();
        cluster.eventually(
                "all have heard it",
                TIMEOUT,
                () -> cluster.nodes().stream()
                        .allMatch(node -> received.on(node).contains("over here")));
        cluster.awaitJoined();
    }

    @GrapevineTest(nodes = 6, seeds = 5)
    void noRumorIsDeliveredTwiceUnderLoss(SimulatedCluster cluster) {
        Deployment<List<String>> received = rumors(cluster);
        cluster.loss(0.2);
        cluster.node(1).gossip(Codec.STRING, "once");
        cluster.always(
                "no rumor is heard twice",
                Duration.ofSeconds(5),
                () -> cluster.nodes().stream()
                        .allMatch(node -> received.on(node).size() <= 1));
        assertThat(cluster.now()).isGreaterThanOrEqualTo(Duration.ofSeconds(5));
    }

    @GrapevineTest(nodes = 5, seeds = 3)
    void theWholeApiWorksInSimulation(SimulatedCluster cluster) throws Exception {
        Grapevine a = cluster.node(0);
        Grapevine b = cluster.node(4);
        ReplicationResult result = a.state()
                .lwwMap("config", Codec.STRING)
                .put("mode", "blue")
                .join()
                .replicatedToAll()
                .join();
        assertThat(result.count()).isEqualTo(5);
        assertThat(b.state().lwwMap("config", Codec.STRING).get("mode")).contains("blue");
        a.state().counter("hits").add(2).join().replicatedToAll().get(30, TimeUnit.SECONDS);
        assertThat(b.state().counter("hits").value()).isEqualTo(2);
        b.state()
                .nodeState(Codec.STRING)
                .put("role", "db")
                .join()
                .replicatedToAll()
                .join();
        assertThat(a.state().nodeState(Codec.STRING).get("node-4", "role")).contains("db");

        List<String> messages = new ArrayList<>();
        b.topic("events", Codec.STRING).onMessage(message -> messages.add(message.value()));
        a.topic("events", Codec.STRING).publish("hello").join();
        cluster.eventually("the message arrives", TIMEOUT, () -> messages.equals(List.of("hello")));

        for (Grapevine node : cluster.nodes())
            node.query("who", Codec.STRING, Codec.STRING).onRequest(request -> request.respond(node.name()));
        assertThat(a.query("who", Codec.STRING, Codec.STRING).send("").join().responses())
                .extracting(Response::value)
                .containsExactlyInAnyOrder("node-0", "node-1", "node-2", "node-3", "node-4");

        for (Grapevine node : cluster.nodes()) node.aggregate("load").contribute(node.equals(a) ? 6 : 1);
        cluster.runFor(Duration.ofMinutes(1));
        assertThat(b.aggregate("load").read().join().mean()).isBetween(1.99, 2.01);

        b.setTags(Map.of("role", "db")).join();
        a.awaitMembers(members -> members.get(4).tags().asMap().containsKey("role"), TIMEOUT);
        assertThat(a.metrics().get("udp_packets_out")).isPositive();
        b.close();
        assertThat(a.member("node-4").map(Member::status)).contains(Status.LEFT);
    }

    @Test
    void theSameSeedGivesTheSameRun() {
        long first = hashOfARun(7);
        assertThat(hashOfARun(7)).isEqualTo(first);
        assertThat(hashOfARun(8)).isNotEqualTo(first);
    }

    private static long hashOfARun(long seed) {
        try (SimulatedCluster cluster = SimulatedCluster.of(5, seed)) {
            cluster.deploy(node -> node.onRumor(
                    Codec.BYTES,
                    rumor -> node.state()
                            .lwwMap("echo", Codec.BYTES)
                            .put(node.name(), rumor.value())
                            .join()
                            .replicatedToQuorum()
                            .join()));
            cluster.awaitJoined();
            cluster.restart(2);
            cluster.pause(4);
            cluster.node(0).gossip(Codec.STRING, "x");
            cluster.runFor(Duration.ofSeconds(2));
            cluster.resume(4);
            cluster.oneWay(0, 1);
            cluster.runFor(Duration.ofSeconds(5));
            return cluster.simulation().traceHash();
        }
    }

    @Test
    void aDeploymentStartsAgainWhenItsNodeRestarts() {
        try (SimulatedCluster cluster = SimulatedCluster.of(3, 1)) {
            Deployment<List<String>> received = rumors(cluster);
            cluster.awaitJoined();
            cluster.node(0).gossip(Codec.STRING, "a");
            cluster.runFor(TIMEOUT);
            List<String> before = received.on(cluster.node(1));
            assertThat(before).containsExactly("a");
            cluster.crash(1);
            assertThatThrownBy(() -> received.on(cluster.node(1))).hasMessage("nothing runs on node-1");
            cluster.start(1);
            cluster.awaitJoined();
            cluster.node(2).gossip(Codec.STRING, "b");
            cluster.runFor(TIMEOUT);
            assertThat(received.on(cluster.node(1)))
                    .containsExactlyInAnyOrder("a", "b")
                    .isNotSameAs(before);
            assertThat(before).containsExactly("a"); // the old process receives no more
            Grapevine added = cluster.add();
            cluster.awaitJoined();
            cluster.eventually(
                    "it is told what it missed",
                    TIMEOUT,
                    () -> received.on(added).size() == 2);
        }
    }

    @GrapevineTest(nodes = 4, seeds = 3)
    void listenersMayWaitAndTheOthersGoOnMeanwhile(SimulatedCluster cluster) {
        Set<String> done = new HashSet<>();
        for (Grapevine node : cluster.nodes()) {
            node.query("who", Codec.STRING, Codec.STRING).onRequest(request -> request.respond("here"));
            node.onRumor(Codec.BYTES, rumor -> {
                // Each listener waits for those of all other nodes.
                node.state()
                        .lwwMap("ready", Codec.STRING)
                        .put(node.name(), "yes")
                        .join();
                node.awaitMembers(
                        members -> node.state()
                                                .lwwMap("ready", Codec.STRING)
                                                .keys()
                                                .size()
                                        >= 4
                                || members.isEmpty(),
                        TIMEOUT);
                done.add(node.name());
            });
        }
        Grapevine asking = cluster.node(1);
        asking.onMember(change ->
                asking.query("who", Codec.STRING, Codec.STRING).send("").join());
        cluster.node(0).gossip(Codec.STRING, "go");
        cluster.node(2).setTags(Map.of("changed", "yes"));
        cluster.after(
                Duration.ofSeconds(1),
                () -> cluster.node(3).setTags(Map.of("changed", "yes")).join());
        cluster.eventually("all are done", TIMEOUT, () -> done.size() == 4);
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    void whatAListenerThrowsFailsTheTest(SimulatedCluster cluster) {
        cluster.node(1).onRumor(Codec.BYTES, rumor -> {
            throw new IllegalStateException("a bug of mine");
        });
        cluster.node(0).gossip(Codec.STRING, "x");
        assertThatThrownBy(() -> cluster.runFor(TIMEOUT))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("a listener of node-1 threw")
                .hasMessageContaining("a bug of mine")
                .hasCauseInstanceOf(IllegalStateException.class);
        cluster.runFor(TIMEOUT); // delivered once
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    @Tag("slow")
    void everyWaitEnds(SimulatedCluster cluster) throws Exception {
        Grapevine a = cluster.node(0);
        assertThatThrownBy(() -> a.awaitMembers(4, TIMEOUT))
                .isInstanceOf(ClusterTimeoutException.class)
                .hasMessageContaining("it sees 3");
        assertThatThrownBy(() -> a.forceLeave("nobody").join()).hasCauseInstanceOf(RejectedException.class);
        assertThatThrownBy(() -> new CompletableFutureOf(a).never().get(1, TimeUnit.SECONDS))
                .isInstanceOf(TimeoutException.class);
        assertThatThrownBy(() -> new CompletableFutureOf(a)
                        .never()
                        .orTimeout(1, TimeUnit.SECONDS)
                        .join())
                .hasCauseInstanceOf(TimeoutException.class);
        assertThatThrownBy(() -> new CompletableFutureOf(a).never().join())
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("timed out after an hour of virtual time");
        CompletableFuture<?> asked = a.query("slow", Codec.STRING, Codec.STRING)
                .timeout(Duration.ofMinutes(30))
                .send("");
        a.query("slow", Codec.STRING, Codec.STRING)
                .onRequest(request -> a.state()
                        .lwwMap("m", Codec.STRING)
                        .put("k", "v")
                        .join()
                        .replicatedTo(3)
                        .join()); // still waiting when a crashes
        cluster.after(Duration.ofMillis(100), () -> cluster.crash(0));
        assertThatThrownBy(asked::join)
                .isInstanceOf(CompletionException.class)
                .hasCauseInstanceOf(RejectedException.class);
        CompletableFuture<Void> both = CompletableFuture.allOf(
                cluster.node(1).gossip(Codec.STRING, "1"), cluster.node(2).gossip(Codec.STRING, "2"));
        cluster.await(both);
    }

    /** A node's future that never completes. */
    private record CompletableFutureOf(Grapevine node) {
        CompletableFuture<String> never() {
            return node.gossip(Codec.STRING, "x").newIncompleteFuture();
        }
    }

    @Test
    void foreignThreadsCannotReadReplicatedState() {
        try (SimulatedCluster cluster = SimulatedCluster.of(1, 1)) {
            var map = cluster.node(0).state().lwwMap("x", Codec.STRING);
            assertThatThrownBy(() -> CompletableFuture.runAsync(() -> map.get("k"), task -> new Thread(task).start())
                            .join())
                    .hasMessageContaining("does not belong to the simulation");
        }
    }

    @Test
    void foreignThreadsAreRejected() throws Exception {
        try (SimulatedCluster cluster = SimulatedCluster.of(2, 1)) {
            List<Throwable> thrown = new ArrayList<>();
            Thread other = Thread.ofPlatform().name("mine").start(() -> {
                try {
                    cluster.node(0).gossip(Codec.STRING, "x");
                } catch (IllegalStateException e) {
                    thrown.add(e);
                }
            });
            other.join();
            assertThat(thrown)
                    .singleElement()
                    .satisfies(e ->
                            assertThat(e).hasMessageContaining("the thread mine does not belong to the simulation"));
            List<String> later = new ArrayList<>();
            cluster.node(0).gossip(Codec.STRING, "x").thenRunAsync(() -> later.add("done"));
            cluster.runFor(Duration.ofSeconds(1));
            assertThat(later).hasSize(1);
        }
    }

    @Test
    void aTestThatIsInterruptedStopsWaiting() {
        try (SimulatedCluster cluster = SimulatedCluster.of(2, 1)) {
            Thread.currentThread().interrupt(); // as JUnit does after a timeout
            assertThatThrownBy(() -> cluster.runFor(Duration.ofDays(10_000)))
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContaining("interrupted");
            assertThat(Thread.interrupted()).isTrue();
        }
    }

    @Test
    void probesAndSuspicionDecideHowSoonACrashIsFound() {
        Duration ten = Duration.ofSeconds(10);
        assertThat(detection(node -> node)).isLessThan(ten);
        assertThat(detection(node -> node.suspicionTimeout(ten))).isGreaterThan(ten);
        assertThat(detection(node -> node.probeInterval(Duration.ofMinutes(2)))).isGreaterThan(ten);
    }

    private static Duration detection(UnaryOperator<Grapevine.Builder> settings) {
        try (SimulatedCluster cluster = SimulatedCluster.of(5, 1)) {
            cluster.settings(number -> settings.apply(Grapevine.builder("n" + number)));
            cluster.awaitJoined();
            cluster.runFor(TIMEOUT);
            cluster.powerOff(4);
            Duration before = cluster.now();
            cluster.runUntil(
                    () -> cluster.node(0).member("n4").orElseThrow().status() == Status.FAILED, Duration.ofHours(1));
            return cluster.now().minus(before);
        }
    }

    @Test
    void filesSurviveAFullClusterRestart(@TempDir Path directory) {
        try (SimulatedCluster cluster = SimulatedCluster.of(3, 1)) {
            cluster.settings(
                    number -> Grapevine.builder("shop-" + number).dataDirectory(directory.resolve("" + number)));
            cluster.awaitJoined();
            cluster.node(1)
                    .state()
                    .lwwMap("config", Codec.STRING)
                    .put("mode", "blue")
                    .join()
                    .replicatedToAll()
                    .join();
            cluster.node(2).state().nodeState(Codec.STRING).put("role", "db").join();
            for (Grapevine node : cluster.nodes()) node.state().flush().join();
            for (int i = 0; i < 3; i++) cluster.crash(i);
            for (int i = 0; i < 3; i++) cluster.start(i);
            assertThat(cluster.node(0).state().lwwMap("config", Codec.STRING).get("mode"))
                    .contains("blue");
            cluster.awaitJoined();
            cluster.eventually(
                    "its node state is restored",
                    TIMEOUT,
                    () -> cluster.node(0)
                            .state()
                            .nodeState(Codec.STRING)
                            .get("shop-2", "role")
                            .isPresent());
        }
    }

    @Test
    void aFailedExpectationIsReportedWithTheClusterAndItsFaults() {
        try (SimulatedCluster cluster = SimulatedCluster.of(3, 1)) {
            cluster.awaitJoined();
            cluster.partition(2);
            assertThatThrownBy(() -> cluster.eventually("pigs fly", Duration.ofMillis(50), () -> false))
                    .isInstanceOf(AssertionError.class)
                    .hasMessageContaining("timed out after 50 ms: pigs fly")
                    .hasMessageContaining("node-1: 3 of 3 alive")
                    .hasMessageContaining("fault #0 at ")
                    .hasMessageContaining("partition: [node-2] | the others");
            Duration asked = cluster.now();
            assertThatThrownBy(() -> cluster.always(
                            "time stands still", TIMEOUT, () -> cluster.now().equals(asked)))
                    .isInstanceOf(AssertionError.class)
                    .hasMessageContaining("invariant violated at");
            assertThatThrownBy(() -> cluster.node(3)).isInstanceOf(NoSuchNodeException.class);
        }
    }

    @GrapevineTest(nodes = 3, seeds = 1, joined = false)
    void aTestMayWatchTheJoin(SimulatedCluster cluster) {
        assertThat(cluster.node(0).members()).extracting(Member::name).containsExactly("node-0");
        cluster.node(0).awaitMembers(3, TIMEOUT);
        cluster.awaitJoined();
        assertThat(cluster.node(0).members()).hasSize(3);
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void settingTheLossKeepsTheLatency(SimulatedCluster cluster) {
        Link far = Link.LAN.latency(new Latency.Constant(50_000_000));
        cluster.link(far);
        cluster.loss(0.1);
        assertThat(cluster.simulation().network().link()).isEqualTo(far.loss(0.1));
        cluster.loss(0);
        assertThat(cluster.simulation().network().link()).isEqualTo(far.loss(0));
    }

    @Test
    void closingUnwindsASingleBlockedCallback() {
        boolean[] unwound = {false};
        try (SimulatedCluster cluster = SimulatedCluster.of(1, 1)) {
            cluster.after(Duration.ZERO, () -> {
                try {
                    cluster.runFor(Duration.ofDays(1));
                } finally {
                    unwound[0] = true;
                }
            });
            cluster.runFor(Duration.ofSeconds(1));
        }
        assertThat(unwound[0]).isTrue();
    }
}
