package dev.grapevine.ring;

import dev.grapevine.core.CoverageProbe;
import dev.grapevine.internal.Invariant;
import dev.grapevine.ring.Configuration.Entry;
import dev.grapevine.ring.RingMessage.Accept;
import dev.grapevine.ring.RingMessage.Accepted;
import dev.grapevine.ring.RingMessage.Prepare;
import dev.grapevine.ring.RingMessage.Promise;
import dev.grapevine.ring.RingMessage.Proposal;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Grants leases, and is the Paxos acceptor for the next configuration (Lamport 2001). Two rules connect the roles:
 * <ol>
 * <li>A voter accepts the eviction of a process only after the last lease that it granted to it has ended, and grants it
 *     no more. Any majority that could make a lease includes such a voter.
 * <li>A voter that has accepted other voters grants nothing, and the new voters evict no one for the length of a lease.
 *     So leases from the old voters run out before the new ones could overlook them.
 * </ol>
 * With an arbiter a lease takes all voters, so one that has voted without a break knows all leases, and need not wait.
 */
final class Voter {
    final long id;
    private Configuration configuration = Configuration.NONE;
    private Map<Long, Long> grantedNanos = Map.of(); // by process, for every entry: the last grant
    private final Map<Long, LeaseTime> leaseTimes = new HashMap<>(); // by process; never iterated
    private long sinceNanos; // leases from before then may have been made without this voter

    // The Paxos instance for the successor of the present configuration.
    private long promisedBallot;
    private long acceptedBallot;
    private Proposal accepted = Proposal.NONE;
    private final Set<Long> evicting = new HashSet<>(); // never iterated
    private boolean isUndecided;

    Voter(long id) {
        this.id = id;
    }

    void onConfiguration(Configuration next, int epochStep, long nowNanos) {
        Invariant.check(next.epoch() > configuration.epoch(), "a voter forgets its promises only for a later epoch");
        boolean hasNoBreak = configuration.hasArbiter() && next.epoch() == configuration.epoch() + epochStep;
        if (next.votersEpoch() != configuration.votersEpoch() && !hasNoBreak) sinceNanos = nowNanos;
        leaseTimes.clear();
        for (Entry entry : next.entries()) leaseTimes.put(entry.id(), entry.leaseTime());
        Map<Long, Long> granted = new LinkedHashMap<>();
        for (Entry entry : next.entries()) granted.put(entry.id(), grantedNanos.getOrDefault(entry.id(), nowNanos));
        grantedNanos = granted;
        configuration = next;
        Invariant.check(grantedNanos.size() == leaseTimes.size(), "a voter knows the lease time of each entry");
        promisedBallot = 0;
        acceptedBallot = 0;
        accepted = Proposal.NONE;
        evicting.clear();
        isUndecided = false;
    }

    /** Grants a lease to the process if it may have one. */
    boolean grant(long process, long nowNanos) {
        boolean votersMayChange =
                acceptedBallot > 0 && accepted.next().changes().votersEpoch() != configuration.votersEpoch();
        if (votersMayChange || evicting.contains(process) || !hasEntry(process)) return false;
        assert !accepted.evicted().contains(process)
                : "a voter grants nothing to a process whose eviction it has accepted";
        Invariant.check(acceptedBallot == 0 || isUndecided, "a voter knows that what it has accepted may be chosen");
        grantedNanos.put(process, nowNanos);
        return true;
    }

    boolean hasEntry(long process) {
        return grantedNanos.containsKey(process);
    }

    /** Returns when the first lease ends unless it is renewed. */
    long firstExpiryNanos() {
        long first = Long.MAX_VALUE;
        for (Map.Entry<Long, Long> grant : grantedNanos.entrySet())
            first = Math.min(first, expiryNanos(grant.getKey(), grant.getValue()));
        return first;
    }

    private long expiryNanos(long process, long lastGrantNanos) {
        return Math.max(
                Math.max(lastGrantNanos, sinceNanos) + leaseTime(process).promiseNanos(), inheritedNanos());
    }

    /** Returns when all leases have ended that voters may have granted whom a member has replaced. */
    long inheritedNanos() {
        return sinceNanos + LeaseTime.withDrift(configuration.inheritedMillis() * 1_000_000L);
    }

    /** Returns when half of this process's lease will have passed without a renewal. */
    long silentNanos(long process) {
        Long nanos = grantedNanos.get(process);
        return nanos == null ? Long.MAX_VALUE : nanos + leaseTime(process).silenceNanos();
    }

    /** Returns the processes whose leases have ended. */
    List<Long> expired(long nowNanos) {
        return select((process, nanos) -> nowNanos >= expiryNanos(process, nanos));
    }

    /** Returns the processes that have missed a renewal. */
    List<Long> overdue(long nowNanos) {
        return select((process, nanos) -> nowNanos - nanos >= leaseTime(process).overdueNanos());
    }

    /** Returns whether a process has missed a renewal, and the last lease that it got from this voter may still run. */
    boolean awaitsRenewal(long nowNanos) {
        return !select((process, nanos) ->
                        nowNanos - nanos >= leaseTime(process).overdueNanos()
                                && nowNanos - nanos < leaseTime(process).promiseNanos())
                .isEmpty();
    }

    private List<Long> select(BiPredicate<Long, Long> filter) {
        List<Long> selected = new ArrayList<>();
        grantedNanos.forEach((process, nanos) -> {
            if (filter.test(process, nanos)) selected.add(process);
        });
        return selected;
    }

    /** If the leases of all these processes have ended, grants them no more and returns true. */
    boolean evict(List<Long> processes, long nowNanos) {
        for (long process : processes)
            if (grantedNanos.get(process) instanceof Long nanos && nowNanos < expiryNanos(process, nanos)) return false;
        for (long process : processes) if (hasEntry(process)) evicting.add(process);
        return true;
    }

    private LeaseTime leaseTime(long process) {
        return Objects.requireNonNull(leaseTimes.get(process));
    }

    /** Returns whether a proposal has reached this voter. It may withhold leases until a successor is chosen. */
    boolean isUndecided() {
        return isUndecided;
    }

    long promisedBallot() {
        return promisedBallot;
    }

    Promise onPrepare(Prepare prepare, long nowNanos) {
        if (prepare.ballot() == Prepare.PRE_VOTE) return promise(Prepare.PRE_VOTE, nowNanos);
        promisedBallot = Math.max(promisedBallot, prepare.ballot());
        return promise(promisedBallot, nowNanos);
    }

    private Promise promise(long ballot, long nowNanos) {
        Invariant.check(acceptedBallot <= promisedBallot, "a voter has promised the ballot that it has accepted");
        return new Promise(
                configuration.epoch(), ballot, id, acceptedBallot, accepted, expired(nowNanos), overdue(nowNanos));
    }

    /** Returns null while a lease of an evicted process still runs; the proposer retries. */
    RingMessage.@Nullable Body onAccept(Accept accept, long nowNanos) {
        if (accept.ballot() < promisedBallot) return promise(promisedBallot, nowNanos);
        long step = accept.proposal().next().changes().epoch() - configuration.epoch();
        if (step != 1 && step != GroupView.EPOCH_STEP) return null;
        promisedBallot = accept.ballot();
        isUndecided = true;
        // Other voters may have accepted it already, so the leases must run out here too.
        for (long process : accept.proposal().evicted()) if (hasEntry(process)) evicting.add(process);
        if (!evict(accept.proposal().evicted(), nowNanos)) {
            CoverageProbe.EVICTION_AWAITS_LEASE.hit();
            return null;
        }
        Invariant.check(promisedBallot >= acceptedBallot, "the ballots that a voter accepts never decrease");
        acceptedBallot = promisedBallot;
        accepted = accept.proposal();
        return new Accepted(configuration.epoch(), acceptedBallot, id);
    }
}
