package dev.grapevine.ring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.MembershipEvent.Kind;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.membership.Status;
import dev.grapevine.ring.Configuration.Process;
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
        boolean polls = context.sent.stream().anyMatch(RingMessage.Poll.class::isInstance);
        obstacle = recovery.obstacle();
        assertThat(obstacle == null).as("%s", obstacle).isEqualTo(polls);
        recovery.stop();
        return polls;
    }

    private void report(Kind kind, Status status, int id) {
        Evidence evidence = new Evidence(0, status, 0, "n" + id, List.of(), List.of(), 0, null, 0, "");
        recovery.departures.onMemberChanged(new MemberChanged(kind, Members.member(id, 1000, 0, status), null, evidence));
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
