package dev.grapevine.coordination;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.RingOptions;
import dev.grapevine.RpcException;
import dev.grapevine.RpcMethod;
import dev.grapevine.membership.Member;
import dev.grapevine.testkit.GrapevineTest;
import dev.grapevine.testkit.SimulatedCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** No call fails because another node leaves or starts. */
@SuppressWarnings("FutureReturnValueIgnored") // each outcome is counted
class GracefulRolloutTest {
    private final List<String> failures = new ArrayList<>();
    private final Set<Grapevine> stopping = new HashSet<>();
    private int calls;
    private int ended;
    private boolean isLoaded;

    @GrapevineTest(nodes = 3, seeds = 1)
    @Tag("slow")
    void noCallFailsWhileEachNodeRestarts(SimulatedCluster cluster) {
        rollOut(cluster, false, ofMillis(100));
    }

    @ParameterizedTest(name = "{0} nodes, new names: {1}, TLS and disks: {2}")
    @CsvSource({"1,true,false", "2,true,false", "3,true,true", "5,false,true", "5,true,false"})
    @Tag("nightly")
    void norInOtherClusters(int nodes, boolean replaces, boolean isSecure) {
        try (SimulatedCluster cluster = SimulatedCluster.of(nodes, 1)) {
            if (isSecure) {
                cluster.simulateDisks();
                cluster.settings(i -> Grapevine.builder("node-" + i).tls(cluster.tls(i)));
            }
            rollOut(cluster, replaces, ofMillis(20L * nodes));
        }
    }

    private void rollOut(SimulatedCluster cluster, boolean replaces, Duration interval) {
        int size = cluster.size();
        if (replaces)
            cluster.seedProvider(self ->
                    cluster.up().stream().map(node -> node.address().toString()).toList());
        cluster.deploy(node -> serve(cluster, node, RingOptions.exclusive(size), interval));
        cluster.runFor(ofSeconds(7));
        isLoaded = true;
        cluster.runFor(ofSeconds(1));
        for (int i = 0; i < size; i++) {
            if (replaces) cluster.add().initialSync().join();
            stopping.add(cluster.node(i));
            cluster.node(i).close();
            if (!replaces) cluster.start(i).initialSync().join();
        }
        cluster.runFor(ofSeconds(1));
        isLoaded = false;
        cluster.eventually("all calls end", ofSeconds(11), () -> ended == calls);
        assertThat(failures).as("of %d calls", calls).isEmpty();
    }

    /** Makes every kind of call, from the moment at which the node is in sync until it is told to stop. */
    private Grapevine serve(SimulatedCluster cluster, Grapevine node, RingOptions options, Duration interval) {
        Coordination group = Coordination.open(node, "shop", options);
        RateLimiter limiter = group.rateLimiter("api", RateLimit.of(5, ofSeconds(1)));
        node.ring("orders", options);
        for (String name : List.of("echo", "orders")) respondAfter(node, name, interval.multipliedBy(2));
        node.query("load", Codec.STRING, Codec.STRING).onRequest(request -> request.respond(""));
        Runnable step = () -> {
            if (!isLoaded || stopping.contains(node)) return;
            List<Member> live = node.members().stream().filter(Member::isLive).toList();
            String peer = live.get(cluster.random().nextInt(live.size())).name();
            String key = "k" + cluster.random().nextInt(1_000);
            count(cluster, node, method(node, "echo").request(peer, ""));
            count(cluster, node, method(node, "orders").requestOwner(key, ""));
            count(cluster, node, group.lock(key).acquire(ofSeconds(10)).thenCompose(Lease::release));
            count(cluster, node, node.state().lwwMap("m", Codec.STRING).put(key, ""));
            count(cluster, node, limiter.tryAcquire(key).thenAccept(decision -> {
                if (decision.isFallback()) throw new IllegalStateException("the rate limiter fell back");
            }));
            count(
                    cluster,
                    node,
                    node.query("load", Codec.STRING, Codec.STRING).send("").thenAccept(result -> {
                        if (!result.missing().isEmpty())
                            throw new IllegalStateException("a query missed " + result.missing());
                    }));
        };
        node.initialSync().thenRun(() -> node.every(interval, step));
        return node;
    }

    private void count(SimulatedCluster cluster, Grapevine caller, CompletableFuture<?> call) {
        Duration start = cluster.now();
        calls++;
        call.whenComplete((result, error) -> {
            ended++;
            if (error != null && !stopping.contains(caller))
                failures.add(start + " to " + cluster.now() + " on " + caller.name() + ": " + error.getMessage());
        });
    }

    private static RpcMethod<String, String> method(Grapevine node, String name) {
        return node.rpc().method(name, Codec.STRING, Codec.STRING);
    }

    private static void respondAfter(Grapevine node, String name, Duration delay) {
        method(node, name)
                .onRequest(request -> node.<String>newFuture()
                        .completeOnTimeout("done", delay.toNanos(), TimeUnit.NANOSECONDS)
                        .thenAccept(request::respond));
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    void aNodeThatLeavesFinishesTheRequestsThatItHas(SimulatedCluster cluster) {
        respondAfter(cluster.node(1), "slow", ofSeconds(12));
        var response = method(cluster.node(0), "slow").request("node-1", "", ofSeconds(60));
        cluster.runFor(ofSeconds(1));
        Duration start = cluster.now();
        cluster.node(1).close();
        assertThat(cluster.now().minus(start)).isBetween(ofSeconds(11), ofSeconds(12));
        assertThat(response.join().value()).isEqualTo("done");
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void butNotBeyondItsDrainTimeout(SimulatedCluster cluster) {
        cluster.settings(i -> Grapevine.builder("node-" + i).drainTimeout(ofSeconds(5)));
        cluster.awaitJoined();
        respondAfter(cluster.node(1), "slow", ofSeconds(50));
        var response = method(cluster.node(0), "slow").request("node-1", "", ofSeconds(60));
        cluster.runFor(ofSeconds(1));
        Duration start = cluster.now();
        cluster.node(1).close();
        assertThat(cluster.now().minus(start)).isBetween(ofSeconds(5), ofSeconds(6));
        assertIsGone(response);
        assertThat(cluster.now().minus(start)).isLessThan(ofSeconds(10));
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aCallerThatIgnoresTheLeaveDoesNotKeepTheNode(SimulatedCluster cluster) {
        respondAfter(cluster.node(1), "slow", ofMillis(500));
        cluster.node(0)
                .every(ofMillis(100), () -> method(cluster.node(0), "slow").request("node-1", ""));
        cluster.runFor(ofSeconds(1));
        Duration start = cluster.now();
        cluster.node(1).close();
        assertThat(cluster.now().minus(start)).isLessThan(ofSeconds(2));
        start = cluster.now();
        assertIsGone(method(cluster.node(0), "slow").request("node-1", ""));
        assertThat(cluster.now()).isEqualTo(start);
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    void aRequestReachesANodeThatHasLeftSinceTheCallerChoseIt(SimulatedCluster cluster) {
        respondAfter(cluster.node(1), "echo", ofMillis(1));
        cluster.node(1).leave();
        cluster.eventually("it has left", ofSeconds(2), () -> cluster.node(0).liveMembers() == 2);
        assertThat(method(cluster.node(0), "echo").request("node-1", "").join().value())
                .isEqualTo("done");
    }

    @GrapevineTest(nodes = 50, seeds = 1)
    @Tag("nightly")
    void inALargeClusterAllCallersHearOfTheLeaveInTime(SimulatedCluster cluster) {
        respondAfter(cluster.node(0), "echo", ofMillis(1));
        for (Grapevine node : cluster.nodes().subList(1, cluster.size()))
            node.every(ofMillis(100), () -> {
                if (node.member("node-0").filter(Member::isLive).isPresent())
                    count(cluster, node, method(node, "echo").request("node-0", ""));
            });
        cluster.runFor(ofSeconds(1));
        cluster.node(0).close();
        cluster.runFor(ofSeconds(6));
        assertThat(failures).isEmpty();
    }

    private static void assertIsGone(CompletableFuture<?> response) {
        assertThatThrownBy(response::join)
                .cause()
                .isInstanceOfSatisfying(
                        RpcException.class, e -> assertThat(e.reason()).isEqualTo(RpcException.Reason.MEMBER_GONE));
    }
}
