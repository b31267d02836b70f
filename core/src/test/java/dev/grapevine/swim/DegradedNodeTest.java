package dev.grapevine.swim;

import static dev.grapevine.swim.Members.address;
import static dev.grapevine.swim.Members.member;
import static dev.grapevine.swim.Members.random;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.MembershipEvent.Kind;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.membership.ProbeResult;
import dev.grapevine.membership.ProbeType;
import dev.grapevine.membership.Profile;
import dev.grapevine.membership.Status;
import dev.grapevine.swim.Membership.Effect;
import dev.grapevine.swim.Membership.Input;
import dev.grapevine.swim.Message.FailureReport;
import dev.grapevine.swim.Message.Update;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests a node whose own network or host is degraded: its suspicions, how others weigh them, and its quarantine when it
 * flaps.
 */
class DegradedNodeTest {
    private static final long SECOND = 1_000_000_000L;
    private static final MembershipSettings LAN = MembershipSettings.of(Profile.LAN);

    private final Membership node = new Membership(member(0), LAN, random(1));
    private long now;

    private List<Effect> handle(Input input) {
        List<Effect> effects = new ArrayList<>();
        node.handle(input, now, effects);
        return effects;
    }

    private List<Effect> receive(int from, Message message) {
        return handle(new Input.Received(ReturnAddress.datagram(address(from)), message));
    }

    private List<Effect> runUntil(long nanos) {
        List<Effect> effects = new ArrayList<>();
        while (node.nextDeadlineNanos() <= nanos) {
            now = Math.max(now, node.nextDeadlineNanos());
            effects.addAll(handle(new Input.Tick()));
        }
        now = nanos;
        return effects;
    }

    private void addMembers(int... ids) {
        for (int id : ids) receive(id, new Update.Alive(member(id), 0));
    }

    private Status status(int id) {
        for (Member member : node.members()) if (member.name().equals("n" + id)) return member.status();
        throw new AssertionError("n" + id + " is unknown");
    }

    private static List<Kind> kinds(List<Effect> effects) {
        List<Kind> kinds = new ArrayList<>();
        for (Effect effect : effects)
            if (effect instanceof Effect.Publish(MemberChanged change)) kinds.add(change.kind());
        return kinds;
    }

    private static Update.Failed failed(int id, String reporter, String... confirmers) {
        return new Update.Failed(
                "n" + id, 1000, 0, new FailureReport(reporter, List.of(confirmers), List.of(), 0, 700), 0);
    }

    @Test
    void anIsolatedNodeSuspectsNoMemberUntilATimeout() {
        addMembers(1, 2, 3, 4);
        assertThat(kinds(runUntil(14 * SECOND))).isEmpty();
        assertThat(kinds(runUntil(60 * SECOND)))
                .as("an isolated node waits 15 s")
                .contains(Kind.SUSPECTED);
    }

    @Test
    void theSurvivorOfTwoNodesSuspectsTheOther() {
        addMembers(1);
        assertThat(kinds(runUntil(5 * SECOND))).contains(Kind.SUSPECTED);
    }

    @Test
    void anUnconfirmedFailureReportIsOnlyASuspicion() {
        addMembers(1, 2, 3, 4);
        assertThat(kinds(receive(2, failed(1, "n2")))).containsExactly(Kind.SUSPECTED);
        assertThat(kinds(receive(3, failed(1, "n3", "n2")))).containsExactly(Kind.FAILED);
    }

    @Test
    void aClosedPortNeedsAConfirmation() {
        addMembers(1, 2, 3, 4);
        List<FailureReport.Probe> refused = List.of(new FailureReport.Probe(ProbeType.TCP, ProbeResult.REFUSED, 1));
        FailureReport unconfirmed =
                new FailureReport("n2", List.of(), refused, 0, 9); // a firewall near n2 may be refusing the connection
        assertThat(kinds(receive(2, new Update.Failed("n1", 1000, 0, unconfirmed, 0))))
                .containsExactly(Kind.SUSPECTED);
        FailureReport confirmed = new FailureReport("n3", List.of("n2"), refused, 0, 9);
        assertThat(kinds(receive(3, new Update.Failed("n1", 1000, 0, confirmed, 0))))
                .containsExactly(Kind.FAILED);
    }

    @Test
    void aSuspicionReportedByASuspectDoesNotCount() {
        addMembers(1, 2, 3, 4);
        receive(3, new Update.Suspect("n2", 1000, 0, "n3", 0));
        assertThat(receive(2, new Update.Suspect("n1", 1000, 0, "n2", 0))).isEmpty();
        assertThat(kinds(receive(2, failed(1, "n2", "n2")))).isEmpty();
        assertThat(status(1)).isEqualTo(Status.ALIVE);
        // Its reports are also ignored for a while after it has refuted its own suspicion.
        receive(2, new Update.Alive(member(2, 1000, 1, Status.ALIVE), 0));
        assertThat(kinds(receive(2, new Update.Suspect("n1", 1000, 0, "n2", 0))))
                .isEmpty();
        runUntil(11 * SECOND);
        assertThat(kinds(receive(2, new Update.Suspect("n1", 1000, 0, "n2", 0))))
                .contains(Kind.SUSPECTED);
    }

    @Test
    void aDegradedNodeThatFlapsIsQuarantined() {
        addMembers(1, 2, 3, 4);
        for (int failure = 0; failure < 2; failure++) {
            runUntil(5 * (failure + 1) * SECOND);
            receive(
                    1,
                    new Message.MemberRecord(
                            node.self().withStatus(Status.FAILED, node.self().incarnation())));
            assertThat(node.self().incarnation()).as("it refutes at once").isEqualTo(failure + 1);
        }
        runUntil(15 * SECOND);
        List<Effect> third = receive(1, new Message.MemberRecord(node.self().withStatus(Status.FAILED, 2)));
        assertThat(third)
                .anyMatch(e -> e instanceof Effect.Publish(MembershipEvent.Quarantined r) && r.failures() == 3);
        assertThat(node.self().incarnation()).isEqualTo(2);
        receive(1, new Update.Suspect("n0", 1000, 7, "n1", 0));
        assertThat(node.self().incarnation()).as("it still does not refute").isEqualTo(2);
        runUntil(330 * SECOND);
        assertThat(node.self().incarnation())
                .as("it rejoins above every claimed incarnation")
                .isEqualTo(8);
    }

    @Test
    void aQuarantinedNodeRejoinsSoonAfterItRecovers() {
        addMembers(1, 2, 3, 4);
        for (int failure = 0; failure < 3; failure++) {
            runUntil((10 + 6 * failure) * SECOND); // without acks
            receive(1, new Message.MemberRecord(node.self().withStatus(Status.FAILED, failure)));
        }
        assertThat(node.self().incarnation()).as("it is quarantined").isEqualTo(2);
        runWithAcks(67 * SECOND);
        assertThat(node.self().incarnation())
                .as("it rejoins although its probe interval had backed off")
                .isEqualTo(3);
    }

    @Test
    void aHealthyNodeRefutesFiveFailuresAndIsQuarantinedAtTheSixth() {
        addMembers(1, 2, 3, 4);
        for (int failure = 0; failure < 5; failure++) {
            runWithAcks(6 * (failure + 1) * SECOND);
            receive(
                    1,
                    new Message.MemberRecord(
                            node.self().withStatus(Status.FAILED, node.self().incarnation())));
        }
        assertThat(node.self().incarnation()).isEqualTo(5);
        runWithAcks(36 * SECOND);
        receive(1, new Message.MemberRecord(node.self().withStatus(Status.FAILED, 5)));
        assertThat(node.self().incarnation())
                .as("the sixth failure is not refuted")
                .isEqualTo(5);
    }

    @Test
    void probingAFailedMemberDoesNotDegradeThisNode() {
        addMembers(1, 2, 3, 4);
        receive(3, failed(4, "n3", "n2"));
        assertThat(status(4)).isEqualTo(Status.FAILED);
        for (int failure = 0; failure < 3; failure++) {
            runWithAcks(6 * (failure + 1) * SECOND);
            receive(1, new Message.MemberRecord(node.self().withStatus(Status.FAILED, failure)));
        }
        assertThat(node.self().incarnation()).as("it refutes every failure").isEqualTo(3);
    }

    @Test
    void reportsFromSeveralSidesOfAPartitionCountAsOneFailure() {
        addMembers(1, 2, 3, 4);
        runUntil(10 * SECOND); // without acks the node is degraded
        for (int side = 0; side < 10; side++)
            receive(
                    1,
                    new Message.MemberRecord(
                            node.self().withStatus(Status.FAILED, node.self().incarnation())));
        assertThat(node.self().incarnation()).as("it refutes every failure").isEqualTo(10);
    }

    @ParameterizedTest(name = "confirmed by {0}, returns {1}: refutes {2} of 3")
    @CsvSource({"n0, true, 3", "n2, true, 2", "n0, false, 2"})
    void aPartitionIsInferredOnlyIfThisNodeConfirmedAFailureAndTheMemberReturned(
            String confirmer, boolean returns, int expectedRefutations) {
        addMembers(1, 2, 3, 4);
        receive(3, failed(4, "n3", confirmer));
        assertThat(status(4)).isEqualTo(Status.FAILED);
        if (returns) receive(4, new Update.Alive(member(4, 1000, 1, Status.ALIVE), 0));
        for (int failure = 0; failure < 3; failure++) {
            runUntil(5 * (failure + 1) * SECOND); // without acks
            receive(1, new Message.MemberRecord(node.self().withStatus(Status.FAILED, failure)));
        }
        assertThat(node.self().incarnation()).isEqualTo(expectedRefutations);
    }

    @ParameterizedTest(name = "relays nack {0} members: refutes {1} of 3")
    @CsvSource({"2, 2", "3, 3"})
    void aPartitionIsInferredIfRelaysNackThreeMembers(int nackedMembers, int expectedRefutations) {
        addMembers(1, 2, 3, 4, 5, 6);
        failThreeTimes(() -> runWithNacks(now + 25 * SECOND, nackedMembers));
        assertThat(node.self().incarnation()).isEqualTo(expectedRefutations);
    }

    @Test
    void aQuarantinedNodeRejoinsWhenItDetectsAPartition() {
        addMembers(1, 2, 3, 4, 5, 6);
        failThreeTimes(() -> runUntil(now + 6 * SECOND));
        assertThat(node.self().incarnation()).as("it is quarantined").isEqualTo(2);
        runWithNacks(now + 40 * SECOND, 6); // it is still degraded, and the quarantine would time out only after 300 s
        assertThat(node.self().incarnation()).isEqualTo(3);
    }

    @Test
    void anOldQuarantineDoesNotLengthenTheNextOne() {
        addMembers(1, 2, 3, 4);
        for (int quarantine = 1; quarantine <= 2; quarantine++) {
            failThreeTimes(() -> runUntil(now + 6 * SECOND));
            assertThat(node.self().incarnation()).as("it is quarantined").isEqualTo(3 * quarantine - 1);
            runWithAcks(now + 45 * SECOND);
            assertThat(node.self().incarnation()).isEqualTo(3 * quarantine);
            runWithAcks(now + 1_200 * SECOND);
        }
    }

    private void failThreeTimes(Runnable beforeEachFailure) {
        for (int failure = 0; failure < 3; failure++) {
            beforeEachFailure.run();
            receive(
                    1,
                    new Message.MemberRecord(
                            node.self().withStatus(Status.FAILED, node.self().incarnation())));
        }
    }

    /** Advances time without any ack, while relays nack for the last {@code nackedMembers} of six members. */
    private void runWithNacks(long nanos, int nackedMembers) {
        while (node.nextDeadlineNanos() <= nanos) {
            now = Math.max(now, node.nextDeadlineNanos());
            for (Effect effect : handle(new Input.Tick()))
                for (int id = 6; id > 6 - nackedMembers; id--)
                    if (effect instanceof Effect.Send(ReturnAddress to, Message.PingRequest request)
                            && request.address().equals(address(id)))
                        handle(new Input.Received(to, new Message.Nack(request.sequence())));
        }
        now = nanos;
    }

    /** Advances time while all live members ack. */
    private void runWithAcks(long nanos) {
        while (node.nextDeadlineNanos() <= nanos) {
            now = Math.max(now, node.nextDeadlineNanos());
            for (Effect effect : handle(new Input.Tick()))
                if (effect instanceof Effect.Send(ReturnAddress to, Message.Ping ping)
                        && node.members().stream()
                                .anyMatch(member ->
                                        member.isLive() && member.address().equals(to.address())))
                    handle(new Input.Received(to, new Message.Ack(ping.sequence(), 0)));
        }
        now = nanos;
    }
}
