package dev.grapevine.testkit;

import static java.time.Duration.ofDays;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.NodeHealth;
import dev.grapevine.ORSet;
import dev.grapevine.PNCounter;
import dev.grapevine.RingOptions;
import dev.grapevine.StateBackup;
import dev.grapevine.WriteResult;
import dev.grapevine.coordination.Coordination;
import dev.grapevine.coordination.Schedule;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Limit;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.Observer;
import dev.grapevine.state.StateEvent;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Members that were apart for less than {@code maxSeparation} merge exactly. Beyond it, one side sets its state aside. */
class SeparationTest {
    private static final Duration SEPARATION = ofMinutes(10);
    private static final Duration BEYOND = ofMinutes(12);

    @TempDir
    Path directory;

    private final SimulatedCluster cluster = SimulatedCluster.of(6, 1);
    private int starts;
    private IntFunction<Grapevine.Builder> pods = i -> Grapevine.builder("pod-" + starts++);

    /** Nodes 0 and 1 get a new name and no data with each start. The others have volumes. */
    private void start(Duration maxSeparation) {
        cluster.settings(i -> (i < 2
                        ? pods.apply(i)
                        : Grapevine.builder("n" + i)
                                .dataDirectory(directory.resolve("n" + i))
                                .fsyncInterval(ofHours(1)))
                .heapBytes(64 << 20)
                .maxSeparation(maxSeparation)
                .reapFailedAfter(ofMinutes(1)));
        cluster.seedProvider(self ->
                cluster.up().stream().map(node -> node.address().toString()).toList());
        cluster.awaitJoined();
        admins(0).add("mallory");
        map(0).put("mallory", "token");
        map(1).put("kept", "replicated");
        cluster.runFor(ofSeconds(2));
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private LwwMap<String> map(int node) {
        return cluster.node(node).state().lwwMap("tokens", Codec.STRING);
    }

    private ORSet<String> admins(int node) {
        return cluster.node(node).state().set("admins", Codec.STRING);
    }

    private PNCounter counter(int node) {
        return cluster.node(node).state().counter("orders");
    }

    private void stop(int... nodes) {
        for (int node : nodes) cluster.node(node).close();
    }

    /** The node is left paused. It wakes for a moment after each third, since one long pause would count as a stop. */
    private void pauseInThirds(int node, Duration duration) {
        for (int i = 0; i < 3; i++) {
            cluster.pause(node);
            cluster.runFor(duration.dividedBy(3));
            cluster.resume(node);
            cluster.runFor(Duration.ofMillis(1));
        }
        cluster.pause(node);
    }

    private void replace(int node) {
        stop(node);
        cluster.await(cluster.start(node).initialSync(ofMinutes(2)));
    }

    private void removeMalloryAndReplacePods(int count) {
        admins(1).remove("mallory");
        map(1).remove("mallory");
        cluster.runFor(ofSeconds(90));
        for (int i = 0; i < count; i++) {
            replace(i % 2);
            map(i % 2).put("version", "v" + i);
            cluster.runFor(ofSeconds(3));
        }
    }

    private boolean hasMallory(int node) {
        return admins(node).contains("mallory") || map(node).get("mallory").isPresent();
    }

    private List<Integer> nodesThatSetAside() {
        return IntStream.range(0, cluster.size())
                .filter(node -> !cluster.node(node).isClosed())
                .filter(node -> cluster.node(node).health().has(NodeHealth.Kind.STATE_SET_ASIDE))
                .boxed()
                .toList();
    }

    private void assertAllHave(int witness, String... keys) {
        cluster.always("mallory stays removed", ofSeconds(35), () -> !hasMallory(witness));
        for (Grapevine node : cluster.up()) {
            assertThat(node.state().lwwMap("tokens", Codec.STRING).asMap())
                    .as(node.name())
                    .containsOnlyKeys(keys)
                    .containsEntry("kept", "replicated");
            assertThat(node.state().set("admins", Codec.STRING).elements()).isEmpty();
        }
    }

    /** Only the writer's disk has "unreplicated". The others have its next updates, so their logs have a gap. */
    private void crashWithAGap(int writer) {
        Fault partition = cluster.partition(writer);
        cluster.await(map(writer).put("unreplicated", "flushed"));
        cluster.await(cluster.node(writer).state().flush());
        cluster.runFor(ofMillis(20));
        partition.heal();
        map(writer).put("later", "replicated");
        admins(writer).remove("mallory");
        cluster.eventually(
                "the later update arrives",
                ofSeconds(1),
                () -> map(0).get("later").isPresent());
        cluster.crash(writer);
        cluster.runFor(ofSeconds(30));
        assertThat(map(0).get("unreplicated")).isEmpty();
        map(1).remove("mallory");
    }

    @Test
    @Tag("slow")
    void anUpdateThatOnlyACrashedWritersDiskHasIsMergedThoughLaterOnesHaveSpread() {
        start(ofMinutes(20));
        stop(3, 4, 5);
        crashWithAGap(2);
        cluster.runFor(ofMinutes(18));
        replace(1);

        cluster.await(cluster.start(2).initialSync());
        assertAllHave(0, "kept", "later", "unreplicated");
        assertThat(nodesThatSetAside()).isEmpty();
    }

    @Test
    @Tag("slow")
    void aGapIsClosedOnlyWhenWhoeverCouldFillItWouldBeRefused() {
        start(SEPARATION);
        stop(3, 4, 5);
        crashWithAGap(2);
        cluster.runFor(ofMinutes(5));
        assertThat(cluster.node(0).state().status().tombstones()).isPositive();
        List<Host> reported = new ArrayList<>();
        cluster.simulation().onEvent(new Observer() {
            @Override
            public void performing(long atNanos, Host host, Effect effect) {
                if (effect instanceof Effect.Publish(StateEvent.GapClosed())) reported.add(host);
            }
        });
        cluster.runFor(BEYOND.minusMinutes(4));
        assertThat(cluster.node(0).state().status().tombstones()).isZero();
        assertThat(reported).containsExactlyInAnyOrder(cluster.host(0), cluster.host(1));

        cluster.await(cluster.start(2).initialSync());
        assertAllHave(0, "kept", "later");
        assertThat(nodesThatSetAside()).containsExactly(2);
    }

    @Test
    void podsThatStillWaitForTheirSeedsFoundNoInstallation() {
        try (SimulatedCluster site = SimulatedCluster.of(3, 1)) {
            site.settings(i -> i == 0
                    ? Grapevine.builder("n" + i)
                            .dataDirectory(directory.resolve("n" + i))
                            .fsyncInterval(ofHours(1))
                    : Grapevine.builder("pod-" + starts++).coldStartTimeout(ofHours(1)));
            site.awaitJoined();
            site.node(1).state().counter("orders").add(5);
            site.runFor(ofSeconds(5));
            site.await(site.node(0).state().flush());
            for (int node = 0; node < 3; node++) site.crash(node);

            for (int node = 1; node < 3; node++)
                site.start(node).state().counter("orders").add(1);
            site.runFor(ofMinutes(3));
            site.start(0);
            site.runFor(ofMinutes(1));
            for (Grapevine node : site.up())
                assertThat(node.state().counter("orders").value()).isEqualTo(7);
        }
    }

    @Test
    void oneMemberThatHasGivenUpOnItsSeedsIsAnInstallationToo() {
        try (SimulatedCluster site = SimulatedCluster.of(2, 1)) {
            site.settings(i -> i == 0
                    ? Grapevine.builder("n0").dataDirectory(directory).fsyncInterval(ofHours(1))
                    : Grapevine.builder("pod-" + starts++));
            site.awaitJoined();
            site.node(0).state().counter("orders").add(5);
            site.runFor(ofSeconds(5));
            site.await(site.node(0).state().flush());
            for (int node = 0; node < 2; node++) site.crash(node);

            site.await(site.start(1).initialSync());
            site.node(1).state().counter("orders").add(5); // as an import does
            site.runFor(ofSeconds(5));
            site.start(0);
            site.runFor(ofMinutes(1));
            for (Grapevine node : site.up())
                assertThat(node.state().counter("orders").value()).isEqualTo(5);
            assertThat(site.node(0).health().has(NodeHealth.Kind.STATE_SET_ASIDE))
                    .isTrue();

            site.node(0).state().counter("orders").add(1);
            StateBackup backup = site.node(0).state().backup();
            assertThat(site.await(backup.importSetAside(StateBackup.Existing.KEEP))
                            .kept())
                    .isOne();
            assertThat(backup.setAside())
                    .as("the counter that was not imported")
                    .hasSize(1);
        }
    }

    @Test
    void aFlushIncludesTheFirstWriteOfAProcessThoughThatHasToWait() {
        start(SEPARATION);
        cluster.restart(2);
        CompletableFuture<WriteResult> write = map(2).put("first", "");
        assertThat(write).isNotDone();
        CompletableFuture<Boolean> wasApplied = cluster.node(2).state().flush().thenApply(done -> write.isDone());
        cluster.await(wasApplied);
        assertThat(wasApplied).isCompletedWithValue(true);
    }

    /** A generation is the time of the start, so that of node 1 makes it look newer than any horizon. */
    @ParameterizedTest
    @ValueSource(ints = {0, 2})
    @Tag("slow")
    void anOldVolumeSetsAsideTheWritesOfAProcessThatStartedWithItsClockAhead(int remover) {
        start(SEPARATION);
        cluster.simulation().setWallOffset(cluster.host(1), ofDays(2).toMillis());
        replace(1);
        cluster.simulation().setWallOffset(cluster.host(1), 0);
        admins(1).add("eve");
        cluster.runFor(ofMinutes(1));
        Fault partition = cluster.partition(2);
        admins(remover).remove("eve");
        cluster.runFor(ofMinutes(3));
        stop(2);
        partition.heal();
        cluster.runFor(BEYOND);

        cluster.await(cluster.start(2).initialSync(ofMinutes(1)));
        cluster.runFor(ofSeconds(5));
        for (int node = 0; node < 6; node++)
            assertThat(admins(node).contains("eve")).as("on node %d", node).isEqualTo(remover == 2);
    }

    /** Node 1 has no data directory, and so shows that the clock has repeated itself. */
    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void aDataDirectoryTellsTwoProcessesApartThatStartInTheSameMillisecond(int node) {
        start(SEPARATION);
        long firstNanos = cluster.simulation().nowNanos();
        List<Long> generations = new ArrayList<>();
        for (int i = 0; i < 2; i++) {
            cluster.crash(node);
            cluster.simulation()
                    .setWallOffset(
                            cluster.host(node),
                            (firstNanos - cluster.simulation().nowNanos()) / 1_000_000);
            Grapevine process = cluster.start(node);
            generations.add(process.member(process.name()).orElseThrow().generation());
            cluster.runFor(ofSeconds(3));
        }
        assertThat(Long.signum(generations.getLast() - generations.getFirst())).isEqualTo(node == 2 ? 1 : 0);
    }

    @Test
    void aVolumeThatIsRestoredFromASnapshotDoesNotReuseAGeneration() throws IOException {
        start(SEPARATION);
        stop(2, 3, 4, 5);
        cluster.simulation().setWallOffset(cluster.host(2), ofHours(2).toMillis());
        cluster.await(cluster.start(2).initialSync());
        stop(2);
        cluster.simulation().setWallOffset(cluster.host(2), 0);
        Path log = directory.resolve("n2/entries/log");
        byte[] snapshot = Files.readAllBytes(log);

        for (String key : List.of("before", "after")) {
            Files.write(log, snapshot);
            cluster.start(2);
            map(2).put(key, "the restore");
            cluster.runFor(ofSeconds(15));
            for (int node = 0; node < 3; node++) assertThat(map(node).keys()).contains("before", key);
            cluster.crash(2);
            cluster.runFor(ofSeconds(30));
        }
    }

    @Test
    @Tag("slow")
    void aDiskThatReturnsInTimeIsMergedHoweverManyDeletesAndRestartsThereWere() {
        start(SEPARATION);
        cluster.runFor(BEYOND); // so that something is forgotten all the time
        stop(3, 4, 5);
        Fault partition = cluster.partition(2);
        for (String key : List.of("unreplicated", "mallory", "expiring")) map(2).put(key, "older");
        stop(2);
        partition.heal();
        map(0).put("expiring", "newer", ofSeconds(1));
        cluster.runFor(ofSeconds(2));
        for (int i = 0; i < 5_000; i++) map(0).put("session-" + i, "", ofSeconds(5));
        removeMalloryAndReplacePods(70);

        cluster.await(cluster.start(2).initialSync());
        assertThat(admins(2).elements()).isEmpty();
        assertAllHave(0, "kept", "version", "unreplicated");
        assertThat(nodesThatSetAside()).isEmpty();
    }

    @Test
    @Tag("slow")
    void aCounterIsExactAfterBothSidesOfAPartitionHaveFoldedItsRuns() {
        start(SEPARATION);
        stop(4, 5);
        long sum = 0;
        Fault partition = null;
        for (int round = 0; round < 60; round++) {
            if (round == 35) partition = cluster.partition(1, 3);
            replace(round % 2);
            for (int node = 0; node < 4; node++, sum++) counter(node).add(1);
            cluster.runFor(ofSeconds(partition == null ? 20 : 8));
        }
        partition.heal();
        cluster.runFor(ofMinutes(2));
        assertThat(nodesThatSetAside()).isEmpty();
        for (int node = 0; node < 4; node++) assertThat(counter(node).value()).isEqualTo(sum);
        cluster.runFor(BEYOND);
        for (int node = 0; node < 4; node++) assertThat(counter(node).value()).isEqualTo(sum);
    }

    /** Adds enough runs to the counter for a fold, and returns their sum. */
    private int countInNewPods(int node) {
        for (int i = 0; i < 4; i++) {
            replace(node);
            counter(node).add(1);
            cluster.runFor(ofSeconds(3));
        }
        return 4;
    }

    /**
     * Node 2 meets node 3 in time, and that meets the rest in time. But the rest has summed up node 2's run by then. The sides
     * merge, since node 2 was paused, and so made no checkpoint before the rest's horizon. Its side has counted more than the
     * rest's sum, and reports that.
     */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("slow")
    void incrementsThatArriveTooLateByWayOfAnotherMemberAreSetAside(boolean bothSidesFold) {
        start(SEPARATION);
        stop(5);
        for (int node = 0; node < 5; node++) counter(node).add(1);
        cluster.runFor(ofSeconds(5));
        Fault first = cluster.partition(1, 2);
        counter(2).add(1_000);
        cluster.runFor(ofMillis(100));
        long sum = 1_005;
        for (int node : List.of(1, 2)) cluster.pause(node);
        cluster.runFor(ofMinutes(2));
        sum += countInNewPods(0);
        cluster.runFor(ofMinutes(2));
        for (int node : List.of(1, 2)) cluster.resume(node);
        cluster.runFor(ofMinutes(2));
        if (bothSidesFold) sum += countInNewPods(1);
        Fault second = cluster.partition(1, 2, 3);
        first.heal();
        cluster.runFor(ofMinutes(7));
        assertThat(counter(3).value()).isEqualTo(sum);

        second.heal();
        cluster.runFor(ofMinutes(1));
        assertThat(counter(3).value()).isEqualTo(counter(0).value());
        assertThat(counter(3).value()).isEqualTo(sum - 1_000);
        assertThat(nodesThatSetAside()).contains(3).doesNotContain(0, 4);
        cluster.await(cluster.node(3).state().backup().importSetAside(StateBackup.Existing.OVERWRITE));
        assertThat(counter(0).value()).isEqualTo(sum);
    }

    /** The runs of nodes 2 and 4 are folded while those are away. Each brings its last increment to another side of a partition. */
    @Test
    @Tag("slow")
    void lateIncrementsOnBothSidesOfAPartitionAllCount() {
        start(SEPARATION);
        for (int node = 0; node < 6; node++) counter(node).add(1);
        cluster.runFor(ofSeconds(5));
        List<Fault> away = List.of(cluster.partition(2), cluster.partition(4));
        for (int node : List.of(2, 4)) counter(node).add(1_000);
        cluster.runFor(ofMillis(100));
        for (int node : List.of(2, 4)) cluster.pause(node);
        cluster.runFor(ofMinutes(2));
        long sum = 2_006 + countInNewPods(0);
        cluster.runFor(ofMinutes(4));

        Fault partition = cluster.partition(0, 2, 3);
        away.forEach(Fault::heal);
        for (int node : List.of(2, 4)) cluster.resume(node);
        cluster.runFor(ofMinutes(8));
        for (int node = 0; node < 6; node++) assertThat(counter(node).value()).isEqualTo(sum - 1_000);
        partition.heal();
        assertAllKeepCounting(sum, BEYOND);
    }

    /**
     * Nodes 2 and 3 start from their disks in a partition, and fold the counter while their newest checkpoint is half an hour old.
     * Node 4 brings them those of the rest, one of which becomes the horizon. The rest has folded the same runs meanwhile.
     */
    @Test
    @Tag("slow")
    void aFoldAfterARestartCountsOnceThoughItsLastCheckpointIsForgotten() {
        start(ofMinutes(64));
        for (int node = 0; node < 6; node++) counter(node).add(1);
        cluster.runFor(ofMinutes(2));
        stop(2, 3);
        Fault first = cluster.partition(2, 3);
        cluster.runFor(ofMinutes(30));
        for (int node : List.of(2, 3)) cluster.start(node);
        cluster.runFor(ofMinutes(2));
        Fault second = cluster.partition(2, 3, 4);
        first.heal();
        cluster.runFor(ofMinutes(2));
        long sum = 6 + countInNewPods(0);
        cluster.runFor(ofMinutes(40));

        second.heal();
        assertAllKeepCounting(sum, ofMinutes(70));
    }

    /** Checks the counter after the sides have merged, and again after its runs are summed up. */
    private void assertAllKeepCounting(long sum, Duration untilSummed) {
        for (Duration wait : List.of(ofMinutes(2), untilSummed)) {
            cluster.runFor(wait);
            for (int node = 0; node < 6; node++)
                assertThat(counter(node).value()).isEqualTo(sum);
            assertThat(nodesThatSetAside()).isEmpty();
        }
    }

    /**
     * Node 3 returns in time, and brings the rest the first checkpoints of node 2's branch. So they have passed the horizon with
     * which node 2 returns too late, but it has not passed their delete, nor their fold of the runs that it has folded too.
     *
     * @param minutesPaused after which the branch begins. The rest's horizon gets that far
     */
    @ParameterizedTest
    @ValueSource(ints = {0, 4})
    @Tag("slow")
    void aMemberThatReturnsTooLateGivesWayThoughItsHorizonIsKnown(int minutesPaused) {
        start(SEPARATION);
        replace(0);
        for (int node = 0; node < 5; node++) counter(node).add(1);
        cluster.runFor(ofMinutes(1));
        Fault first = cluster.partition(2, 3);
        for (int node : List.of(2, 3)) cluster.pause(node);
        admins(4).remove("mallory");
        map(4).remove("mallory");
        for (int minute = 0; minute < 5; minute++) {
            if (minute == minutesPaused) for (int node : List.of(2, 3)) cluster.resume(node);
            if (minute == 2) for (int node : List.of(0, 1)) replace(node);
            cluster.runFor(ofMinutes(1));
        }
        Fault second = cluster.partition(2);
        first.heal();
        cluster.runFor(ofSeconds(575));

        second.heal();
        cluster.runFor(ofMinutes(1));
        assertAllHave(0, "kept");
        for (int node = 0; node < 6; node++) assertThat(counter(node).value()).isEqualTo(5);
        assertThat(nodesThatSetAside()).containsExactly(2);
    }

    @Test
    @Tag("slow")
    void stateThatIsOutOfDateIsSetAside() {
        start(SEPARATION);
        stop(3, 4, 5);
        Fault partition = cluster.partition(2);
        WriteResult unreplicated = cluster.await(map(2).put("kept", "unreplicated"));
        removeMalloryAndReplacePods(4);
        cluster.runFor(BEYOND);

        // A volume returns.
        cluster.start(3);
        map(3).put("early", "before the sync");
        cluster.await(cluster.node(3).initialSync());
        assertThat(hasMallory(3)).isFalse();
        assertThat(nodesThatSetAside()).containsExactly(3);

        // A member returns that has run all along, and has a history of its own by now.
        partition.heal();
        cluster.eventually(
                "it gives way", ofMinutes(2), () -> nodesThatSetAside().contains(2));
        assertAllHave(0, "kept", "version", "early");
        assertThat(nodesThatSetAside()).doesNotContain(0, 1);
        assertThatThrownBy(() -> cluster.await(unreplicated.replicatedToAll())).hasMessageContaining("set aside");
        cluster.await(cluster.await(map(2).put("version", "last")).replicatedToAll());

        cluster.await(cluster.node(2).state().backup().importSetAside(StateBackup.Existing.OVERWRITE));
        assertThat(map(2).get("kept")).hasValue("unreplicated");
    }

    @ParameterizedTest
    @ValueSource(strings = {"set", "counter", "neither"})
    void aRemovalFromStateThatIsThenSetAsideIsNotConfirmed(String removesFrom) {
        start(ofSeconds(20));
        stop(3, 4, 5);
        cluster.await(cluster.await(counter(0).add(5)).replicatedToAll());
        stop(2);
        cluster.runFor(ofMinutes(1));

        cluster.start(2);
        WriteResult early = cluster.await(
                switch (removesFrom) {
                    case "set" -> admins(2).remove("mallory");
                    case "counter" -> counter(2).delete();
                    default -> {
                        admins(2).add("mallory");
                        counter(2).add(1);
                        yield map(2).remove("mallory");
                    }
                });
        CompletableFuture<?> pending = early.replicatedToAll();
        cluster.await(cluster.node(2).initialSync());

        if (removesFrom.equals("neither")) {
            cluster.await(pending);
            assertThat(map(0).get("mallory")).isEmpty();
        } else {
            assertThatThrownBy(() -> cluster.await(pending)).hasMessageContaining("set aside");
            assertThatThrownBy(() -> cluster.await(early.replicatedToAll())).hasMessageContaining("set aside");
        }
        cluster.await(cluster.await(admins(2).remove("absent")).replicatedToAll());
        cluster.await(cluster.await(admins(2).remove("mallory")).replicatedToAll());
        cluster.await(cluster.await(counter(2).delete()).replicatedToAll());
        assertThat(admins(0).elements()).isEmpty();
        assertThat(counter(0).value()).isZero();
    }

    @Test
    @Tag("slow")
    void aVolumeThatReturnsJustInTimeIsMergedHoweverLongThatTakes() {
        start(ofMinutes(30));
        stop(1, 3, 4, 5);
        cluster.runFor(ofSeconds(40));
        stop(2);
        for (int i = 0; i < 20; i++) map(0).put("large" + i, "x".repeat(100_000));
        map(0).put("meanwhile", "v");
        cluster.runFor(ofMinutes(30));

        cluster.simulation().bandwidth(cluster.host(0), 20_000);
        cluster.await(cluster.start(2).initialSync(ofMinutes(3)));
        cluster.runFor(ofSeconds(40));

        assertThat(nodesThatSetAside()).isEmpty();
        assertThat(map(2).keys()).contains("meanwhile").isEqualTo(map(0).keys());
    }

    @Test
    @Tag("slow")
    void membersWhoseHeapIsTooSmallNeverOutvoteTheOneWithAllTheData() {
        cluster.settings(i ->
                Grapevine.builder("n" + i).heapBytes((i == 5 ? 256 : 64) << 20).maxSeparation(ofSeconds(20)));
        cluster.seedProvider(self ->
                cluster.up().stream().map(node -> node.address().toString()).toList());
        cluster.awaitJoined();
        stop(0, 1, 2, 3, 4);
        for (int i = 0; i < 36; i++) cluster.await(map(5).put("k" + i, "x".repeat(1 << 20)));
        cluster.start(0);
        cluster.start(1);

        cluster.runFor(ofSeconds(70));

        assertThat(nodesThatSetAside()).isNotEmpty().doesNotContain(5);
        assertThat(map(5).keys()).hasSize(36);
        assertThat(cluster.await(cluster.node(5).state().verify(ofSeconds(5))).unverified())
                .contains("n0", "n1");
    }

    @Test
    @Tag("slow")
    void newcomersWhoseSyncOutlastsTheSeparationFinishIt() {
        start(ofSeconds(20));
        stop(0, 1, 2, 3, 4);
        for (int i = 0; i < 30; i++) map(5).put("k" + i, "x".repeat(100_000));
        cluster.runFor(ofSeconds(40));
        cluster.simulation().bandwidth(cluster.host(5), 40_000);
        cluster.start(0);
        cluster.start(1);
        cluster.eventually(
                "some keys arrive", ofSeconds(30), () -> !map(0).keys().isEmpty());
        String deleted = map(0).keys().iterator().next();
        map(5).remove(deleted);

        cluster.await(cluster.node(0).initialSync(ofMinutes(4)));
        cluster.await(cluster.node(1).initialSync(ofMinutes(1)));
        cluster.runFor(ofSeconds(40));

        assertThat(nodesThatSetAside()).isEmpty();
        for (int node : List.of(0, 1, 5))
            assertThat(map(node).keys()).hasSize(31).doesNotContain(deleted);
    }

    /** Their own checkpoints reach the holder at once, and may be its newest. That must not hide that they lack its state. */
    @ParameterizedTest
    @ValueSource(ints = {0, 500, 1_000, 1_500})
    @Tag("slow")
    void newcomersThatHaveBegunAClusterOfTheirOwnFinishSuchASyncToo(int offsetMillis) {
        start(ofSeconds(20));
        for (int i = 0; i < 30; i++) map(4).put("k" + i, "x".repeat(100_000));
        for (int i = 0; i < 12; i++) map(1 + i % 3).put("small" + i, "v"); // these arrive far apart, which leaves gaps
        cluster.runFor(ofSeconds(5));
        replace(0);
        stop(1, 2, 3, 4, 5);
        cluster.runFor(ofSeconds(90).plusMillis(offsetMillis)); // each side writes a checkpoint every two seconds
        cluster.simulation().bandwidth(cluster.host(0), 40_000);
        Fault partition = cluster.partition(0);
        cluster.add();
        cluster.add();
        cluster.await(cluster.node(6).initialSync(ofMinutes(2)));
        map(6).put("apart", "v");
        cluster.runFor(ofSeconds(3));

        partition.heal();
        cluster.runFor(ofMinutes(5));

        assertThat(nodesThatSetAside()).isEmpty();
        for (int node : List.of(0, 6, 7))
            assertThat(map(node).keys()).as("on node " + node).hasSize(45);
    }

    /** The first still lists the others as live, and finds itself outnumbered. Each of them sees a tie, which the first name wins. */
    @ParameterizedTest
    @ValueSource(ints = {3, 5, 7, 9, 11})
    @Tag("slow")
    void sidesThatCountDifferentMembersDoNotBothGiveWay(int secondsAllApart) {
        start(ofSeconds(15));
        stop(0, 1, 5);
        for (int node : List.of(2, 3, 4)) map(node).put("by" + node, "v");
        cluster.runFor(ofSeconds(2));
        Fault first = cluster.partition(2);
        pauseInThirds(2, ofSeconds(30));
        Fault second = cluster.partition(3);
        cluster.runFor(ofSeconds(secondsAllApart));

        first.heal();
        second.heal();
        cluster.resume(2);
        cluster.runFor(ofMinutes(1));

        assertThat(nodesThatSetAside()).hasSizeBetween(1, 2);
        for (int node : List.of(2, 3, 4)) assertThat(map(node).keys()).contains("kept");
    }

    /** Node 5 wakes, and meets the lone node 2 just before the others do. Its vote would make a tie, which the first name wins. */
    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    @Tag("slow")
    void aNodeThatHasJustGivenWayCountsForNeitherSide(int secondsEarlier) {
        start(ofSeconds(15));
        stop(0, 1);
        Fault first = cluster.partition(2);
        map(2).put("minority", "v");
        map(3).put("majority", "v");
        cluster.runFor(ofSeconds(30));
        cluster.pause(5);
        cluster.runFor(ofSeconds(16));
        Fault second = cluster.partition(2, 5);
        first.heal();
        cluster.resume(5);
        cluster.eventually("5 gives way", ofSeconds(30), () -> map(5).keys().contains("minority"));
        cluster.runFor(ofSeconds(secondsEarlier));

        second.heal();
        cluster.runFor(ofMinutes(1));

        assertThat(nodesThatSetAside()).contains(2).doesNotContain(3, 4);
        for (int node = 2; node < 6; node++) assertThat(map(node).keys()).contains("majority");
    }

    /** The first member writes checkpoints, which its peer passes at once. That must not hide that it lags. */
    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    @Tag("slow")
    void aConnectedMemberMayLagForLongerThanTheSeparation(int writer) {
        start(ofSeconds(20));
        stop(0, 1, 4, 5);
        cluster.simulation().bandwidth(cluster.host(writer), 40_000);
        for (int i = 0; i < 2_500; i++) map(writer).put("k" + i, "x".repeat(1_000));

        cluster.runFor(ofMinutes(3));

        assertThat(nodesThatSetAside()).isEmpty();
        for (int node : List.of(2, 3)) assertThat(map(node).keys()).hasSize(2_502);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Tag("nightly")
    void aMemberThatIsCatchingUpMayDoubleTheMemoryForDeletes(boolean fits) {
        start(ofDays(4));
        stop(0, 1, 3, 4, 5);
        for (int i = 0; i < (fits ? 30 : 90); i++) map(2).put("k" + i, "x".repeat(100_000));
        cluster.simulation().bandwidth(cluster.host(2), 200_000);
        cluster.start(0);

        // A heap of 64 MiB remembers a quarter of a million deletes.
        int seconds = fits ? 20 : 40;
        for (int tenth = 0; tenth < 10 * seconds; tenth++) {
            for (int i = 0; i < 2_000; i++) map(2).remove(tenth + "-" + i);
            cluster.runFor(ofMillis(100));
        }
        cluster.runFor(ofSeconds(20));
        cluster.simulation().bandwidth(cluster.host(2), 0);
        cluster.await(cluster.node(0).initialSync(ofMinutes(2)));

        assertThat(nodesThatSetAside()).isEqualTo(fits ? List.of() : List.of(0));
        assertThat(map(0).keys()).isEqualTo(map(2).keys());
    }

    @Test
    @Tag("slow")
    void aNewcomerThatCrashesDuringItsSyncIsMergedThoughTheHorizonHasMoved() {
        cluster.settings(i -> Grapevine.builder("n" + i)
                .dataDirectory(directory.resolve("n" + i))
                .maxSeparation(ofMinutes(2)));
        cluster.seedProvider(self ->
                cluster.up().stream().map(node -> node.address().toString()).toList());
        stop(1, 2, 3, 4, 5);
        cluster.await(cluster.node(0).initialSync(ofMinutes(1)));
        for (int i = 0; i < 10; i++) map(0).put("k" + i, "x".repeat(100_000));
        cluster.runFor(ofMinutes(3));
        cluster.simulation().bandwidth(cluster.host(0), 40_000);
        cluster.start(1);
        cluster.eventually(
                "some keys arrive", ofSeconds(30), () -> !map(1).keys().isEmpty());
        cluster.await(cluster.node(1).state().flush());
        cluster.crash(1);
        cluster.simulation().bandwidth(cluster.host(0), 0);
        cluster.runFor(ofSeconds(30));

        cluster.await(cluster.start(1).initialSync());

        assertThat(nodesThatSetAside()).isEmpty();
        assertThat(map(1).keys()).hasSize(10);
    }

    @Test
    @Tag("slow")
    void aMemberThatLosesOnlyDeletesSaysSoToo() {
        start(ofSeconds(20));
        Fault partition = cluster.partition(1);
        admins(1).remove("mallory");
        map(1).remove("mallory");
        map(1).remove("kept");
        cluster.runFor(ofMinutes(1));
        partition.heal();
        cluster.eventually("it says so", ofMinutes(1), () -> nodesThatSetAside().contains(1));
    }

    @Test
    @Tag("slow")
    void aLeaveReportsWhatIsSetAside() {
        start(ofMinutes(1));
        Fault partition = cluster.partition(1);
        map(1).put("apart", "v");
        cluster.runFor(ofMinutes(2));
        partition.heal();
        cluster.eventually(
                "it gives way", ofMinutes(2), () -> nodesThatSetAside().contains(1));

        assertThat(cluster.await(cluster.node(1).leave()).unconfirmed())
                .anyMatch(line -> line.contains("tokens") && line.contains("set aside"));
    }

    /** It first joins another newcomer, and hears only later of its predecessor, whose generation it has to exceed. */
    @Test
    @Tag("slow")
    void aNewcomerWhoseClockIsBehindKeepsWhatItWroteUnderItsFirstGeneration() {
        cluster.settings(i -> Grapevine.builder("n" + i).maxSeparation(ofMinutes(1)));
        cluster.seedProvider(self ->
                cluster.up().stream().map(node -> node.address().toString()).toList());
        cluster.awaitJoined();
        map(1).put("kept", "replicated");
        cluster.runFor(ofMinutes(3));
        cluster.crash(3);
        cluster.crash(4);
        Fault partition = cluster.partition(3, 4);
        cluster.simulation().setWallOffset(cluster.host(3), -ofHours(1).toMillis());
        cluster.start(3);
        cluster.start(4);
        map(3).put("early", "v");
        counter(3).add(1);
        cluster.runFor(ofSeconds(3));
        assertThat(map(4).get("early")).hasValue("v");

        partition.heal();
        cluster.runFor(ofSeconds(30));

        assertThat(nodesThatSetAside()).isEmpty();
        assertThat(map(1).get("early")).hasValue("v");
        assertThat(counter(1).value()).isOne();
    }

    /** Starts a cluster that forgets a delete within four minutes, by its setting or for lack of memory. */
    private void startForgetful(boolean isMemoryShort) {
        if (isMemoryShort) cluster.shrinkLimits(Map.of(Limit.HISTORY_KIBIBYTES, 8));
        start(isMemoryShort ? SEPARATION : ofMinutes(1));
    }

    @ParameterizedTest
    @CsvSource({"false,false", "true,false", "true,true"})
    @Tag("slow")
    void aNodeThatCouldNotJoinForTooLongDoesNotUndoAForgottenDelete(boolean keepsWaiting, boolean isMemoryShort) {
        startForgetful(isMemoryShort);
        stop(0);
        if (keepsWaiting) pods = i -> Grapevine.builder("patient").coldStartTimeout(ofHours(1));
        Fault firewall = cluster.partition(0);
        cluster.start(0);
        cluster.await(map(0).put("mallory", "older"));
        cluster.runFor(ofSeconds(1));
        cluster.await(map(2).remove("mallory"));
        cluster.runFor(ofMinutes(5));

        firewall.heal();
        cluster.runFor(ofMinutes(2));

        for (int node = 0; node < 6; node++) assertThat(map(node).asMap()).containsOnlyKeys("kept");
        assertThat(nodesThatSetAside()).containsExactly(0);
    }

    /** They found a cluster when they stop waiting for their seeds, and meet the rest before its first checkpoint. */
    @ParameterizedTest
    @CsvSource({"false,false", "true,false", "false,true"})
    @Tag("slow")
    void nodesThatFoundAClusterAfterSuchAWaitDoNotPassForNew(boolean restarts, boolean isMemoryShort) {
        startForgetful(isMemoryShort);
        stop(0, 1);
        Fault firewall = cluster.partition(0, 1);
        IntFunction<Grapevine.Builder> late =
                i -> Grapevine.builder("late-" + i).dataDirectory(directory.resolve("late-" + i));
        pods = i -> late.apply(i).coldStartTimeout(ofMinutes(5));
        for (int node = 0; node < 2; node++) cluster.start(node);
        cluster.await(map(0).put("mallory", "older"));
        cluster.runFor(ofSeconds(1));
        cluster.await(map(2).remove("mallory"));
        cluster.runFor(ofMinutes(4));
        if (restarts) {
            pods = i -> late.apply(i).coldStartTimeout(ofSeconds(10));
            for (int node = 0; node < 2; node++) cluster.crash(node);
            for (int node = 0; node < 2; node++) cluster.start(node);
        }
        cluster.await(cluster.node(0).initialSync(ofMinutes(2)));

        firewall.heal();
        cluster.node(0).join(cluster.node(2).address().toString());
        cluster.runFor(ofMinutes(2));

        for (int node = 0; node < 6; node++) assertThat(map(node).asMap()).containsOnlyKeys("kept");
        assertThat(nodesThatSetAside()).containsExactly(0, 1);
    }

    @Test
    @Tag("slow")
    void newcomersWhoseClocksAreBehindDoNotOutvoteTheOnlyHolder() {
        start(ofMinutes(1));
        stop(3, 4, 5);
        cluster.runFor(ofMinutes(3));
        stop(0, 1);
        Fault partition = cluster.partition(2);
        for (int node = 0; node < 2; node++) {
            cluster.simulation().setWallOffset(cluster.host(node), -ofHours(1).toMillis());
            cluster.start(node);
        }
        cluster.await(cluster.node(0).initialSync(ofMinutes(2)));
        cluster.await(cluster.await(map(0).put("apart", "v")).replicatedToAll());

        partition.heal();
        cluster.runFor(ofMinutes(1));

        assertThat(nodesThatSetAside()).isEmpty();
        for (int node = 0; node < 3; node++) assertThat(map(node).asMap()).containsOnlyKeys("kept", "mallory", "apart");
    }

    @Test
    @Tag("slow")
    void aNewcomerKeepsItsFirstWritesThoughTheClocksWereAhead() {
        start(ofMinutes(1));
        for (int node = 0; node < 6; node++)
            cluster.simulation().setWallOffset(cluster.host(node), ofHours(1).toMillis());
        cluster.runFor(ofMinutes(2));
        stop(0);
        for (int node = 0; node < 6; node++) cluster.simulation().setWallOffset(cluster.host(node), 0);

        cluster.start(0);
        map(0).put("early", "v");
        cluster.runFor(ofSeconds(10));

        assertThat(nodesThatSetAside()).isEmpty();
        assertThat(map(1).get("early")).hasValue("v");
    }

    /** The checkpoints are still dated in the future when two newcomers meet, before they meet the cluster. */
    @Test
    @Tag("slow")
    void aNewcomerKeepsTheFirstWritesOfAnotherThoughTheClocksWereAhead() {
        start(ofMinutes(1));
        for (int node = 0; node < 6; node++)
            cluster.simulation().setWallOffset(cluster.host(node), ofHours(1).toMillis());
        cluster.runFor(ofMinutes(2));
        stop(0, 1);
        for (int node = 0; node < 6; node++) cluster.simulation().setWallOffset(cluster.host(node), 0);
        Fault partition = cluster.partition(0, 1);
        cluster.start(0);
        cluster.start(1);
        map(0).put("early", "v");
        cluster.runFor(ofSeconds(2));
        assertThat(map(1).get("early")).hasValue("v");
        cluster.crash(0);

        partition.heal();
        cluster.runFor(ofSeconds(10));

        assertThat(nodesThatSetAside()).isEmpty();
        assertThat(map(2).get("early")).hasValue("v");
    }

    @Test
    @Tag("slow")
    void afterAFullStopOldVolumesGiveWayToOneThatIsCurrent() {
        start(ofHours(1));
        stop(2, 4, 5);
        removeMalloryAndReplacePods(2);
        cluster.runFor(ofMinutes(65));
        stop(0, 1, 3);

        for (int node : new int[] {4, 5, 0}) cluster.start(node);
        cluster.await(cluster.node(0).initialSync(ofMinutes(2)));
        map(0).put("meanwhile", "v");
        replace(0);
        cluster.start(3);

        assertAllHave(3, "kept", "version", "meanwhile");
        assertThat(nodesThatSetAside()).containsExactly(0, 4, 5);
    }

    @Test
    @Tag("slow")
    void oldVolumesThatHaveRunForACheckpointsIntervalCountAsASideThatKeptRunning() {
        start(SEPARATION);
        stop(2, 4, 5);
        removeMalloryAndReplacePods(0);
        cluster.runFor(BEYOND);
        stop(0, 1, 3);

        for (int node : new int[] {2, 4, 5}) cluster.start(node);
        cluster.runFor(SEPARATION.dividedBy(64).plusSeconds(30));
        cluster.start(3);
        cluster.runFor(ofSeconds(30));

        assertThat(nodesThatSetAside()).containsExactly(3);
    }

    /** The restarted nodes write their first checkpoint after a 64th of the separation, and the partition heals around then. */
    @ParameterizedTest
    @ValueSource(ints = {8_500, 9_000, 9_250, 9_500, 9_750, 10_000, 10_500})
    @Tag("slow")
    void theLargerSideStaysThoughItHasRestartedShortlyBefore(int millisUntilHeal) {
        start(SEPARATION);
        stop(5);
        Fault partition = cluster.partition(0, 1);
        cluster.runFor(BEYOND);
        for (int node : List.of(2, 3, 4)) cluster.restart(node);
        cluster.runFor(Duration.ofMillis(millisUntilHeal));
        map(2).put("majority", "v");
        map(0).put("minority", "v");

        partition.heal();
        cluster.runFor(ofMinutes(1));

        assertThat(nodesThatSetAside()).containsExactly(0, 1);
    }

    /** Otherwise they would win by their number, although the other has all the writes since. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("slow")
    void nodesThatWerePausedOrSuspendedGiveWayToOneThatKeptRunning(boolean isSuspend) {
        start(SEPARATION);
        stop(0, 1, 5);
        map(2).put("stale", "v");
        map(3).put("stale too", "v");
        cluster.runFor(ofSeconds(15));
        for (int node : List.of(2, 3)) {
            if (isSuspend) cluster.simulation().suspend(cluster.host(node));
            else cluster.pause(node);
        }
        cluster.runFor(ofMinutes(1)); // a paused node would still get what is sent before it is declared failed
        for (String key : List.of("stale", "stale too", "mallory")) map(4).remove(key);
        admins(4).remove("mallory");
        map(4).put("meanwhile", "v");
        cluster.runFor(BEYOND);

        for (int node : List.of(2, 3)) cluster.resume(node);

        assertAllHave(4, "kept", "meanwhile");
        assertThat(nodesThatSetAside()).containsExactly(2, 3);
    }

    /** The restarted node's initial sync has been told of the write that only the others have, before they give it up. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3, 5, 8})
    @Tag("slow")
    void aNodeGetsReadyThoughItsPeersSetAsideWhatItWaitsFor(int secondsUntilTheyWake) {
        cluster.settings(i -> Grapevine.builder("n" + i)
                .dataDirectory(directory.resolve("n" + i))
                .maxSeparation(ofMinutes(2)));
        cluster.awaitJoined();
        stop(3, 4, 5);
        map(0).put("shared", "v");
        cluster.runFor(ofSeconds(15));
        Fault partition = cluster.partition(2);
        map(0).put("unshared", "v");
        cluster.runFor(ofSeconds(1));
        for (int node : List.of(0, 1)) cluster.pause(node);
        partition.heal();
        cluster.runFor(ofMinutes(3));
        cluster.restart(2);
        cluster.runFor(ofSeconds(secondsUntilTheyWake));

        for (int node : List.of(0, 1)) cluster.resume(node);
        cluster.runFor(ofMinutes(1));

        assertThat(nodesThatSetAside()).containsExactly(0, 1);
        assertThat(cluster.node(2).health().isReady()).isTrue();
    }

    @Test
    @Tag("slow")
    void aVolumeThatGivesWayToOlderStateGetsTheValuesWhoseDeletesItHasSetAside() {
        start(SEPARATION);
        replace(3);
        admins(3).add("eve");
        admins(3).add("trent"); // so that the others keep this process's versions
        cluster.runFor(ofSeconds(2));
        Fault cut = cluster.partition(3);
        admins(1).remove("eve");
        pauseInThirds(3, BEYOND); // so that it forgets nothing
        stop(0, 1, 2, 4, 5);

        cut.heal();
        cluster.resume(3);
        cluster.await(cluster.start(4).initialSync(ofMinutes(2)));
        cluster.runFor(ofSeconds(5));

        assertThat(nodesThatSetAside()).containsExactly(4);
        assertThat(admins(3).contains("eve")).isTrue();
        assertThat(admins(4).contains("eve")).isTrue();
    }

    @Test
    @Tag("slow")
    void aFullStopDoesNotCountAsASeparation() {
        start(SEPARATION);
        stop(0, 1, 2, 5);
        cluster.runFor(ofMinutes(1));
        stop(3, 4);
        cluster.runFor(ofDays(30));

        for (int node = 4; node >= 2; node--) {
            cluster.start(node);
            cluster.runFor(ofSeconds(3));
        }
        cluster.runFor(ofSeconds(30));

        assertThat(nodesThatSetAside()).isEmpty();
    }

    @Test
    @Tag("slow")
    void aFullStopDoesNotCountEitherOnceTheOthersHaveRunAgain() {
        start(SEPARATION);
        stop(4, 5);
        cluster.runFor(ofSeconds(30));
        stop(2);
        removeMalloryAndReplacePods(0);
        stop(0, 1, 3);
        cluster.runFor(ofDays(30));
        cluster.start(3);
        cluster.runFor(ofMinutes(5));

        cluster.await(cluster.start(2).initialSync());

        assertAllHave(3, "kept");
        assertThat(nodesThatSetAside()).isEmpty();
    }

    @ParameterizedTest(name = "the old one ran for {0} minutes")
    @ValueSource(ints = {0, 15})
    @Tag("slow")
    void aVolumeOfAnEarlierInstallationIsSetAside(int minutes) {
        start(SEPARATION);
        cluster.runFor(ofMinutes(minutes));
        stop(0, 1, 2, 3, 4, 5);
        cluster.runFor(ofSeconds(1));
        cluster.await(cluster.start(0).initialSync(ofMinutes(2)));
        map(0).put("kept", "replicated");

        cluster.start(2);

        assertAllHave(0, "kept");
        assertThat(nodesThatSetAside()).containsExactly(2);
    }

    @ParameterizedTest(name = "the volumes ran for {0} minutes")
    @ValueSource(ints = {0, 15})
    @Tag("slow")
    void podsThatHaveOnlyRunJobsMergeWithTheVolumesThatStartLater(int minutes) {
        start(SEPARATION);
        stop(4, 5);
        removeMalloryAndReplacePods(0);
        cluster.runFor(ofMinutes(minutes));
        stop(0, 1, 2, 3);
        cluster.runFor(ofDays(1));
        for (int pod = 0; pod < 2; pod++)
            Coordination.open(cluster.start(pod), "billing", RingOptions.exclusive(2))
                    .jobs()
                    .schedule("invoices", Schedule.fixedRate(ofSeconds(5)), run -> {});
        cluster.runFor(ofSeconds(90));

        cluster.start(2);
        cluster.runFor(ofSeconds(30));
        assertThat(nodesThatSetAside()).isEmpty();
        cluster.start(3);

        assertAllHave(0, "kept");
        cluster.runFor(BEYOND);
        assertAllHave(0, "kept");
        assertThat(nodesThatSetAside()).isEmpty();
    }

    @Test
    @Tag("slow")
    void podsThatStartAClusterOfTheirOwnInAPartitionMergeWithTheOldOne() {
        start(SEPARATION);
        stop(3, 4, 5);
        removeMalloryAndReplacePods(2);
        cluster.runFor(BEYOND);
        stop(0, 1);
        Fault partition = cluster.partition(2);
        cluster.start(0);
        cluster.start(1);
        cluster.await(cluster.node(0).initialSync(ofMinutes(2)));
        cluster.await(cluster.await(map(0).put("apart", "v")).replicatedToAll()); // they count only each other
        cluster.runFor(ofMinutes(2));

        partition.heal();
        cluster.runFor(ofMinutes(1));

        assertAllHave(0, "kept", "version", "apart");
        assertThat(nodesThatSetAside()).isEmpty();
    }

    @Test
    @Tag("slow")
    void aLoneMemberWhoseClockJumpsAheadOnceIsMerged() {
        start(SEPARATION);
        stop(3, 4, 5);
        Fault partition = cluster.partition(2);
        removeMalloryAndReplacePods(2);
        cluster.simulation().setWallOffset(cluster.host(2), ofDays(400).toMillis());
        cluster.runFor(ofMinutes(1));

        partition.heal();
        cluster.runFor(ofMinutes(2));

        assertAllHave(0, "kept", "version");
        assertThat(nodesThatSetAside()).isEmpty();
    }

    @Test
    @Tag("slow")
    void aLoneMemberWhoseClockKeepsJumpingAheadGivesWayToTheOthers() {
        start(SEPARATION);
        stop(3, 4, 5);
        Fault partition = cluster.partition(2);
        removeMalloryAndReplacePods(2);
        for (int days = 20; days <= 400; days += 20) {
            cluster.simulation().setWallOffset(cluster.host(2), ofDays(days).toMillis());
            cluster.runFor(ofSeconds(12));
        }

        partition.heal();
        cluster.eventually(
                "it gives way", ofMinutes(2), () -> !nodesThatSetAside().isEmpty());

        assertAllHave(0, "kept", "version");
        assertThat(nodesThatSetAside()).doesNotContain(0, 1);
    }

    /** The step looks like a long suspend. A node that had really been stopped would belong to an earlier installation. */
    @Test
    @Tag("slow")
    void aMemberWhoseClockStepsAheadStillMergesWithPodsThatHaveStartedApart() {
        start(SEPARATION);
        stop(0, 1, 3, 4, 5);
        Fault partition = cluster.partition(2);
        cluster.start(0);
        cluster.await(cluster.node(0).initialSync(ofMinutes(2)));
        map(0).put("meanwhile", "v");
        cluster.runFor(ofSeconds(20));

        cluster.simulation().setWallOffset(cluster.host(2), ofDays(20).toMillis());
        partition.heal();
        cluster.runFor(ofMinutes(1));

        assertThat(nodesThatSetAside()).isEmpty();
        assertThat(map(0).keys()).contains("kept", "meanwhile");
    }

    @Test
    @Tag("slow")
    void oneWrongClockAmongConnectedMembersShortensNothing() {
        start(SEPARATION);
        stop(5);
        cluster.simulation().setWallOffset(cluster.host(2), ofDays(400).toMillis()); // the first by name
        removeMalloryAndReplacePods(2);

        cluster.await(cluster.start(5).initialSync());

        assertAllHave(0, "kept", "version");
        assertThat(nodesThatSetAside()).isEmpty();
    }

    @Test
    @Tag("nightly")
    void ifMemoryIsShortHealthAndTheStatusShowTheSeparationThatHolds() {
        start(ofDays(4));
        stop(0, 3, 4, 5);
        assertThat(cluster.node(1).state().status().maxSeparation()).isEqualTo(ofDays(4));

        // A heap of 64 MiB remembers a quarter of a million deletes.
        for (int second = 0; second < 100; second++) {
            for (int i = 0; i < 3_000; i++) map(2).remove(second + "-" + i);
            cluster.runFor(ofSeconds(1));
        }

        assertThat(cluster.node(1).state().status().maxSeparation()).isBetween(ofSeconds(60), ofSeconds(100));
        assertThat(cluster.node(1).health().has(NodeHealth.Kind.SEPARATION_SHORTENED))
                .isTrue();
        assertThat(nodesThatSetAside()).isEmpty();
    }
}
