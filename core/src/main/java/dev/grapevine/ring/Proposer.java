package dev.grapevine.ring;

import dev.grapevine.core.CoverageProbe;
import dev.grapevine.internal.Invariant;
import dev.grapevine.ring.Configuration.Entry;
import dev.grapevine.ring.Configuration.Process;
import dev.grapevine.ring.RingMessage.Accept;
import dev.grapevine.ring.RingMessage.Accepted;
import dev.grapevine.ring.RingMessage.Commit;
import dev.grapevine.ring.RingMessage.Prepare;
import dev.grapevine.ring.RingMessage.Promise;
import dev.grapevine.ring.RingMessage.Proposal;
import dev.grapevine.ring.RingMessage.Rejected;
import dev.grapevine.ring.RingMessage.Renew;
import dev.grapevine.ring.RingMessage.Report;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The Paxos proposer of one voter, for the successor of one configuration. There is no leader to elect: every voter
 * proposes when it sees the need, after a delay that grows with the number of reachable voters listed before it.
 */
final class Proposer {
    private static final long MS = 1_000_000;
    // A choice: reports that one event causes on a LAN share an epoch.
    private static final long BATCH_NANOS = 10 * MS;
    // Every change costs each member O(N) time. A choice: two changes a second at a thousand members.
    private static final long BATCH_NANOS_PER_ENTRY = MS / 2;
    // A choice: above the timers' jitter, and a fifth of the guarantee leave-handoff.
    private static final long STAGGER_NANOS = 100 * MS;
    // Time for another proposer to retry each phase once; grows while they duel.
    private static final long YIELD_NANOS = 2 * MemberLease.RETRY_NANOS;
    private static final int MAX_YIELD_FACTOR = 4;

    private final Configuration current;
    private final int index;
    private final Voter voter;
    private final MemberLease lease;
    private final Planner planner;
    private long checkNanos; // when to look for a reason to propose
    private long dueNanos = Long.MAX_VALUE; // when to propose, or to resend during an attempt
    private long notBeforeNanos;
    private long highestBallot = Prepare.PRE_VOTE;
    private int yields;

    // The attempt in progress.
    private long ballot; // 0 for none
    private final Map<Long, Promise> promises = new LinkedHashMap<>();
    private final Set<Long> accepts = new HashSet<>();
    private @Nullable Proposal proposal; // null in phase 1

    Proposer(Configuration current, int index, Voter voter, MemberLease lease, int epochStep) {
        Invariant.check(index >= 0 && index < current.voters().size(), "only a voter proposes");
        this.current = current;
        this.index = index;
        this.voter = voter;
        this.lease = lease;
        planner = new Planner(current, epochStep);
    }

    void onRenew(Renew renew, RingContext context) {
        Report report = renew.report();
        boolean isNew = false;
        if (voter.hasEntry(renew.process()) || current.voterIndex(renew.process()) >= 0)
            isNew = planner.onReport(renew.process(), report);
        // Only known members can join, which also bounds the memory.
        if (!voter.hasEntry(renew.process())
                && report.weight() != OwnershipStrategy.ABSENT
                && context.node().member(report.joinAs()) != null) isNew |= planner.onJoin(renew.process(), report);
        if (isNew) checkNanos = Math.min(checkNanos, context.nowNanos() + batchNanos());
    }

    void onReleased(long process, RingContext context) {
        if (planner.onReleased(process)) checkNanos = Math.min(checkNanos, context.nowNanos() + batchNanos());
    }

    /** Notes that the arbiter has this epoch. */
    void onRecorded(RingContext context) {
        if (planner.onRecorded()) checkNanos = Math.min(checkNanos, context.nowNanos());
    }

    private long batchNanos() {
        return BATCH_NANOS + current.entries().size() * BATCH_NANOS_PER_ENTRY;
    }

    /** Gives way to another proposer that has started this ballot. */
    void onBallot(long other, RingContext context) {
        if (other <= highestBallot) return;
        if (ballot > Prepare.PRE_VOTE && other != ballot) CoverageProbe.PROPOSER_YIELDED.hit();
        highestBallot = other;
        yields = Math.min(yields + 1, MAX_YIELD_FACTOR);
        stop(context.nowNanos() + context.random().nextLong(YIELD_NANOS / 2, yields * YIELD_NANOS));
    }

    /** Notes a proposal that reached this node's voter. Should its proposer fail, another must finish the job. */
    void onAccept(long other, RingContext context) {
        onBallot(other, context);
        checkNanos = Math.min(checkNanos, context.nowNanos() + YIELD_NANOS);
    }

    private void stop(long untilNanos) {
        ballot = 0;
        dueNanos = Long.MAX_VALUE;
        notBeforeNanos = untilNanos;
        checkNanos = untilNanos;
    }

    void onMessage(RingMessage.Body message, RingContext context) {
        switch (message) {
            case Promise promise
            when isFor(promise.ballot(), promise.voter()) && proposal == null -> {
                promises.put(promise.voter(), promise);
                if (promises.size() >= current.paxosQuorum() && !needsMorePromises(context)) propose(context);
            }
            case Accepted accepted
            when isFor(accepted.ballot(), accepted.voter()) && proposal != null -> {
                if (accepts.add(accepted.voter()) && accepts.size() == current.paxosQuorum()) commit(proposal, context);
            }
            case Rejected rejected -> onBallot(rejected.ballot(), context);
            case RingMessage.EndEpoch end -> {
                planner.endEpoch();
                checkNanos = Math.min(checkNanos, context.nowNanos());
            }
            default -> {}
        }
    }

    private boolean isFor(long responseBallot, long responder) {
        return ballot != 0 && responseBallot == ballot && current.voterIndex(responder) >= 0;
    }

    /** Returns whether a reachable voter's promise is missing that could tip the balance for an eviction. */
    private boolean needsMorePromises(RingContext context) {
        return !promises.keySet().containsAll(reachable(context))
                && !reportedBy(1, Promise::expired).equals(reportedBy(current.paxosQuorum(), Promise::expired));
    }

    private Set<Long> reportedBy(int voters, Function<Promise, List<Long>> list) {
        Map<Long, Integer> counts = new HashMap<>();
        Set<Long> reported = new TreeSet<>();
        for (Promise promise : promises.values())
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

    void advance(RingContext context) {
        long now = context.nowNanos();
        if (now >= checkNanos) check(context);
        if (now < dueNanos) return;
        if (!lease.reachesQuorum(now)) stop(now + MemberLease.RETRY_NANOS); // it would only disturb those who do
        else if (ballot == 0) prepare(needsNoPreVote(context) ? nextBallot() : Prepare.PRE_VOTE, context);
        else if (proposal == null && promises.size() >= current.paxosQuorum()) propose(context);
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
        return planner.plan(expired, overdue, reachable(context));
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
        ballot = next;
        promises.clear();
        accepts.clear();
        proposal = null;
        send(context);
    }

    private void propose(RingContext context) {
        Invariant.check(ballot != 0 && proposal == null, "a ballot has one proposal");
        Invariant.check(promises.size() >= current.paxosQuorum(), "a proposal follows the promises of a majority");
        assert promises.keySet().stream().allMatch(id -> current.voterIndex(id) >= 0)
                : "only the promises of voters count";
        long acceptedBallot = 0;
        for (Promise promise : promises.values())
            if (promise.acceptedBallot() > acceptedBallot) {
                acceptedBallot = promise.acceptedBallot();
                proposal = promise.accepted();
            }
        if (proposal != null) CoverageProbe.ACCEPTED_PROPOSAL_ADOPTED.hit();
        if (proposal == null) {
            Set<Long> expired = reportedBy(current.paxosQuorum(), Promise::expired);
            Configuration next = plan(expired, reportedBy(current.paxosQuorum(), Promise::overdue), context);
            if (!planner.differs(next) && !voter.isUndecided()) {
                stop(context.nowNanos());
                checkNanos = context.nowNanos() + MemberLease.RETRY_NANOS;
                return;
            }
            Invariant.check(next.epoch() > current.epoch(), "each configuration has a higher epoch");
            Invariant.check(next.firstEpoch() == current.firstEpoch(), "only a recovery begins a new term");
            Invariant.check(
                    next.votersEpoch() != current.votersEpoch() || next.voters().equals(current.voters()),
                    "a change of voters is marked, so that the new ones wait out a lease");
            assert expired.stream().noneMatch(id -> current.entry(id) != null && next.entry(id) != null)
                    : "an evicted process loses its entry";
            proposal = new Proposal(ConfigurationDelta.between(current, next), List.copyOf(expired));
        }
        if (ballot == Prepare.PRE_VOTE) prepare(nextBallot(), context);
        else send(context);
    }

    private void send(RingContext context) {
        Invariant.check(ballot != 0, "a proposer that has given way sends nothing");
        Invariant.check(proposal == null || ballot != Prepare.PRE_VOTE, "a pre-vote asks for no acceptance");
        dueNanos = context.nowNanos() + MemberLease.RETRY_NANOS;
        RingMessage.Body message =
                proposal == null ? new Prepare(current.epoch(), ballot) : new Accept(current.epoch(), ballot, proposal);
        Set<Long> responded = proposal == null ? promises.keySet() : accepts;
        for (Process target : current.voters())
            if (!responded.contains(target.id())) context.send(target.name(), message);
    }

    /** Tells the voters, the top of the tree, and those who asked for their removal. Others learn of theirs when they renew. */
    private void commit(Proposal chosen, RingContext context) {
        Invariant.check(accepts.size() >= current.paxosQuorum(), "a configuration is chosen by a majority");
        assert accepts.stream().allMatch(id -> current.voterIndex(id) >= 0) : "only the acceptances of voters count";
        if (!chosen.evicted().isEmpty()) CoverageProbe.MEMBER_EVICTED.hit();
        Configuration next = chosen.next().applyTo(current);
        Set<String> members = new TreeSet<>();
        for (Configuration configuration : List.of(current, next))
            for (Process process : configuration.voters()) members.add(process.name());
        members.addAll(next.nonVoters(context.limits()).top());
        for (Entry entry : current.entries())
            if (next.indexOf(entry.name()) < 0 && !chosen.evicted().contains(entry.id())) members.add(entry.name());
        for (String member : members) context.send(member, new Commit(List.of(chosen.next())));
    }

    long nextDeadlineNanos() {
        return Math.min(checkNanos, dueNanos);
    }
}
