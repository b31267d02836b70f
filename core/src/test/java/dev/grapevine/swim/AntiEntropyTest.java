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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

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

    /** The member restarted at another address and was removed while this node was cut off. Gossip names no address. */
    @ParameterizedTest
    @EnumSource(names = {"ALIVE", "FAILED"})
    void aComparisonBringsTheRemovalOfAProcessThatThisNodeNeverKnew(Status earlier) {
        Member restarted = member(9).withGeneration(member(9).generation() + 1).withAddress(address(7), 0);
        DrivenNode peer = new DrivenNode(member(1), LAN);
        for (Member known : List.of(member(0), member(2), member(3), member(4), restarted)) peer.learnOf(known);
        node.receive(address(1), new Message.MemberRecord(member(9).withStatus(earlier, 0)));
        for (DrivenNode each : List.of(node, peer))
            each.receive(address(2), new Message.Update.Left("n9", restarted.generation(), 1, "n2", 0));
        assertThat(node.status(9)).isEqualTo(earlier);

        assertThat(comparesOnMismatch()).isTrue();
        while (deliver(node, peer)) deliver(peer, node);

        assertThat(node.membership.member("n9"))
                .extracting(Member::status, Member::generation, Member::address)
                .containsExactly(Status.LEFT, restarted.generation(), address(7));
    }

    /** Returns whether there was a message to deliver. */
    private static boolean deliver(DrivenNode from, DrivenNode to) {
        List<Message> messages = from.sentTo(to.membership.self().address(), Message.class);
        from.effects.clear();
        for (Message message : messages) to.receive(from.membership.self().address(), message);
        return !messages.isEmpty();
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
