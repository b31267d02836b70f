package dev.grapevine.ring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.membership.Status;
import dev.grapevine.membership.Tags;
import dev.grapevine.ring.Configuration.Entry;
import dev.grapevine.ring.Configuration.Process;
import dev.grapevine.ring.OwnerTable.Participant;
import dev.grapevine.ring.OwnershipStrategy.Goal;
import dev.grapevine.ring.RingMessage.Accept;
import dev.grapevine.ring.RingMessage.BatchRenew;
import dev.grapevine.ring.RingMessage.BatchRenewal;
import dev.grapevine.ring.RingMessage.Commit;
import dev.grapevine.ring.RingMessage.Poll;
import dev.grapevine.ring.RingMessage.PollReply;
import dev.grapevine.ring.RingMessage.Prepare;
import dev.grapevine.ring.RingMessage.Promise;
import dev.grapevine.ring.RingMessage.Proposal;
import dev.grapevine.ring.RingMessage.Renew;
import dev.grapevine.ring.RingMessage.Renewal;
import dev.grapevine.ring.RingMessage.Report;
import dev.grapevine.swim.Members;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** One member of a ring with a quorum. The test plays the others. */
@Tag("mutation")
class LeaseOwnershipTest {
    private static final int EXPECTED = 3;
    private static final int WEIGHT = 2;
    private static final long EPOCH = 1;
    private static final Process N2 = new Process("n2", 2);
    private static final Process N3 = new Process("n3", 3);
    private static final Process N4 = new Process("n4", 4);

    private final FixedContext context = new FixedContext();
    private final Holdings holdings = new Holdings();
    private LeaseOwnership ownership;
    private int weight = WEIGHT;
    private Process self = Process.PROTOTYPE;

    @BeforeEach
    void start() {
        for (int id = 1; id <= 4; id++) context.members.add(FixedContext.participant(id, EXPECTED, WEIGHT));
        ownership = new LeaseOwnership(RingSettings.of(EXPECTED), holdings, context);
        advance();
        receive(new Poll(1, 0, 0, Attributes.NO_ARBITER));
        self = context.sent(PollReply.class).getLast().process();
    }

    private void advance() {
        ownership.advance(new Goal(weight, EXPECTED), context.ringMembers(), context);
    }

    private void receive(RingMessage.Body message) {
        ownership.onMessage(Members.address(2), message, context);
        advance();
    }

    private void commit(List<Process> voters, Process... owners) {
        commit(EPOCH, EPOCH, voters, owners);
    }

    private void commit(long epoch, long votersEpoch, List<Process> voters, Process... owners) {
        List<Entry> entries = Stream.of(owners)
                .map(owner -> new Entry(owner, WEIGHT, FixedContext.ATTRIBUTES, EPOCH, EPOCH))
                .toList();
        receive(new Commit(
                new Configuration(epoch, EPOCH, votersEpoch, EXPECTED, voters, "", entries, Attributes.NO_ARBITER, 0)));
    }

    private void grantLease(Process... voters) {
        int round = context.sent(Renew.class).getLast().round();
        for (Process voter : voters) receive(new Renewal(EPOCH, voter.id(), round, true, LeaseTime.MAX_MILLIS));
    }

    /** Lets time pass until the node sends a message of this type. */
    private <T extends RingMessage.Body> T next(Class<T> type) {
        context.sent.clear();
        long untilNanos = context.nowNanos + LeaseTime.DEFAULT.promiseNanos();
        while (context.sent(type).isEmpty() && context.nowNanos < untilNanos) {
            context.nowNanos += MemberLease.RETRY_NANOS;
            advance();
        }
        assertThat(context.sent(type)).isNotEmpty();
        return context.sent(type).getFirst();
    }

    @Test
    void aVoterKeepsItsPromiseWhenTheConfigurationArrivesAgain() {
        commit(List.of(self, N2, N3), self, N2, N3);
        receive(new Prepare(EPOCH, 51));
        commit(List.of(self, N2, N3), self, N2, N3);
        receive(new Prepare(EPOCH, 27));
        assertThat(context.sent(Promise.class)).extracting(Promise::ballot).containsExactly(51L, 51L);
    }

    @Test
    void aLowerWeightIsAnnouncedOnlyOnceItsSlotsAreReleasedButAHigherOneAtOnce() {
        commit(List.of(N2, N3, N4), self, N2);
        grantLease(N2, N3);
        weight = WEIGHT - 1;
        advance();
        assertThat(ownership.announcedWeight()).isEqualTo(WEIGHT);
        holdings.onReleased(holdings.revocation());
        advance();
        assertThat(ownership.announcedWeight()).isEqualTo(WEIGHT - 1);

        weight = 0;
        advance();
        weight = WEIGHT;
        advance();
        assertThat(holdings.isReleased()).isFalse();
        assertThat(ownership.announcedWeight()).isEqualTo(WEIGHT);
    }

    @Test
    void theOwnersFollowAChangeOfZoneWithinAnEpoch() {
        commit(List.of(N2, N3, N4), self, N2);
        grantLease(N2, N3);
        context.members.set(1, context.member("n2").withTags(Tags.of(Map.of("zone", "west")), 1));
        advance();
        assertThat(ownership.owners().participants()).contains(new Participant("n2", WEIGHT, "west"));
    }

    @Test
    void repliesFromBeforeTheQuorumReturnedDoNotCountForALaterRecovery() {
        commit(List.of(N2, N3, N4), self, N2);
        Poll poll = next(Poll.class);
        Process restarted = new Process("n3", 33);
        for (Process member : List.of(self, N2, restarted))
            receive(new PollReply(poll.id(), member, WEIGHT, FixedContext.ATTRIBUTES, EPOCH, EPOCH, 0));
        grantLease(N2, N4);
        assertThat(next(Poll.class).nextEpoch())
                .as("the epoch for which members are to give up their votes")
                .isZero();
    }

    /** The coordinator may never have heard of them. */
    @Test
    void aMemberRefusesARecoveryWhileMembersThatItKnowsMayRunTheRing() {
        context.members.replaceAll(
                member -> member.name().compareTo("n3") < 0 ? member : member.withStatus(Status.FAILED, 0));
        context.nowNanos += MemberLease.RETRY_NANOS;
        advance();
        receive(new Poll(7, 0, 0, Attributes.NO_ARBITER));
        assertThat(context.sent(PollReply.class).getLast().waitMillis()).isEqualTo(PollReply.BUSY);
    }

    @Test
    void aCoordinatorThatVotesForAnotherRecoveryAbandonsItsOwn() {
        Poll asking = next(Poll.class);
        for (Process member : List.of(self, N2, N3, N4))
            receive(new PollReply(asking.id(), member, WEIGHT, FixedContext.ATTRIBUTES, 0, 0, 0));
        Poll own = context.sent(Poll.class).getLast();
        assertThat(own.nextEpoch()).isPositive();
        receive(new Poll(7, 0, own.nextEpoch() + 1, Attributes.NO_ARBITER));
        assertThat(next(Poll.class).nextEpoch()).isZero();
    }

    @Test
    void aVoterWithoutAnEntryCanGiveUpItsVote() {
        commit(List.of(self, N2, N3), self, N2);
        grantLease(self, N2, N3);
        receive(new Renew(
                EPOCH, N2.id(), 0, new Report("", WEIGHT, FixedContext.ATTRIBUTES, false, false, false, false)));
        receive(new Renew(
                EPOCH,
                N3.id(),
                0,
                new Report("", OwnershipStrategy.ABSENT, FixedContext.ATTRIBUTES, false, true, false, false)));
        promise(next(Prepare.class)); // the pre-vote
        promise(context.sent(Prepare.class).getLast());
        assertThat(next(Accept.class).proposal().next().changes().voters()).containsExactly(self, N2);
    }

    @Test
    void aRenewalThatWasOvertakenDoesNotTakeBackALeave() {
        commit(List.of(self, N2, N3), self, N2, N3);
        grantLease(self, N2, N3);
        Report stays = new Report("", WEIGHT, FixedContext.ATTRIBUTES, false, false, false, false);
        Report leaves = new Report("", OwnershipStrategy.ABSENT, FixedContext.ATTRIBUTES, false, true, false, false);
        int round = Integer.MAX_VALUE;
        receive(new Renew(EPOCH, N3.id(), round + 1, leaves));
        receive(new Renew(EPOCH, N3.id(), round, stays));

        context.nowNanos += MemberLease.RETRY_NANOS;
        advance();
        assertThat(context.sent(Prepare.class)).isNotEmpty();
    }

    private void promise(Prepare prepare) {
        for (Process voter : List.of(self, N2))
            receive(new Promise(EPOCH, prepare.ballot(), voter.id(), 0, Proposal.NONE, List.of(), List.of()));
    }

    @Test
    void theRepliesToOneRenewalShareAFetch() {
        grantLease(N2, N3, N4);
        assertThat(context.sent(RingMessage.Fetch.class)).hasSize(1);
    }

    @Test
    void aNewcomerAsksAgainAsSoonAsItsMemberListChanges() {
        context.sent.clear();
        context.members.add(FixedContext.participant(5, EXPECTED, WEIGHT));
        advance();
        assertThat(context.sent(Renew.class)).hasSize(1);
    }

    @Test
    void anAdmittedMemberAsksForItsLeaseAtOnce() {
        commit(List.of(N2, N3, N4), N2);
        grantLease(N2, N3);
        context.sent.clear();
        commit(EPOCH + 1, EPOCH, List.of(N2, N3, N4), self, N2);
        assertThat(context.sent(Renew.class)).hasSize(3);
    }

    @Test
    void newVotersAreContactedAtOnceDespiteALease() {
        commit(List.of(N2, N3), self, N2);
        grantLease(N2, N3);
        context.sent.clear();
        commit(EPOCH + 1, EPOCH + 1, List.of(N2, N3, N4), self, N2);
        assertThat(context.sent(Renew.class)).hasSize(3);
    }

    @Test
    void aVoterWithAQuorumStillLooksForANewerConfigurationOutsideIt() {
        commit(List.of(self), self);
        grantLease(self);
        next(Renew.class);
        assertThat(context.sent(Renew.class)).hasSize(2);
    }

    @Test
    void theEvictionOfOneOfTwoVotersIsNoFlap() {
        commit(List.of(self, N2), self, N2);
        commit(EPOCH + 1, EPOCH, List.of(self, N2), N2);
        assertThat(ownership.flaps()).isZero();
    }

    @Test
    void aLeavingVoterKeepsItsVoteWhileAnotherMemberIsJoining() {
        commit(List.of(self, N2, N3), self, N2, N3);
        weight = OwnershipStrategy.ABSENT;
        assertThat(next(Renew.class).report().isLeaving()).isFalse();
        context.members.removeLast();
        assertThat(next(Renew.class).report().isLeaving()).isTrue();
    }

    @Test
    void aMemberThatReachesNoVoterLeavesWithoutWaiting() {
        commit(List.of(N2, N3, N4), self, N2);
        context.nowNanos += LeaseTime.DEFAULT.overdueNanos();
        weight = OwnershipStrategy.ABSENT;
        advance();
        assertThat(ownership.hasWithdrawn()).isTrue();
    }

    @Test
    void aMemberWhoseLeaseEndedInAPauseKeepsItsEntryIfItCanRenew() {
        commit(List.of(N2, N3, N4), self, N2);
        grantLease(N2, N3);
        context.nowNanos += LeaseTime.DEFAULT.durationNanos();
        advance();
        grantLease(N2, N3);
        assertThat(holdings.slots().size()).isPositive();
    }

    @Test
    void aLargeRingWithoutAQuorumReadsTheArbiterLessOften() {
        for (int id = 5; id <= 100; id++) context.members.add(FixedContext.participant(id, EXPECTED, WEIGHT));
        ownership = new LeaseOwnership(RingSettings.of(EXPECTED).withArbiter(), holdings, context);
        for (; context.nowNanos < 2 * LeaseTime.DEFAULT.durationNanos(); context.nowNanos += MemberLease.RETRY_NANOS) {
            advance();
            String record = new ArbiterRecord(77, 1, 1, 54_000, context.arbiterCalls).format();
            ownership.onArbiterResult(
                    new RingCommand.ArbiterResult("", context.arbiterCalls, record, null), context.nowNanos);
        }
        assertThat(context.arbiterCalls).isEqualTo(2);
    }

    private void commitLargeRing(long epoch) {
        Stream<Process> others = IntStream.range(50, 80).mapToObj(id -> new Process("n" + id, id));
        commit(
                epoch,
                EPOCH,
                List.of(N2, N3, N4),
                Stream.concat(Stream.of(self), others).toArray(Process[]::new));
    }

    /** Returns the first renewal that this node sends through the tree of a large ring. */
    private BatchRenew renewInBatch() {
        commitLargeRing(EPOCH);
        grantLease(N2, N3);
        return next(BatchRenew.class);
    }

    @Test
    void aMemberRenewsInStepWithItsParent() {
        receive(new BatchRenewal(EPOCH, renewInBatch().round(), 0b11, LeaseTime.MAX_MILLIS, 7));
        assertThat(ownership.nextDeadlineNanos()).isEqualTo(context.nowNanos + 7_000_000);
    }

    @Test
    void requestsFromOutsideTheSubtreeDoNotFillTheBatch() {
        BatchRenew own = renewInBatch();
        receive(new BatchRenewal(EPOCH, own.round(), 0b11, LeaseTime.MAX_MILLIS, 0));
        BitSet stranger = new BitSet();
        stranger.set(100);
        for (int round = 0; round < 100; round++)
            receive(new BatchRenew(EPOCH, own.fingerprint(), round, stranger, new BitSet()));
        context.sent.clear();

        assertThat(next(BatchRenew.class).members()).isEqualTo(own.members());
    }

    @Test
    void aBatchedLeaseLastsNoLongerThanAnyOfItsVotersAllows() {
        int round = renewInBatch().round();
        long before = ownership.validUntil().nanos();
        for (int index = 0; index < 2; index++)
            receive(new BatchRenewal(EPOCH, round, 1 << index, index == 0 ? 100 : LeaseTime.MAX_MILLIS, 0));
        assertThat(ownership.validUntil().nanos()).isEqualTo(before);
    }

    @Test
    void aRenewalThatWasOnItsWayThroughTheOldTreeIsRepeated() {
        renewInBatch();
        context.sent.clear();
        commitLargeRing(EPOCH + 1);
        context.nowNanos += MemberLease.RETRY_NANOS;
        advance();
        assertThat(context.sent).isNotEmpty();
    }

    @Test
    void aLargeRingCollectsReportsForLonger() {
        Stream<Process> others = IntStream.range(500, 700).mapToObj(id -> new Process("n" + id, id));
        Process[] owners = Stream.concat(Stream.of(self), others).toArray(Process[]::new);
        commit(List.of(self, owners[1], owners[2]), owners);
        grantLease(self, owners[1]);
        context.sent.clear();
        receive(new Renew(EPOCH, 500, 0, new Report("", 1, FixedContext.ATTRIBUTES, false, false, false, false)));
        context.nowNanos += 100_000_000;
        advance();
        assertThat(context.sent(Prepare.class)).isEmpty();
        context.nowNanos += 20_000_000;
        advance();
        assertThat(context.sent(Prepare.class)).isNotEmpty();
    }
}
