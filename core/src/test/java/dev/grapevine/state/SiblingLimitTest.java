package dev.grapevine.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** An entry stays bounded however many members write it at once. */
class SiblingLimitTest {
    private static final long SECOND = StateCluster.SECOND;
    private static final StateKey LWW = StateKey.shared(Namespaces.lwwMap("x"), "k");
    private static final StateKey MULTI = StateKey.shared(Namespaces.multiValueMap("x"), "k");

    private static StateCluster cluster(int size) {
        return new StateCluster(size, StateCluster.settings(SECOND / 5, StateSettings.UNLIMITED), 1);
    }

    @Test
    void anLwwMapKeepsOnlyTheWinner() {
        StateCluster cluster = cluster(20);
        for (int node = 0; node < 20; node++) cluster.put(node, LWW, new byte[100_000]);
        assertThat(cluster.runUntilConverged(5 * SECOND)).isPositive();
        for (StateReplica node : cluster.nodes)
            assertThat(Stores.valueBytes(node.store())).isEqualTo(100_000);
    }

    @Test
    void aLoserStaysBeatenWhenAMemberWithASlowClockReplacesTheWinner() {
        List<StateStore> stores = List.of(Stores.empty(), Stores.empty(), Stores.empty());
        stores.get(0).put(Origin.writer(0), LWW, null, Value.of(new byte[] {0}), 30);
        stores.get(1).put(Origin.writer(1), LWW, null, Value.of(new byte[] {1}), 20);
        stores.get(2).merge(LWW, stores.get(0).entryOf(LWW));
        stores.get(2).put(Origin.writer(2), LWW, null, Value.of(new byte[] {2}), 10);
        List<Entry> written = stores.stream().map(store -> store.entryOf(LWW)).toList();
        for (StateStore store : stores) {
            written.forEach(entry -> store.merge(LWW, entry));
            assertThat(store.entryOf(LWW).latestValue()).containsExactly(2);
        }
    }

    @Test
    void aMultiValueMapDropsTheLargestAndSaysSoButRejectsAWriteThatItKnowsWillNotFit() {
        StateCluster cluster = cluster(3);
        for (int node = 0; node < 3; node++) cluster.put(node, MULTI, new byte[3_000_000 + node]);
        assertThat(cluster.runUntilConverged(5 * SECOND)).isPositive();
        assertThat(Stores.valueBytes(cluster.nodes[2].store())).isEqualTo(6_000_001);
        assertThat(cluster.published.stream().filter(StateEvent.SiblingsDropped.class::isInstance))
                .isNotEmpty();

        cluster.write(0, MULTI, new byte[3_000_000], VersionVector.EMPTY);
        assertThat(cluster.rejections).singleElement().asString().contains("the limit is 8388608");
    }

    @Test
    void aDropIsPassedOnIfAConcurrentWriteHasMadeRoom() {
        StateStore here = Stores.empty();
        StateStore there = Stores.empty();
        for (int i = 0; i < 3; i++) {
            if (i == 2) there.put(Origin.writer(9), MULTI, null, Value.of(new byte[1]), 0);
            Entry before = there.entryOf(MULTI);
            Entry write = Entry.ofSingleWrite(new Sibling(Origin.writer(i), 1, 0, Value.of(new byte[3_000_000 + i])));
            here.merge(MULTI, write);
            there.merge(MULTI, write);
            here.merge(MULTI, before);
        }
        assertThat(here.entryOf(MULTI).context()).isEqualTo(there.entryOf(MULTI).context());
        assertThat(here.contentHash()).isNotEqualTo(there.contentHash());
        assertThat(here.repeatDeletes(Origin.writer(8))).isTrue();
    }
}
