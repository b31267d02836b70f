package dev.grapevine.testkit;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.NodeHealth.Kind;
import dev.grapevine.ORSet;
import dev.grapevine.RejectedException;
import dev.grapevine.ReplicatedState;
import dev.grapevine.Service;
import dev.grapevine.WriteResult;
import dev.grapevine.core.RejectionReason;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.IntPredicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StateLimitsTest {
    private static final int SMALL_HEAP = 64 << 20;
    private static final int SMALL_LIMIT = SMALL_HEAP / 4;
    private static final int LARGE = 200_000;
    private static final Service WEB = Service.named("web").port(80);

    private static void start(SimulatedCluster cluster, IntPredicate isSmall) {
        cluster.settings(i -> Grapevine.builder("n" + i).heapBytes(isSmall.test(i) ? SMALL_HEAP : 1 << 30));
        cluster.awaitJoined();
    }

    private static LwwMap<byte[]> map(Grapevine node, String name) {
        return node.state().lwwMap(name, Codec.BYTES);
    }

    /** Writes new keys until one is rejected. */
    private static RejectedException fill(Function<String, CompletableFuture<?>> write) {
        Throwable failure = catchThrowable(() -> {
            for (int i = 0; i < 50_000; i++) write.apply("k" + i).join();
        });
        assertThat(failure).hasCauseInstanceOf(RejectedException.class);
        RejectedException rejection = (RejectedException) failure.getCause();
        assertThat(rejection.reason()).isEqualTo(RejectionReason.LIMIT_EXCEEDED);
        return rejection;
    }

    private static void fillToTheLastByte(LwwMap<byte[]> map) {
        for (int size : new int[] {LARGE, 2000, 0})
            assertThat(fill(key -> map.put(size + key, new byte[size])).collection())
                    .isPresent();
    }

    private static void awaitHealthyAndEqual(SimulatedCluster cluster) {
        cluster.eventually(
                "all are healthy and equal",
                ofSeconds(60),
                () -> cluster.up().stream()
                        .allMatch(node -> node.health().reasons().isEmpty()
                                && node.state().status().digest()
                                        == cluster.node(0).state().status().digest()));
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void aFullMapBlocksNoOtherCollectionAndShowsInHealthUntilKeysAreDeleted(SimulatedCluster cluster) {
        start(cluster, i -> true);
        Grapevine other = cluster.node(1);
        fillToTheLastByte(map(cluster.node(0), "reports"));
        cluster.runFor(ofSeconds(2));
        assertThat(other.state().status().usedBytes("reports") / (double) SMALL_LIMIT)
                .isBetween(0.79, 0.8);
        assertThat(other.health().reason(Kind.COLLECTION_FULL).orElseThrow().message())
                .contains("map \"reports\" is full");
        fillToTheLastByte(map(other, "second"));
        map(other, "third").put("k", new byte[LARGE]).join();
        other.state().counter("hits").add(1).join();
        map(other, "reports").put(LARGE + "k0", new byte[LARGE]).join();
        for (String key : map(other, "reports").keys())
            map(other, "reports").remove(key).join();
        awaitHealthyAndEqual(cluster);
        assertThat(other.state().status().usedBytes("reports")).isZero();
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    @Tag("slow")
    void droppedSiblingsShowInHealthForAWhile(SimulatedCluster cluster) {
        start(cluster, i -> false);
        for (Grapevine node : cluster.nodes())
            node.state().multiValueMap("files", Codec.BYTES).put("k", new byte[3 << 20]);
        cluster.runFor(ofSeconds(10));

        assertThat(cluster.nodes().stream().flatMap(node -> node.health().reason(Kind.SIBLINGS_DROPPED).stream()))
                .isNotEmpty()
                .allSatisfy(reason -> {
                    assertThat(reason.affected()).containsExactly("files");
                    assertThat(reason.message()).contains("files/k", "the largest 1");
                });
        awaitHealthyAndEqual(cluster);
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void servicesWorkWhileTheStateIsFull(SimulatedCluster cluster) {
        start(cluster, i -> true);
        cluster.node(1).services().register(WEB).join();
        cluster.node(0).state().setQuota("reports", Long.MAX_VALUE).join();
        fillToTheLastByte(map(cluster.node(0), "reports"));
        cluster.runFor(ofSeconds(2));
        assertThat(cluster.node(1).state().status().usedBytes()).isBetween(SMALL_LIMIT - 200L, (long) SMALL_LIMIT);
        cluster.node(1)
                .services()
                .register(WEB.with(new Service.Check("db", "db", Service.Health.CRITICAL, "refused")))
                .join();
        Grapevine added = cluster.add();
        added.initialSync().join();
        added.services().register(WEB).join();
        cluster.runFor(ofSeconds(2));
        assertThat(cluster.node(0).services().healthy("web"))
                .extracting(instance -> instance.node().name())
                .containsExactly("n2");
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void servicesDoNotWaitBehindAFullWriteQueue(SimulatedCluster cluster) {
        start(cluster, i -> true);
        cluster.pause(2);
        List<CompletableFuture<?>> writes = new ArrayList<>();
        for (int i = 0; i < 50; i++) {
            writes.add(map(cluster.node(0), "m").put("k" + i, new byte[LARGE]));
            cluster.runFor(Duration.ofMillis(2));
        }
        assertThatThrownBy(writes.getLast()::join).hasMessageContaining("write queue is full");
        cluster.node(0).services().register(WEB).join().replicatedTo(2).join();
        assertThat(writes).anyMatch(write -> !write.isDone());
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void aQuotaHoldsOnEveryWritePath(SimulatedCluster cluster) {
        start(cluster, i -> true);
        ReplicatedState state = cluster.node(0).state();
        Map<String, Function<String, CompletableFuture<?>>> paths = new TreeMap<>(Map.of(
                "lww", key -> state.lwwMap("lww", Codec.STRING).put(key.repeat(60), "v", ofSeconds(60)),
                "batch", key -> state.lwwMap("batch", Codec.STRING).putAll(Map.of(key, "v", key + "b", "v")),
                "multi", key -> state.multiValueMap("multi", Codec.STRING).put(key, "v"),
                "set", key -> state.set("set", Codec.STRING).add(key)));
        paths.forEach((name, write) -> {
            state.setQuota(name, 10_000).join();
            for (int i = 0; i < 200; i++) assertThat(write.apply("b" + i)).isNotNull(); // buffered, since nothing waits
            RejectedException rejection = fill(write);
            assertThat(rejection.collection()).contains(name);
            assertThat(rejection).hasMessageContainingAll(name, "its quota is 10000");
            assertThat(state.status().usedBytes(name)).isBetween(9_400L, 10_000L);
        });
        assertThat(fill(key -> state.nodeState(Codec.BYTES).put(key, new byte[LARGE])))
                .hasMessageContaining("the node state of \"n0\"");
        cluster.node(0).services().register(WEB).join();
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    @Tag("slow")
    void aFloodOfCounterNamesIsRejectedAndBlocksNothingElse(SimulatedCluster cluster) {
        start(cluster, i -> true);
        ReplicatedState state = cluster.node(0).state();
        for (int i = 0; i < 60; i++)
            map(cluster.node(0), "ballast").put("k" + i, new byte[LARGE]).join();
        assertThat(fill(name -> state.counter(name).add(1))).hasMessageContaining("other counters");
        state.counter("k0").add(1).join();
        map(cluster.node(0), "m").put("k", new byte[LARGE]).join();
    }

    // With this seed, the small member's cached member list is still empty when it announces its limit.
    @GrapevineTest(nodes = 3, seeds = 2, firstSeed = 8227767771479103983L)
    @Tag("slow")
    void writersKeepToTheSmallestHeapWhileItsMemberIsThere(SimulatedCluster cluster) {
        start(cluster, i -> i == 2);
        LwwMap<byte[]> map = map(cluster.node(0), "m");
        assertThat(fill(key -> map.put(key, new byte[LARGE]))).hasMessageContaining("the heap of n2");
        cluster.runFor(ofSeconds(2));
        assertThat(map(cluster.node(2), "m").keys()).isEqualTo(map.keys());
        assertThat(cluster.node(0).state().nodeState(Codec.BYTES).keys("n2")).isEmpty();
        cluster.node(2).close();
        cluster.runFor(ofSeconds(2));
        assertThat(cluster.node(0).state().status().limitBytes()).isEqualTo(256 << 20);
    }

    // With this seed, deltas bring all that is missing while full reconciliation backs off.
    @GrapevineTest(nodes = 1, seeds = 2, firstSeed = 3224136483381115989L)
    @Tag("slow")
    void aMemberThatIsTooSmallSaysSoAndCatchesUpAfterDeletes(SimulatedCluster cluster) {
        start(cluster, i -> i == 1);
        LwwMap<byte[]> map = map(cluster.node(0), "m");
        for (int i = 0; i < 200; i++) map.put("k" + i, new byte[LARGE]).join();
        Grapevine small = cluster.add();
        cluster.runFor(ofSeconds(5));
        map.put("the others go on", new byte[1]).join();
        cluster.node(0).services().register(WEB).join();
        cluster.runFor(ofSeconds(2));
        assertThat(small.health().has(Kind.STATE_OVERFLOW)).isTrue();
        assertThat(small.state().status().usedBytes()).isLessThan(2L * SMALL_LIMIT + 2 * LARGE);
        assertThat(small.services().healthy("web")).hasSize(1);
        for (int i = 0; i < 160; i++) map.remove("k" + i).join();
        awaitHealthyAndEqual(cluster);
        assertThat(map(small, "m").keys()).hasSize(41);
    }

    // If only the keys that they lack are deleted, they stay full, but lack nothing.
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Tag("slow")
    void membersThatAreTooSmallDoNotEndEachOthersOverflow(boolean makesRoom) {
        try (SimulatedCluster cluster = SimulatedCluster.of(1, 1)) {
            start(cluster, i -> i > 0);
            LwwMap<byte[]> map = map(cluster.node(0), "m");
            for (int i = 0; i < 36; i++) cluster.await(map.put("k" + i, new byte[1 << 20]));
            List<Grapevine> small = List.of(cluster.add(), cluster.add());
            cluster.runFor(ofSeconds(5));

            cluster.always(
                    "both say that they lack data",
                    ofSeconds(30),
                    () -> small.stream().allMatch(node -> node.health().has(Kind.STATE_OVERFLOW)));

            for (String key : List.copyOf(map.keys()))
                if (makesRoom == map(small.getFirst(), "m").get(key).isPresent()) cluster.await(map.remove(key));
            cluster.eventually(
                    "both have caught up",
                    ofSeconds(60),
                    () -> small.stream()
                            .allMatch(node -> !node.health().has(Kind.STATE_OVERFLOW)
                                    && map(node, "m").keys().equals(map.keys())));
        }
    }

    // It overflows with the data of a member that has left, so it lacks nothing of the writer's when that begins.
    @GrapevineTest(nodes = 2, seeds = 2)
    @Tag("slow")
    void aMemberThatIsTooSmallDoesNotStallTheWriterThatItAloneFollows(SimulatedCluster cluster) {
        start(cluster, i -> i == 2);
        for (int i = 0; i < 200; i++)
            map(cluster.node(0), "m").put("k" + i, new byte[LARGE]).join();
        cluster.runFor(ofSeconds(2));
        cluster.node(0).close();
        Grapevine small = cluster.add();
        cluster.eventually("it overflows", ofSeconds(5), () -> small.health().has(Kind.STATE_OVERFLOW));
        cluster.runFor(ofSeconds(5));
        LwwMap<byte[]> map = map(cluster.node(1), "m");
        for (int i = 0; i < 20; i++)
            cluster.eventually("the write is applied", ofSeconds(2), map.put("new" + i, new byte[LARGE])::isDone);
        for (int i = 0; i < 200; i++)
            cluster.eventually("the delete is applied", ofSeconds(2), map.remove("k" + i)::isDone);
        cluster.eventually(
                "it has caught up",
                ofSeconds(60),
                () -> !small.health().has(Kind.STATE_OVERFLOW)
                        && map(small, "m").keys().equals(map.keys()));
        assertThat(map.keys()).hasSize(20);
    }

    @ParameterizedTest
    @ValueSource(strings = {"first", "last"})
    @Tag("slow")
    void aMemberThatIsTooSmallStopsNobodyFromCollectingTombstones(String name) {
        try (SimulatedCluster cluster = SimulatedCluster.of(1, 1)) {
            cluster.settings(
                    i -> Grapevine.builder(i == 0 ? "healthy" : name).heapBytes(i == 0 ? 1 << 30 : SMALL_HEAP));
            for (int i = 0; i < 200; i++)
                map(cluster.node(0), "m").put("k" + i, new byte[LARGE]).join();
            Grapevine small = cluster.add();
            ORSet<String> jobs = cluster.node(0).state().set("jobs", Codec.STRING);
            for (int second = 0; second < 70; second++) {
                jobs.add("job" + second).join();
                jobs.remove("job" + second).join();
                cluster.runFor(ofSeconds(1));
                assertThat(cluster.node(0).state().status().tombstones()).isLessThan(40);
            }
            assertThat(small.health().has(Kind.STATE_OVERFLOW)).isTrue();
            cluster.eventually(
                    "no member has a tombstone",
                    ofSeconds(70),
                    () -> cluster.up().stream()
                            .allMatch(node -> node.state().status().tombstones() == 0));
        }
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    @Tag("slow")
    void membersThatOverflowAfterAPartitionConvergeAfterDeletes(SimulatedCluster cluster) {
        start(cluster, i -> true);
        List<Fault> faults = List.of(cluster.partition(0), cluster.partition(1));
        for (Grapevine node : cluster.nodes()) fillToTheLastByte(map(node, node.name()));
        faults.forEach(Fault::heal);
        cluster.eventually(
                "all overflow",
                ofSeconds(60),
                () -> cluster.up().stream().allMatch(node -> node.health().has(Kind.STATE_OVERFLOW)));
        for (Grapevine node : cluster.nodes())
            for (String key : map(node, node.name()).keys(LARGE + "k"))
                map(node, node.name()).remove(key).join();
        awaitHealthyAndEqual(cluster);
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void anOversizedValueIsRejectedAndChangesNothing(SimulatedCluster cluster) {
        LwwMap<byte[]> map = cluster.node(0).state().lwwMap("m", Codec.BYTES);
        byte[] oversized = new byte[(4 << 20) + 1];
        for (var write : List.of(map.put("k", oversized), map.putAll(Map.of("a", new byte[1], "k", oversized))))
            assertThatThrownBy(write::join)
                    .cause()
                    .isInstanceOfSatisfying(
                            RejectedException.class, e -> assertThat(e.reason()).isEqualTo(RejectionReason.TOO_LARGE));
        assertThat(map.keys()).isEmpty();
    }

    @Test
    void aFailedSmallMemberHoldsNoWriterBack() {
        try (SimulatedCluster cluster = SimulatedCluster.of(3, 1)) {
            start(cluster, i -> i == 2);
            LwwMap<byte[]> map = map(cluster.node(0), "m");
            fill(key -> map.put(key, new byte[LARGE]).thenCompose(WriteResult::replicatedToAll));
            cluster.powerOff(2);
            cluster.runFor(Duration.ofSeconds(10));
            assertThat(map.put("more", new byte[LARGE]).join()).isNotNull();
        }
    }
}
