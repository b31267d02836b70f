package dev.grapevine.swim;

import static dev.grapevine.swim.DrivenNode.INTERVAL;
import static dev.grapevine.swim.DrivenNode.LAN;
import static dev.grapevine.swim.Members.address;
import static dev.grapevine.swim.Members.member;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.Status;
import dev.grapevine.protocol.MemberHashes;
import dev.grapevine.swim.Membership.Effect;
import dev.grapevine.swim.Membership.Input;
import dev.grapevine.swim.Message.Announce;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** When a node compares member tables, and when it leaves a difference to gossip. */
@Tag("mutation")
class AntiEntropyTest {

    private DrivenNode node = DrivenNode.withPeers(4);

    private boolean comparesOnMismatch() {
        node.effects.clear();
        node.receive(address(1), new Message.Ping(1, 0, 77));
        return !node.sent(Message.SyncRequest.class).isEmpty();
    }

    private void announce(Member... joined) {
        node.receive(address(1), new Announce(0, 0, 0, Announce.Kind.JOINED, List.of(joined), List.of()));
    }

    private int probesWithin(long nanos) {
        node.clear();
        node.runFor(nanos);
        return node.sent(Message.Ping.class).size();
    }

    @Test
    void updatesInFlightPutOffAComparisonForTenIntervals() {
        assertThat(comparesOnMismatch()).isTrue();
        node.runFor(9 * INTERVAL);
        assertThat(comparesOnMismatch()).isFalse();
        node.runFor(INTERVAL);
        assertThat(comparesOnMismatch()).isTrue();
    }

    @Test
    void aStarvedNodeWaitsUntilAnnouncementsHaveStopped() {
        node.overload();
        assertThat(comparesOnMismatch()).isFalse();
        node.runFor(2 * INTERVAL);
        assertThat(comparesOnMismatch()).isTrue();
    }

    @Test
    void aNewcomerAsksForStateAtOnceAndComparesOften() {
        announce(member(0));
        assertThat(node.effects).contains(new Effect.DigestMismatch(address(1)));
        assertThat(comparesOnMismatch()).isTrue();
        node.runFor(LAN.gossipIntervalNanos() / 4);
        assertThat(comparesOnMismatch()).isTrue();
    }

    @Test
    void aNewcomerDoesNotGossipMembersThatOnlyItLacked() {
        announce(member(0));
        node.clear();
        node.learnOf(member(9));
        assertThat(node.membership.queue().size()).isZero();
    }

    @Test
    void aStarvedNodeDoesNotGossipNewMembers() {
        node.overload();
        node.clear();
        node.learnOf(member(9));
        assertThat(node.membership.queue().size()).isZero();
    }

    @Test
    void aGroupOfJoinersSpeedsUpProbesUntilTwoTablesMatch() {
        announce(member(8), member(9));
        assertThat(probesWithin(INTERVAL)).isBetween(2, 3);
    }

    @Test
    void theEndOfAnIsolationSpeedsUpProbes() {
        for (int id = 1; id <= 4; id++) node.silence(id);
        node.runUntil(n -> !n.events(MembershipEvent.Isolated.class).isEmpty());
        node.learnOf(member(1));
        assertThat(probesWithin(LAN.gossipIntervalNanos())).isPositive();
    }

    @Test
    void probesSlowDownOnlyGraduallyAfterAMassJoinOnAStarvedHost() {
        node = DrivenNode.withPeers(200);
        node.handle(new Input.Paused(8 * INTERVAL));
        announce(member(201), member(202));
        assertThat(probesWithin(6 * INTERVAL)).isGreaterThanOrEqualTo(5);
    }

    /** The member left, returned and failed while this node was cut off. */
    @Test
    void aNewerFailureDoesNotInheritTheTimeoutOfALeave() {
        node.receive(address(1), new Message.MemberRecord(member(4).withStatus(Status.LEFT, 1)));
        Member failed = member(4).withGeneration(member(4).generation() + 1).withStatus(Status.FAILED, 0);
        node.receive(address(1), new Message.MemberRecord(failed));
        node.clear();
        node.runFor(2 * LAN.tombstoneTimeoutNanos());
        assertThat(node.events(MembershipEvent.MemberChanged.class))
                .noneMatch(change -> change.kind() == MembershipEvent.Kind.LEFT);
    }

    @Test
    void aFloodOfRequestsIsNotAnswered() {
        Message request = new Message.SyncRequest(4, new int[16]);
        for (int i = 0; i < 100; i++) node.receive(address(1), request);
        node.clear();
        node.receive(address(1), request);
        assertThat(node.sent(Message.class)).isEmpty();
    }

    @Test
    void aFailedMemberThatAPeerListsDifferentlyIsProbed() {
        node.receive(address(1), new Message.MemberRecord(member(9).withStatus(Status.FAILED, 0)));
        long hash = MemberHashes.hash("n9");
        node.receive(
                address(1),
                new Message.SyncSummary(
                        4, TableDigest.bucket(hash, 4), 0, -1, new int[] {TableDigest.nameTag(hash)}, new int[1]));
        assertThat(node.sentTo(address(9), Message.Ping.class)).hasSize(1);
    }

    @Test
    void aProcessThatHasLostItsNameLearnsWhoHasIt() {
        node.learnOf(member(1, 999, 0, Status.ALIVE).withAddress(address(9), 0));
        assertThat(node.sentTo(address(9), Message.MemberRecord.class))
                .containsExactly(new Message.MemberRecord(member(1)));
    }
}
