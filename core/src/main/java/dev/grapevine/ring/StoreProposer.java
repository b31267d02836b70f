package dev.grapevine.ring;

import dev.grapevine.core.Address;
import dev.grapevine.core.CoverageProbe;
import dev.grapevine.ring.Configuration.Process;
import dev.grapevine.ring.RingMessage.Accept;
import dev.grapevine.ring.RingMessage.Accepted;
import dev.grapevine.ring.RingMessage.Proposal;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Proposes the next configuration to the {@link StoreRegister}. A lease takes all voters, so each knows by itself which
 * leases have ended, and one compare-and-set drops voters that are silent before that costs the others their leases.
 *
 * <p>The record only names a configuration. So the voters that stay get it first, and can go on if its writer crashes.
 */
final class StoreProposer implements Proposer {
    private sealed interface State {}

    /** Looks for a reason to propose at this time. */
    private record Idle(long checkNanos) implements State {}

    /**
     * Has a reason, and lets other voters go first. The wait is cut short if this node's lease would not survive it.
     *
     * @param untilNanos the turn of the first voter that is not silent
     */
    private record Waiting(long earliestNanos, long untilNanos) implements State {}

    /** Needs a recent copy of the record. */
    private record Reading(long sinceNanos) implements State {}

    private record Replicating(Accept accept, Set<Process> awaited, long sinceNanos, long retryNanos)
            implements State {}

    /** Its proposal is with the store. */
    private record Writing() implements State {}

    /** The record names a later configuration. */
    private record Superseded() implements State {}

    private final Configuration current;
    private final int index;
    private final Voter voter;
    private final MemberLease lease;
    private final Planner planner;
    private final StoreRegister store;
    private final Map<Long, Accept> accepted = new TreeMap<>(); // the latest of each proposer
    private final Map<Long, Long> unackedNanos = new HashMap<>(); // by voter: when it was given up; never iterated
    private State state = new Idle(0);
    private boolean hasNews = true;
    private long lastBallot;
    private long notBeforeNanos;

    StoreProposer(
            Configuration current, int index, Voter voter, MemberLease lease, Planner planner, StoreRegister store) {
        this.current = current;
        this.index = index;
        this.voter = voter;
        this.lease = lease;
        this.planner = planner;
        this.store = store;
        lastBallot = index;
    }

    @Override
    public void checkBy(long nanos) {
        hasNews = true;
        if (state instanceof Idle(long checkNanos) && nanos < checkNanos) state = new Idle(nanos);
    }

    @Override
    public void onMessage(Address from, RingMessage.Consensus message, RingContext context) {
        if (message instanceof Accept accept) onAccept(from, accept, context);
        else if (message instanceof Accepted ack && state instanceof Replicating replicating)
            if (ack.ballot() == replicating.accept.ballot())
                replicating.awaited.removeIf(other -> other.id() == ack.voter());
    }

    private void onAccept(Address from, Accept accept, RingContext context) {
        accepted.merge(accept.ballot() % Configuration.MAX_VOTERS, accept, (a, b) -> a.ballot() > b.ballot() ? a : b);
        context.send(from, new Accepted(current.epoch(), accept.ballot(), self().id()));
        store.giveWay(context.nowNanos());
        notBeforeNanos = context.nowNanos() + lease.time().silenceNanos(); // by then it has succeeded, or is silent
        if (state instanceof Waiting || state instanceof Reading)
            state = new Waiting(context.nowNanos() + STAGGER_NANOS, notBeforeNanos);
    }

    private Process self() {
        return current.voters().get(index);
    }

    @Override
    public void advance(RingContext context) {
        long now = context.nowNanos();
        if (!store.isOurs()) onSuperseded();
        else if (state instanceof Superseded) // the store has lost the record, and a write of it may go on
        state = store.isWriting() ? new Writing() : new Idle(now);
        if (state instanceof Idle(long checkNanos) && now >= checkNanos) check(now);
        if (state instanceof Waiting waiting && now >= endNanos(waiting) && plan(now) != null) state = new Reading(now);
        if (state instanceof Reading(long sinceNanos)) {
            if (store.client.isCurrent() && (index == 0 || store.client.endedNanos() >= sinceNanos)) replicate(context);
            else store.readAfter(sinceNanos);
        }
        if (state instanceof Replicating replicating) resendOrWrite(replicating, context);
    }

    private void onSuperseded() {
        if (!(state instanceof Superseded)) CoverageProbe.VOTER_DEPOSED.hit();
        state = new Superseded();
        for (Accept accept : accepted.values())
            if (accept.proposal().next().applyTo(current).fingerprint()
                    == store.client.record().fingerprint()) {
                CoverageProbe.CONFIGURATION_LEARNED_FROM_STORE.hit();
                store.writeBack(accept.proposal());
            }
        accepted.clear();
    }

    private void check(long now) {
        if (plan(now) == null) return;
        // After a pause of its own, this node must first hear from the others.
        long earliestNanos = silent(now).isEmpty() && voter.firstExpiryNanos() > now ? now : now + stepNanos();
        state = new Waiting(earliestNanos, Math.max(earliestNanos, notBeforeNanos));
    }

    private long stepNanos() {
        return STAGGER_NANOS + lease.roundTripNanos();
    }

    private long endNanos(Waiting waiting) {
        return lease.cutShort(waiting.earliestNanos, turnNanos(waiting.untilNanos));
    }

    /** Adds a step for each voter before this one, unless that is dropped by then. */
    private long turnNanos(long firstNanos) {
        long[] ahead = Arrays.copyOf(dropNanos(), index);
        Arrays.sort(ahead);
        int steps = 0;
        while (steps < index && ahead[index - 1 - steps] > firstNanos + steps * stepNanos()) steps++;
        return firstNanos + steps * stepNanos();
    }

    /** Returns the next configuration, or null. Then it has set the state in which to wait for a reason or its turn. */
    private @Nullable Proposal plan(long now) {
        Set<Long> silent = silent(now);
        // In a partition the larger side should win, and its voters miss this node no later than it misses them.
        if (2 * silent.size() > current.voters().size()) {
            long[] times = IntStream.range(0, current.voters().size())
                    .mapToLong(this::silentNanos)
                    .sorted()
                    .toArray();
            Waiting waiting =
                    new Waiting(now, times[times.length / 2] + lease.time().patienceNanos());
            if (now < endNanos(waiting)) {
                state = waiting;
                return null;
            }
        }
        long expiryNanos = firstExpiryNanos();
        boolean mustLead = store.isLeaderFailing();
        if (hasNews || mustLead || expiryNanos <= now || !silent.isEmpty()) {
            Set<Long> expired = new TreeSet<>(voter.expired(now));
            expired.remove(self().id());
            int inheritedMillis = now >= voter.inheritedNanos() ? 0 : current.inheritedMillis();
            Configuration next = planner.planWithArbiter(
                    self(),
                    expired,
                    Set.copyOf(voter.overdue(now)),
                    silent,
                    !voter.awaitsRenewal(now),
                    inheritedMillis);
            if (next != null && (mustLead || planner.differs(next)))
                return new Proposal(ConfigurationDelta.between(current, next.ledBy(self())), List.copyOf(expired));
        }
        hasNews = hasNews && voter.awaitsRenewal(now); // new voters may be waiting for that
        long checkNanos = hasNews ? Math.min(expiryNanos, now + MemberLease.RETRY_NANOS) : expiryNanos;
        for (int i = 0; i < current.voters().size(); i++) checkNanos = Math.min(checkNanos, silentNanos(i));
        state = new Idle(checkNanos > now ? checkNanos : now + MemberLease.RETRY_NANOS);
        return null;
    }

    /** The inherited leases end first, and the configuration must then stop naming them even if nobody is evicted. */
    private long firstExpiryNanos() {
        return current.inheritedMillis() > 0 ? voter.inheritedNanos() : voter.firstExpiryNanos();
    }

    /** Returns when a voter has not granted this one's renewals, or has sent none of its own, for half a lease. */
    private long silentNanos(int other) {
        if (other == index) return Long.MAX_VALUE;
        long id = current.voters().get(other).id();
        long nanos = Math.min(lease.silentNanos(other), voter.silentNanos(id));
        if (voter.hasEntry(self().id())) nanos = Math.min(nanos, lease.refusingNanos(other));
        return Math.min(nanos, unackedNanos.getOrDefault(id, Long.MAX_VALUE));
    }

    /**
     * Returns when to drop each voter. Once one is silent, the others need only be overdue. They renew at different times, so the
     * last of a cut-off side would be silent only when the first has ended its wait for the larger side.
     */
    private long[] dropNanos() {
        long[] nanos = IntStream.range(0, current.voters().size())
                .mapToLong(this::silentNanos)
                .toArray();
        long firstNanos = Arrays.stream(nanos).min().orElseThrow();
        for (int i = 0; i < nanos.length; i++)
            if (i != index) nanos[i] = Math.clamp(lease.overdueNanos(i), firstNanos, nanos[i]);
        return nanos;
    }

    private Set<Long> silent(long now) {
        long[] dropNanos = dropNanos();
        Set<Long> silent = new TreeSet<>();
        for (int i = 0; i < dropNanos.length; i++)
            if (now >= dropNanos[i]) silent.add(current.voters().get(i).id());
        return silent;
    }

    private void replicate(RingContext context) {
        Proposal proposal = plan(context.nowNanos());
        if (proposal == null) return;
        Set<Process> awaited = new LinkedHashSet<>(current.voters());
        awaited.retainAll(proposal.next().applyTo(current).voters());
        awaited.remove(self());
        lastBallot += Configuration.MAX_VOTERS;
        state = new Replicating(new Accept(current.epoch(), lastBallot, proposal), awaited, context.nowNanos(), 0);
    }

    private void resendOrWrite(Replicating replicating, RingContext context) {
        long now = context.nowNanos();
        Proposal proposal = replicating.accept.proposal();
        if (now >= lease.giveUpNanos(replicating.sinceNanos) && !silent(now).isEmpty())
            for (Process other : replicating.awaited) unackedNanos.putIfAbsent(other.id(), now);
        if (replicating.awaited.isEmpty() && voter.evict(proposal.evicted(), now)) {
            state = new Writing();
            store.write(proposal);
        } else if (replicating.awaited.isEmpty()
                || replicating.awaited.stream().anyMatch(other -> silent(now).contains(other.id())))
            state = new Idle(now);
        else if (now >= replicating.retryNanos) {
            for (Process other : replicating.awaited) context.send(other.name(), replicating.accept);
            state = new Replicating(
                    replicating.accept, replicating.awaited, replicating.sinceNanos, lease.retryNanos(now));
        }
    }

    @Override
    public long nextDeadlineNanos() {
        return switch (state) {
            case Idle idle -> idle.checkNanos;
            case Waiting waiting -> endNanos(waiting);
            case Replicating replicating -> replicating.retryNanos;
            case Reading reading -> Long.MAX_VALUE;
            case Writing writing -> Long.MAX_VALUE;
            case Superseded superseded -> Long.MAX_VALUE;
        };
    }
}
