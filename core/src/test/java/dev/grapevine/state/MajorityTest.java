package dev.grapevine.state;

import static dev.grapevine.state.StateCluster.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.protocol.MemberSnapshot;
import dev.grapevine.swim.Members;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** When a node may assume that it is not in a minority partition. */
@Tag("mutation")
class MajorityTest {
    private static final long SETTLE_NANOS = 20 * SECOND;

    /** Returns whether a write reaches "all" after two of five members have failed, and later a third. */
    private static boolean replicatesToAll(long nanosBetweenFailures) {
        StateCluster cluster = new StateCluster(5, StateCluster.settings(SECOND / 5), 1);
        cluster.detectionDelayNanos = 0;
        cluster.runFor(SETTLE_NANOS);
        cluster.crash(4);
        cluster.crash(3);
        cluster.runFor(nanosBetweenFailures);
        cluster.crash(2);
        cluster.runFor(SECOND);
        cluster.put(0, StateKey.shared("m", "k"), new byte[1]);
        cluster.awaitReplication(0, cluster.updates.getLast(), -1);
        cluster.runFor(5 * SECOND);
        return !cluster.completedWaits.isEmpty();
    }

    @Test
    void aSmallerMajorityBecomesTheClustersSizeOnlyOnceItHasLasted() {
        assertThat(replicatesToAll(SETTLE_NANOS - 1)).isFalse();
        assertThat(replicatesToAll(SETTLE_NANOS)).isTrue();
    }

    @Test
    void aSuspectDoesNotCountAsAliveUntilItRefutes() {
        ReplicaMembers members = new ReplicaMembers();
        Member self = Members.member(1);
        Member peer = Members.member(2);
        members.update(MemberSnapshot.of(List.of(self, peer.withStatus(Status.SUSPECT, 0)), self.name()), self);
        assertThat(members.aliveCount()).isEqualTo(1);
        members.update(MemberSnapshot.of(List.of(self, peer.withStatus(Status.ALIVE, 1)), self.name()), self);
        assertThat(members.aliveCount()).isEqualTo(2);
    }
}
