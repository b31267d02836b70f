package dev.grapevine.state;

import static dev.grapevine.state.StateCluster.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What an ended process leaves behind is removed. */
@Tag("mutation")
class RestartCleanupTest {
    private static final int MAX_ENDED_ORIGINS = 2;

    private final StateCluster cluster = new StateCluster(2, StateCluster.settings(SECOND / 5), 1);

    @Test
    void aVersionVectorStaysShortEvenIfNoProcessRunsLongEnoughToCollectGarbage() {
        StateKey key = StateKey.shared("m", "k");
        for (int run = 0; run < 10; run++) {
            // Unlike in restartFromDisk, the member list does not change after the state is restored.
            cluster.restart(0, Stores.empty());
            cluster.nodes[0].enablePersistence();
            cluster.submit(0, new StateCommand.Restore(List.copyOf(cluster.disks[0].values()), true, false));
            assertThat(cluster.nodes[0].store().entryOf(key).context().size()).isLessThanOrEqualTo(MAX_ENDED_ORIGINS);
            cluster.put(0, key, new byte[1]);
        }
    }

    /** A setting was last changed long ago, and a quiet node's log is never compacted. Nothing is missing, or was lost. */
    @Test
    void aRestartDoesNotBringBackAForgottenWriterAsAGap() {
        StateCluster quiet =
                new StateCluster(2, StateCluster.settings(SECOND / 5).withMaxSeparationNanos(30 * SECOND), 1);
        quiet.checkInvariants = false;
        StateKey key = StateKey.shared("m", "k");
        quiet.restartFromDisk(0);
        Origin forgotten = quiet.nodes[1].sharedOrigin();
        quiet.put(1, key, new byte[1]);
        quiet.runFor(SECOND);
        quiet.restart(1, Stores.empty());
        quiet.put(0, key, new byte[2]);
        quiet.runFor(100 * SECOND);
        assertThat(quiet.nodes[0].store().origins()).doesNotContain(forgotten);

        quiet.restartFromDisk(0);
        quiet.runFor(100 * SECOND);

        assertThat(quiet.published)
                .filteredOn(StateEvent.GapClosed.class::isInstance)
                .isEmpty();
    }

    /** The node has a write, and nothing yet of the writer whose value that replaced. The value may still arrive. */
    @Test
    void aRestartKeepsAWriterThatIsKnownOnlyFromAVersionVector() {
        StateKey key = StateKey.shared("m", "k");
        Origin unheard = Origin.writer(1);
        Entry entry = new Entry(
                VersionVector.of(unheard, 5).with(Origin.writer(2), 1),
                List.of(new Sibling(Origin.writer(2), 1, 0, Value.of(new byte[1]))));
        StateStore store = Stores.empty();
        StatePersister persister = new StatePersister(store, "a");
        store.listener = persister::onReplaced;
        store.merge(key, entry);

        for (List<StorageRecord> disk :
                List.of(persister.pollChanges().items(), persister.snapshot().toList())) {
            StateLoader loader = new StateLoader("a");
            loader.add(disk, true);
            assertThat(loader.snapshot().items()).containsExactly(new KeyedEntry(key, entry));
        }
    }

    @Test
    void theEndOfARestartedMembersOldNodeStateIsReported() {
        Origin ended = cluster.nodes[1].nodeStateOrigin();
        cluster.put(1, cluster.nodeStateKey(1, "role"), new byte[1]);
        cluster.runFor(SECOND);
        cluster.restart(1, Stores.empty());
        cluster.runFor(20 * SECOND);
        assertThat(cluster.published).contains(new StateEvent.NodeStateExpired(ended.node(), ended.runId(), 1));
    }
}
