package dev.grapevine.wire;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashSet;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ReplayWindowTest {
    @Test
    void reorderingAndLossAreToleratedAndNoPacketIsAcceptedTwice() {
        ReplayWindow window = new ReplayWindow();
        Random random = new Random(1);
        Set<Long> arrived = new HashSet<>();
        int[] newest = new int[50];
        for (int i = 0; i < 300_000; i++) {
            int sender = random.nextInt(newest.length);
            int start = sender == 0 ? Integer.MAX_VALUE - 5_000 : 0; // counters are unsigned
            int ahead = random.nextInt(1_000) == 0 ? random.nextInt(5_000) : random.nextInt(4);
            int counter = Math.max(1, newest[sender] + ahead - random.nextInt(1_200));
            boolean tooOld = newest[sender] - counter >= ReplayWindow.WIDTH;
            boolean fresh = arrived.add((long) sender << 32 | counter) && !tooOld;
            assertThat(window.isNew(sender * 1_000_003L, start + counter, i)).isEqualTo(fresh);
            newest[sender] = Math.max(newest[sender], counter);
        }
        assertThat(window.senders()).isEqualTo(newest.length);
        window.clear();
        assertThat(window.isNew(0, 1, 0)).isTrue();
        assertThat(window.isNew(0, 0, 0)).as("packet counters start at 1").isFalse();
    }

    @Test
    void aPacketThatWasOvertakenLongAgoIsRejected() {
        ReplayWindow window = new ReplayWindow();
        long second = 1_000_000_000L;
        for (int i = 1; i <= 30; i++)
            assertThat(window.isNew(7, 10 * i, i * second)).isTrue();
        assertThat(window.isNew(7, 299, 30 * second)).isTrue();
        assertThat(window.isNew(7, 261, 30 * second)).isTrue();
        assertThat(window.isNew(7, 199, 30 * second)).isFalse();
        assertThat(window.isNew(7, 301, 300 * second))
                .as("the next packet after a long silence")
                .isTrue();
        assertThat(window.isNew(7, 298, 300 * second)).isFalse();
    }

    @Test
    void aCompactedSenderCannotBeReplayedAndMustProveLiveness() {
        ReplayWindow compacted = new ReplayWindow();
        compacted.isNew(7, 100, 0);
        compacted.isNew(8, 200, 0);
        compacted.compact(1);
        assertThat(compacted.isNew(7, 100, 2)).isFalse();
        assertThat(compacted.isNew(8, 200, 2)).isFalse();
        assertThat(compacted.isNew(7, 101, 2)).isTrue();
        assertThat(compacted.freshNanos(7)).isNegative();
        assertThat(compacted.senders()).isEqualTo(2);
    }
}
