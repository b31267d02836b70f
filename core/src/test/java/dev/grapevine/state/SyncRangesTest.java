package dev.grapevine.state;

import static dev.grapevine.state.DrivenReplica.REMOTE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.protocol.Protocol.Input;
import dev.grapevine.protocol.SequenceRange;
import dev.grapevine.state.StateMessage.Delta;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A writer that dies may leave a gap for good. A newcomer must still get what lies beyond it before it is ready. */
class SyncRangesTest {
    private final DrivenReplica member = new DrivenReplica(1_000_000);
    private final DrivenReplica newcomer = new DrivenReplica(1_000_000);

    private static void deliver(DrivenReplica node, int... versions) {
        StateStore writer = Stores.empty(0);
        for (int i = 1; i <= 5; i++) writer.put(REMOTE, StateKey.shared("m", "k" + i), null, Value.of(new byte[1]), 0);
        for (int version : versions) {
            StateKey key = StateKey.shared("m", "k" + version);
            var item = new Segment.Item(version, key, writer.entryOf(key));
            node.receive(1, new Delta(List.of(new Segment(REMOTE, version - 1, version, 0, 0, List.of(item))), false));
        }
    }

    private boolean hasCaughtUp() {
        return member.replica.syncRanges().stream().allMatch(newcomer.replica::contains);
    }

    @Test
    void everyUpdateBeyondAGapCounts() {
        deliver(member, 1, 3, 4);
        deliver(newcomer, 1, 4);
        assertThat(hasCaughtUp()).isFalse();
        deliver(newcomer, 3);
        assertThat(hasCaughtUp()).isTrue();
        deliver(newcomer, 2);
        assertThat(hasCaughtUp()).isTrue();
    }

    /** A pull always begins at the gap, so its window never reaches the end. */
    @Test
    void aFailedWritersUpdatesBeyondAGapSpreadHoweverLargeTheyAre() {
        StateCluster cluster = new StateCluster(3, StateCluster.settings(StateCluster.SECOND / 5), 1);
        cluster.checkInvariants = false;
        cluster.partition(0, 0, 1);
        cluster.runFor(StateCluster.SECOND);
        Origin origin = cluster.nodes[2].sharedOrigin();
        for (int version = 1; version <= 20; version++) {
            StateKey key = StateKey.shared("m", "k" + version);
            cluster.put(2, key, new byte[50_000]);
            var item = new Segment.Item(version, key, cluster.nodes[2].store().entryOf(key));
            Delta delta = new Delta(List.of(new Segment(origin, version - 1, version, 0, 0, List.of(item))), false);
            if (version > 1) cluster.inject(0, new Input.Received<>(StateCluster.address(2), delta));
        }
        cluster.crash(2);
        assertThat(cluster.runUntilConverged(20 * StateCluster.SECOND)).isPositive();
    }

    @Test
    void aRangeThatCanNoLongerMatchIsRenewed() {
        deliver(member, 3);
        SequenceRange first = member.replica.syncRanges().getLast();
        deliver(member, 5);
        SequenceRange latest = member.replica.syncRanges().getLast();
        assertThat(latest.source()).as("or it is withdrawn").isEqualTo(first.source());

        SequenceRange awaited = newcomer.replica.renew(first, latest);
        deliver(newcomer, 5);
        assertThat(newcomer.replica.contains(awaited)).isFalse();
        deliver(newcomer, 3);
        assertThat(newcomer.replica.contains(awaited)).isTrue();
    }

    @Test
    void aRangeIsStillAwaitedWhenItsGapHasClosed() {
        deliver(member, 3);
        SequenceRange first = member.replica.syncRanges().getLast();
        deliver(member, 1, 2, 4);
        SequenceRange latest = member.replica.syncRanges().getLast();
        assertThat(latest.source()).as("or it is withdrawn").isEqualTo(first.source());

        SequenceRange awaited = newcomer.replica.renew(first, latest);
        deliver(newcomer, 1, 2);
        assertThat(newcomer.replica.contains(awaited)).isFalse();
        deliver(newcomer, 3);
        assertThat(newcomer.replica.contains(awaited)).isTrue();
    }
}
