package dev.grapevine.ring;

import dev.grapevine.core.Address;
import dev.grapevine.core.CoverageProbe;
import dev.grapevine.internal.Invariant;
import dev.grapevine.membership.Member;
import dev.grapevine.ring.Configuration.Entry;
import dev.grapevine.ring.Configuration.Process;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Until when a voter knows that no {@link Takeover} has ended its term. No lease that it grants lasts longer. Either of
 * two things extends it: the arbiter's record is unchallenged, or everybody who could take over has just been in touch.
 */
final class TermLease {
    private final ArbiterClient arbiter;
    private final Map<Long, Deadline> echoed = new HashMap<>(); // by process; the order does not matter
    private Configuration configuration = Configuration.NONE;
    private LeaseTime leaseTime = LeaseTime.DEFAULT; // the longest of the configuration
    private long leaseTimeSinceNanos;
    private Deadline until = Deadline.PAST;

    TermLease(ArbiterClient arbiter) {
        this.arbiter = arbiter;
    }

    void onConfiguration(Configuration next, long nowNanos) {
        if (next.epoch() != configuration.epoch() + 1 || !next.longestLease().equals(leaseTime))
            leaseTimeSinceNanos = nowNanos;
        leaseTime = next.longestLease();
        if (next.firstEpoch() != configuration.firstEpoch()) {
            until = Deadline.PAST;
            arbiter.pause();
        }
        configuration = next;
        echoed.keySet().retainAll(next.entries().stream().map(Entry::id).collect(Collectors.toSet()));
    }

    /** Notes that a member with an entry had a quorum after this time, and so will not take over for a while. */
    void onEcho(long process, Deadline at) {
        echoed.merge(process, at, Deadline::max);
    }

    /** Extends the lease by the members' echoes. The voter must have accepted no next configuration, which may have more. */
    void countEchoes() {
        if (!configuration.rivals().isEmpty()
                || echoed.size() < configuration.entries().size()) return;
        Deadline first = Deadline.NEVER;
        for (Entry entry : configuration.entries())
            first = first.min(echoed.getOrDefault(entry.id(), Deadline.PAST)
                    .plus(entry.leaseTime().termNanos()));
        if (!echoed.isEmpty()) until = until.max(first);
    }

    /** Extends the lease by the record, answers a challenge, and keeps the record up to date. */
    void advance(RingContext context) {
        ArbiterRecord record = arbiter.record();
        if (record.term() == configuration.firstEpoch())
            until = until.max(
                    arbiter.unchallengedAt().plus(Math.min(record.leaseTime().termNanos(), leaseTime.termNanos())));
        if (!arbiter.mayWrite() || hasEnded()) return;
        if (isOutdated(record, context.nowNanos())) arbiter.write(updated(record, context), context);
        else if (record.isChallenged()) {
            CoverageProbe.CHALLENGE_ANSWERED.hit();
            arbiter.write(record.withChallenge(false, context.random().nextLong()), context);
        }
    }

    private boolean isOutdated(ArbiterRecord record, long nowNanos) {
        if (record.term() != configuration.firstEpoch()) return true;
        long epochs = configuration.epoch() - record.epoch();
        if (epochs >= 0 && !leaseTimeFor(record, nowNanos).equals(record.leaseTime())) return true;
        return epochs > 0
                && (!configuration.rivals().isEmpty()
                        || record.epoch() < configuration.votersEpoch()
                        || epochs > QuorumRecovery.EPOCH_MARGIN / 2);
    }

    /** The record's time may shrink once all term leases have ended that were based on it. */
    private LeaseTime leaseTimeFor(ArbiterRecord record, long nowNanos) {
        return nowNanos - leaseTimeSinceNanos > 2 * record.leaseTime().termNanos()
                ? leaseTime
                : leaseTime.max(record.leaseTime());
    }

    private ArbiterRecord updated(ArbiterRecord record, RingContext context) {
        Invariant.check(
                record.term() <= configuration.firstEpoch(), "a voter never overwrites the record of a later term");
        List<Address> voters = new ArrayList<>();
        for (Process voter : Configuration.alwaysNeedArbiter(configuration.entries())
                ? List.<Process>of()
                : configuration.voters()) {
            Member member = context.node().member(voter.name());
            if (member != null) voters.add(member.address());
        }
        return new ArbiterRecord(
                configuration.firstEpoch(),
                configuration.epoch(),
                leaseTimeFor(record, context.nowNanos()),
                false,
                voters,
                context.random().nextLong());
    }

    /** Returns whether the record excludes the {@link Configuration#rivals} of the present configuration. */
    boolean isRecorded() {
        return arbiter.record().term() == configuration.firstEpoch()
                && arbiter.record().epoch() == configuration.epoch();
    }

    /** Returns whether others have taken over. */
    boolean hasEnded() {
        return arbiter.record().term() > configuration.firstEpoch();
    }

    int remainingMillis(RingContext context) {
        if (context.hasPassed(until)) return 0;
        return (int) Math.min(
                (until.nanos() - context.nowNanos()) / 1_000_000,
                until.epochMillis() - context.node().epochMillis());
    }
}
