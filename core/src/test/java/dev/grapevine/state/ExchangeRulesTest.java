package dev.grapevine.state;

import static dev.grapevine.state.DrivenReplica.INTERVAL;
import static dev.grapevine.state.DrivenReplica.REMOTE;
import static dev.grapevine.state.DrivenReplica.remote;
import static dev.grapevine.swim.Members.address;
import static dev.grapevine.swim.Members.member;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Limit;
import dev.grapevine.membership.Tags;
import dev.grapevine.protocol.Protocol.Input;
import dev.grapevine.state.StateMessage.Comparison;
import dev.grapevine.state.StateMessage.Delta;
import dev.grapevine.state.StateMessage.Digests;
import dev.grapevine.state.StateMessage.Offer;
import dev.grapevine.state.StateMessage.Pull;
import dev.grapevine.state.StateMessage.Request;
import dev.grapevine.state.StateMessage.Summary;
import dev.grapevine.state.reconcile.ReconcileMessage;
import dev.grapevine.swim.Members;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which of gossip, pulls and full reconciliation a replica uses, so that an update arrives soon and once. */
@Tag("mutation")
class ExchangeRulesTest {

    private final DrivenReplica node = new DrivenReplica(StateSettings.UNLIMITED);

    private boolean requestsFrom(int peer) {
        node.receive(peer, new Digests(0, List.of(), remote(5)));
        return !node.sent(Request.class).isEmpty();
    }

    private static Delta truncated(Origin origin, int pullId) {
        return new Delta(List.of(new Segment(origin, 0, 5, 9, 0, List.of())), true, pullId, 0);
    }

    @Test
    void anOriginIsRequestedFromOnePeerAtATime() {
        assertThat(requestsFrom(1)).isTrue();
        assertThat(requestsFrom(2)).isFalse();
        node.runFor(2 * INTERVAL);
        assertThat(requestsFrom(2)).isTrue();
    }

    @Test
    void aBroadcastIsFollowedByOnlyAFewRounds() {
        node.put("k", 1);
        node.runFor(20 * INTERVAL);
        assertThat(node.sent(Summary.class)).hasSizeBetween(3, 4);
    }

    @Test
    void aPeerThatLagsBehindAStreamIsInvitedToFollowIt() {
        node.put("large", 100_000);
        node.put("small", 1);
        node.receive(1, new Request(node.own(1)));
        assertThat(node.sent(StateMessage.class)).containsExactly(new Offer(node.own(2), true));
    }

    @Test
    void aStreamThatBeginsAgainBeforeTheLastReplyArrivesIsStillFollowed() {
        node.receive(1, new Offer(remote(1), true, true));
        int pullId = node.sent(Pull.class).getFirst().id();
        node.receive(1, new Offer(remote(2), true, true));
        node.receive(1, new Delta(List.of(), false, pullId, 0));
        assertThat(node.sent(Pull.class)).hasSize(1);
    }

    @Test
    void aSlowSourceGetsMoreTimeForItsNextReply() {
        node.receive(1, new Offer(remote(9), false));
        node.runFor(4 * INTERVAL);
        node.receive(1, truncated(REMOTE, node.sent(Pull.class).getFirst().id()));
        node.runFor(8 * INTERVAL);
        assertThat(node.replica.isPulling(REMOTE.hash())).isTrue();
    }

    @Test
    void theWindowGrowsOnALinkWhoseRoundTripExceedsTheInterval() {
        PullWindow window = new PullWindow(INTERVAL);
        for (int i = 0; i < 20; i++) window.onReply(window.bytes(), 2 * INTERVAL);
        assertThat(window.bytes()).isEqualTo(PullWindow.MAX_BYTES);
    }

    @Test
    void aGapIsReconciledAsSoonAsNoTransferCanFillIt() {
        node.receive(1, truncated(REMOTE, 0));
        node.runFor(11 * INTERVAL);
        node.receive(2, truncated(new Origin("n2", 1000, true), 0));
        requestsFrom(3);
        assertThat(node.sent(Comparison.class)).isEmpty();
        node.runFor(11 * INTERVAL);
        requestsFrom(3);
        assertThat(node.sent(Comparison.class)).hasSize(1);
    }

    @Test
    void nothingIsPulledDuringAReconciliation() {
        node.missTombstones();
        node.receive(2, new Offer(remote(9), false));
        assertThat(node.sent(Pull.class)).isEmpty();
    }

    @Test
    void entriesAreNotPushedBackToThePeerOfAReconciliation() {
        node.put("k", 1);
        node.missTombstones();
        node.receive(1, new Digests(1, List.of(0), List.of()));
        assertThat(node.sent(Delta.class)).isEmpty();
    }

    @Test
    void aReconciliationOutlastsItsTimeoutWhileAMessageIsArriving() {
        int session = reconcileUntilFetch();
        node.isReceiving = true;
        node.runFor(100 * INTERVAL);
        node.receive(1, new StateMessage.Entries(session, List.of(), true));
        assertThat(node.sent(StateMessage.PullEntries.class)).hasSize(1);
    }

    @Test
    void allOriginsAreComparedOnlyIfRecentChangesKeepFailingToExplainADifference() {
        for (int round = 1; round <= 3; round++) {
            node.receive(1, new Summary(new int[] {77}, remote(round)));
            assertThat(node.sent(Digests.class)).hasSize(round / 3);
        }
    }

    @Test
    void oneExchangeListsFewBuckets() {
        node.receive(1, new Summary(IntStream.rangeClosed(1, 256).toArray(), List.of()));
        assertThat(node.sent(Digests.class).getFirst().listed()).hasSize(16);
    }

    @Test
    void aLargeTransferFromAnotherZoneWaitsForThisZone() {
        node.setPeers(member(1), member(3).withTags(Tags.of(Map.of("zone", "west")), 0));

        node.receive(3, new Offer(remote(5), false));
        assertThat(node.sent(Pull.class)).isEmpty();
        node.runFor(6 * INTERVAL);
        node.receive(3, new Offer(remote(5), false));
        assertThat(node.sent(Pull.class)).hasSize(1);
    }

    @Test
    void aChangeOfMembersEndsTheBackoffOfAWait() {
        node.put("k", 1);
        node.command(new StateCommand.AwaitReplication(
                new LocalWrite(StateKey.shared("m", "k"), node.replica.sharedOrigin(), 1), 2));
        node.runFor(20 * INTERVAL);
        node.effects.clear();
        node.setPeers(member(4));
        node.runFor(INTERVAL);
        assertThat(node.sent(StateMessage.Watch.class)).hasSize(1);
    }

    private int reconcileUntilFetch() {
        node.missTombstones();
        int exchange = node.sent(Comparison.class).getFirst().message().exchange();
        node.receive(1, new Comparison(new ReconcileMessage.StatusReply(exchange, ReconcileMessage.Status.FEW)));
        return node.sent(StateMessage.Fetch.class).getFirst().session();
    }

    @Test
    void aReconciliationThatBreaksOffAfterSomeEntriesResumesWithoutBackoff() {
        for (int attempt = 0; attempt < 3; attempt++) {
            var entry = new KeyedEntry(StateKey.shared("m", "k"), Entry.ABSENT);
            node.receive(1, new StateMessage.Entries(reconcileUntilFetch(), List.of(entry), true));
            node.runFor(11 * INTERVAL);
        }
        node.missTombstones();
        assertThat(node.sent(Comparison.class)).hasSize(1);
    }

    @Test
    void aReconciliationThatLeavesAGapBacksOff() {
        node.receive(1, truncated(REMOTE, 0));
        VersionVector none = VersionVector.EMPTY;
        node.receive(1, new StateMessage.Finished(reconcileUntilFetch(), 0, new long[0], none, none, new long[0]));
        node.runFor(INTERVAL);
        node.missTombstones();
        assertThat(node.sent(Comparison.class)).isEmpty();
    }

    @Test
    void aMemberThatIsReapedAndReturnsDuringAReconciliationIsFetchedAgain() {
        int session = reconcileUntilFetch();
        Origin owner = new Origin("n2", 1000, false);
        StateKey key = StateKey.nodeState("n2", "k");
        StateStore peer = Stores.empty();
        peer.put(owner, key, null, Value.of(new byte[1]), 0);
        node.receive(1, new StateMessage.Entries(session, List.of(new KeyedEntry(key, peer.entryOf(key))), false));
        node.setPeers(Members.member(1));
        node.setPeers(Members.member(1), Members.member(2));

        VersionVector completed = peer.entryOf(key).context();
        node.receive(
                1, new StateMessage.Finished(session, 1, new long[0], completed, VersionVector.EMPTY, new long[0]));

        assertThat(node.replica.store().entryOf(key).isAbsent()).isTrue();
        assertThat(node.replica.store().isCompleted(owner, 1)).isFalse();
    }

    @Test
    void aNewReconciliationOfAPeerEndsItsFormerOne() {
        for (int i = 0; i < 20; i++) node.put("k" + i, 1_000);
        for (int exchange = 1; exchange <= 2; exchange++) {
            node.receive(1, new Comparison(new ReconcileMessage.Compare(exchange, 0, 0, new byte[12])));
            node.receive(
                    1,
                    new StateMessage.Fetch(
                            exchange, exchange, StateMessage.Fetch.Scope.ALL_OTHERS, new long[0], List.of()));
        }
        node.receive(1, new StateMessage.PullEntries(1, PullWindow.MAX_BYTES));
        assertThat(node.sent(StateMessage.Entries.class)).isEmpty();
    }

    @Test
    void aBrokenConnectionFreesAnOriginForAnotherSource() {
        node.receive(1, new Offer(remote(9), false));
        node.handle(new Input.SendFailed<>(address(1)));
        assertThat(requestsFrom(2)).isTrue();
    }

    private List<Delta> pull(int peer, int id, int maxBytes, long version) {
        node.receive(peer, new Pull(id, maxBytes, REMOTE.hash(), node.own(version)));
        return node.sent(Delta.class);
    }

    @Test
    void aKeepaliveEndsAPullOnlyIfItsReplyMayHaveBeenLost() {
        node.put("k", 1);
        assertThat(pull(1, 7, PullWindow.MIN_BYTES, 0)).hasSize(1);
        assertThat(pull(1, 7, 0, 0)).isEmpty();
        node.handle(new Input.SendFailed<>(address(1)));
        assertThat(pull(1, 7, 0, 0)).containsExactly(new Delta(List.of(), false, 7, 0));
        assertThat(pull(1, 7, 0, 0)).isEmpty();
    }

    @Test
    void aKeepaliveEndsAPullThatWasDroppedButNotOneThatIsHeld() {
        node.put("large", 100_000);
        int dropped = Limit.WAITING_PULLS.defaultValue() + 1;
        for (int peer = 1; peer <= dropped; peer++)
            assertThat(pull(peer, 7, PullWindow.MIN_BYTES, 1)).isEmpty();
        assertThat(pull(1, 7, 0, 1)).isEmpty();
        assertThat(pull(dropped, 7, 0, 1)).containsExactly(new Delta(List.of(), false, 7, 0));
    }

    @Test
    void anIdleNodeStartsRoundsInCaseItsRequestIsLost() {
        requestsFrom(1);
        node.runFor(INTERVAL);
        assertThat(node.sent(Summary.class)).isNotEmpty();
    }

    /** Connections that a firewall has cut lose one reply each, which says nothing about the speed of the link. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aLateReplyLengthensThePullTimeoutAndALostOneDoesNot(boolean arrives) {
        node.receive(1, new Offer(remote(9), false));
        int pullId = node.sent(Pull.class).getFirst().id();
        node.runFor((Followers.SILENT_INTERVALS + 1) * INTERVAL);
        if (arrives) node.receive(1, new Delta(List.of(), false, pullId, 0));

        node.receive(2, new Offer(remote(9), false));
        node.runFor((Followers.SILENT_INTERVALS + 1) * INTERVAL);
        assertThat(node.replica.isPulling(REMOTE.hash())).isEqualTo(arrives);
    }
}
