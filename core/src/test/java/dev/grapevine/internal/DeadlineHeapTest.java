package dev.grapevine.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DeadlineHeapTest {
    @ParameterizedTest(name = "-Dgrapevine.seed={0}")
    @ValueSource(longs = {1, 2, 3, 4, 5})
    void theFirstAlarmIsAlwaysTheEarliest(long seed) {
        RandomGenerator random = RandomGeneratorFactory.of("L64X128MixRandom").create(seed);
        DeadlineHeap<Integer> heap = new DeadlineHeap<>();
        List<DeadlineHeap.Alarm<Integer>> alarms = new ArrayList<>();
        long[] model = new long[200];
        for (int i = 0; i < model.length; i++) {
            alarms.add(new DeadlineHeap.Alarm<>(i));
            model[i] = Long.MAX_VALUE;
        }
        for (int step = 0; step < 20_000; step++) {
            int index = random.nextInt(model.length);
            long deadlineNanos = random.nextInt(4) == 0 ? Long.MAX_VALUE : random.nextInt(500);
            if (random.nextInt(8) == 0) {
                heap.remove(alarms.get(index));
                model[index] = Long.MAX_VALUE;
            } else {
                heap.set(alarms.get(index), deadlineNanos);
                model[index] = deadlineNanos;
            }
            long earliest = Long.MAX_VALUE;
            int scheduled = 0;
            for (long deadline : model) {
                earliest = Math.min(earliest, deadline);
                if (deadline != Long.MAX_VALUE) scheduled++;
            }
            assertThat(heap.nextDeadlineNanos()).isEqualTo(earliest);
            assertThat(heap.size()).isEqualTo(scheduled);
            Integer due = heap.peekDue(250);
            if (earliest <= 250) assertThat(model[due]).isEqualTo(earliest);
            else assertThat(due).isNull();
        }
    }
}
