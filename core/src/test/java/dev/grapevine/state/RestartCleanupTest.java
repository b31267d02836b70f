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
