package dev.grapevine.state;

import static dev.grapevine.state.StateCluster.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.protocol.Protocol.Input;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** One of three members does not respond, but has not been declared failed. */
@Tag("mutation")
class SilentMemberTest {
    private static final long INTERVAL = SECOND / 5;
    private static final int MAX_LOCAL_WATCHES = 8;
    private static final int WRITES = 3 * MAX_LOCAL_WATCHES;

    private final StateCluster cluster = new StateCluster(3, StateCluster.settings(INTERVAL), 1);

    @BeforeEach
    void silenceOneMember() {
        cluster.up[2] = false;
    }

    private void writeAndAwait(int members) {
        for (int i = 0; i < WRITES; i++) {
            cluster.put(0, StateKey.shared("m", "k" + i), new byte[1]);
            cluster.awaitReplication(0, cluster.updates.getLast(), members);
            cluster.runFor(1);
        }
    }

    @Test
    void manyWaitsShareALimitedNumberOfWatches() {
        Set<Long> watches = new HashSet<>();
        cluster.onSend = message -> {
            if (message instanceof StateMessage.Watch watch) watches.add(watch.id());
        };
        writeAndAwait(3);
        assertThat(watches).hasSize(MAX_LOCAL_WATCHES);
    }

    @Test
    void waitsThatDoNotNeedItCompleteEvenIfItStallsEveryWatch() {
        writeAndAwait(2);
        cluster.runFor(10 * SECOND);
        assertThat(cluster.completedWaits).hasSize(WRITES);
    }

    @Test
    void aQuorumIsFoundAlthoughTheRootOfEveryBranchIsSilent() {
        StateCluster large = new StateCluster(81, StateCluster.settings(INTERVAL), 1);
        for (int root = 1; root < 81; root += 10) large.up[root] = false;
        large.put(0, StateKey.shared("m", "k"), new byte[1]);
        large.awaitReplication(0, large.updates.getLast(), 0);
        large.runFor(5 * INTERVAL);
        assertThat(large.completedWaits).hasSize(1);
    }

    @Test
    void pullsAcknowledgeAStreamWithoutAnyWatch() {
        cluster.put(0, StateKey.shared("m", "large"), new byte[100_000]);
        cluster.onSend = message -> assertThat(message).isNotInstanceOf(StateMessage.Watch.class);
        writeAndAwait(2);
        cluster.runFor(INTERVAL);
        assertThat(cluster.completedWaits).hasSize(WRITES);
    }

    @Test
    void aFollowerTurnsToTheWriterIfAnotherOfferHasComeFirst() {
        var version =
                new StateMessage.OriginVersion(cluster.nodes[0].sharedOrigin().hash(), 1, 0);
        cluster.inject(
                1, new Input.Received<>(StateCluster.address(2), new StateMessage.Offer(List.of(version), true)));
        cluster.put(0, StateKey.shared("m", "large"), new byte[100_000]);
        cluster.runFor(3 * cluster.network.maxDelayNanos());
        assertThat(cluster.isConverged()).isTrue();
    }
}
