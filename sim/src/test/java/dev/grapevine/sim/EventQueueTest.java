package dev.grapevine.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class EventQueueTest {
    private record Entry(long at, int order) {}

    @Test
    void ordersByTimeThenByInsertion() {
        EventQueue queue = new EventQueue();
        PriorityQueue<Entry> expected =
                new PriorityQueue<>(Comparator.comparingLong(Entry::at).thenComparingInt(Entry::order));
        SplittableRandom random = new SplittableRandom(1);
        long now = 0;
        for (int i = 0; i < 200_000; i++) {
            if (i < 5_000 || random.nextInt(100) < 50) {
                long at = now + random.nextInt(50);
                queue.add(at, EventQueue.TICK, i, 7, null);
                expected.add(new Entry(at, i));
            } else if (queue.poll()) {
                Entry first = expected.remove();
                assertThat(queue.atNanos).isEqualTo(first.at());
                assertThat(queue.host).isEqualTo(first.order());
                now = queue.atNanos;
            }
        }
        assertThat(queue.size()).isEqualTo(expected.size());
    }

    @Test
    void emptyQueueHasNoNextEvent() {
        EventQueue queue = new EventQueue();
        assertThat(queue.poll()).isFalse();
        assertThat(queue.nextNanos()).isEqualTo(Long.MAX_VALUE);
    }
}
