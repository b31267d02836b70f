package dev.grapevine.ring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Limits;
import dev.grapevine.ring.Configuration.Entry;
import dev.grapevine.ring.RingMessage.Prepare;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The second of three voters, which has just seen the leases of all 200 entries end. */
@Tag("mutation")
class PaxosProposerTest {

    private static final long MS = 1_000_000;

    private final FixedContext context = new FixedContext();
    private PaxosProposer proposer;

    @BeforeEach
    void start() {
        List<Entry> entries = IntStream.range(100, 300)
                .mapToObj(id -> new Entry(new Configuration.Process("n" + id, id), 1, FixedContext.ATTRIBUTES, 1, 1))
                .toList();
        var voters = entries.stream().limit(3).map(Entry::process).toList();
        var configuration = new Configuration(1, 1, 1, 3, voters, "", entries, Attributes.NO_ARBITER, 0);
        Voter voter = new Voter(101);
        voter.onConfiguration(configuration, 1, 0);
        context.nowNanos = LeaseTime.DEFAULT.promiseNanos();
        MemberLease lease = new MemberLease(LeaseTime.DEFAULT, 1);
        lease.onConfiguration(configuration, 0);
        int round = lease.startRound(context);
        for (int id = 100; id <= 102; id++) {
            context.members.add(FixedContext.participant(id, 3, 1));
            lease.onRenewal(new RingMessage.Renewal(1, id, round, true, LeaseTime.MAX_MILLIS), context.nowNanos);
        }
        proposer = new PaxosProposer(
                configuration, 1, voter, lease, new Planner(configuration, 1, Limits.DEFAULT), () -> false);
        proposer.advance(context);
    }

    private void awaitTurn() {
        context.nowNanos += 100 * MS;
        proposer.advance(context);
    }

    private void preVote(long voter, Long... expired) {
        proposer.onMessage(
                context.self().address(),
                new RingMessage.Promise(
                        1, Prepare.PRE_VOTE, voter, 0, RingMessage.Proposal.NONE, List.of(expired), List.of()),
                context);
    }

    @Test
    void itLetsTheFirstVoterGoFirstAndThenAsksWithoutABallot() {
        assertThat(context.sent).isEmpty();
        awaitTurn();
        assertThat(context.sent(Prepare.class)).containsOnly(new Prepare(1, Prepare.PRE_VOTE));
    }

    @Test
    void aFastVoterThatStillHearsAMemberDoesNotPreventItsEviction() {
        awaitTurn();
        preVote(101, 200L);
        preVote(100);
        preVote(102, 200L);
        assertThat(context.sent(Prepare.class).getLast().ballot()).isGreaterThan(Prepare.PRE_VOTE);
    }

    @Test
    void aDuelMakesItYieldLongEnoughForASlowNetwork() {
        long longestNanos = 0;
        for (int ballot = 25; ballot <= 500; ballot += 25) {
            proposer.onBallot(ballot, context);
            longestNanos = Math.max(longestNanos, proposer.nextDeadlineNanos() - context.nowNanos);
        }
        assertThat(longestNanos).isBetween(1_000 * MS, 2_000 * MS);
    }
}
