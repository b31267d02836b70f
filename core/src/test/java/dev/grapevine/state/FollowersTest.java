package dev.grapevine.state;

import static dev.grapevine.state.StateCluster.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.protocol.Protocol.Input;
import dev.grapevine.state.StateMessage.OriginVersion;
import dev.grapevine.state.StateMessage.Pull;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Whether a follower that stays a whole window behind keeps setting the writer's pace. */
@Tag("mutation")
class FollowersTest {
    private static final int SLOW = 1;
    private static final int FAST = 2;
    private static final int WINDOW_WRITES = 8;
    private static final int WRITES = 2 * WINDOW_WRITES;

    private final StateCluster cluster = new StateCluster(1, StateCluster.settings(SECOND / 5), 1);
    private final StateReplica writer = cluster.nodes[0];
    private final Followers followers = new Followers(writer);

    @BeforeEach
    void fallBehind() {
        for (int i = 0; i < 1_000; i++) followers.onWrite((int) (cluster.settings.writeWindowBytes() / WINDOW_WRITES));
        pull(SLOW, writer.sharedOrigin, 0);
        for (int i = 0; i < WRITES; i++) cluster.put(0, StateKey.shared("m", "k" + i), new byte[1]);
    }

    private void pull(int peer, Origin origin, long version) {
        followers.onPull(
                StateCluster.address(peer), new Pull(1, 0, List.of(new OriginVersion(origin.hash(), version, 0))));
    }

    private void staySlowFor(long nanos) {
        cluster.runFor(nanos);
        cluster.inject(0, new Input.Tick<>());
        pull(SLOW, writer.sharedOrigin, 0);
    }

    @Test
    void writesStopWaitingForItIfAnotherFollowerKeepsUp() {
        pull(FAST, writer.sharedOrigin, WRITES);
        staySlowFor(Followers.MAX_SLOW_NANOS - 1);
        assertThat(followers.allowedWrites()).isZero();
        staySlowFor(1);
        assertThat(followers.allowedWrites()).isPositive();
    }

    @Test
    void writesKeepWaitingIfItIsTheOnlyFollowerOfTheirOrigin() {
        pull(FAST, writer.nodeStateOrigin, 0);
        staySlowFor(Followers.MAX_SLOW_NANOS);
        assertThat(followers.allowedWrites()).isZero();
    }
}
