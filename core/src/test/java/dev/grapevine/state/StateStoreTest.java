package dev.grapevine.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

class StateStoreTest {
    private static final Origin LOCAL = new Origin("here", 1, true);
    private static final Origin REMOTE = new Origin("there", 1, true);
    private static final StateKey KEY = StateKey.shared("mx", "k");

    @Test
    void aCollectedDeleteIsRepeatedForANodeWithTheOldValue() {
        StateStore local = new StateStore();
        StateStore remote = new StateStore(); // partitioned from the local store after the first merge
        local.put(LOCAL, KEY, null, Value.of(new byte[] {1}), 0);
        remote.merge(KEY, local.getMerged(KEY));
        local.remove(LOCAL, KEY, null);
        assertThat(local.collector.collect(local.collector.requiredVersions(10)))
                .isOne();
        assertThat(local.getMerged(KEY)).isEqualTo(Entry.ABSENT);
        long version = remote.put(REMOTE, KEY, VersionVector.EMPTY, Value.of(new byte[] {2}), 0);
        remote.remove(REMOTE, KEY, VersionVector.EMPTY.with(REMOTE, version));
        assertThat(remote.getMerged(KEY).siblings()).hasSize(1);

        local.merge(KEY, remote.getMerged(KEY));

        assertThat(local.getMerged(KEY).isTombstone()).isTrue();
        assertThat(local.repeatDeletes(LOCAL)).isTrue();
        assertThat(local.getMerged(KEY).context())
                .as("equal version vectors would imply equal values, so nothing would be sent")
                .isNotEqualTo(remote.getMerged(KEY).context());
        remote.merge(KEY, local.getMerged(KEY));
        assertThat(remote.getMerged(KEY)).isEqualTo(local.getMerged(KEY));
        assertThat(remote.repeatDeletes(REMOTE)).isFalse();
        assertThat(local.repeatDeletes(LOCAL)).isFalse();
    }

    @Test
    void aStoreSavedDuringALargeValueTransferIsRestored() throws Exception {
        StateStore remote = new StateStore();
        StateStore local = new StateStore();
        remote.put(REMOTE, KEY, null, Value.of(new byte[] {1}), 0);
        remote.put(REMOTE, StateKey.shared("mx", "gone"), null, Value.of(new byte[] {2}), 0);
        Stores.snapshot(remote).fill(local);
        remote.remove(REMOTE, StateKey.shared("mx", "gone"), null);
        remote.collector.collect(remote.collector.requiredVersions(10));
        Value large = Value.of(new byte[5000]);
        remote.put(REMOTE, KEY, null, large, 0);
        remote.put(REMOTE, StateKey.shared("mx", "new"), null, Value.of(new byte[6000]), 0);
        local.reconcile(
                StateKey.shared("mx", "gone"),
                Entry.ABSENT,
                Stores.snapshot(remote).completed());
        for (String name : List.of("k", "new")) {
            StateKey key = StateKey.shared("mx", name);
            local.reconcile(
                    key,
                    withoutBytes(remote.getMerged(key)),
                    Stores.snapshot(remote).completed());
        }
        local.finishReconciliation(
                Stores.snapshot(remote).completed(), Stores.snapshot(remote).collected());

        List<Snapshot.Saved> saved = new ArrayList<>();
        for (Snapshot.Saved item : Stores.snapshot(local).items()) saved.add(StorageCodecTest.roundTrip(item));
        StateStore restored = new StateStore();
        new Snapshot(
                        saved,
                        Stores.snapshot(local).completed(),
                        Stores.snapshot(local).collected())
                .fill(restored);

        assertThat(restored.entries()).isEqualTo(local.entries()).containsOnlyKeys(KEY);
        assertThat(restored.pending).isEqualTo(local.pending).hasSize(2);
        assertThat(restored.logs.hash()).isEqualTo(local.logs.hash()).isEqualTo(remote.logs.hash());
        assertThat(restored.visibleVersion(REMOTE))
                .as("while values are missing")
                .isLessThan(remote.visibleVersion(REMOTE));
        restored.onValueArrived(large.id(), large);
        Value other = Value.of(new byte[6000]);
        restored.onValueArrived(other.id(), other);
        assertThat(restored.entries()).isEqualTo(remote.entries());
        assertThat(restored.visibleVersion(REMOTE)).isEqualTo(remote.visibleVersion(REMOTE));
    }

    @Test
    void aLostValueDoesNotResurrectAnOverwrittenOne() {
        assertStalePreviousValueIsDropped(store -> store.put(LOCAL, KEY, null, Value.of(new byte[] {2}), 0));
    }

    @Test
    void aLostValueDoesNotResurrectADeletedOne() {
        assertStalePreviousValueIsDropped(store -> store.remove(LOCAL, KEY, null));
    }

    private static void assertStalePreviousValueIsDropped(Consumer<StateStore> supersede) {
        StateStore stale = new StateStore();
        stale.put(REMOTE, KEY, null, Value.of(new byte[] {1}), 0);
        StateStore local = new StateStore(0);
        Stores.snapshot(stale).fill(local);
        supersede.accept(local);
        assertThat(local.collector.collect(local.collector.requiredVersions(10)))
                .isOne();
        List<Sibling> expected = local.visible.get(KEY).siblings();
        StateStore writer = Stores.copy(local, 0);
        Value large = Value.of(new byte[5000]);
        writer.put(new Origin("writer", 1, true), KEY, null, large, 0);
        Snapshot written = Stores.snapshot(writer);
        StateStore newcomer = new StateStore();
        for (StateStore store : List.of(local, stale, newcomer)) {
            store.reconcile(KEY, withoutBytes(writer.getMerged(KEY)), written.completed());
            store.finishReconciliation(written.completed(), written.collected());
            store.lostValues.onLost(large.id());
        }

        local.lostValues.adoptPrevious(KEY, stale.visible.get(KEY));

        assertThat(local.visible.get(KEY).siblings()).isEqualTo(expected);
        for (StateStore store : List.of(stale, newcomer)) {
            store.lostValues.adoptPrevious(KEY, local.visible.get(KEY));
            assertThat(store.visible.get(KEY).siblings()).isEqualTo(expected);
        }
    }

    // Strips the bytes of large values, which are transferred separately.
    private static Entry withoutBytes(Entry entry) {
        List<Sibling> siblings = new ArrayList<>();
        for (Sibling sibling : entry.siblings())
            siblings.add(new Sibling(
                    sibling.origin(),
                    sibling.version(),
                    sibling.timestamp(),
                    Value.absent(sibling.value().id())));
        return new Entry(entry.context(), siblings);
    }
}
