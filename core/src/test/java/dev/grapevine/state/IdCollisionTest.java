package dev.grapevine.state;

import static dev.grapevine.state.StateCluster.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * A write gets the 48-bit id of another key's entry. With 100,000 entries and 1,000 writes a second, that happens about once
 * a month.
 */
class IdCollisionTest {
    private static final Origin WRITER = new Origin("w", 1, true);
    private static final StateKey QUIET = key("k8905790");
    private static final StateKey BUSY = key("k32525979");

    private final StateStore store = Stores.empty();

    private static StateKey key(String name) {
        return StateKey.shared(Namespaces.multiValueMap("map"), name);
    }

    private void put(StateKey key) {
        store.put(WRITER, key, null, Value.of(new byte[1]), 0);
    }

    @BeforeEach
    void collide() {
        // Version 1 was collected, so a newcomer needs a full reconciliation.
        store.finishReconciliation(VersionVector.of(WRITER, 1), VersionVector.of(WRITER, 1));
        store.indexIds();
        put(QUIET);
        put(BUSY);
        assertThat(store.entryOf(BUSY).id(BUSY)).isEqualTo(store.entryOf(QUIET).id(QUIET));
    }

    /** Returns a newcomer's store as soon as it counts as complete, which is when its node would become ready. */
    private StateStore newcomer() {
        StateStore newcomer = Stores.empty();
        StateCluster cluster = new StateCluster(StateCluster.settings(SECOND / 5), 1, List.of(store, newcomer));
        cluster.checkInvariants = false;
        for (int i = 0; i < 3_000 && newcomer.visibleVersion(WRITER) == 0; i++) cluster.runFor(SECOND / 100);
        assertThat(newcomer.visibleVersion(WRITER)).isEqualTo(store.visibleVersion(WRITER));
        return newcomer;
    }

    @Test
    void aNewcomerGetsBothEntries() {
        assertThat(newcomer().entries()).containsOnlyKeys(QUIET, BUSY);
    }

    @Test
    void aNewcomerGetsAnEntryWhoseIdAnotherKeyOnceHad() {
        put(BUSY);

        assertThat(newcomer().entries()).containsOnlyKeys(QUIET, BUSY);
    }

    /** Returns the keys that a peer is sent if these change between its request for all entries and the response. */
    private List<StateKey> sentAfterChangesOf(StateKey... changed) {
        long[] ids = Arrays.stream(store.ids.toArray()).sorted().toArray();
        UnsentEntries unsent = new UnsentEntries(store, VersionVector.of(WRITER, 3), ids, List.of());
        store.listener = (key, before, after) -> unsent.onReplaced(key, before);
        for (StateKey key : changed) put(key);
        List<StateKey> sent = new ArrayList<>();
        while (!unsent.isEmpty()) if (unsent.poll() instanceof KeyedEntry item) sent.add(item.key());
        return sent;
    }

    @Test
    void bothEntriesAreSentThoughTheLaterChangesDuringTheTransfer() {
        assertThat(sentAfterChangesOf(BUSY)).containsExactlyInAnyOrder(QUIET, BUSY);
    }

    @Test
    void bothEntriesAreSentThoughBothChangeDuringTheTransfer() {
        assertThat(sentAfterChangesOf(QUIET, BUSY)).containsExactlyInAnyOrder(QUIET, BUSY);
    }

    @Test
    void noIdOutlastsItsEntry() {
        put(QUIET);
        put(BUSY);

        assertThat(store.ids.toArray())
                .containsExactlyInAnyOrder(
                        store.entryOf(QUIET).id(QUIET), store.entryOf(BUSY).id(BUSY));
    }
}
