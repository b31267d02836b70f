package dev.grapevine.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.state.StateMessage.Handshake;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A newcomer stands between two sides whose histories cannot be merged, and that have not decided yet. */
class HistoryConflictTest {
    private static final Horizon FIRST = new Horizon(1L << 16, 3L << 16, 3);
    private static final Horizon SECOND = new Horizon(2L << 16, 4L << 16, 4);

    private final DrivenReplica node = new DrivenReplica(StateSettings.UNLIMITED);
    private int handshakes;

    private void hear(int peer, Horizon horizon, boolean isBehind) {
        hear(peer, horizon, isBehind, false);
    }

    private void hear(int peer, Horizon horizon, boolean isBehind, boolean hasLostPoll) {
        node.receive(peer, new Handshake(new Lineage(horizon, List.of(), 0, isBehind, hasLostPoll, true), true));
        handshakes += node.sent(Handshake.class).size();
    }

    /** Each reply to a poll could otherwise make it change sides and poll again, so that the messages would multiply. */
    @Test
    void itChangesSidesAndPollsOnceARound() {
        node.runFor(StateCluster.SECOND);
        for (int i = 0; i < 20; i++) {
            hear(1, FIRST, false);
            hear(2, SECOND, true);
            hear(3, SECOND, false);
        }
        assertThat(handshakes).as("one poll of the two other peers").isEqualTo(2);
        assertThat(node.replica.store().checkpoints.horizon()).isEqualTo(SECOND);

        node.runFor(2 * StateCluster.SECOND);
        hear(1, FIRST, false);
        assertThat(node.replica.store().checkpoints.horizon()).isEqualTo(FIRST);
    }

    @Test
    void aNodeWithoutItsSourceCountsAsASideOnceMaxSeparationHasPassed() {
        long maxSeparation = StateSettings.DEFAULT_SEPARATION_NANOS;
        node.runFor(StateCluster.SECOND);
        hear(1, FIRST, false);
        node.setPeers();

        node.runFor(maxSeparation - StateCluster.SECOND);
        assertThat(showsThatItIsBehind()).isTrue();

        node.runFor(maxSeparation / 16); // a checkpoint is made after a 64th, and forgotten as much too late
        assertThat(showsThatItIsBehind()).isFalse();
    }

    /**
     * A peer that has forgotten the later checkpoint may never have passed the older one. It must see at once that the two
     * cannot merge, since this node may make no further checkpoint while they refuse each other's messages.
     */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void itTakesNoHorizonThatWouldForgetAnotherBranch(boolean isInherited) {
        node.runFor(StateCluster.SECOND);
        List<Long> inherited = isInherited ? List.of(6L << 16) : List.of();
        node.receive(1, new Handshake(new Lineage(FIRST, inherited, 0, false, false, true), true));
        Checkpoint older = passSuccessorOfFirst(5);
        Checkpoint later = passSuccessorOfFirst(6);

        node.receive(2, new Handshake(new Lineage(later.asHorizon(), List.of(), 0, true, true, true), false));
        assertThat(node.replica.store().checkpoints.horizon()).isEqualTo(FIRST);
        assertThat(node.sent(Handshake.class).getLast().lineage().passed()).containsExactly(older.id());

        hear(2, older.asHorizon(), false);
        assertThat(node.replica.store().checkpoints.horizon()).isEqualTo(older.asHorizon());
    }

    private Checkpoint passSuccessorOfFirst(long millis) {
        VersionVector none = VersionVector.EMPTY;
        Checkpoint next = new Checkpoint(
                millis << 16,
                FIRST.cluster(),
                millis,
                List.of(FIRST.checkpoint()),
                none,
                none,
                none,
                PackedDeletes.of(new TreeMap<>()));
        node.replica.store().put(Origin.writer(9), next.key(), null, next.toValue(), 0);
        node.replica.store().checkpoints.update();
        return next;
    }

    private boolean showsThatItIsBehind() {
        node.receive(2, new Handshake(new Lineage(Horizon.NONE, List.of(), 0, true, false, false), false));
        return node.sent(Handshake.class).getLast().lineage().isBehind();
    }

    /** Both sides have lost their sources during a sync. If both gave way, each would drop what only it has. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aLoserThatIsBehindGivesWayOnlyToAPeerThatHasNotLostToo(boolean hasRivalLost) {
        node.runFor(StateCluster.SECOND);
        hear(1, FIRST, true);
        for (int peer = 1; peer <= 3; peer++) hear(peer, SECOND, true);
        node.runFor(DrivenReplica.INTERVAL);
        assertThat(node.sent(Handshake.class))
                .last()
                .matches(ask -> ask.lineage().hasLostPoll(), "shows the loss");

        hear(1, SECOND, true, hasRivalLost);

        assertThat(node.replica.store().checkpoints.horizon()).isEqualTo(hasRivalLost ? FIRST : SECOND);
    }
}
