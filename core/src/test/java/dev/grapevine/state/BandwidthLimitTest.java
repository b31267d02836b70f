package dev.grapevine.state;

import static dev.grapevine.state.DrivenReplica.INTERVAL;
import static dev.grapevine.swim.Members.member;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.membership.Tags;
import dev.grapevine.protocol.Protocol.Effect;
import dev.grapevine.state.StateMessage.Comparison;
import dev.grapevine.state.StateMessage.Delta;
import dev.grapevine.state.StateMessage.Digests;
import dev.grapevine.state.StateMessage.Offer;
import dev.grapevine.state.StateMessage.Pull;
import dev.grapevine.state.StateMessage.Request;
import dev.grapevine.state.StateMessage.Summary;
import dev.grapevine.state.reconcile.ReconcileMessage;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a replica leaves out or puts off when its bandwidth limit is used up. */
@Tag("mutation")
class BandwidthLimitTest {

    private final DrivenReplica node = new DrivenReplica(10_000);

    private void useUpGossipBudget() {
        node.receive(1, new Delta(List.of(), false, 0, 5_000));
    }

    @Test
    void writesAreLeftToGossipAndOfferedToOtherZones() {
        node.setPeers(member(1), member(3).withTags(Tags.of(Map.of("zone", "west")), 0));
        useUpGossipBudget();
        node.put("k", 1);
        assertThat(node.effects).noneMatch(Effect.Broadcast.class::isInstance);
        node.runFor(INTERVAL);
        assertThat(node.sent(Offer.class)).containsExactly(new Offer(node.own(1), false, true));
    }

    @Test
    void requestsWaitAndOnlyTheLastOfTheStaleOnesIsAnswered() {
        node.put("k", 1);
        useUpGossipBudget();
        useUpGossipBudget();
        for (int peer = 1; peer <= 3; peer++) node.receive(peer, new Request(node.own(0)));
        assertThat(node.sent(Delta.class)).isEmpty();
        node.runFor(10 * INTERVAL);
        assertThat(node.sent(Delta.class)).hasSize(1);
    }

    @Test
    void noFurtherRequestsAreInvitedWhileSomeWait() {
        node.put("k", 1);
        useUpGossipBudget();
        node.receive(1, new Request(node.own(0)));
        node.receive(2, new Digests(1, List.of(0), List.of()));
        assertThat(node.sent(StateMessage.class)).isEmpty();
    }

    @Test
    void digestsAreSentOnceAnInterval() {
        useUpGossipBudget();
        Summary different = new Summary(new int[] {77}, List.of());
        node.receive(1, different);
        assertThat(node.sent(Digests.class)).hasSize(1);
        node.receive(2, different);
        assertThat(node.sent(Digests.class)).isEmpty();
    }

    /** Until it has run, the member's digests differ from all others, and exchanging them keeps the budget empty. */
    @Test
    void aReconciliationStartsWithoutGossipBudget() {
        useUpGossipBudget();
        node.missTombstones();
        assertThat(node.sent(Comparison.class)).hasSize(1);
    }

    /** Congestion collapse: digests and requests alone would exceed the limit, and leave nothing for the updates. */
    @Test
    @Tag("slow")
    void aClusterRecoversFromAnOverloadWithinItsLimit() {
        int limit = 1_024;
        StateCluster cluster = new StateCluster(30, StateCluster.settings(INTERVAL, limit), 1);
        cluster.checkInvariants = false;
        for (int round = 0; round < 200; round++) {
            for (int i = 0; i < cluster.nodes.length; i++)
                cluster.put(i, StateKey.shared("m", i + "-" + round % 3), new byte[60]);
            cluster.runFor(INTERVAL);
        }
        long endNanos = 300 * StateCluster.SECOND;

        assertThat(cluster.runUntilConverged(endNanos - cluster.network.nowNanos()))
                .isPositive();
        cluster.runUntil(endNanos);
        assertThat(cluster.bytes).isLessThan(300L * limit * cluster.nodes.length);
    }

    @Test
    void aReconciliationDoesNotStarvePulls() {
        for (int i = 0; i < 100; i++) node.put("k" + i, 1_000);
        node.receive(1, new Comparison(new ReconcileMessage.Compare(1, 0, 0, new byte[12])));
        node.receive(1, new StateMessage.Fetch(1, 1, StateMessage.Fetch.Scope.ALL_OTHERS, new long[0], List.of()));
        node.receive(1, new StateMessage.PullEntries(1, PullWindow.MAX_BYTES));
        node.receive(2, new Pull(1, PullWindow.MAX_BYTES, 0, node.own(0)));
        node.runFor(25 * INTERVAL);
        assertThat(node.sent(Delta.class)).anyMatch(delta -> !delta.segments().isEmpty());
        assertThat(node.sent(StateMessage.Entries.class))
                .anyMatch(entries -> !entries.items().isEmpty());
    }

    /** The entries differ until a session finishes, because only then can the peer prune its vectors too. */
    @Test
    void aReconciliationThatWaitsForTheLimitDoesNotTimeOut() {
        List<StateStore> stores =
                Stream.generate(() -> Stores.empty(0)).limit(2).toList();
        StateStore source = stores.getFirst();
        for (int i = 0; i < 2; i++) {
            StateKey key = StateKey.shared("m", "k" + i);
            source.put(Origin.writer(1), key, null, Value.of(new byte[1]), 0);
            for (StateStore store : stores) store.merge(key, source.entryOf(key));
            source.put(Origin.writer(2), key, null, Value.of(new byte[3_000_000]), 0);
        }
        source.collector.collect(source.collector.requiredVersions(2));
        StateCluster cluster = new StateCluster(StateCluster.settings(StateCluster.SECOND / 5, 20_000), 1, stores);

        assertThat(cluster.runUntilConverged(400 * StateCluster.SECOND)).isPositive();
    }

    /** During a reconciliation a newcomer has all its entries out of order, and every peer asks what those are. */
    @Test
    void updatesThatArrivedOutOfOrderGoOnlyToPeersThatLackThem() {
        Origin writer = Origin.writer(77);
        StateKey key = StateKey.shared("m", "k");
        StateStore source = Stores.empty(0);
        for (int i = 0; i < 2; i++) source.put(writer, key, null, Value.of(new byte[1]), 0);
        node.receive(
                1,
                new Delta(
                        List.of(new Segment(
                                writer, 1, 2, 0, 0, List.of(new Segment.Item(2, key, source.entryOf(key))))),
                        false));

        node.receive(2, new Request(List.of(new StateMessage.OriginVersion(writer.hash(), 2, 0))));
        assertThat(node.sent(Delta.class)).flatMap(Delta::segments).isEmpty();
        node.receive(3, new Request(List.of(new StateMessage.OriginVersion(writer.hash(), 1, 0))));
        assertThat(node.sent(Delta.class)).flatMap(Delta::segments).hasSize(1);
    }
}
