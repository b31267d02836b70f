package dev.grapevine.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.state.StateMessage.Comparison;
import dev.grapevine.state.reconcile.ReconcileMessage;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Entries that change at the responder of a full reconciliation before their turn has come. */
@Tag("mutation")
class UnsentEntriesTest {
    private static final StateKey LARGE = StateKey.shared("m", "large");
    private static final StateKey KEY = StateKey.shared("m", "k");
    private static final Entry OLD =
            Entry.ofSingleWrite(new Sibling(DrivenReplica.REMOTE, 2, 0, Value.of(new byte[1])));

    private final DrivenReplica node = new DrivenReplica(StateSettings.UNLIMITED);
    private final StateStore store = node.replica.store();

    /** Requests all entries. The first reply has room only for the large one. */
    private void fetch() {
        node.put(LARGE.name(), PullWindow.MIN_BYTES);
        node.receive(1, new Comparison(new ReconcileMessage.Compare(1, 0, 0, new byte[12])));
        node.receive(1, new StateMessage.Fetch(1, 1, StateMessage.Fetch.Scope.ALL_OTHERS, new long[0], List.of(LARGE)));
    }

    private List<KeyedEntry> pull(int bytes) {
        node.receive(1, new StateMessage.PullEntries(1, bytes));
        node.runFor(1);
        return node.sent(StateMessage.Entries.class).stream()
                .flatMap(entries -> entries.items().stream())
                .toList();
    }

    private void completeAndPrune() {
        store.finishReconciliation(OLD.context(), VersionVector.EMPTY);
        store.collect(KEY, store.entryOf(KEY), store.entryOf(KEY).withoutHistory());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void whatIsCollectedDuringTheSessionStillOverwritesThePeersValue(boolean isDelete) {
        StateStore peer = Stores.empty();
        peer.merge(KEY, OLD);
        store.merge(KEY, OLD);
        node.command(new StateCommand.Write(KEY, isDelete ? null : new byte[2], null, false));
        fetch();
        completeAndPrune();
        for (KeyedEntry item : pull(PullWindow.MAX_BYTES))
            peer.reconcile(
                    item.key(),
                    item.entry(),
                    node.sent(StateMessage.Finished.class).getFirst().completed());
        assertThat(peer.entryOf(KEY).siblings()).isEqualTo(store.entryOf(KEY).siblings());
    }

    @Test
    void anEntryThatKeepsReturningToItsIdIsSentOnce() {
        store.merge(KEY, OLD);
        node.put(KEY.name(), 1);
        completeAndPrune();
        fetch();
        List<KeyedEntry> sent = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            store.reconcile(KEY, new Entry(OLD.context(), List.of()), VersionVector.EMPTY); // with a peer that lags
            completeAndPrune();
            sent.addAll(pull(1));
        }
        assertThat(sent).extracting(KeyedEntry::key).containsExactly(KEY);
    }
}
