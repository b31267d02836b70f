package dev.grapevine.state;

import static dev.grapevine.state.StateCluster.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Convergence;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class ConvergenceTrackerTest {
    private final StateCluster cluster = new StateCluster(2, StateCluster.settings(SECOND / 5), 1);

    /** Its first ack is for the first write, and so changes nothing that would be published. */
    @Test
    void aMemberThatCatchesUpWithTwoWritesAfterMoreThanAMinuteIsReported() {
        cluster.network.packetFilter((from, to) -> false);
        cluster.submit(0, new StateCommand.TrackConvergence());
        for (String name : new String[] {"first", "second"}) {
            cluster.put(0, StateKey.shared("m", name), new byte[1]);
            listenFor(35);
        }

        cluster.network.packetFilter((from, to) -> true);
        listenFor(30);

        assertThat(events().getLast()).isEqualTo(new StateEvent.ConvergenceChanged(new Convergence(2, 2, 0)));
    }

    /** A member is out of reach for a quarter of an hour, which is more intervals than the tracker has records. */
    @Test
    @Tag("slow")
    void theLagKeepsGrowingHoweverManyWritesAMemberLacks() {
        cluster.checkInvariants = false;
        cluster.network.packetFilter((from, to) -> false);
        for (int second = 0; second < 1_000; second++) {
            cluster.submit(0, new StateCommand.TrackConvergence());
            for (int i = 0; i < 5; i++) {
                cluster.put(0, StateKey.shared("m", "k"), new byte[1]);
                cluster.runFor(SECOND / 5);
            }
        }

        assertThat(cluster.nodes[0].convergence().lagNanos()).isGreaterThan(999 * SECOND);
    }

    /** A listener renews the tracking with each event. */
    private void listenFor(int seconds) {
        for (int i = 0; i < seconds; i++) {
            int heard = events().size();
            cluster.runFor(SECOND);
            if (events().size() > heard) cluster.submit(0, new StateCommand.TrackConvergence());
        }
    }

    private List<StateEvent> events() {
        return cluster.published.stream()
                .filter(StateEvent.ConvergenceChanged.class::isInstance)
                .toList();
    }
}
