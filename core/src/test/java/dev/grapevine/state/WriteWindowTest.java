package dev.grapevine.state;

import static dev.grapevine.state.StateCluster.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.state.StateMessage.OriginVersion;
import dev.grapevine.state.StateMessage.Pull;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A writer that never pauses, and followers that apply its writes at a fixed rate. */
@Tag("mutation")
class WriteWindowTest {
    private static final long MILLI = 1_000_000;
    private static final long INTERVAL = 200 * MILLI;
    private static final int WRITE_BYTES = 128;

    /** Pulls again when the reply has made its round trip, and is applied. */
    private final class Follower {
        final int number = all.size() + 1;
        final long perSecond;
        final long roundTripNanos;
        long pullNanos;
        long applied;
        long received;

        Follower(long perSecond, long roundTripNanos) {
            this.perSecond = perSecond;
            this.roundTripNanos = roundTripNanos;
        }

        void step() {
            if (writer.nowNanos < pullNanos) return;
            applied = received;
            followers.onPull(
                    StateCluster.address(number),
                    new Pull(
                            1,
                            PullWindow.MIN_BYTES,
                            0,
                            List.of(new OriginVersion(writer.sharedOrigin.hash(), applied, 0))));
            long count = Math.min(written - applied, Math.max(100, perSecond * (INTERVAL + roundTripNanos) / SECOND));
            received = applied + count;
            pullNanos = writer.nowNanos + roundTripNanos + count * SECOND / perSecond;
        }

        long backlogNanos() {
            return (written - received) * SECOND / perSecond;
        }
    }

    private final ReplicaContext writer = new ReplicaContext(
            "a",
            1,
            StateCluster.settings(INTERVAL, StateSettings.UNLIMITED),
            new SplittableRandom(1),
            Stores.empty(),
            event -> {});
    private final Followers followers = new Followers(writer, new Outbox(writer, effect -> {}));
    private final List<Follower> all = new ArrayList<>();
    private long written;

    private Follower follower(long perSecond, long roundTripNanos) {
        all.add(new Follower(perSecond, roundTripNanos));
        return all.getLast();
    }

    /** Returns the writes per second. */
    private long write(int seconds) {
        long before = written;
        for (long end = writer.nowNanos + seconds * SECOND; writer.nowNanos < end; writer.nowNanos += MILLI) {
            all.forEach(Follower::step);
            for (long room = followers.allowedBytes(); room > 0; room -= WRITE_BYTES)
                followers.onWrite(writer.sharedOrigin, ++written, WRITE_BYTES);
        }
        return (written - before) / seconds;
    }

    @ParameterizedTest
    @ValueSource(ints = {5_000, 20_000, 50_000})
    void aFollowerIsLessThanASecondBehindAndHasNoPause(int perSecond) {
        Follower follower = follower(perSecond, MILLI);
        for (int second = 0; second < 5; second++) {
            write(1);
            assertThat(follower.backlogNanos()).isLessThan(SECOND);
        }
        assertThat(write(5)).isGreaterThan(perSecond * 9L / 10);
    }

    @Test
    void aDistantFollowerGetsTheLargestWindow() {
        long roundTripNanos = 500 * MILLI;
        follower(1_000_000, roundTripNanos);
        write(15);
        long windowWrites = writer.settings.writeWindowBytes() / WRITE_BYTES;
        // A write waits for the outstanding pull, so a window takes two round trips at most.
        assertThat(write(5)).isGreaterThan(windowWrites * SECOND / (2 * roundTripNanos) * 9 / 10);
    }

    @Test
    void writesKeepWaitingForAFollowerThatIsOnlyALittleSlowerThanTheOthers() {
        Follower slower = follower(10_000, MILLI);
        follower(15_000, MILLI);
        write((int) (3 * Followers.MAX_SLOW_NANOS / SECOND));
        assertThat(slower.backlogNanos()).isLessThan(SECOND);
    }

    @Test
    void writesStopWaitingForAFollowerThatIsMuchSlowerThanTheOthers() {
        follower(2_000, MILLI);
        follower(50_000, MILLI);
        write((int) (Followers.MAX_SLOW_NANOS / SECOND) + 3);
        assertThat(write(3)).isGreaterThan(45_000);
    }

    @Test
    void aFollowerThatIsBackFromAPauseCatchesUpWhileWritesGoOn() {
        Follower paused = follower(10_000, MILLI);
        follower(10_000, MILLI);
        write(2);
        paused.pullNanos = writer.nowNanos + 2 * SECOND;
        write(2);
        assertThat(paused.backlogNanos()).isGreaterThan(SECOND);
        assertThat(write(1)).isPositive();
        write(3);
        assertThat(paused.backlogNanos()).isLessThan(2 * INTERVAL);
    }

    @Test
    void underABandwidthLimitOneQuickAckDoesNotOpenTheWindow() {
        WriteWindow window = new WriteWindow(StateCluster.settings(INTERVAL, 64 << 10));
        window.onPull(false, 0);
        window.onPull(true, MILLI);
        window.onAck(8_000, MILLI);
        assertThat(window.bytes()).isEqualTo(WriteWindow.INITIAL_BYTES);
    }
}
