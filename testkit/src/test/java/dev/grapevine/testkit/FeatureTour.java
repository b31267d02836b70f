package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.Ring;
import dev.grapevine.Topic;
import dev.grapevine.WriteResult;
import dev.grapevine.membership.MembershipEvent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/** An ordinary application that uses every feature once, with small and large messages. Each step has ten seconds. */
final class FeatureTour {
    private static final Duration LIMIT = Duration.ofSeconds(10);

    private final SimulatedCluster cluster;
    private final Deployment<Ring> rings;
    private final Map<String, Integer> received = new HashMap<>(); // by topic, on all nodes together
    private final List<String> failures = new ArrayList<>();
    private final Map<String, Duration> times = new LinkedHashMap<>();

    FeatureTour(SimulatedCluster cluster) {
        this.cluster = cluster;
        this.rings = cluster.deploy(this::open);
    }

    private Ring open(Grapevine node) {
        node.rpc().method("echo", Codec.BYTES, Codec.BYTES).onRequest(request -> request.respond(request.value()));
        node.query("who", Codec.STRING, Codec.STRING).onRequest(query -> query.respond("here"));
        node.onRumor(Codec.BYTES, rumor -> received.merge("rumors", 1, Integer::sum));
        for (String topic : List.of("one", "many", "large"))
            node.topic(topic, Codec.BYTES).onMessage(message -> received.merge(topic, 1, Integer::sum));
        node.onMember(change -> {
            if (change.kind() != MembershipEvent.Kind.FAILED) return;
            String name = change.member().name();
            if (cluster.up().stream().anyMatch(other -> other.name().equals(name)))
                failures.add(node.name() + " declared " + name + " failed at " + cluster.now());
        });
        return node.ring("jobs");
    }

    /** Runs all steps, between the first and the last node where a step has two ends. Returns how long each took. */
    Map<String, Duration> run() {
        within("all nodes know each other", this::allKnowEachOther);
        Grapevine first = cluster.node(0);
        Grapevine last = cluster.node(cluster.size() - 1);
        state(first, last);
        messages(first, last);
        requests(first, last);
        requests(last, first);
        failoverAndRestart();
        assertThat(failures).as("false failure declarations").isEmpty();
        return times;
    }

    private void state(Grapevine first, Grapevine last) {
        within("a small value", map(first).put("small", new byte[1]).thenCompose(WriteResult::replicatedToAll));
        for (int i = 0; i < 200; i++) first.state().nodeState(Codec.BYTES).put("key" + i, bytesBelow(40));
        within(
                "200 small values",
                () -> cluster.up().stream()
                        .allMatch(node -> node.state()
                                        .nodeState(Codec.BYTES)
                                        .asMap(first.name())
                                        .size()
                                == 200));
        within("a value of 2 kB", map(last).put("2 kB", new byte[2_000]).thenCompose(WriteResult::replicatedToAll));
        within(
                "a value of 200 kB",
                map(last).put("200 kB", new byte[200_000]).thenCompose(WriteResult::replicatedToAll));
    }

    private void messages(Grapevine first, Grapevine last) {
        first.topic("one", Codec.BYTES).publish(new byte[1_310]); // fits a packet on Ethernet, but not in a tunnel
        awaitEverywhere("a message of 1,310 bytes", "one", 1);
        for (int i = 0; i < 200; i++) first.topic("many", Codec.BYTES).publish(bytesBelow(100));
        awaitEverywhere("200 small messages", "many", 200);
        first.topic("large", Codec.BYTES).publish(new byte[20_000]);
        awaitEverywhere("a message of 20 kB", "large", 1);
        within(
                "a message of 1.1 MB",
                last.topic("large", Codec.BYTES)
                        .publish(new byte[1 << 20])
                        .thenCompose(Topic.Publication::deliveredToAll));
        for (int i = 0; i < 100; i++) first.gossip(Codec.BYTES, bytesBelow(40));
        awaitEverywhere("100 rumors", "rumors", 100);
    }

    private void requests(Grapevine from, Grapevine to) {
        for (int bytes : new int[] {10, 1_280, 100_000}) {
            var response =
                    from.rpc().method("echo", Codec.BYTES, Codec.BYTES).request(to.name(), new byte[bytes], LIMIT);
            assertThat(within("a request of " + bytes + " bytes", response).value())
                    .hasSize(bytes);
        }
        assertThat(within(
                                "a query",
                                from.query("who", Codec.STRING, Codec.STRING).send(""))
                        .responses())
                .hasSize(cluster.size());
    }

    private void failoverAndRestart() {
        within("every key has an owner", this::everyKeyHasAnOwner);
        cluster.crash(1);
        within("a failover", this::everyKeyHasAnOwner);
        for (int i = 0; i < 500; i++) map(cluster.node(2)).put("later" + i, bytesBelow(100));
        cluster.runFor(Duration.ofSeconds(5));
        Grapevine restarted = cluster.start(1);
        within("the sync after a restart", restarted.initialSync());
        assertThat(map(restarted).keys()).hasSize(503);
        within("all nodes know the restarted one", this::allKnowEachOther);
    }

    private boolean allKnowEachOther() {
        return cluster.up().stream().allMatch(node -> node.liveMembers() == cluster.size());
    }

    private boolean everyKeyHasAnOwner() {
        return IntStream.range(0, 60)
                .allMatch(key ->
                        cluster.up().stream().anyMatch(node -> rings.on(node).owns("key" + key)));
    }

    private void awaitEverywhere(String step, String topic, int count) {
        within(step, () -> received.getOrDefault(topic, 0) == count * cluster.size());
    }

    private <T> T within(String step, CompletableFuture<T> future) {
        within(step, future::isDone);
        return future.join();
    }

    private void within(String step, BooleanSupplier isDone) {
        Duration start = cluster.now();
        cluster.eventually(step, LIMIT, isDone);
        times.merge(step, cluster.now().minus(start), (one, other) -> one.compareTo(other) > 0 ? one : other);
    }

    private byte[] bytesBelow(int limit) {
        return new byte[cluster.random().nextInt(limit)];
    }

    private static LwwMap<byte[]> map(Grapevine node) {
        return node.state().lwwMap("map", Codec.BYTES);
    }
}
