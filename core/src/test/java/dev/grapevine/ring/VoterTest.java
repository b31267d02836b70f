package dev.grapevine.ring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.ring.Configuration.Entry;
import dev.grapevine.ring.Configuration.Process;
import dev.grapevine.ring.RingMessage.Accept;
import dev.grapevine.ring.RingMessage.Accepted;
import dev.grapevine.ring.RingMessage.Prepare;
import dev.grapevine.ring.RingMessage.Promise;
import dev.grapevine.ring.RingMessage.Proposal;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The rules that only races in a narrow window depend on, which a simulation rarely hits. */
class VoterTest {
    private static final long NOW = 100_000_000_000L;
    private static final Process A = new Process("a", 1);
    private static final Process B = new Process("b", 2);
    private static final Process C = new Process("c", 3);

    private final Voter voter = new Voter(A.id());

    private static Configuration configuration(long epoch, long votersEpoch, List<Process> voters, Process... members) {
        List<Entry> entries = List.of(members).stream()
                .map(member -> new Entry(member, 1, FixedContext.ATTRIBUTES, 1, 1))
                .toList();
        return new Configuration(epoch, 1, votersEpoch, 3, voters, "", entries, Attributes.NO_ARBITER, 0);
    }

    private static Proposal proposal(Configuration next, List<Long> evicted) {
        return new Proposal(ConfigurationDelta.of(next), evicted);
    }

    @BeforeEach
    void becomeAVoter() {
        voter.onConfiguration(configuration(1, 1, List.of(A, B), A, B, C), 1, 0);
    }

    @Test
    void anEvictionWaitsForALeaseThatWasGrantedAfterThePromise() {
        voter.onPrepare(new Prepare(1, 7), NOW);
        assertThat(voter.grant(C.id(), NOW)).isTrue();
        Accept evict = new Accept(1, 7, proposal(configuration(2, 1, List.of(A, B), A, B), List.of(C.id())));
        assertThat(voter.onAccept(evict, NOW + LeaseTime.DEFAULT.promiseNanos() - 1))
                .isNull();
        assertThat(voter.grant(C.id(), NOW + LeaseTime.DEFAULT.promiseNanos() - 1))
                .isFalse();
        assertThat(voter.onAccept(evict, NOW + LeaseTime.DEFAULT.promiseNanos()))
                .isEqualTo(new Accepted(1, 7, A.id()));
        assertThat(voter.grant(B.id(), NOW + LeaseTime.DEFAULT.promiseNanos())).isTrue();
    }

    @Test
    void aVoterThatAcceptedOtherVotersGrantsNothing() {
        voter.onAccept(new Accept(1, 7, proposal(configuration(2, 2, List.of(B, C), A, B, C), List.of())), NOW);
        assertThat(voter.grant(B.id(), NOW)).isFalse();
    }

    @Test
    void newVotersWaitOutTheLeasesOfTheOldOnes() {
        voter.onConfiguration(configuration(2, 2, List.of(A, C), A, B, C), 1, NOW);
        assertThat(voter.firstExpiryNanos()).isEqualTo(NOW + LeaseTime.DEFAULT.promiseNanos());
    }

    @Test
    void aPromiseRejectsLowerBallotsAndReportsWhatWasAccepted() {
        Proposal proposal = proposal(configuration(2, 1, List.of(A, B), A, B), List.of());
        voter.onAccept(new Accept(1, 7, proposal), NOW);
        Promise promise = voter.onPrepare(new Prepare(1, 9), NOW);
        assertThat(promise.acceptedBallot()).isEqualTo(7);
        assertThat(promise.accepted()).isEqualTo(proposal);
        assertThat(voter.onPrepare(new Prepare(1, 8), NOW)).isEqualTo(promise);
        assertThat(voter.onAccept(new Accept(1, 8, proposal), NOW)).isEqualTo(promise);
    }
}
