package dev.grapevine.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Limit;
import org.junit.jupiter.api.Test;

class StateStoreTest {
    private static final Origin LOCAL = new Origin("here", 1, true);
    private static final Origin REMOTE = new Origin("there", 1, true);
    private static final StateKey KEY = StateKey.shared("mx", "k");

    @Test
    void aCollectedDeleteIsRepeatedForANodeWithTheOldValue() {
        StateStore local = Stores.empty();
        StateStore remote = Stores.empty(); // partitioned from the local store after the first merge
        local.put(LOCAL, KEY, null, Value.of(new byte[] {1}), 0);
        remote.merge(KEY, local.entryOf(KEY));
        local.remove(LOCAL, KEY, null);
        assertThat(local.collector.collect(local.collector.requiredVersions(10)))
                .isOne();
        assertThat(local.entryOf(KEY)).isEqualTo(Entry.ABSENT);
        long version = remote.put(REMOTE, KEY, VersionVector.EMPTY, Value.of(new byte[] {2}), 0);
        remote.remove(REMOTE, KEY, VersionVector.EMPTY.with(REMOTE, version));
        assertThat(remote.entryOf(KEY).siblings()).hasSize(1);

        local.merge(KEY, remote.entryOf(KEY));

        assertThat(local.entryOf(KEY).isTombstone()).isTrue();
        assertThat(local.repeatDeletes(LOCAL)).isTrue();
        assertThat(local.entryOf(KEY).context())
                .as("equal version vectors would imply equal values, so nothing would be sent")
                .isNotEqualTo(remote.entryOf(KEY).context());
        remote.merge(KEY, local.entryOf(KEY));
        assertThat(remote.entryOf(KEY)).isEqualTo(local.entryOf(KEY));
        assertThat(remote.repeatDeletes(REMOTE)).isFalse();
        assertThat(local.repeatDeletes(LOCAL)).isFalse();
    }

    @Test
    void manyTombstonesAreCollectedInStepsAndOneThatWasRewrittenMeanwhileStays() {
        StateStore store = Stores.empty();
        for (int i = 0; i < 3 * Limit.KEYS_PER_SWEEP.defaultValue(); i++) {
            StateKey key = i == 0 ? KEY : StateKey.shared("mx", "" + i);
            store.put(LOCAL, key, null, Value.of(new byte[1]), 0);
            store.remove(LOCAL, key, null);
        }
        assertThat(store.collector.collect(store.collector.requiredVersions(10)))
                .isEqualTo(Limit.KEYS_PER_SWEEP.defaultValue());
        store.put(LOCAL, KEY, null, Value.of(new byte[1]), 0);
        while (store.collector.isSweeping()) store.collector.step();
        assertThat(store.entries()).containsOnlyKeys(KEY);
    }
}
