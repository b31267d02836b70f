package dev.grapevine.ring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.MembershipEvent.Kind;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.membership.Status;
import dev.grapevine.ring.Configuration.Process;
import dev.grapevine.ring.RingMessage.Commit;
import dev.grapevine.ring.RingMessage.Poll;
import dev.grapevine.ring.RingMessage.PollReply;
import dev.grapevine.swim.Members;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A ring is started anew only where the missing members cannot be running it. */
@Tag("mutation")
class QuorumRecoveryTest {
    private static final long SECOND = 1_000_000_000L;
    private static final int EXPECTED = 3;

    private final FixedContext context = new FixedContext();
    private final QuorumRecovery recovery = new QuorumRecovery(null);
    private Obstacle obstacle;

    private void setPresent(int... ids) {
        context.members.clear();
        for (int id : ids) context.members.add(FixedContext.participant(id, EXPECTED, 1));
    }

    private void configure(String lastLeaver, int... voterIds) {
        List<Process> voters =
                IntStream.of(voterIds).mapToObj(id -> new Process("n" + id, id)).toList();
        recovery.onConfiguration(
                new Configuration(1, 1, 1, EXPECTED, voters, lastLeaver, List.of(), Attributes.NO_ARBITER, 0));
    }

    private void advanceOneSecond() {
        context.nowNanos += SECOND;
        recovery.advance(EXPECTED, context.ringMembers(), context);
    }

    private boolean startsAPoll() {
        context.sent.clear();
        for (int i = 0; i < 2; i++) advanceOneSecond();
        boolean polls = context.sent.stream().anyMatch(Poll.class::isInstance);
        obstacle = recovery.obstacle();
        assertThat(obstacle == null).as("%s", obstacle).isEqualTo(polls);
        recovery.stop();
        return polls;
    }

    private void report(Kind kind, Status status, int id) {
        Evidence evidence = new Evidence(0, status, 0, "n" + id, List.of(), List.of(), 0, null, 0, "");
        recovery.departures.onMemberChanged(
                new MemberChanged(kind, Members.member(id, 1000, 0, status), null, evidence));
    }

    /** Waits for the next poll, and lets the processes reply. Process 13 is the successor of process 3, and so on. */
    private void reply(int waitMillis, int... processes) {
        for (int i = 0; i < 10 && context.sent(Poll.class).isEmpty(); i++) advanceOneSecond();
        Poll poll = context.sent(Poll.class).getLast();
        for (int id : processes) {
            Process process = new Process("n" + id % 10, id);
            recovery.onReply(new PollReply(poll.id(), process, 1, FixedContext.ATTRIBUTES, 0, 0, waitMillis), context);
        }
    }

    private void endRound() {
        context.sent.clear();
        context.nowNanos += SECOND;
        advanceOneSecond();
    }

    private void round(int waitMillis, int... processes) {
        reply(waitMillis, processes);
        endRound();
    }

    private void collectVotesOfTwo() {
        setPresent(1, 2);
        round(0, 1, 2);
        round(4_400, 1, 2);
    }

    private Configuration committed() {
        List<Commit> commits = context.sent(Commit.class);
        return commits.isEmpty()
                ? Configuration.NONE
                : commits.getFirst().deltas().getFirst().changes();
    }

    /** Member 2 may have gone on to another recovery, which has made a ring with an earlier process of member 3. */
    @Test
    void aLatecomerReplacesNoMemberThatHasWaited() {
        collectVotesOfTwo();
        setPresent(1, 2, 3);
        round(0, 1, 3);
        assertThat(committed()).isEqualTo(Configuration.NONE);
        round(0, 1, 3);
        assertThat(committed().voters()).extracting(Process::id).containsExactlyInAnyOrder(1L, 3L);
    }

    @Test
    void theMembersThatHaveWaitedReplyAgainAfterALatecomer() {
        collectVotesOfTwo();
        setPresent(1, 2, 3);
        round(0, 1, 2, 3);
        assertThat(committed()).isEqualTo(Configuration.NONE);
        round(0, 1, 2, 13);
        assertThat(committed()).isEqualTo(Configuration.NONE);
        round(0, 1, 2, 13);
        assertThat(committed().voters()).extracting(Process::id).containsExactlyInAnyOrder(1L, 2L, 13L);
    }

    @Test
    void membersThatKeepArrivingDoNotDelayAColdStart() {
        collectVotesOfTwo();
        setPresent(1, 2, 3, 4);
        for (int i = 0; i < 2; i++) {
            reply(0, 1, 2);
            round(4_400, 3, 4);
        }
        assertThat(committed().entries()).hasSize(4);
    }

    /** A recovery that began later may have made a ring meanwhile, whose members have restarted and forgotten it. */
    @Test
    void theFirstEpochIsAtLeastTheTimeOfTheCommit() {
        context.nowNanos = 1_000 * SECOND;
        collectVotesOfTwo();
        round(0, 1, 2);
        assertThat(committed().epoch()).isGreaterThanOrEqualTo(context.epochMillis() * 1_000);
    }

    @Test
    void halfOfTheVotersSufficeOnlyWithTheLastLeaverAsAnExtraVote() {
        setPresent(1, 3);
        configure("n3", 1, 2);
        assertThat(startsAPoll()).isTrue();
        configure("n4", 1, 2);
        assertThat(startsAPoll()).as("the leaver is missing").isFalse();
        configure("n1", 1, 2);
        assertThat(startsAPoll())
                .as("the leaver is a voter again, and must not count twice")
                .isFalse();
    }

    @Test
    void votersThatLeftStopCountingButFailedOnesDoNot() {
        setPresent(1, 4);
        configure("", 1, 2, 3);
        for (int id : new int[] {2, 3}) report(Kind.FAILED, Status.FAILED, id);
        assertThat(startsAPoll()).isFalse();
        for (int id : new int[] {2, 3}) report(Kind.LEFT, Status.LEFT, id);
        configure("", 1, 2, 3);
        assertThat(startsAPoll()).isTrue();
        assertThat(context.sent).contains(new RingMessage.Departed(List.of(2L, 3L)));
    }

    @Test
    void failedMembersThatCouldHaveAQuorumBlockAColdStart() {
        setPresent(1, 2);
        context.members.add(FixedContext.participant(3, EXPECTED, 1).withStatus(Status.FAILED, 0));
        assertThat(startsAPoll()).isTrue();
        context.members.add(FixedContext.participant(4, EXPECTED, 1).withStatus(Status.FAILED, 0));
        assertThat(startsAPoll()).isFalse();
        assertThat(obstacle).isEqualTo(new Obstacle.MayRunAt(Set.of("n3", "n4")));
    }

    @Test
    void membersThatWerePresentEarlierDoNotCount() {
        setPresent(1, 2);
        assertThat(startsAPoll()).isTrue();
        setPresent(1);
        assertThat(startsAPoll()).isFalse();
    }

    @Test
    void aColdStartWaitsForSeedsAndThenForItsTurn() {
        setPresent(1, 2);
        context.isAwaitingSeeds = true;
        assertThat(startsAPoll()).isFalse();
        context.isAwaitingSeeds = false;
        advanceOneSecond();
        assertThat(context.sent).isEmpty();
        assertThat(startsAPoll()).isTrue();
    }
}
