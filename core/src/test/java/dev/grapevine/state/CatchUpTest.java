package dev.grapevine.state;

import static dev.grapevine.state.DrivenReplica.REMOTE;
import static dev.grapevine.state.StateCluster.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.TestRuns;
import dev.grapevine.state.StateMessage.Fetch;
import dev.grapevine.state.reconcile.ReconcileMessage;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A member that has missed collected tombstones catches up while writes and deletes go on. */
class CatchUpTest {
    private static StateKey key(int number) {
        return StateKey.shared(Namespaces.multiValueMap("map"), "k" + number);
    }

    @Test
    void anyNumberOfKeysMayChangeDuringTheComparison() {
        DrivenReplica node = new DrivenReplica(StateSettings.UNLIMITED);
        node.missTombstones();
        int exchange =
                node.sent(StateMessage.Comparison.class).getFirst().message().exchange();
        for (int i = 0; i < 5_000; i++) node.put("k" + i, 1);
        node.receive(
                1,
                new StateMessage.Comparison(new ReconcileMessage.StatusReply(exchange, ReconcileMessage.Status.SAME)));

        assertThat(node.sent(Fetch.class)).hasSize(1);
    }

    @Test
    void aComparisonWaitsForAResponseThatIsArriving() {
        DrivenReplica node = new DrivenReplica(StateSettings.UNLIMITED);
        node.missTombstones();
        node.isReceiving = true;
        node.runFor(20 * SECOND);

        assertThat(node.sent(StateMessage.Comparison.class)).hasSize(1);
        assertThat(node.sent(StateMessage.PullEntries.class)).as("keepalives").isNotEmpty();
    }

    @Test
    void theBroadcastsAfterTheGapCountOnceItIsFilled() {
        StateStore store = Stores.empty();
        for (int version = 11; version <= 1_000; version++) {
            Entry entry = Entry.ofSingleWrite(new Sibling(REMOTE, version, 0, Value.of(new byte[1])));
            var item = new Segment.Item(version, key(version), entry);
            store.apply(new Segment(REMOTE, version - 1, version, 0, 9, List.of(item)), new HashSet<>());
        }
        assertThat(store.visibleVersion(REMOTE)).isZero();

        store.finishReconciliation(VersionVector.of(REMOTE, 20), VersionVector.of(REMOTE, 9));
        assertThat(store.visibleVersion(REMOTE)).isEqualTo(1_000);
    }

    @Test
    void aPullSkipsWhatHasArrivedByBroadcast() {
        DrivenReplica node = new DrivenReplica(StateSettings.UNLIMITED);
        for (int i = 1; i <= 9; i++) node.put("k" + i, 1);
        long origin = node.replica.sharedOrigin().hash();
        List<VersionRange> held = List.of(new VersionRange(origin, 2, 4), new VersionRange(origin, 5, 8));
        node.receive(1, new StateMessage.Pull(1, 10_000, REMOTE.hash(), node.own(1), held));

        assertThat(node.sent(StateMessage.Delta.class))
                .flatMap(StateMessage.Delta::segments)
                .flatMap(Segment::items)
                .map(Segment.Item::version)
                .containsExactly(2L, 5L, 9L);
    }

    @Test
    void nodeStateThatIsDroppedDuringATransferDoesNotPassForDeleted() {
        DrivenReplica node = new DrivenReplica(StateSettings.UNLIMITED);
        StateStore store = node.replica.store();
        Origin owner = new Origin("n2", 1000, false);
        for (int i = 0; i < 3; i++)
            store.put(owner, StateKey.nodeState("n2", "k" + i), null, Value.of(new byte[10_000]), 0);
        node.receive(1, new StateMessage.Comparison(new ReconcileMessage.Compare(1, 0, 0, new byte[12])));
        node.receive(1, new Fetch(1, 1, Fetch.Scope.ALL_OTHERS, new long[0], List.of()));
        store.detach(owner);
        node.receive(1, new StateMessage.PullEntries(1, 100_000));
        node.runFor(1);

        assertThat(node.sent(StateMessage.Finished.class).getFirst().completed().get(owner))
                .isZero();
    }

    static LongStream seeds() {
        return LongStream.rangeClosed(1, TestRuns.size(2, 60));
    }

    /** All members write, and packets are lost, so that entries change on both sides in every round. */
    @ParameterizedTest
    @MethodSource("seeds")
    @Tag("slow")
    void laterRoundsLoseNoWriteAndUndoNoDelete(long seed) {
        StateCluster cluster = new StateCluster(3, StateCluster.settings(SECOND / 5, 8_000), seed);
        RandomGenerator random = cluster.random();
        List<Fetch.Scope> scopes = new ArrayList<>();
        cluster.onSend = message -> {
            if (message instanceof Fetch fetch) scopes.add(fetch.scope());
        };
        cluster.network.loss(0.05);
        cluster.partition(0, 0, 1);
        for (int step = 0; step < 800; step++) {
            if (step == 400) cluster.heal();
            int node = random.nextInt(3);
            StateKey key = key(random.nextInt(100));
            if (random.nextInt(3) == 0) cluster.remove(node, key);
            else cluster.put(node, key, new byte[400]);
            cluster.runFor(SECOND / 8);
        }

        assertThat(scopes).contains(Fetch.Scope.CHANGED);
        assertThat(cluster.runUntilConverged(30 * SECOND)).isNotNegative();
        for (StateReplica node : cluster.nodes)
            assertThat(History.visible(node.store())).isEqualTo(cluster.history.surviving());
        assertThat(cluster.published).noneMatch(StateEvent.Diverged.class::isInstance);
    }
}
