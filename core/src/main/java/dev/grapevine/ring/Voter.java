package dev.grapevine.ring;

import dev.grapevine.core.CoverageProbe;
import dev.grapevine.internal.Invariant;
import dev.grapevine.ring.Configuration.Entry;
import dev.grapevine.ring.RingMessage.Accept;
import dev.grapevine.ring.RingMessage.Accepted;
import dev.grapevine.ring.RingMessage.Prepare;
import dev.grapevine.ring.RingMessage.Promise;
import dev.grapevine.ring.RingMessage.Proposal;
import dev.grapevine.ring.RingMessage.Rejected;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Grants leases, and is the Paxos acceptor for the next configuration (Lamport 2001). Two rules connect the roles:
 * <ol>
 * <li>A voter accepts the eviction of a process only after the last lease that it granted to it has ended, and grants it
 *     no more. Any majority that could make a lease includes such a voter.
 * <li>A voter that has accepted other voters grants nothing, and the new voters evict no one for the length of a lease.
 *     So leases from the old voters run out before the new ones could overlook them.
 * </ol>
 */
final class Voter {
    private final long id;
    private Configuration configuration = Configuration.NONE;
    private Map<Long, Long> grantedNanos = Map.of(); // by process, for every entry: the last grant
    private final Map<Long, LeaseTime> leaseTimes = new HashMap<>(); // by process; never iterated
    private long votersChangedNanos;

    // The Paxos instance for the successor of the present configuration.
    private long promisedBallot;
    private long acceptedBallot;
    private Proposal accepted = Proposal.NONE;
    private final Set<Long> evicting = new HashSet<>(); // never iterated
    private boolean isUndecided;

    Voter(long id) {
        this.id = id;
    }

    void onConfiguration(Configuration next, long nowNanos) {
        Invariant.check(next.epoch() > configuration.epoch(), "a voter forgets its promises only for a later epoch");
        if (next.votersEpoch() != configuration.votersEpoch()) votersChangedNanos = nowNanos;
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
        return Math.max(lastGrantNanos, votersChangedNanos) + leaseTime(process).promiseNanos();
    }

    private boolean mayHoldLease(long process, long nowNanos) {
        Long nanos = grantedNanos.get(process);
        return nanos != null && (nowNanos < expiryNanos(process, nanos) || !evicting.contains(process));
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

    RingMessage.Body onPrepare(Prepare prepare, long nowNanos) {
        if (prepare.ballot() != Prepare.PRE_VOTE) {
            if (prepare.ballot() < promisedBallot) return new Rejected(configuration.epoch(), promisedBallot);
            promisedBallot = prepare.ballot();
        }
        Invariant.check(acceptedBallot <= promisedBallot, "a voter has promised the ballot that it has accepted");
        List<Long> expired = new ArrayList<>();
        List<Long> overdue = new ArrayList<>();
        grantedNanos.forEach((process, nanos) -> {
            if (nowNanos >= expiryNanos(process, nanos)) expired.add(process);
            if (nowNanos - nanos >= leaseTime(process).overdueNanos()) overdue.add(process);
        });
        return new Promise(configuration.epoch(), prepare.ballot(), id, acceptedBallot, accepted, expired, overdue);
    }

    /** Returns null while a lease of an evicted process still runs; the proposer retries. */
    RingMessage.@Nullable Body onAccept(Accept accept, long nowNanos) {
        if (accept.ballot() < promisedBallot) return new Rejected(configuration.epoch(), promisedBallot);
        long step = accept.proposal().next().changes().epoch() - configuration.epoch();
        if (step != 1 && step != GroupView.EPOCH_STEP) return null;
        promisedBallot = accept.ballot();
        isUndecided = true;
        boolean leasesHaveEnded = true;
        for (long process : accept.proposal().evicted()) {
            Long nanos = grantedNanos.get(process);
            if (nanos == null) continue;
            evicting.add(process);
            leasesHaveEnded &= nowNanos >= expiryNanos(process, nanos);
        }
        if (!leasesHaveEnded) {
            CoverageProbe.EVICTION_AWAITS_LEASE.hit();
            return null;
        }
        Invariant.check(promisedBallot >= acceptedBallot, "the ballots that a voter accepts never decrease");
        assert accept.proposal().evicted().stream().noneMatch(process -> mayHoldLease(process, nowNanos))
                : "a voter accepts an eviction only after the lease has ended, and renews it no more";
        acceptedBallot = promisedBallot;
        accepted = accept.proposal();
        return new Accepted(configuration.epoch(), acceptedBallot, id);
    }
}
