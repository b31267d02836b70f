package dev.grapevine.ring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.ring.Configuration.Process;
import dev.grapevine.ring.RingMessage.Renewal;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A lease takes a majority of one set of voters. */
@Tag("mutation")
class LeaseGrantsTest {
    private static final Process A = new Process("a", 1);
    private static final Process B = new Process("b", 2);
    private static final Process C = new Process("c", 3);

    private final FixedContext context = new FixedContext();
    private final MemberLease lease = new MemberLease(LeaseTime.DEFAULT, 0);

    private static Configuration configuration(long epoch, long votersEpoch, Process... voters) {
        return new Configuration(epoch, 1, votersEpoch, 3, List.of(voters), "", List.of(), Attributes.NO_ARBITER, 0);
    }

    /** Returns whether a grant by A before the change and one by B after it make a lease. */
    private boolean grantsAddUpAcross(Configuration next) {
        lease.onConfiguration(configuration(1, 1, A, B, C), 0);
        int round = lease.startRound(context);
        lease.onRenewal(new Renewal(1, A.id(), round, true, LeaseTime.MAX_MILLIS), 0);
        lease.onConfiguration(next, 0);
        lease.onRenewal(new Renewal(next.epoch(), B.id(), round, true, LeaseTime.MAX_MILLIS), 0);
        return !context.hasPassed(lease.until());
    }

    @Test
    void grantsOfTheSameVotersAddUp() {
        assertThat(grantsAddUpAcross(configuration(2, 1, A, B, C))).isTrue();
    }

    @Test
    void grantsDoNotAddUpAcrossAChangeOfVotersEvenIfItWasUndone() {
        assertThat(grantsAddUpAcross(configuration(3, 3, A, B, C))).isFalse();
    }

    @Test
    void aVoterThatKeepsItsVoteStaysReachable() {
        grantsAddUpAcross(configuration(2, 2, A, B, new Process("d", 4)));
        assertThat(lease.reachesQuorum(0)).isTrue();
    }
}
