package dev.grapevine.swim;

import static dev.grapevine.swim.DrivenNode.INTERVAL;
import static dev.grapevine.swim.Members.address;
import static dev.grapevine.swim.Members.member;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.CloseReason;
import dev.grapevine.membership.Status;
import dev.grapevine.swim.Membership.Effect;
import dev.grapevine.swim.Membership.Input;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a node concludes from the replies to a probe whose direct ping went unanswered. */
@Tag("mutation")
class ProbeOutcomeTest {
    private final DrivenNode node = DrivenNode.withPeers(2);

    private int probeSilentMember() {
        node.silence(1);
        return node.awaitTcpProbe();
    }

    @ParameterizedTest(name = "{0}: local health score {1}")
    @CsvSource({"REFUSED, 0", "UNREACHABLE, 1"})
    void onlyARefusedConnectionShowsThatTheOwnNetworkWorks(CloseReason reason, int score) {
        node.handle(new Input.StreamFailed(address(1), probeSilentMember(), reason));
        node.silence(2);
        node.runFor(INTERVAL);
        assertThat(node.membership.localHealth()).isEqualTo(score);
    }

    @Test
    void anAckThroughARelayReportsThatTheDirectPathFailed() {
        node.receive(address(2), new Message.Ack(probeSilentMember(), 0));
        assertThat(node.effects(Effect.DirectProbeFailed.class))
                .containsExactly(new Effect.DirectProbeFailed(address(1)));
    }

    @Test
    void aLateDirectAckShowsThatTheDirectPathWorks() {
        node.receive(address(1), new Message.Ack(probeSilentMember(), 0));
        assertThat(node.effects(Effect.DirectProbeFailed.class)).isEmpty();
    }

    @Test
    void aDifferentDigestInAnAckStartsAntiEntropy() {
        node.receive(address(1), new Message.Ack(probeSilentMember(), ~node.membership.digest()));
        assertThat(node.sentTo(address(1), Message.SyncRequest.class)).hasSize(1);
    }

    @Test
    void aMemberBehindANatMayAckFromAnotherPort() {
        node.receive(address(1).withPort(40_000), new Message.Ack(probeSilentMember(), 0));

        assertThat(node.effects(Effect.RttMeasured.class))
                .extracting(Effect.RttMeasured::member)
                .contains(member(1));
        node.runFor(INTERVAL);
        assertThat(node.status(1)).isEqualTo(Status.ALIVE);
    }

    @Test
    void aRelayBehindANatMayAckFromAnotherPort() {
        node.receive(address(2).withPort(40_000), new Message.Ack(probeSilentMember(), 0));
        assertThat(node.membership.provenRelay()).isEqualTo(member(2));
    }

    @Test
    void anAckFromAHostThatWasNotAskedDoesNotSaveTheMember() {
        node.receive(address(3), new Message.Ack(probeSilentMember(), 0));
        node.runFor(INTERVAL);
        assertThat(node.status(1)).isEqualTo(Status.SUSPECT);
    }
}
