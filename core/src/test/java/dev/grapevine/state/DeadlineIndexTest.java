package dev.grapevine.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Comparator;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DeadlineIndexTest {
    private record Item(long deadlineMillis, long rowId) {}

    /** The deadlines share a millisecond, a leaf, or nothing. */
    @ParameterizedTest
    @ValueSource(longs = {1, 20_000, Sibling.MAX_DEADLINE_MILLIS})
    void itAgreesWithASortedSet(long spreadMillis) {
        SplittableRandom random = new SplittableRandom(1);
        DeadlineIndex index = new DeadlineIndex();
        TreeSet<Item> model =
                new TreeSet<>(Comparator.comparingLong(Item::deadlineMillis).thenComparingLong(Item::rowId));
        for (int step = 0; step < 4_000 || !model.isEmpty(); step++) {
            Item item = new Item(1 + random.nextLong(spreadMillis), random.nextLong(1L << EntryTable.ROW_ID_BITS));
            if (step < 4_000 && (model.isEmpty() || random.nextInt(4) > 0)) {
                model.add(item);
                index.add(item.deadlineMillis, item.rowId);
            } else {
                Item removed = Objects.requireNonNullElse(model.ceiling(item), model.first());
                model.remove(removed);
                index.remove(removed.deadlineMillis, removed.rowId);
            }
            if (!model.isEmpty())
                assertThat(new Item(index.firstDeadlineMillis(), index.firstRowId()))
                        .isEqualTo(model.first());
        }
        assertThat(index.isEmpty()).isTrue();
    }
}
