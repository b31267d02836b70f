package dev.grapevine.examples.dynamo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Grapevine;
import dev.grapevine.testkit.Deployment;
import dev.grapevine.testkit.Fault;
import dev.grapevine.testkit.GrapevineTest;
import dev.grapevine.testkit.SimulatedCluster;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;

/** Each technique on its own. */
class DynamoTest {
    private static final String KEY = "cart";
    private static final Value BOOK = Value.of("book");
    private static final Duration SOON = Duration.ofSeconds(30);

    /** Five nodes with N=3, R=2, W=2. A node is named by its rank in the preference list of the key. */
    private static final class Store {
        private final SimulatedCluster cluster;
        private final Map<String, MemoryDisk> disks = new TreeMap<>();
        private final Deployment<Dynamo> dynamo;
        private final List<String> ranking;

        Store(SimulatedCluster cluster) {
            this.cluster = cluster;
            dynamo = cluster.deploy(node -> Dynamo.start(
                    node,
                    new Replication(3, 2, 2),
                    disks.computeIfAbsent(node.name(), name -> new MemoryDisk()),
                    cluster.random()));
            cluster.runFor(Duration.ofSeconds(3));
            ranking =
                    dynamo.on(cluster.node(0)).coordinator().preferenceList(KEY).healthy();
        }

        int index(int rank) {
            return cluster.nodes().stream().map(Grapevine::name).toList().indexOf(ranking.get(rank));
        }

        Dynamo node(int rank) {
            return dynamo.on(cluster.node(index(rank)));
        }

        MemoryDisk disk(int rank) {
            return disks.get(ranking.get(rank));
        }

        Set<String> put(int rank, Value value) {
            return node(rank).coordinator().put(KEY, VersionVector.EMPTY, value);
        }

        void loseDisks(int... ranks) {
            for (int rank : ranks) cluster.crash(index(rank));
            for (int rank : ranks) disks.remove(ranking.get(rank));
            for (int rank : ranks) cluster.start(index(rank));
        }

        void awaitOnHomes(Value... values) {
            cluster.eventually(
                    "the homes have it",
                    SOON,
                    () -> IntStream.range(0, 3)
                            .allMatch(rank -> Set.copyOf(disk(rank).values(KEY)).equals(Set.of(values))));
        }
    }

    @GrapevineTest(seeds = 1)
    void twoWritesThroughOneNodeAreSiblingsUntilAWriteHasReadBoth(SimulatedCluster cluster) {
        Store store = new Store(cluster);
        store.put(0, BOOK);
        store.put(0, Value.of("tea"));
        DottedVersionVectorSet read = store.node(4).coordinator().get(KEY);
        assertThat(MemoryDisk.valuesOf(read)).containsExactly(BOOK, Value.of("tea"));
        store.node(4).coordinator().put(KEY, read.history(), Value.TOMBSTONE);
        store.awaitOnHomes(Value.TOMBSTONE);
        assertThat(store.disk(4).values(KEY)).isEmpty();
    }

    @GrapevineTest(seeds = 2)
    @Tag("slow")
    void fallbacksAcceptAWriteAtOnceAndDeliverItAgainIfAllHomesLoseTheirDisks(SimulatedCluster cluster) {
        Store store = new Store(cluster);
        Fault split = cluster.partition(store.index(3), store.index(4));
        assertThat(store.put(3, BOOK)).containsExactlyInAnyOrderElementsOf(store.ranking.subList(3, 5));
        split.heal();
        store.awaitOnHomes(BOOK);
        cluster.runFor(Duration.ofSeconds(5));
        store.loseDisks(0, 1, 2);
        store.awaitOnHomes(BOOK);
    }

    @GrapevineTest(seeds = 1)
    void aCleanupDeletesOnlyWhatAllHomesHave(SimulatedCluster cluster) {
        Store store = new Store(cluster);
        cluster.crash(store.index(0));
        store.put(3, BOOK);
        cluster.awaitJoined();
        assertThatThrownBy(store.node(3).handoff()::cleanUp).hasMessageContaining(store.ranking.getFirst());
        assertThat(store.disk(3).values(KEY)).containsExactly(BOOK);

        cluster.start(store.index(0));
        cluster.awaitJoined();
        store.awaitOnHomes(BOOK);
        assertThat(store.node(1).handoff().cleanUp()).isZero();
        assertThat(store.node(3).handoff().cleanUp()).isOne();
        assertThat(store.disk(3).values(KEY)).isEmpty();
    }

    @GrapevineTest(seeds = 1)
    void aReadRepairsAStaleHome(SimulatedCluster cluster) {
        Store store = new Store(cluster);
        store.node(1).replica().write(KEY, VersionVector.EMPTY, BOOK);
        store.node(4).coordinator().get(KEY);
        cluster.runFor(Duration.ofMillis(20)); // anti-entropy reaches one home in a second
        for (int rank = 0; rank < 3; rank++)
            assertThat(store.disk(rank).values(KEY)).containsExactly(BOOK);
    }

    @GrapevineTest(seeds = 1)
    void antiEntropyRefillsALostDisk(SimulatedCluster cluster) {
        Store store = new Store(cluster);
        store.put(0, BOOK);
        store.awaitOnHomes(BOOK);
        store.loseDisks(0, 2);
        store.awaitOnHomes(BOOK);
    }

    @GrapevineTest(seeds = 1)
    @Tag("slow")
    void aNewNodeGetsItsPartitionsAndNoOthers(SimulatedCluster cluster) {
        Store store = new Store(cluster);
        List<String> keys = IntStream.range(0, 60).mapToObj(i -> "key-" + i).toList();
        for (String key : keys) store.node(0).coordinator().put(key, VersionVector.EMPTY, BOOK);
        String name = cluster.add().name();
        cluster.runFor(Duration.ofSeconds(15));
        assertThat(keys.stream().filter(key -> store.disks.get(name).get(key).isPresent()))
                .isNotEmpty()
                .isEqualTo(keys.stream()
                        .filter(key -> store.node(0)
                                .coordinator()
                                .preferenceList(key)
                                .homes()
                                .contains(name))
                        .toList());
    }

    @GrapevineTest(seeds = 1)
    void aRemovedNodeIsReplacedAsAHome(SimulatedCluster cluster) {
        Store store = new Store(cluster);
        store.put(0, BOOK);
        cluster.crash(store.index(0));
        cluster.runFor(Duration.ofSeconds(15));
        assertThat(store.disk(3).values(KEY)).isEmpty();
        cluster.node(store.index(1)).forceLeave(store.ranking.getFirst()).join();
        cluster.eventually("a third copy", SOON, () -> store.disk(3).values(KEY).contains(BOOK));
    }

    @GrapevineTest(seeds = 1)
    @Tag("slow")
    void aNodeWithAFullDiskDoesNotAcknowledge(SimulatedCluster cluster) {
        Store store = new Store(cluster);
        for (int rank = 0; rank < 3; rank++) store.disk(rank).setFull(true);
        assertThat(store.put(0, BOOK)).containsExactlyInAnyOrderElementsOf(store.ranking.subList(3, 5));
        store.disk(3).setFull(true);
        assertThatThrownBy(() -> store.put(0, BOOK))
                .isInstanceOf(UnavailableException.class)
                .hasMessageContaining("the disk is full");
    }
}
