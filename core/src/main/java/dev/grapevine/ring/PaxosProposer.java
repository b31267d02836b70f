package dev.grapevine.ring;

import dev.grapevine.core.Address;
import dev.grapevine.core.CoverageProbe;
import dev.grapevine.internal.Invariant;
import dev.grapevine.ring.Configuration.Process;
import dev.grapevine.ring.RingMessage.Accept;
import dev.grapevine.ring.RingMessage.Accepted;
import dev.grapevine.ring.RingMessage.Prepare;
import dev.grapevine.ring.RingMessage.Promise;
import dev.grapevine.ring.RingMessage.Proposal;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * The Paxos proposer of one voter, for the successor of one configuration. There is no leader to elect: every voter
 * proposes when it sees the need, after a delay that grows with the number of reachable voters listed before it.
 */
final class PaxosProposer implements Proposer {
    // Time for another proposer to retry each phase once; grows while they duel.
    private static final long YIELD_NANOS = 2 * MemberLease.RETRY_NANOS;
    private static final int MAX_YIELD_FACTOR = 4;

    private sealed interface State {}

    private record Idle() implements State {}

    /** Phase 1, or the pre-vote. */
    private record Preparing(long ballot, Map<Long, Promise> promises) implements State {}

    /** Phase 2. */
    private record Accepting(long ballot, Proposal proposal, Set<Long> accepts) implements State {}

    private final Configuration current;
    private final int index;
    private final Voter voter;
    private final MemberLease lease;
    private final Planner planner;
    private final BooleanSupplier arbiterWorks;
    private State state = new Idle();
    private long checkNanos; // when to look for a reason to propose
    private long dueNanos = Long.MAX_VALUE; // when to propose, or to resend during an attempt
    private long notBeforeNanos;
    private long highestBallot = Prepare.PRE_VOTE;
    private int yields;

    PaxosProposer(
            Configuration current,
            int index,
            Voter voter,
            MemberLease lease,
            Planner planner,
            BooleanSupplier arbiterWorks) {
        Invariant.check(index >= 0 && index < current.voters().size(), "only a voter proposes");
        this.current = current;
        this.index = index;
        this.voter = voter;
        this.lease = lease;
        this.planner = planner;
        this.arbiterWorks = arbiterWorks;
    }

    @Override
    public void checkBy(long nanos) {
        checkNanos = Math.min(checkNanos, nanos);
    }

    /** Gives way to another proposer that has started this ballot. */
    void onBallot(long other, RingContext context) {
        if (other <= highestBallot) return;
        if (state instanceof Accepting || state instanceof Preparing own && own.ballot > Prepare.PRE_VOTE)
            CoverageProbe.PROPOSER_YIELDED.hit();
        highestBallot = other;
        yields = Math.min(yields + 1, MAX_YIELD_FACTOR);
        stop(context.nowNanos() + context.random().nextLong(YIELD_NANOS / 2, yields * YIELD_NANOS));
    }

    private void stop(long untilNanos) {
        state = new Idle();
        dueNanos = Long.MAX_VALUE;
        notBeforeNanos = untilNanos;
        checkNanos = untilNanos;
    }

    @Override
    public void onMessage(Address from, RingMessage.Consensus message, RingContext context) {
        // A ballot that is refused gets the promise of the higher one.
        onBallot(message.ballot(), context);
        switch (message) {
            case Prepare prepare -> context.send(from, voter.onPrepare(prepare, context.nowNanos()));
            case Accept accept -> {
                checkBy(context.nowNanos() + YIELD_NANOS); // should its proposer fail, another must finish the job
                if (voter.onAccept(accept, context.nowNanos()) instanceof RingMessage.Body response)
                    context.send(from, response);
            }
            case Promise promise -> {
                if (!(state instanceof Preparing own)
                        || own.ballot != promise.ballot()
                        || current.voterIndex(promise.voter()) < 0) return;
                own.promises.put(promise.voter(), promise);
                if (own.promises.size() >= current.paxosQuorum() && !needsMorePromises(own, context))
                    propose(own, context);
            }
            case Accepted accepted -> {
                if (!(state instanceof Accepting own)
                        || own.ballot != accepted.ballot()
                        || current.voterIndex(accepted.voter()) < 0) return;
                if (own.accepts.add(accepted.voter()) && own.accepts.size() == current.paxosQuorum())
                    own.proposal.announce(current, context);
            }
        }
    }

    /** Returns whether a reachable voter's promise is missing that could tip the balance for an eviction. */
    private boolean needsMorePromises(Preparing own, RingContext context) {
        return !own.promises.keySet().containsAll(reachable(context))
                && !reportedBy(1, own, Promise::expired)
                        .equals(reportedBy(current.paxosQuorum(), own, Promise::expired));
    }

    private static Set<Long> reportedBy(int voters, Preparing own, Function<Promise, List<Long>> list) {
        Map<Long, Integer> counts = new HashMap<>();
        Set<Long> reported = new TreeSet<>();
        for (Promise promise : own.promises.values())
            for (long process : list.apply(promise))
                if (counts.merge(process, 1, Integer::sum) >= voters) reported.add(process);
        return reported;
    }

    private Set<Long> reachable(RingContext context) {
        Set<Long> reachable = new TreeSet<>();
        for (int i = 0; i < current.voters().size(); i++)
            if (lease.isReachable(i, context.nowNanos()))
                reachable.add(current.voters().get(i).id());
        return reachable;
    }

    @Override
    public void advance(RingContext context) {
        long now = context.nowNanos();
        if (now >= checkNanos) check(context);
        if (now < dueNanos) return;
        if (!lease.reachesQuorum(now)) stop(now + MemberLease.RETRY_NANOS); // it would only disturb those who do
        else if (state instanceof Idle) prepare(needsNoPreVote(context) ? nextBallot() : Prepare.PRE_VOTE, context);
        else if (state instanceof Preparing own && own.promises.size() >= current.paxosQuorum()) propose(own, context);
        else send(context);
    }

    private void check(RingContext context) {
        long now = context.nowNanos();
        long expiry = voter.firstExpiryNanos();
        checkNanos = expiry > now ? expiry : Long.MAX_VALUE;
        if (dueNanos != Long.MAX_VALUE) return;
        if (expiry > now && !voter.isUndecided() && !planner.differs(plan(Set.of(), Set.of(), context))) return;
        int ahead = 0;
        for (int i = 0; i < index; i++) if (lease.isReachable(i, now)) ahead++;
        dueNanos = Math.max(now, notBeforeNanos) + ahead * (STAGGER_NANOS + lease.roundTripNanos());
    }

    private Configuration plan(Set<Long> expired, Set<Long> overdue, RingContext context) {
        return planner.plan(
                current.voters().get(index), expired, overdue, reachable(context), arbiterWorks.getAsBoolean());
    }

    /** Only this voter may think that a lease has ended, or that none is overdue. Members' reports are certain. */
    private boolean needsNoPreVote(RingContext context) {
        return voter.isUndecided()
                || !plan(Set.of(), Set.of(), context).entries().equals(current.entries());
    }

    private long nextBallot() {
        // The remainder makes ballots of different voters distinct.
        highestBallot = (Math.max(highestBallot, voter.promisedBallot()) / Configuration.MAX_VOTERS + 1)
                        * Configuration.MAX_VOTERS
                + index;
        Invariant.check(
                highestBallot > voter.promisedBallot(), "a new ballot exceeds those that this voter has promised");
        Invariant.check(highestBallot % Configuration.MAX_VOTERS == index, "no two voters use the same ballot");
        return highestBallot;
    }

    private void prepare(long next, RingContext context) {
        state = new Preparing(next, new LinkedHashMap<>());
        send(context);
    }

    private void propose(Preparing own, RingContext context) {
        Invariant.check(own.promises.size() >= current.paxosQuorum(), "a proposal follows the promises of a majority");
        Proposal proposal = null;
        long acceptedBallot = 0;
        for (Promise promise : own.promises.values())
            if (promise.acceptedBallot() > acceptedBallot) {
                acceptedBallot = promise.acceptedBallot();
                proposal = promise.accepted();
            }
        if (proposal != null) CoverageProbe.ACCEPTED_PROPOSAL_ADOPTED.hit();
        if (proposal == null) {
            Set<Long> expired = reportedBy(current.paxosQuorum(), own, Promise::expired);
            Configuration next = plan(expired, reportedBy(current.paxosQuorum(), own, Promise::overdue), context);
            if (!planner.differs(next) && !voter.isUndecided()) {
                stop(context.nowNanos());
                checkNanos = context.nowNanos() + MemberLease.RETRY_NANOS;
                return;
            }
            Invariant.check(next.epoch() > current.epoch(), "each configuration has a higher epoch");
            Invariant.check(next.firstEpoch() == current.firstEpoch(), "only a recovery begins a new ring");
            Invariant.check(
                    next.votersEpoch() != current.votersEpoch() || next.voters().equals(current.voters()),
                    "a change of voters is marked, so that the new ones wait out a lease");
            assert expired.stream().noneMatch(id -> current.entry(id) != null && next.entry(id) != null)
                    : "an evicted process loses its entry";
            proposal = new Proposal(ConfigurationDelta.between(current, next), List.copyOf(expired));
        }
        if (own.ballot == Prepare.PRE_VOTE) prepare(nextBallot(), context);
        else {
            state = new Accepting(own.ballot, proposal, new HashSet<>());
            send(context);
        }
    }

    private void send(RingContext context) {
        dueNanos = context.nowNanos() + MemberLease.RETRY_NANOS;
        for (Process target : current.voters())
            if (state instanceof Preparing own && !own.promises.containsKey(target.id()))
                context.send(target.name(), new Prepare(current.epoch(), own.ballot));
            else if (state instanceof Accepting own && !own.accepts.contains(target.id()))
                context.send(target.name(), new Accept(current.epoch(), own.ballot, own.proposal));
    }

    @Override
    public long nextDeadlineNanos() {
        return Math.min(checkNanos, dueNanos);
    }
}
