package dev.grapevine.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Garbage collection while deletes never stop, so that the first member's rounds always collect something. */
class SteadyCollectionTest {
    private static final long SECOND = StateCluster.SECOND;
    private static final String MAP = Namespaces.multiValueMap("x");
    private static final StateKey KEY = StateKey.shared(MAP, "overwritten");

    private final StateCluster cluster = new StateCluster(5, StateCluster.settings(SECOND / 5), 1);
    private final List<StateMessage> sent = new ArrayList<>();
    private int deletes;

    SteadyCollectionTest() {
        cluster.checkInvariants = false; // too slow for so many keys
        cluster.onSend = sent::add;
    }

    /** The disk keeps the unpruned vector, and so revives an origin for which peers ask for a full reconciliation. */
    @Test
    void aRestartedMemberCollectsWhatOnlyItHas() {
        cluster.restartFromDisk(2); // turns persistence on
        cluster.put(4, KEY, new byte[1]);
        cluster.runFor(5 * SECOND);
        cluster.restartFromDisk(4);
        cluster.runFor(5 * SECOND);
        cluster.put(0, KEY, new byte[2]);
        deleteSteadily(180);

        cluster.restartFromDisk(2);
        assertThat(cluster.nodes[2].store().entryOf(KEY).context().size()).isEqualTo(2);
        deleteSteadily(30);
        sent.clear();
        deleteSteadily(60);

        assertThat(sent.stream()
                        .filter(StateMessage.Comparison.class::isInstance)
                        .count())
                .isZero();
        assertThat(cluster.nodes[2].store().entryOf(KEY).context().size()).isOne();
    }

    @Test
    void withoutLeftoversOnlyOneMemberStartsRounds() {
        deleteSteadily(30);
        sent.clear();
        deleteSteadily(60);

        long rounds = sent.stream()
                .filter(StateMessage.Watch.class::isInstance)
                .map(watch -> ((StateMessage.Watch) watch).id())
                .distinct()
                .count();
        assertThat(rounds)
                .as("one per interval, and one that was under way")
                .isBetween(1L, 60 * SECOND / cluster.settings.collectNanos() + 1);
    }

    private void deleteSteadily(int seconds) {
        for (int i = 0; i < 5 * seconds; i++) {
            StateKey key = StateKey.shared(MAP, "k" + deletes++);
            int writer = i % cluster.nodes.length;
            cluster.put(writer, key, new byte[1]);
            cluster.remove(writer, key);
            cluster.runFor(SECOND / 5);
        }
    }
}
