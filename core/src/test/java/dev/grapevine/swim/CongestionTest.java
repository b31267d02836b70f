package dev.grapevine.swim;

import static dev.grapevine.swim.DrivenNode.INTERVAL;
import static dev.grapevine.swim.DrivenNode.LAN;
import static dev.grapevine.swim.Members.address;
import static dev.grapevine.swim.Members.member;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.CloseReason;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.Status;
import dev.grapevine.swim.Membership.Effect;
import dev.grapevine.swim.Membership.Input;
import dev.grapevine.swim.Message.Update;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A node adds little work to an overload or a mass failure, which would otherwise sustain itself. */
@Tag("mutation")
class CongestionTest {

    private final DrivenNode node = DrivenNode.withPeers(200);

    private void failToReach(int id) {
        node.silence(id);
        node.receive(
                address(200), new Message.ConfirmRequest("n" + id, member(id).generation(), 0));
    }

    @Test
    void aBusyMemberGetsMoreTimeWhileRefutationsAreFrequent() {
        for (int id = 11; id <= 15; id++) {
            node.hearSuspicion(id, 2);
            node.learnOf(member(id).withStatus(Status.ALIVE, 1));
            node.runFor(INTERVAL);
        }
        failToReach(1);
        node.handle(new Input.StreamAccepted(address(1), node.awaitTcpProbe()));
        node.runFor(3 * INTERVAL);
        assertThat(node.status(1)).isEqualTo(Status.ALIVE);
        node.runUntil(n -> n.status(1) == Status.SUSPECT);
    }

    @Test
    void anOverloadedNodeGossipsLessOften() {
        node.overload();
        node.effects.clear();
        node.runFor(INTERVAL);
        assertThat(node.effects(Effect.Gossip.class)).hasSize(LAN.gossipFanout());
    }

    @Test
    void aNodeConfirmsALimitedNumberOfSuspicionsAtOnce() {
        for (int id = 1; id <= 40; id++) failToReach(id);
        assertThat(node.effects(Effect.SendByStream.class)).hasSize(32);
    }

    @Test
    void anOverloadedNodeDoesNotTakeSilenceForAFailure() {
        node.handle(new Input.Paused(8 * INTERVAL));
        node.runFor(INTERVAL);
        failToReach(1);
        node.handle(new Input.StreamFailed(address(1), node.awaitTcpProbe(), CloseReason.TIMED_OUT));
        node.runFor(5 * INTERVAL);
        assertThat(node.status(1)).isEqualTo(Status.ALIVE);
    }

    @Test
    void probesOfFailedMembersDoNotCrowdOutAConfirmation() {
        for (int id = 301; id <= 340; id++) {
            node.silence(id);
            node.receive(address(2), new Message.MemberRecord(member(id).withStatus(Status.FAILED, 0)));
            node.receive(address(2), new Message.MemberRecord(member(id)));
        }
        failToReach(1);
        assertThat(node.sentTo(address(1), Message.Ping.class)).hasSize(1);
    }

    @Test
    void theAckOfAPausedMemberIsNoRttSample() {
        failToReach(1);
        int sequence = node.awaitTcpProbe();
        node.handle(new Input.StreamAccepted(address(1), sequence));
        node.handle(new Input.Paused(INTERVAL));
        node.runFor(2 * INTERVAL);
        node.clear();
        node.receive(address(1), new Message.Ack(sequence, 0));
        assertThat(node.effects(Effect.DigestCompared.class)).hasSize(1);
        assertThat(node.effects(Effect.RttMeasured.class)).isEmpty();
    }

    @Test
    void aBurstLowersTheRetransmitLimitEvenIfTheQueueKeepsUp() {
        node.clear();
        assertThat(node.membership.retransmitLimit()).isLessThan(LAN.retransmitLimit(201));
    }

    @Test
    void inABurstLittleGossipGoesToSuspects() {
        for (int id = 1; id <= 100; id++) node.hearSuspicion(id, 200);
        node.effects.clear();
        node.runFor(4 * INTERVAL);
        List<Effect.Gossip> sent = node.effects(Effect.Gossip.class);
        assertThat(sent)
                .filteredOn(gossip -> gossip.to().compareTo(address(100)) <= 0)
                .hasSizeLessThan(sent.size() / 10);
    }

    @Test
    void inAMassFailureConfirmationsAreNotGossiped() {
        for (int id = 1; id <= 40; id++) node.hearSuspicion(id, 200);
        node.clear();
        node.hearSuspicion(1, 199);
        assertThat(node.membership.queue().size()).isZero();
    }

    @Test
    void mostFinalChecksAreLeftToOtherMembers() {
        for (int id = 1; id <= 40; id++) node.hearSuspicion(id, 200);
        node.runFor(7 * INTERVAL);
        assertThat(node.sent(Update.Suspect.class)).as("probes of suspects").hasSizeLessThan(10);
    }

    @Test
    void afterAnOutageMoreMembersMakeTheFinalCheck() {
        for (int id = 1; id <= 150; id++) node.hearSuspicion(id, 200);
        node.runUntil(
                n -> !n.events(MembershipEvent.SelfPreservationEnded.class).isEmpty());
        node.clear();
        node.runFor(INTERVAL);
        assertThat(node.sent(Update.Suspect.class)).as("probes of suspects").hasSizeGreaterThan(10);
    }

    @Test
    void aLongQueueGetsSeveralPacketsPerRound() {
        node.effects.clear();
        node.runFor(INTERVAL);
        assertThat(node.effects(Effect.Gossip.class).getFirst().packets()).isGreaterThan(1);
    }
}
