package dev.grapevine.swim;

import static dev.grapevine.swim.DrivenNode.INTERVAL;
import static dev.grapevine.swim.Members.address;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Limits;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.Status;
import dev.grapevine.membership.Tags;
import dev.grapevine.swim.Membership.Input;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** When a node that is declared failed again and again stays out of the cluster, and for how long. */
@Tag("mutation")
class QuarantineTest {
    private static final int FLAPS = 3;
    private static final long HOLD_DOWN = 20 * INTERVAL;

    private final DrivenNode node = DrivenNode.withPeers(4);

    private void pauseAndGetDeclaredFailed(long pauseNanos) {
        node.runFor(10 * INTERVAL);
        node.handle(new Input.Paused(pauseNanos));
        claim(Status.FAILED);
    }

    private List<MembershipEvent.Quarantined> quarantines() {
        return node.events(MembershipEvent.Quarantined.class);
    }

    @Test
    void pausesOfAProbeIntervalShowThatTheFlappingNodeIsAtFault() {
        for (int flap = 0; flap < FLAPS; flap++) pauseAndGetDeclaredFailed(INTERVAL);
        assertThat(quarantines()).hasSize(1);
    }

    @Test
    void shorterPausesDoNotKeepANodeOut() {
        for (int flap = 0; flap < FLAPS; flap++) pauseAndGetDeclaredFailed(INTERVAL / 2);
        assertThat(quarantines()).isEmpty();
        assertThat(node.membership.self().incarnation()).isEqualTo(FLAPS);
    }

    @ParameterizedTest(name = "{0} pauses in a row: {1} quarantines")
    @CsvSource({"1, 0", "2, 1"})
    void aFailureDeclaredBeforeTheRefutationArrivedCountsOnlyInAnOverload(int pauses, int expected) {
        flapWithLateRefutations(pauses);
        assertThat(quarantines()).hasSize(expected);
    }

    @Test
    void aNodeThatIsStillListedAsLiveRefutesAgainOnceItsOverloadHasEnded() {
        flapWithLateRefutations(2);
        claim(Status.SUSPECT);
        assertThat(timeUntilItRefutes()).isBetween(1L, HOLD_DOWN / 2);
    }

    @Test
    void aNodeThatIsDeclaredFailedDuringItsOverloadStaysOut() {
        flapWithLateRefutations(2);
        claim(Status.FAILED);
        assertThat(timeUntilItRefutes()).isGreaterThanOrEqualTo(HOLD_DOWN);
    }

    /** The others take any newer record for a return. The node must not go on reporting that it is out. */
    @ParameterizedTest
    @MethodSource("changes")
    void aQuarantineEndsWhenTheNodeHasToAnnounceAChange(Input change) {
        for (int flap = 0; flap < FLAPS; flap++) pauseAndGetDeclaredFailed(INTERVAL);
        assertThat(node.membership.isQuarantined()).isTrue();

        node.handle(change);
        node.runFor(INTERVAL);

        assertThat(node.membership.isQuarantined()).isFalse();
    }

    static List<Input> changes() {
        return List.of(
                new Input.NewGeneration(),
                new Input.SetRings(List.of()),
                new Input.CommandReceived(new MemberCommand.SetTags(Tags.of(Map.of("a", "b")))));
    }

    private void claim(Status status) {
        Member self = node.membership.self();
        node.receive(address(1), new Message.MemberRecord(self.withStatus(status, self.incarnation())));
    }

    private void flapWithLateRefutations(int pauses) {
        for (int flap = 0; flap < FLAPS; flap++) {
            node.runFor(20 * INTERVAL);
            Member self = node.membership.self();
            node.receive(address(1), new Message.MemberRecord(self.withStatus(Status.SUSPECT, self.incarnation())));
            node.runFor(5 * INTERVAL);
            for (int pause = 0; pause < pauses; pause++) node.handle(new Input.Paused(INTERVAL));
            node.receive(address(1), new Message.MemberRecord(self.withStatus(Status.FAILED, self.incarnation())));
        }
    }

    @Test
    void aSecondQuarantineLastsTwiceAsLong() {
        for (int flap = 0; flap < FLAPS; flap++) pauseAndGetDeclaredFailed(INTERVAL);
        assertThat(timeUntilItRefutes()).isBetween(HOLD_DOWN, HOLD_DOWN + INTERVAL);
        pauseAndGetDeclaredFailed(INTERVAL);
        assertThat(timeUntilItRefutes()).isBetween(2 * HOLD_DOWN, 2 * HOLD_DOWN + INTERVAL);
    }

    @Test
    void aNodeWithNobodyToProbeDoesNotWaitForAcks() {
        for (int flap = 0; flap < FLAPS; flap++) pauseAndGetDeclaredFailed(INTERVAL);
        for (int id = 1; id <= 4; id++)
            node.receive(
                    address(id), new Message.MemberRecord(Members.member(id).withStatus(Status.LEFT, 0)));
        assertThat(timeUntilItRefutes()).isBetween(HOLD_DOWN, HOLD_DOWN + INTERVAL);
    }

    private long timeUntilItRefutes() {
        long startNanos = node.nowNanos();
        long incarnation = node.membership.self().incarnation();
        node.runUntil(n -> n.membership.self().incarnation() > incarnation);
        return node.nowNanos() - startNanos;
    }

    @Test
    void oneFailureSufficesAfterSeveralSuspicions() {
        for (int flap = 0; flap < FLAPS; flap++)
            node.receive(
                    address(1), new Message.MemberRecord(node.membership.self().withStatus(Status.SUSPECT, flap)));
        pauseAndGetDeclaredFailed(INTERVAL);
        assertThat(quarantines()).hasSize(1);
    }

    @Test
    void withoutDirectAcksAQuarantineLastsTenHoldDowns() {
        MembershipContext context =
                new MembershipContext(DrivenNode.LAN, Limits.DEFAULT, Members.member(0), Members.random(1));
        context.table.add(Members.member(1), Members.NO_PROVENANCE);
        while (!context.flapDamper.suppressesRefutation(0, Status.FAILED)) context.nowNanos += 10 * INTERVAL;

        context.nowNanos += 9 * HOLD_DOWN;
        assertThat(context.flapDamper.tryRelease()).isFalse();
        context.nowNanos += HOLD_DOWN;
        assertThat(context.flapDamper.tryRelease()).isTrue();
    }
}
