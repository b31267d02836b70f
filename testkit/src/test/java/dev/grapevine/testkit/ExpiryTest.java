package dev.grapevine.testkit;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.MultiValueMap;
import dev.grapevine.NodeState;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Values with a time to live. */
class ExpiryTest {
    private static final long HOUR_MILLIS = 3_600_000;
    private static final Duration TTL = ofSeconds(30);

    private final SimulatedCluster cluster = SimulatedCluster.of(3, 1);

    @AfterEach
    void close() {
        cluster.close();
    }

    private LwwMap<String> map(int node) {
        return cluster.node(node).state().lwwMap("m", Codec.STRING);
    }

    private MultiValueMap<String> siblings(int node) {
        return cluster.node(node).state().multiValueMap("m", Codec.STRING);
    }

    private NodeState<String> nodeState(int node) {
        return cluster.node(node).state().nodeState(Codec.STRING);
    }

    private void setClock(int node, long offsetMillis) {
        cluster.simulation().setWallOffset(cluster.host(node), offsetMillis);
    }

    private void useDisks(Path directory) {
        cluster.settings(node -> Grapevine.builder("n" + node).dataDirectory(directory.resolve("n" + node)));
    }

    /** Writes one value of each type. */
    private void putAll(int node, int bytes) {
        map(node).put("k", "x".repeat(bytes), TTL);
        siblings(node).put("k", "x".repeat(bytes), TTL);
        cluster.await(nodeState(node).put("k", "x".repeat(bytes), TTL));
    }

    private int size(int node) {
        return cluster.node(node).state().status().size();
    }

    private List<Integer> sizes() {
        return cluster.up().stream().map(node -> node.state().status().size()).toList();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 100_000})
    void valuesEndAtTheirDeadlineAndListenersAreToldOnce(int bytes) {
        cluster.awaitJoined();
        setClock(2, -5_000); // learns of the expiry from the writer
        List<String> told = new ArrayList<>();
        for (int node = 0; node < 3; node++) {
            map(node).onChange(change -> told.add(describe(change.value(), change.expired())));
            nodeState(node).onChange(change -> told.add(describe(change.value(), change.expired())));
            siblings(node)
                    .onChange(change ->
                            told.add("siblings " + change.current().values().size()));
        }
        putAll(0, bytes);
        cluster.runFor(TTL.minusMillis(50));
        assertThat(sizes()).containsOnly(3);
        assertThat(told).hasSize(9).containsOnly("value", "siblings 1");
        told.clear();

        cluster.runFor(ofMillis(100));
        assertThat(sizes()).containsOnly(0);
        assertThat(map(1).get("k")).isEmpty();
        assertThat(map(1).keys()).isEmpty();
        assertThat(siblings(1).keys()).isEmpty();
        assertThat(nodeState(1).asMap(cluster.node(0).name())).isEmpty();
        cluster.runFor(ofMinutes(21));
        assertThat(told).hasSize(9).containsOnly("expired", "siblings 0");
    }

    private static String describe(String value, boolean expired) {
        return expired ? "expired" : value == null ? "deleted" : "value";
    }

    @Test
    void theNextWriteReplacesTheDeadline() {
        cluster.awaitJoined();
        List<Boolean> expired = new ArrayList<>();
        map(2).onKeyChange("deleted", change -> expired.add(change.expired()));
        for (String key : List.of("renewed", "permanent", "deleted")) map(0).put(key, "1", TTL);
        cluster.runFor(ofSeconds(20));
        map(1).put("renewed", "1", TTL);
        map(1).put("permanent", "1");
        map(1).remove("deleted");
        cluster.runFor(ofSeconds(20));
        assertThat(map(0).keys()).containsExactlyInAnyOrder("permanent", "renewed");
        cluster.runFor(ofSeconds(11));
        assertThat(map(0).keys()).containsExactly("permanent");
        assertThat(expired).containsExactly(false, false);
    }

    @Test
    void aReturningMemberLosesItsOlderWriteAndKeepsItsNewerOne() {
        cluster.awaitJoined();
        Fault partition = cluster.partition(2);
        map(2).put("older", "permanent");
        siblings(2).put("k", "permanent");
        cluster.runFor(ofSeconds(1));
        map(0).put("older", "expiring", TTL);
        map(0).put("newer", "expiring", TTL);
        siblings(0).put("k", "expiring", TTL);
        cluster.runFor(ofSeconds(1));
        map(2).put("newer", "permanent");
        cluster.runFor(ofMinutes(25));
        partition.heal();
        for (Duration wait : List.of(ofMinutes(2), ofMinutes(25))) {
            cluster.runFor(wait);
            for (int node = 0; node < 3; node++) {
                assertThat(map(node).keys()).containsExactly("newer");
                assertThat(siblings(node).get("k").values()).containsExactly("permanent");
            }
        }
    }

    @Test
    void anExpiredSiblingHidesNoOtherOne() {
        cluster.awaitJoined();
        MultiValueMap.Read<String> nothing = siblings(0).get("k");
        siblings(0).put("k", "permanent", nothing);
        siblings(0).put("k", "expiring", nothing, TTL);
        cluster.runFor(ofSeconds(1));
        setClock(1, HOUR_MILLIS);
        cluster.runFor(ofSeconds(2));
        assertThat(siblings(1).keys()).containsExactly("k");
        assertThat(siblings(1).get("k").values()).containsExactly("permanent");
        assertThat(siblings(2).get("k").values()).hasSize(2);
        cluster.runFor(TTL);
        assertThat(siblings(2).get("k").values()).containsExactly("permanent");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 100_000})
    void aClockThatIsAheadAffectsNoOtherMember(int bytes) {
        cluster.awaitJoined();
        setClock(0, HOUR_MILLIS);
        Fault indirect = cluster.disconnect(1, 2);
        putAll(1, bytes);
        cluster.runFor(ofSeconds(5));
        indirect.heal();
        cluster.add();
        cluster.runFor(ofSeconds(20));
        assertThat(sizes()).containsExactly(0, 3, 3, 3);
        assertThat(cluster.up().stream()
                        .map(node -> node.state().status().digest())
                        .distinct())
                .hasSize(1);
        cluster.runFor(ofSeconds(6));
        assertThat(sizes()).containsOnly(0);

        setClock(0, 0);
        putAll(1, bytes);
        cluster.runFor(ofSeconds(2));
        assertThat(sizes()).containsOnly(3);
    }

    @Test
    void aMemberThatIsCutOffEndsNothingForTheOthers() {
        cluster.awaitJoined();
        map(1).put("k", "v", ofMinutes(30));
        cluster.runFor(ofSeconds(1));
        Fault partition = cluster.partition(0);
        setClock(0, HOUR_MILLIS);
        cluster.runFor(ofMinutes(1));
        partition.heal();
        cluster.runFor(ofMinutes(2));
        assertThat(sizes()).containsExactly(0, 1, 1);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 100_000})
    void aRestartKeepsTheDeadlines(int bytes, @TempDir Path directory) {
        useDisks(directory);
        cluster.awaitJoined();
        nodeState(0).put("k", "permanent");
        nodeState(0).put("kept", "expiring", TTL);
        cluster.runFor(ofSeconds(1));
        nodeState(0).put("kept", "permanent");
        putAll(0, bytes);
        cluster.runFor(ofSeconds(10));
        for (int node = 0; node < 3; node++) cluster.crash(node);
        for (int node = 0; node < 3; node++) cluster.start(node);
        cluster.runFor(ofSeconds(19));
        assertThat(sizes()).containsOnly(4);
        cluster.runFor(ofSeconds(2));
        assertThat(sizes()).containsOnly(1);

        cluster.crash(0);
        setClock(0, -HOUR_MILLIS);
        cluster.start(0);
        assertThat(size(0)).isEqualTo(1);
        assertThat(nodeState(0).get("n0", "kept")).hasValue("permanent");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aClockThatStepsBackRevivesNothing(boolean isDownAtDeadline, @TempDir Path directory) {
        useDisks(directory);
        cluster.awaitJoined();
        putAll(0, 1);
        cluster.runFor(ofSeconds(1));
        cluster.crash(0); // so nobody purges
        cluster.crash(2);
        if (isDownAtDeadline) cluster.crash(1);
        cluster.runFor(TTL);
        if (isDownAtDeadline) cluster.start(1);
        assertThat(size(1)).isZero();
        setClock(1, -HOUR_MILLIS);
        cluster.always("nothing returns", ofSeconds(3), () -> size(1) == 0);
        cluster.crash(1);
        cluster.start(1);
        cluster.always("nothing returns from disk", ofSeconds(3), () -> size(1) == 0);
    }

    @Test
    @Tag("slow")
    void expiredValuesMakeRoomAlsoIfTheirWriterIsGone() {
        cluster.settings(node -> Grapevine.builder("n" + node).heapBytes(64 << 20)); // 16 MiB of values
        cluster.awaitJoined();
        for (int writer : new int[] {1, 0, 2}) {
            for (int i = 0; i < 3; i++) {
                String value = "x".repeat((4 << 20) - i);
                cluster.await(cluster.await(map(writer).put(writer + "/" + i, value, TTL))
                        .replicatedToAll());
            }
            if (writer == 0) cluster.crash(0);
            cluster.runFor(TTL.plusSeconds(writer == 0 ? 12 : 1));
        }
    }

    @Test
    @Tag("slow")
    void aMinorityHasRoomBesideTheExpiredValuesThatItMustKeep() {
        cluster.settings(node -> Grapevine.builder("n" + node).heapBytes(64 << 20));
        cluster.awaitJoined();
        String value = "x".repeat(3 << 20);
        for (int i = 0; i < 4; i++)
            cluster.await(cluster.await(map(1).put("theirs" + i, value, TTL)).replicatedToAll());
        cluster.partition(0);
        cluster.runFor(TTL);
        assertThat(cluster.node(0).state().status().usedBytes()).isLessThan(1_000);
        setClock(0, HOUR_MILLIS); // a suspend, after which its own values must still make room
        cluster.runFor(ofSeconds(2));
        for (int round = 0; round < 3; round++) {
            for (int i = 0; i < 4; i++) cluster.await(map(0).put(round + "/" + i, value, TTL));
            cluster.runFor(TTL.plusSeconds(1));
        }
    }

    @Test
    @Tag("slow")
    void expiredValuesThatCannotBeRemovedStopWritesBeforeAnOverflow() {
        cluster.settings(node -> Grapevine.builder("n" + node).heapBytes(64 << 20));
        cluster.awaitJoined();
        cluster.partition(0);
        cluster.runFor(ofSeconds(20));
        String value = "x".repeat(3 << 20);
        int accepted = 0;
        for (int step = 1; step <= 12; step++) {
            CompletableFuture<?> write = map(0).put("k" + step, value, ofMinutes(30));
            cluster.runFor(ofSeconds(2));
            if (!write.isCompletedExceptionally()) accepted++;
            setClock(0, step * HOUR_MILLIS);
            cluster.runFor(ofSeconds(2));
        }
        assertThat(accepted).as("values of 3 MiB within twice 16 MiB").isEqualTo(10);
    }

    @Test
    @Tag("slow")
    void manyValuesEndAtOnce() {
        cluster.awaitJoined();
        for (int i = 0; i < 5000; i++) map(0).put("k" + i, "v", TTL);
        cluster.runFor(TTL.minusSeconds(1));
        assertThat(sizes()).containsOnly(5000);
        cluster.runFor(ofSeconds(2));
        assertThat(sizes()).containsOnly(0);
    }

    @Test
    void aTimeOutOfRangeIsRejectedAtTheCall() {
        for (Duration bad : List.of(Duration.ZERO, ofSeconds(-1), ChronoUnit.FOREVER.getDuration()))
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> map(0).put("k", "v", bad))
                    .withMessageStartingWith("timeToLive must be positive");
        cluster.await(map(0).put("k", "v", Duration.ofNanos(1)));
        cluster.runFor(ofMillis(2));
        assertThat(map(0).get("k")).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"0, false", "0, true", "1, true", "2, false"})
    void noSingleClockEndsValuesForAll(int ahead, boolean writerLeaves) {
        cluster.awaitJoined();
        map(2).put("k", "v", ofMinutes(30));
        cluster.runFor(ofSeconds(5));
        if (writerLeaves) cluster.node(2).close();
        cluster.runFor(ofMinutes(1));
        setClock(ahead, HOUR_MILLIS);
        cluster.runFor(ofSeconds(40));
        setClock(ahead, 0);
        cluster.runFor(ofSeconds(30));
        assertThat(map(ahead == 0 ? 1 : 0).get("k")).hasValue("v");
    }

    /** The values are taken over at different times, and a member with a good clock arrives between them. */
    @Test
    void theClockOfALoneHostStopsDecidingWhenAnotherJoins() {
        cluster.awaitJoined();
        setClock(0, HOUR_MILLIS);
        map(1).put("first", "v", ofMinutes(30));
        cluster.runFor(ofMillis(1_500));
        map(1).put("second", "v", ofMinutes(30));
        long writtenNanos = cluster.simulation().nowNanos();
        cluster.node(1).close();
        cluster.node(2).close();
        cluster.runFor(ofMillis(9_500).minusNanos(cluster.simulation().nowNanos() - writtenNanos));
        cluster.add();
        cluster.runFor(ofSeconds(30));
        assertThat(map(3).get("first")).isEmpty();
        assertThat(map(3).get("second")).hasValue("v");
    }

    /** The same happens to a first member that has no memory for the value. */
    @Test
    void theNextMemberPurgesWhatTheFirstDoesNot() {
        Grapevine writer = cluster.add();
        cluster.awaitJoined();
        setClock(0, -HOUR_MILLIS);
        map(3).put("k", "v", TTL);
        writer.close();
        cluster.runFor(TTL.plusSeconds(25));
        assertThat(sizes()).containsExactly(0, 0, 0);
    }

    /** The first two members run on one machine, and the value's writer has left. */
    @ParameterizedTest
    @CsvSource({"true, false, true", "true, true, false", "false, false, false"})
    void membersOnOneMachineAreOneClock(boolean hasHostTag, boolean isThirdCutOff, boolean restartsAfterStep) {
        cluster.settings(node -> Grapevine.builder("n" + node)
                .tags(hasHostTag ? Map.of("host", node < 2 ? "shared" : "own" + node) : Map.of()));
        Grapevine writer = cluster.add();
        cluster.awaitJoined();
        map(3).put("k", "v", ofMinutes(30));
        writer.close();
        cluster.runFor(ofSeconds(5));
        List<Fault> faults = isThirdCutOff ? List.of(cluster.partition(2)) : List.of();
        for (int node = 0; node < 2; node++) {
            if (restartsAfterStep) cluster.crash(node);
            setClock(node, HOUR_MILLIS);
            if (restartsAfterStep) cluster.start(node);
        }
        cluster.runFor(ofSeconds(40));
        faults.forEach(Fault::heal);
        cluster.runFor(ofSeconds(40));
        assertThat(sizes()).containsExactly(0, 0, 1);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void theDigestIgnoresWhatDeletedAndExpiredKeysLeaveBehind(SimulatedCluster cluster) {
        var state = cluster.node(0).state();
        var map = state.lwwMap("map", Codec.STRING);
        map.put("kept", "v").join();
        cluster.runFor(Duration.ofSeconds(10));
        long digest = state.status().digest();

        map.put("expired", "v", Duration.ofSeconds(1)).join();
        map.put("deleted", "v").join();
        assertThat(state.status().digest()).isNotEqualTo(digest);
        map.remove("deleted").join();
        for (int minute = 0; minute <= 20; minute++) {
            cluster.runFor(Duration.ofMinutes(1));
            for (var node : cluster.nodes())
                assertThat(node.state().status().digest()).isEqualTo(digest);
        }
    }
}
