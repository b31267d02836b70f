package dev.grapevine.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.TestRuns;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** In an LWW map the newest operation wins, even if it is a delete. */
class LwwMapTest {
    private static final long INTERVAL = 200_000_000L;
    private static final long SECOND = StateCluster.SECOND;
    private static final long MINUTE = 60 * SECOND;

    static LongStream seeds() {
        return TestRuns.seeds(10, 50);
    }

    private static StateKey key(int key) {
        return StateKey.shared(Namespaces.lwwMap("x"), "k" + key);
    }

    /** Puts {@code value}, or removes if it is 0. */
    private static void write(StateCluster cluster, int node, StateKey key, int value) {
        if (value == 0) cluster.remove(node, key);
        else cluster.put(node, key, new byte[] {(byte) value});
    }

    private static int visibleValue(StateReplica node, StateKey key) {
        Entry entry = node.store().get(key);
        return entry == null || !entry.hasValue() ? 0 : entry.latest().value().bytes()[0];
    }

    @ParameterizedTest(name = "-Dgrapevine.seed={0}")
    @MethodSource("seeds")
    @Tag("slow")
    void theNewestWriteOrRemovalWins(long seed) {
        StateCluster cluster = new StateCluster(5, StateCluster.settings(INTERVAL), seed);
        RandomGenerator random = cluster.random();
        cluster.network.loss(0.3);
        cluster.network.duplicates(0.2);
        Map<StateKey, Integer> newest = new TreeMap<>();
        for (int step = 1; step <= 120; step++) {
            if (random.nextInt(15) == 0) cluster.partition(0, 1);
            if (random.nextInt(15) == 0) cluster.heal();
            StateKey key = key(random.nextInt(6));
            int value = random.nextInt(3) == 0 ? 0 : step;
            write(cluster, random.nextInt(5), key, value);
            newest.put(key, value);
            cluster.runFor(2_000_000 + random.nextLong(4 * INTERVAL));
        }
        cluster.heal();
        cluster.network.loss(0); // with no further writes, only heartbeats detect the earlier losses
        assertThat(cluster.runUntilConverged(60 * SECOND)).isGreaterThanOrEqualTo(0);
        for (StateReplica node : cluster.nodes) {
            newest.forEach((key, value) ->
                    assertThat(visibleValue(node, key)).as("%s", key).isEqualTo(value));
            assertThat(node.store().size()).isEqualTo((int)
                    newest.values().stream().filter(value -> value > 0).count());
        }
    }

    /**
     * The delete has the timestamp of a clock that was ahead. Only the writer has collected it. The checkpoint that listed it is
     * forgotten, so the other replica has only what it would find on its disk: the delete, and a later checkpoint.
     */
    @Test
    void replicasAgreeOnAWriteThatLosesToADeleteWhichOnlySomeHaveCollected() {
        StateStore writer = Stores.empty();
        StateStore slow = Stores.empty();
        writer.put(Origin.writer(1), key(1), null, Value.DELETED, 100);
        slow.merge(key(1), writer.entryOf(key(1)));
        passCheckpoint(slow, VersionVector.of(Origin.writer(1), 1));
        writer.collect(key(1), writer.entryOf(key(1)), Entry.ABSENT);

        writer.put(Origin.writer(3), key(1), null, Value.of(new byte[1]), 50);
        slow.merge(key(1), writer.entryOf(key(1)));
        slow.repeatDeletes(Origin.writer(2));
        writer.merge(key(1), slow.entryOf(key(1)));
        writer.repeatDeletes(Origin.writer(3));
        slow.merge(key(1), writer.entryOf(key(1)));

        assertThat(writer.entryOf(key(1))).isEqualTo(slow.entryOf(key(1)));
        assertThat(writer.entryOf(key(1)).hasValue()).isFalse();
    }

    @Test
    void aWriteThatLosesARaceWithADeleteCausesNoFurtherUpdate() {
        StateStore writer = Stores.empty();
        StateStore deleter = Stores.empty();
        deleter.put(Origin.writer(1), key(2), null, Value.of(new byte[1]), 10);
        passCheckpoint(deleter, VersionVector.of(Origin.writer(1), 1));
        deleter.put(Origin.writer(1), key(1), null, Value.DELETED, 100);
        writer.put(Origin.writer(3), key(1), null, Value.of(new byte[1]), 50);

        deleter.merge(key(1), writer.entryOf(key(1)));

        assertThat(deleter.repeatDeletes(Origin.writer(1))).isFalse();
    }

    private static void passCheckpoint(StateStore store, VersionVector completed) {
        store.finishReconciliation(completed, VersionVector.EMPTY);
        VersionVector none = VersionVector.EMPTY;
        Checkpoint checkpoint =
                new Checkpoint(2, 1, 1, List.of(), completed, none, none, PackedDeletes.of(new TreeMap<>()));
        store.put(Origin.writer(9), checkpoint.key(), null, checkpoint.toValue(), 0);
        store.checkpoints.update();
        assertThat(store.checkpoints.hasPassed(checkpoint.id())).isTrue();
    }

    @Test
    void aDeleteWinsOverAnOlderWriteFromAPartitionedNodeAndIsCollectedLater() {
        StateCluster cluster = new StateCluster(5, StateCluster.settings(INTERVAL), 1);
        write(cluster, 0, key(1), 1);
        assertThat(cluster.runUntilConverged(10 * SECOND)).isGreaterThanOrEqualTo(0);
        cluster.partition(0, 0, 0, 0, 1);
        cluster.runFor(SECOND);
        write(cluster, 4, key(1), 2);
        cluster.runFor(SECOND);
        write(cluster, 0, key(1), 0);
        cluster.runFor(60 * MINUTE);
        assertThat(visibleValue(cluster.nodes[4], key(1))).isEqualTo(2);
        cluster.heal();
        cluster.runFor(MINUTE);
        for (StateReplica node : cluster.nodes) {
            assertThat(node.store().size()).isZero();
            assertThat(node.store().entries()).hasSize(1);
        }
        cluster.runFor(30 * MINUTE);
        for (StateReplica node : cluster.nodes)
            assertThat(node.store().entries()).isEmpty();
    }
}
