package dev.grapevine.swim;

import static dev.grapevine.swim.DrivenNode.INTERVAL;
import static dev.grapevine.swim.DrivenNode.LAN;
import static dev.grapevine.swim.Members.address;
import static dev.grapevine.swim.Members.member;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.CloseReason;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.swim.Membership.Input;
import dev.grapevine.swim.Message.Update;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How a node treats the silent member n1, from the first missed ack until after its failure. */
@Tag("mutation")
class FailureDeclarationTest {
    private static void suspect(DrivenNode node, int id, long incarnation, int reporter) {
        Member suspect = member(id);
        node.receive(
                address(reporter),
                new Update.Suspect(
                        suspect.name(),
                        suspect.generation(),
                        incarnation,
                        member(reporter).name(),
                        0));
    }

    private static void failOwnProbe(DrivenNode node, long incarnation) {
        node.silence(1);
        node.receive(address(2), new Message.ConfirmRequest("n1", member(1).generation(), incarnation));
        node.handle(new Input.StreamFailed(address(1), node.awaitTcpProbe(), CloseReason.UNREACHABLE));
        node.runUntil(n -> n.status(1) != Status.ALIVE);
    }

    @ParameterizedTest(name = "{0} intervals later: {1}")
    @CsvSource({"25, FAILED", "31, SUSPECT"})
    void aMemberThatThreeOthersRecentlySuspectedFailsAtTheNextMissedProbe(int intervals, Status status) {
        DrivenNode node = DrivenNode.withPeers(9);
        for (int incarnation = 0; incarnation < 3; incarnation++) {
            suspect(node, 1, incarnation, 2 + incarnation);
            node.learnOf(member(1).withStatus(Status.ALIVE, incarnation + 1));
        }
        node.runFor(intervals * INTERVAL);
        failOwnProbe(node, 3);
        assertThat(node.status(1)).isEqualTo(status);
    }

    @Test
    void phiIsPositiveOnlyForAMemberThatOwesAnAck() {
        DrivenNode node = new DrivenNode(member(0), LAN.phiAccrual(8));
        node.learnOf(member(1));
        assertThat(node.membership.phi("n1").orElse(0)).isZero();
        assertThat(node.membership.phi("unknown")).isEmpty();
        node.silence(1);
        node.awaitTcpProbe();
        assertThat(node.membership.phi("n1").orElseThrow()).isPositive();
    }

    @Test
    void aMassFailureDelaysADeclarationByAtMostAQuarterInterval() {
        assertThat(declarationNanos(40) - declarationNanos(0)).isBetween(1L, INTERVAL / 4);
    }

    private static long declarationNanos(int otherSuspects) {
        DrivenNode node = DrivenNode.withPeers(150);
        for (int id = 100; id < 100 + otherSuspects; id++) suspect(node, id, 0, 2);
        failOwnProbe(node, 0);
        for (int reporter = 2; reporter < 2 + LAN.confirmations(); reporter++) suspect(node, 1, 0, reporter);
        node.runUntil(n -> n.status(1) == Status.FAILED);
        return node.nowNanos();
    }

    @Test
    void theClusterAsAWholeProbesAFailedMemberAboutTwiceAnInterval() {
        int live = 9;
        DrivenNode node = DrivenNode.withPeers(live);
        failOwnProbe(node, 0);
        node.runUntil(n -> n.status(1) == Status.FAILED);
        node.effects.clear();
        node.runFor(live * INTERVAL);
        assertThat(node.sentTo(address(1), Message.Ping.class)).hasSizeBetween(1, 3);
    }

    @Test
    void aNodeMakesTheFinalCheckItselfIfNoOtherDeclaresTheFailure() {
        DrivenNode node = DrivenNode.withPeers(500);
        node.silence(1);
        suspect(node, 1, 0, 2);
        // 2, 8, 32, 128 and then all members check, in rounds of about four intervals.
        node.runFor(LAN.suspicionMaxMultiplier() * LAN.minSuspicionNanos(500) + 5 * 4 * INTERVAL);
        assertThat(node.sentTo(address(1), Message.Ping.class)).isNotEmpty();
    }

    @Test
    void aSuspectIsToldAtOnce() {
        DrivenNode node = DrivenNode.withPeers(9);
        failOwnProbe(node, 0);
        assertThat(node.sentTo(address(1), Update.Suspect.class)).hasSize(1);
    }

    @Test
    void aSecondUpdateDoesNotWaitForTheNextGossipRound() {
        DrivenNode node = DrivenNode.withPeers(9);
        node.clear();
        node.runFor(INTERVAL);
        node.hearSuspicion(1, 2);
        node.hearSuspicion(1, 3);
        assertThat(node.effects(Membership.Effect.Gossip.class)).hasSize(2 * LAN.gossipFanout());
    }

    @Test
    void theOnlyPeerGetsTwiceTheShortestSuspicionBeforeItsFinalCheck() {
        DrivenNode node = DrivenNode.withPeers(1);
        node.silence(1);
        node.runUntil(n -> n.status(1) == Status.SUSPECT);
        node.clear();
        node.runFor(2 * LAN.suspicionTimeoutNanos() - 1);
        int routine = node.sent(Message.Ping.class).size();
        node.runFor(1);
        assertThat(node.sent(Message.Ping.class)).hasSize(routine + 1);
    }

    @ParameterizedTest(name = "{0} peers: {1}")
    @CsvSource({"2, FAILED", "3, SUSPECT"})
    void anUnconfirmedDeclarationCountsOnlyIfNoOtherMemberCouldConfirmIt(int peers, Status status) {
        DrivenNode node = DrivenNode.withPeers(peers);
        var report = new Message.FailureReport("n2", List.of(), List.of(), 0, 0);
        node.receive(address(2), new Update.Failed("n1", member(1).generation(), 0, report, 0));
        assertThat(node.status(1)).isEqualTo(status);
    }

    @Test
    void aNodeThatHearsNothingAnyMoreDeclaresNoFailure() {
        DrivenNode node = DrivenNode.withPeers(500);
        failOwnProbe(node, 0);
        node.hearSuspicion(1, 2);
        for (int id = 2; id <= 500; id++) node.silence(id);
        node.runFor(20 * INTERVAL);
        assertThat(node.status(1)).isEqualTo(Status.SUSPECT);
    }

    @Test
    void aLocalPauseRestartsTheTimeoutOfAProbe() {
        DrivenNode node = DrivenNode.withPeers(1);
        node.silence(1);
        node.runUntil(n -> !n.sent(Message.Ping.class).isEmpty());
        node.handle(new Input.Paused(INTERVAL));
        node.runFor(LAN.maxProbeTimeoutNanos());
        assertThat(node.effects(Membership.Effect.SendByStream.class)).isEmpty();
    }

    @Test
    void aLocalPauseExtendsASuspicion() {
        DrivenNode node = DrivenNode.withPeers(9);
        failOwnProbe(node, 0);
        for (int reporter = 2; reporter <= 4; reporter++) node.hearSuspicion(1, reporter);
        node.handle(new Input.Paused(INTERVAL));
        node.runFor(INTERVAL);
        assertThat(node.status(1)).isEqualTo(Status.SUSPECT);
    }
}
