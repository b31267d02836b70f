package dev.grapevine.testkit;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.ClusterTimeoutException;
import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.NodeHealth;
import dev.grapevine.NodeHealth.Kind;
import dev.grapevine.NodeHealth.Reason;
import dev.grapevine.Ring;
import dev.grapevine.RingOptions;
import dev.grapevine.RpcException;
import dev.grapevine.RpcMethod;
import dev.grapevine.Service;
import dev.grapevine.ServiceRegistry;
import dev.grapevine.Subscription;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Each fault is reported within 30 s, with what it affects, and no longer 60 s after its end. */
class FeatureHealthTest {
    private static Reason assertReported(SimulatedCluster cluster, Kind kind, Runnable repair, String... affected) {
        Grapevine node = cluster.node(0);
        cluster.eventually(
                kind + " is reported", ofSeconds(30), () -> node.health().has(kind));
        Instant since = node.health().reason(kind).orElseThrow().since();
        assertThat(cluster.simulation().epochMillis(cluster.host(0)) - since.toEpochMilli())
                .isBetween(0L, 1000L);
        cluster.always(kind + " stays", ofSeconds(70), () -> node.health().has(kind));
        Reason reason = node.health().reason(kind).orElseThrow();
        assertThat(reason.since()).isEqualTo(since);
        assertThat(reason.affected()).containsExactly(affected);
        assertThat(node.health().isLive()).isTrue();
        repair.run();
        cluster.eventually(
                "all are healthy",
                ofSeconds(60),
                () -> cluster.up().stream()
                        .allMatch(each -> each.health().reasons().isEmpty()));
        return reason;
    }

    private static RpcMethod<String, String> quote(Grapevine node) {
        return node.rpc().method("quote", Codec.STRING, Codec.STRING);
    }

    @GrapevineTest(nodes = 4, seeds = 1)
    void aLostQuorum(SimulatedCluster cluster) {
        Reason reason = assertReported(cluster, Kind.QUORUM_LOST, cluster.partition(0, 1)::heal, "node-2", "node-3");
        assertThat(reason.command())
                .isEqualTo("grapevine members --addr " + cluster.node(0).address());
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void aWaitForMoreReplicasThanThereAre(SimulatedCluster cluster) {
        Grapevine node = cluster.node(0);
        node.every(ofSeconds(1), () -> node.state().counter("c").add(1).thenCompose(write -> write.replicatedTo(3)));
        assertReported(cluster, Kind.REPLICATION_FAILING, cluster::add, "replicatedTo");
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void aBlockedSubscriber(SimulatedCluster cluster) {
        CompletableFuture<Void> gate = cluster.node(0).newFuture();
        cluster.node(0).onMessage("orders", Codec.STRING, message -> gate.join());
        cluster.node(1)
                .every(
                        ofSeconds(1),
                        () -> cluster.node(1).topic("orders", Codec.STRING).publish(""));
        assertReported(cluster, Kind.TOPIC_STALLED, () -> gate.complete(null), "orders");
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void aBlockedListener(SimulatedCluster cluster) {
        CompletableFuture<Void> gate = cluster.node(0).newFuture();
        LwwMap<String> map = cluster.node(0).state().lwwMap("m", Codec.STRING);
        map.onChange(change -> gate.join());
        map.putAll(Map.of("a", "", "b", ""));
        assertReported(cluster, Kind.LISTENER_STALLED, () -> gate.complete(null), "Changed");
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void aBlockedHandler(SimulatedCluster cluster) {
        CompletableFuture<String> gate = cluster.node(1).newFuture();
        quote(cluster.node(1)).onRequest(request -> request.respond(gate.join()));
        cluster.node(0).every(ofSeconds(1), () -> quote(cluster.node(0)).request("node-1", ""));
        assertThat(assertReported(cluster, Kind.RPC_FAILING, () -> gate.complete(""), "quote")
                        .message())
                .contains("node-1");
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void anOverloadedHandlerThatStillAnswersSome(SimulatedCluster cluster) {
        quote(cluster.node(1)).onRequest(1, request -> {
            cluster.runFor(ofSeconds(1));
            request.respond("");
        });
        Subscription load = cluster.node(0)
                .every(Duration.ofMillis(200), () -> quote(cluster.node(0)).request("node-1", ""));
        assertReported(cluster, Kind.RPC_FAILING, load::close, "quote");
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void aRingThatNobodyHasOpened(SimulatedCluster cluster) {
        quote(cluster.node(1)).onRequest(request -> request.respond(""));
        cluster.node(0).every(ofSeconds(5), () -> quote(cluster.node(0)).requestOwner("key", ""));
        assertReported(cluster, Kind.RING_UNAVAILABLE, () -> cluster.node(1).ring("quote"), "quote");
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void aJobThatDoesNotLetGoOfItsKeys(SimulatedCluster cluster) {
        CompletableFuture<Void> gate = cluster.node(0).newFuture();
        cluster.node(0).ring("jobs").onAssigned(keys -> gate.join());
        cluster.runFor(ofSeconds(10));
        cluster.node(1).ring("jobs");
        assertReported(cluster, Kind.HANDOFF_STALLED, () -> gate.complete(null), "jobs");
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void aWriterWithAnotherCodec(SimulatedCluster cluster) {
        cluster.node(0).onMessage("t", Codec.STRING, message -> {});
        Subscription writer = cluster.node(1)
                .every(
                        ofSeconds(1),
                        () -> cluster.node(1).topic("t", Codec.BYTES).publish(new byte[] {-1}));
        assertReported(cluster, Kind.DECODING_FAILED, writer::close);
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void aFailingSeedProvider(SimulatedCluster cluster) {
        AtomicBoolean fails = new AtomicBoolean();
        cluster.seedProvider(node -> {
            if (fails.get()) throw new IOException("403 Forbidden");
            return List.of(cluster.host(0).address().toString());
        });
        cluster.awaitJoined();
        fails.set(true);
        assertThat(assertReported(cluster, Kind.SEEDS_FAILING, () -> fails.set(false))
                        .message())
                .contains("403 Forbidden");
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    @Tag("slow")
    void aRejectedRegistration(SimulatedCluster cluster) {
        cluster.settings(i -> Grapevine.builder("n").heapBytes(16 << 20));
        ServiceRegistry services = cluster.node(0).services();
        List<String> ids = new ArrayList<>();
        Service large = Service.named("web").tags("x".repeat(500));
        do ids.add("web-" + ids.size());
        while (services.register(large.id(ids.getLast()))
                .handle((write, error) -> error == null)
                .join());
        assertReported(cluster, Kind.SERVICE_NOT_REGISTERED, () -> ids.forEach(services::deregister), "web");
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void aCheckThatThrows(SimulatedCluster cluster) {
        Subscription check = cluster.node(0).onHealthCheck(() -> {
            throw new IllegalStateException();
        });
        assertReported(cluster, Kind.OPERATION_FAILING, check::close);
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void slowListenersErrorsOfHandlersAndRareTimeoutsRaiseNoAlarm(SimulatedCluster cluster) {
        Grapevine node = cluster.node(0);
        node.onMessage("t", Codec.STRING, message -> cluster.runFor(ofSeconds(5)));
        for (int i = 0; i < 30; i++) node.topic("t", Codec.STRING).publish("");
        quote(cluster.node(1)).onRequest(request -> {
            if (cluster.random().nextInt(10) > 0) throw new IllegalArgumentException("unknown product");
        });
        node.every(ofSeconds(1), () -> quote(node).request("node-1", ""));
        cluster.always("healthy", ofSeconds(200), () -> node.health().reasons().isEmpty());
    }

    @Test
    void theRunbookHasAnEntryForEachKind() throws IOException {
        assertThat(Files.readAllLines(Path.of("../docs/how-to/runbook.md")).stream()
                        .filter(line -> line.matches("### [A-Z_]+")))
                .containsExactlyInAnyOrderElementsOf(
                        Stream.of(Kind.values()).map(kind -> "### " + kind).toList());
        assertThat(Stream.of(Kind.values()).map(Kind::feature)).contains(NodeHealth.Feature.values());
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void aJobThatHangsAsItStarts(SimulatedCluster cluster) {
        CompletableFuture<Void> gate = cluster.node(0).newFuture();
        cluster.node(0).ring("jobs").onAssigned(keys -> gate.join());
        assertReported(cluster, Kind.HANDOFF_STALLED, () -> gate.complete(null), "jobs");
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void aRareCallIsReportedFromItsSecondFailure(SimulatedCluster cluster) {
        cluster.node(0).every(ofSeconds(60), () -> quote(cluster.node(0)).request("node-1", ""));
        cluster.runFor(ofSeconds(121));
        assertThat(cluster.node(0).health().has(Kind.RPC_FAILING)).isTrue();
    }

    @GrapevineTest(nodes = 6, seeds = 1)
    @Tag("slow")
    void ownersThatCrashAgainAndAgain(SimulatedCluster cluster) {
        cluster.deploy(node -> node.ring("jobs", RingOptions.exclusive(6)));
        cluster.runFor(ofSeconds(15));
        AtomicInteger crashes = new AtomicInteger();
        Subscription loop = cluster.node(0)
                .every(
                        ofSeconds(4),
                        () -> cluster.after(Duration.ZERO, () -> {
                            int index = 4 + crashes.incrementAndGet() % 2;
                            cluster.crash(index);
                            cluster.after(ofSeconds(6), () -> cluster.start(index));
                        }));
        assertReported(cluster, Kind.RING_DEGRADED, loop::close, "jobs");
    }

    /** New voters evict nobody for a lease time, so a series of them keeps a dead owner in the ring. */
    @GrapevineTest(nodes = 3, seeds = 1)
    @Tag("slow")
    void aRemovedOwnerThatStaysWhileVotersAreReplacedAgainAndAgain(SimulatedCluster cluster) {
        cluster.deploy(node -> node.ring("jobs", RingOptions.exclusive(3)));
        cluster.runFor(ofSeconds(15));
        cluster.crash(1);
        cluster.after(ofSeconds(4), () -> cluster.node(0).forceLeave("node-1"));
        for (int round = 0; round < 18; round++) {
            cluster.add();
            cluster.runFor(Duration.ofMillis(100));
            cluster.node(2 + round).close();
            cluster.runFor(Duration.ofMillis(800));
        }

        assertThat(cluster.node(0).member("node-1").orElseThrow().status().name())
                .isEqualTo("LEFT");
        assertThat(cluster.node(0).health().has(Kind.RING_DEGRADED)).isTrue();
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void aSuggestedCommandNamesTheCluster(SimulatedCluster cluster) {
        cluster.settings(index -> Grapevine.builder("node-" + index).cluster("shop"));
        Grapevine node = cluster.add();
        node.onHealthCheck(() -> List.of(new NodeHealth.Reason(NodeHealth.Kind.JOB_OVERDUE, List.of(), "late")));

        assertThat(node.health()
                        .reason(NodeHealth.Kind.JOB_OVERDUE)
                        .orElseThrow()
                        .command())
                .endsWith(" --cluster shop");
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void anInitialSyncThatIsRetriedAfterEachTimeout(SimulatedCluster cluster) {
        cluster.settings(i -> Grapevine.builder("node-" + i).coldStartTimeout(Duration.ofHours(1)));
        Fault partition = cluster.partition(0);
        cluster.restart(0);
        Grapevine node = cluster.node(0);
        for (int i = 0; i < 5; i++)
            assertThatThrownBy(node.initialSync(ofSeconds(5))::join).hasCauseInstanceOf(ClusterTimeoutException.class);
        cluster.runFor(ofSeconds(1));
        assertThat(node.health().reason(Kind.REPLICATION_FAILING).map(Reason::affected))
                .contains(List.of("initialSync"));

        partition.heal();
        node.initialSync().join();
        cluster.runFor(ofSeconds(1));
        assertThat(node.health().has(Kind.REPLICATION_FAILING)).isFalse();
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void callsThatFoundNoOwnerAreNotReportedOnceTheirRingHasRecovered(SimulatedCluster cluster) {
        cluster.deploy(node -> {
            node.ring("quote", RingOptions.exclusive(3));
            return quote(node).onRequest(request -> request.respond(""));
        });
        cluster.runFor(ofSeconds(10));
        Fault partition = cluster.partition(0);
        cluster.runFor(ofSeconds(10));
        Grapevine node = cluster.node(0);
        for (int i = 0; i < 3; i++) {
            assertThatThrownBy(quote(node).requestOwner("key", "")::join).hasCauseInstanceOf(RpcException.class);
            cluster.runFor(ofSeconds(1));
        }
        assertThat(node.health().reasons()).anyMatch(reason -> reason.message().contains("quote keep failing"));

        partition.heal();
        Ring ring = node.ring("quote", RingOptions.exclusive(3));
        cluster.eventually(
                "the ring recovers",
                ofSeconds(20),
                () -> ring.unavailableReason().isEmpty());
        cluster.runFor(ofSeconds(1));
        assertThat(node.health().has(Kind.RING_UNAVAILABLE)).isFalse();
    }
}
