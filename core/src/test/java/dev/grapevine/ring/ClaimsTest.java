package dev.grapevine.ring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.ring.OwnershipStrategy.Goal;
import dev.grapevine.ring.RingMessage.Claim;
import dev.grapevine.ring.RingMessage.Grant;
import dev.grapevine.swim.Members;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** One member of a ring without a quorum. The test plays the others. */
@Tag("mutation")
class ClaimsTest {
    private static final long STEP_NANOS = 100_000_000;

    private final FixedContext context = new FixedContext();
    private final ClaimOwnership ownership = new ClaimOwnership(new Holdings());
    private RingMembers members = RingMembers.NONE;
    private int weight = 1;

    @BeforeEach
    void start() {
        for (int id = 1; id <= 3; id++) context.members.add(FixedContext.participant(id, 0, 1));
        members = context.ringMembers();
        advance();
    }

    private void advance() {
        context.nowNanos += STEP_NANOS;
        ownership.advance(new Goal(weight, 0), members, context);
    }

    private void update(Member member) {
        context.members.replaceAll(listed -> listed.name().equals(member.name()) ? member : listed);
        members = context.ringMembers();
        advance();
    }

    private void receive(int from, RingMessage.Body message) {
        ownership.onMessage(Members.address(from), message, context);
        advance();
    }

    private void grantLastClaim(int from) {
        Member member = Members.member(from);
        long claim = context.sent(Claim.class).getLast().id();
        receive(from, new Grant(member.name(), member.generation(), claim, true, Slots.NONE));
    }

    @Test
    void aGrantDoesNotCountForALaterClaimToMoreSlots() {
        grantLastClaim(2);
        weight = 2;
        update(FixedContext.participant(1, 0, weight));
        grantLastClaim(3);
        assertThat(ownership.isStable()).isFalse();
        grantLastClaim(2);
        assertThat(ownership.isStable()).isTrue();
    }

    @Test
    void theClaimOfAFailedMemberIsForgotten() {
        Member claimant = context.member("n2");
        Claim claim = new Claim(claimant.name(), 0, 1, members.hash());
        update(claimant.withStatus(Status.FAILED, 0));
        receive(2, claim);
        update(claimant.withStatus(Status.ALIVE, 1));
        assertThat(context.sent(Grant.class)).isEmpty();
        receive(2, claim);
        assertThat(context.sent(Grant.class)).hasSize(1);
    }

    @Test
    void theWarningAboutAMissingGrantOutlastsAChangeThatMovesNoKeys() {
        grantLastClaim(2);
        for (int step = 0; step < 50; step++) advance();
        assertThat(ownership.warning()).endsWith(": n3");
        update(context.member("n2").withStatus(Status.ALIVE, 1));
        assertThat(ownership.warning()).endsWith(": n3");
    }

    @Test
    void aLargerRingRepeatsItsClaimsLessOften() {
        for (int id = 4; id <= 60; id++) context.members.add(FixedContext.participant(id, 0, 1));
        members = context.ringMembers();
        context.sent.clear();
        for (int step = 0; step < 3; step++) advance();
        assertThat(context.sent).isEmpty();
        advance();
        assertThat(context.sent(Claim.class)).hasSize(59);
    }

    @Test
    void grantsThatArriveTogetherShareOneAssignment() {
        long claim = context.sent(Claim.class).getLast().id();
        ownership.onMessage(Members.address(2), new Grant("n2", 1000, claim, true, Slots.NONE), context);
        assertThat(ownership.nextDeadlineNanos()).isGreaterThan(context.nowNanos);
        ownership.onMessage(Members.address(3), new Grant("n3", 1000, claim, true, Slots.NONE), context);
        assertThat(ownership.nextDeadlineNanos()).isEqualTo(context.nowNanos);
    }

    @Test
    void aChangeOfMembersEndsTheBackoffOfClaims() {
        while (context.sent(Claim.class).size() < 2 * 5) advance();
        context.sent.clear();
        update(FixedContext.participant(2, 0, 2));
        advance();
        advance();
        assertThat(context.sent(Claim.class)).hasSize(2);
    }
}
