package dev.grapevine.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class StateStoreTest {
    private static final Origin HERE = new Origin("here", 1, true);
    private static final Origin THERE = new Origin("there", 1, true);
    private static final StateKey KEY = StateKey.shared("mx", "k");

    @Test
    void aForgottenRemovalIsRepeatedForANodeWithTheOldValue() {
        StateStore here = new StateStore();
        StateStore there = new StateStore(); // cut off from the other after the first message
        here.put(HERE, KEY, null, Value.of(new byte[] {1}), 0);
        there.merge(KEY, here.known(KEY));
        here.remove(HERE, KEY, null);
        assertThat(here.collector.collect(here.collector.cut(10))).isOne();
        assertThat(here.known(KEY)).isEqualTo(Entry.ABSENT);
        long version = there.put(THERE, KEY, VersionVector.EMPTY, Value.of(new byte[] {2}), 0);
        there.remove(THERE, KEY, VersionVector.EMPTY.with(THERE, version));
        assertThat(there.known(KEY).siblings()).hasSize(1);

        here.merge(KEY, there.known(KEY));

        assertThat(here.known(KEY).isTombstone()).isTrue();
        assertThat(here.repeatDeletes(HERE)).isTrue();
        assertThat(here.known(KEY).context())
                .as("the same past would mean the same values, and nothing to tell")
                .isNotEqualTo(there.known(KEY).context());
        there.merge(KEY, here.known(KEY));
        assertThat(there.known(KEY)).isEqualTo(here.known(KEY));
        assertThat(there.repeatDeletes(THERE)).isFalse();
        assertThat(here.repeatDeletes(HERE)).isFalse();
    }

    @Test
    void aStoreIsRestoredFromADiskDuringTheTransferOfALargeValue() throws Exception {
        StateStore there = new StateStore();
        StateStore here = new StateStore();
        there.put(THERE, KEY, null, Value.of(new byte[] {1}), 0);
        there.put(THERE, StateKey.shared("mx", "gone"), null, Value.of(new byte[] {2}), 0);
        Stores.snapshot(there).fill(here);
        there.remove(THERE, StateKey.shared("mx", "gone"), null);
        there.collector.collect(there.collector.cut(10));
        Value large = Value.of(new byte[5000]);
        there.put(THERE, KEY, null, large, 0);
        there.put(THERE, StateKey.shared("mx", "new"), null, Value.of(new byte[6000]), 0);
        here.reset(
                StateKey.shared("mx", "gone"),
                Entry.ABSENT,
                Stores.snapshot(there).completed());
        for (String name : List.of("k", "new")) {
            StateKey key = StateKey.shared("mx", name);
            here.reset(key, carried(there.known(key)), Stores.snapshot(there).completed());
        }
        here.finishReset(
                Stores.snapshot(there).completed(), Stores.snapshot(there).collected());

        List<Snapshot.Saved> kept = new ArrayList<>();
        for (Snapshot.Saved each : Stores.snapshot(here).items()) kept.add(KeptCodecTest.read(each));
        StateStore anew = new StateStore();
        new Snapshot(
                        kept,
                        Stores.snapshot(here).completed(),
                        Stores.snapshot(here).collected())
                .fill(anew);

        assertThat(anew.entries()).isEqualTo(here.entries()).containsOnlyKeys(KEY);
        assertThat(anew.pending).isEqualTo(here.pending).hasSize(2);
        assertThat(anew.logs.hash()).isEqualTo(here.logs.hash()).isEqualTo(there.logs.hash());
        assertThat(anew.visibleVersion(THERE)).as("while values are missing").isLessThan(there.visibleVersion(THERE));
        anew.onValueArrived(large.id(), large);
        Value other = Value.of(new byte[6000]);
        anew.onValueArrived(other.id(), other);
        assertThat(anew.entries()).isEqualTo(there.entries());
        assertThat(anew.visibleVersion(THERE)).isEqualTo(there.visibleVersion(THERE));
    }

    // Large values are sent apart from their entries.
    private static Entry carried(Entry entry) {
        List<Sibling> siblings = new ArrayList<>();
        for (Sibling each : entry.siblings())
            siblings.add(new Sibling(
                    each.origin(),
                    each.version(),
                    each.timestamp(),
                    Value.absent(each.value().id())));
        return new Entry(entry.context(), siblings);
    }
}
