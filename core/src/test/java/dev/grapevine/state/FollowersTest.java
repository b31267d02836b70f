package dev.grapevine.state;

import static dev.grapevine.state.StateCluster.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.state.StateMessage.OriginVersion;
import dev.grapevine.state.StateMessage.Pull;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Whether a follower that stays a whole window behind keeps setting the writer's pace. */
@Tag("mutation")
class FollowersTest {
    private static final int SLOW = 1;
    private static final int FAST = 2;
    private static final int WRITE_BYTES = 16 << 10;
    private static final int WRITES = 512; // twice the largest window

    private final ReplicaContext writer = new ReplicaContext(
            "a", 1, StateCluster.settings(SECOND / 5), new SplittableRandom(1), Stores.empty(), event -> {});
    private final Outbox outbox = new Outbox(writer, effect -> {});
    private final Followers followers = new Followers(writer, outbox);

    @BeforeEach
    void fallBehind() {
        pull(SLOW, writer.sharedOrigin, 0);
        for (int i = 1; i <= WRITES; i++) followers.onWrite(writer.sharedOrigin, i, WRITE_BYTES);
    }

    private void pull(int peer, Origin origin, long version) {
        followers.onPull(
                StateCluster.address(peer), new Pull(1, 0, 0, List.of(new OriginVersion(origin.hash(), version, 0))));
    }

    private void staySlowFor(long nanos) {
        writer.nowNanos += nanos;
        pull(SLOW, writer.sharedOrigin, 0);
    }

    @Test
    void writesStopWaitingForItIfAnotherFollowerKeepsUp() {
        pull(FAST, writer.sharedOrigin, WRITES);
        staySlowFor(Followers.MAX_SLOW_NANOS - 1);
        assertThat(followers.allowedBytes()).isZero();
        staySlowFor(1);
        assertThat(followers.allowedBytes()).isPositive();
    }

    @Test
    void writesKeepWaitingIfItIsTheOnlyFollowerOfTheirOrigin() {
        pull(FAST, writer.nodeStateOrigin, 0);
        staySlowFor(Followers.MAX_SLOW_NANOS);
        assertThat(followers.allowedBytes()).isZero();
    }

    @Test
    void writesWaitAgainForTheOnlyFollowerAfterItsPause() {
        writer.nowNanos += 2 * SECOND;
        assertThat(followers.allowedBytes()).isPositive();
        pull(SLOW, writer.sharedOrigin, 1);
        assertThat(followers.allowedBytes()).isZero();
    }

    @Test
    void itIsNotSilentWhileTheWriterIsPaused() {
        writer.nowNanos += 2 * SECOND;
        followers.onResume(2 * SECOND);
        assertThat(followers.allowedBytes()).isZero();
    }

    @Test
    void itIsNotSilentWhileItsPullWaitsForTheBandwidthLimit() {
        outbox.pullsAwaitBudget = true;
        writer.nowNanos += 2 * SECOND;
        assertThat(followers.allowedBytes()).isZero();
    }
}
