package dev.grapevine.ring;

import dev.grapevine.core.Address;
import dev.grapevine.core.CoverageProbe;
import dev.grapevine.core.Limits;
import dev.grapevine.internal.Invariant;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.protocol.MemberTree;
import dev.grapevine.protocol.OutageSeries;
import dev.grapevine.ring.Configuration.Process;
import dev.grapevine.ring.RingMessage.BatchRenew;
import dev.grapevine.ring.RingMessage.BatchRenewal;
import dev.grapevine.ring.RingMessage.Claim;
import dev.grapevine.ring.RingMessage.Commit;
import dev.grapevine.ring.RingMessage.Departed;
import dev.grapevine.ring.RingMessage.Fetch;
import dev.grapevine.ring.RingMessage.Grant;
import dev.grapevine.ring.RingMessage.Poll;
import dev.grapevine.ring.RingMessage.PollReply;
import dev.grapevine.ring.RingMessage.Releasing;
import dev.grapevine.ring.RingMessage.Renew;
import dev.grapevine.ring.RingMessage.Renewal;
import dev.grapevine.ring.RingMessage.Report;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Ownership in a ring with a quorum. A member owns its slots in the {@link Configuration} while it holds a {@link
 * MemberLease} from the voters. Safety does not depend on the failure detector.
 *
 * <p>The configuration is a compare-and-set register, kept by the voters' {@link PaxosProposer}s or by a {@link
 * StoreRegister}. This class adopts what they choose, and connects one node's parts: {@link LeaseHolder} and {@link Renewals},
 * a {@link VotingRole} if it votes, and {@link QuorumRecovery} while there are no voters.
 */
final class LeaseOwnership implements OwnershipStrategy {
    // Below MemberLease.RETRY_NANOS: the replies to one renewal share a fetch, and the next renewal can repeat it.
    private static final long FETCH_INTERVAL_NANOS = 100_000_000;

    private sealed interface Participation {}

    /** @param weight as announced, which drops only once the slots that it costs are released */
    private record TakingPart(int weight) implements Participation {}

    /** Has released its slots, and waits for the voters to drop it. */
    private record Withdrawing(long sinceNanos) implements Participation {}

    private record Withdrawn(long sinceNanos) implements Participation {}

    /**
     * This node has given up its vote for a recovery.
     *
     * @param untilNanos until then it waits for the configuration with this epoch, and ignores older ones
     * @param leasesEndNanos when the leases have ended that it or an earlier process may have granted
     */
    private record RecoveryVote(long epoch, long untilNanos, long leasesEndNanos) {}

    private final RingSettings settings;
    private final LeaseTime time;
    private final Holdings holdings;
    private final MemberLease lease;
    private final LeaseHolder holder;
    private final Renewals renewals;
    private final @Nullable StoreRegister store; // null without an arbiter
    private final QuorumRecovery recovery;
    private final OutageSeries outages = new OutageSeries();
    private final CommitLog commits = new CommitLog();

    private Configuration configuration = Configuration.NONE;
    private long fingerprint; // of the configuration
    private long adoptedNanos;
    private Voter voter; // has this node's id
    private @Nullable VotingRole role;
    private Participation participation = new Withdrawn(0);
    private RecoveryVote recoveryVote = new RecoveryVote(0, 0, 0);
    private Goal goal = new Goal(ABSENT, 1);
    private RingMembers members = RingMembers.NONE;
    private Attributes attributes;
    private @Nullable Obstacle obstacle;
    private long fetchNanos;
    private int flaps;

    LeaseOwnership(RingSettings settings, Holdings holdings, RingContext context) {
        this.settings = settings;
        this.holdings = holdings;
        time = settings.leaseTime();
        voter = new Voter(context.random().nextLong());
        lease = new MemberLease(time, context.random().nextInt());
        holder = new LeaseHolder(holdings, lease, context.limits());
        renewals = new Renewals(lease, holder);
        store = settings.hasArbiter() ? new StoreRegister(settings, lease) : null;
        recovery = new QuorumRecovery(store);
        attributes = Attributes.of(settings, arbiterId(), context.node().self());
        takeRoles(context);
    }

    private int arbiterId() {
        return store == null ? Attributes.NO_ARBITER : store.id();
    }

    @Override
    public void onMemberChanged(MemberChanged change) {
        recovery.departures.onMemberChanged(change);
    }

    @Override
    public boolean onForceLeave(String member) {
        return recovery.departures.add(member);
    }

    @Override
    public void onArbiterResult(RingCommand.ArbiterResult result, long nowNanos) {
        if (store != null) store.client.onResult(result, nowNanos);
        if (role != null && !configuration.hasArbiter()) role.proposer.checkBy(nowNanos); // it may hand the ring over
    }

    @Override
    public void endEpoch(long epoch) {
        holder.endEpoch(epoch);
    }

    @Override
    public void endSession() {
        holder.endSession();
    }

    @Override
    public void onMessage(Address from, RingMessage.Body message, RingContext context) {
        holder.checkLease(context);
        switch (message) {
            case Renew renew -> {
                boolean granted = roleIn(renew.epoch(), from, context) instanceof VotingRole voting
                        && voting.onRenew(renew, context);
                context.send(
                        from, new Renewal(configuration.epoch(), voter.id, renew.round(), granted, maxMillis(context)));
            }
            case Renewal renewal -> {
                fetchIfNewer(renewal.epoch(), from, context);
                lease.onRenewal(renewal, context.nowNanos());
                if (renewal.isGranted()) holder.onGrant();
            }
            case BatchRenew batch -> onBatchRenew(from, batch, context);
            case BatchRenewal renewal -> {
                fetchIfNewer(renewal.epoch(), from, context);
                renewals.onBatchRenewal(renewal, context);
            }
            case RingMessage.Consensus step -> {
                if (roleIn(step.epoch(), from, context) instanceof VotingRole voting)
                    voting.proposer.onMessage(from, step, context);
            }
            case Commit commit -> onCommit(from, commit, context);
            case Fetch(long base) -> context.send(from, commits.since(base, configuration));
            case Poll poll -> onPoll(from, poll, context);
            case PollReply reply -> {
                fetchIfNewer(reply.epoch(), from, context);
                recovery.onReply(reply, context);
            }
            case Releasing releasing -> holder.onReleasing(releasing);
            case Departed departed -> recovery.departures.onDeparted(departed);
            case Claim claim -> {} // from a member without a quorum, which stands aside when it sees this one
            case Grant grant -> {}
            case RingMessage.Ready ready -> {}
            case RingMessage.Agreed agreed -> {}
        }
    }

    private int maxMillis(RingContext context) {
        return store == null ? Renewal.UNLIMITED : store.authorityMillis(context);
    }

    private void onBatchRenew(Address from, BatchRenew batch, RingContext context) {
        VotingRole voting = roleIn(batch.epoch(), from, context);
        if (batch.epoch() < configuration.epoch())
            context.send(from, new BatchRenewal(configuration.epoch(), batch.round(), 0, 0, 0));
        if (batch.fingerprint() != fingerprint) return;
        if (voting == null) renewals.onBatchRenew(from, batch, context);
        else
            context.send(
                    from,
                    new BatchRenewal(
                            batch.epoch(), batch.round(), voting.onBatchRenew(batch, context), maxMillis(context), 0));
    }

    /** Returns this node's role if it votes in that epoch. */
    private @Nullable VotingRole roleIn(long epoch, Address from, RingContext context) {
        fetchIfNewer(epoch, from, context);
        return epoch == configuration.epoch() ? role : null;
    }

    private void fetchIfNewer(long epoch, Address from, RingContext context) {
        if (epoch <= configuration.epoch() || context.nowNanos() < fetchNanos) return;
        fetchNanos = context.nowNanos() + FETCH_INTERVAL_NANOS;
        context.send(from, new Fetch(fingerprint));
    }

    private void onCommit(Address from, Commit commit, RingContext context) {
        Configuration next = configuration;
        List<ConfigurationDelta> applied = new ArrayList<>();
        for (ConfigurationDelta delta : commit.deltas()) {
            long epochBefore = next.epoch();
            next = delta.applyTo(next);
            if (next.epoch() > epochBefore) applied.add(delta);
            else fetchIfNewer(delta.changes().epoch(), from, context);
        }
        if (applied.isEmpty() || next.epoch() < recoveryVote.epoch && context.nowNanos() < recoveryVote.untilNanos)
            return;
        commits.append(applied, next);
        adopt(next, context);
        // That this node needed a whole configuration does not mean that its children do, unless it is the first.
        if (!applied.getFirst().isWhole() || next.epoch() == next.firstEpoch())
            for (String child : renewals.children()) context.send(child, new Commit(applied));
    }

    private void adopt(Configuration next, RingContext context) {
        Invariant.check(next.epoch() > configuration.epoch(), "epochs, and so fencing tokens, only grow");
        assert next.isValid() : "a configuration is sorted and has no more voters than its target";
        boolean isSuccessor = next.firstEpoch() == configuration.firstEpoch();
        if (isSuccessor && next.votersEpoch() != configuration.votersEpoch()) CoverageProbe.VOTERS_CHANGED.hit();
        // Paxos evicts one of two voters only with its own vote, after the other has been away.
        boolean hasConsented =
                role != null && isSuccessor && configuration.voters().size() == 2 && !configuration.hasArbiter();
        boolean isEvicted = holder.hasEntry() && goal.weight() != ABSENT && next.entry(voter.id) == null;
        if (isEvicted && !next.entries().isEmpty() && !hasConsented) flaps++;
        configuration = next;
        fingerprint = next.fingerprint();
        adoptedNanos = context.nowNanos();
        recoveryVote = new RecoveryVote(recoveryVote.epoch, 0, 0);
        recovery.onConfiguration(next);
        lease.onConfiguration(next, context.nowNanos());
        takeRoles(context);
        context.ensurePersisted(next.epoch());
    }

    private void takeRoles(RingContext context) {
        holder.onConfiguration(configuration, voter.id, context);
        if (store != null) store.onConfiguration(configuration, voter.id);
        int index = configuration.voterIndex(voter.id);
        role = index < 0 ? null : new VotingRole(configuration, index, voter, lease, store, context);
        MemberTree tree = index < 0 ? configuration.nonVoters(context.limits()) : MemberTree.EMPTY;
        renewals.onConfiguration(
                configuration, voter.id, tree.isFlat() ? null : tree.node(context.selfName()), context);
    }

    private void onPoll(Address from, Poll poll, RingContext context) {
        if (goal.weight() == ABSENT) return;
        long now = context.nowNanos();
        fetchIfNewer(poll.epoch(), from, context);
        long highestToken = Math.max(Math.max(configuration.epoch(), recoveryVote.epoch), context.persistedToken());
        boolean isBusy = lease.reachesQuorum(now) && !configuration.hasArbiter()
                || holder.isLeased()
                || configuration.epoch() > poll.epoch()
                || recovery.obstacle() instanceof Obstacle.MayRunAt // the coordinator may not know those members
                || store != null
                        && (store.isWriting()
                                || store.decides() && (poll.nextEpoch() > 0 || poll.arbiter() != store.id()));
        if (poll.nextEpoch() == 0) isBusy |= now < recoveryVote.untilNanos || recovery.awaitsSeeds(context);
        else if (poll.nextEpoch() != recoveryVote.epoch) isBusy |= poll.nextEpoch() <= highestToken;
        if (!isBusy && poll.nextEpoch() > 0) {
            // Its own attempt would make a configuration with an id that this node no longer has.
            if (!from.equals(context.node().self().address())) recovery.stop();
            voteFor(poll.nextEpoch(), context);
        }
        int waitMillis = (int) Math.ceilDiv(Math.max(0, recoveryVote.leasesEndNanos - now), 1_000_000);
        context.send(
                from,
                new PollReply(
                        poll.id(),
                        new Process(context.selfName(), voter.id),
                        goal.weight(),
                        attributes,
                        configuration.epoch(),
                        highestToken,
                        isBusy ? PollReply.BUSY : waitMillis));
    }

    /** Under a new id this node is no voter of any earlier configuration, as if it had restarted. */
    private void voteFor(long epoch, RingContext context) {
        long now = context.nowNanos();
        long leasesEndNanos = recoveryVote.leasesEndNanos;
        if (epoch != recoveryVote.epoch || recoveryVote.untilNanos == 0) {
            // A process that has never known a configuration has granted nothing, but its predecessor may have.
            leasesEndNanos = configuration.epoch() == 0
                    ? time.promiseNanos()
                    : now + time.max(configuration.longestLease()).promiseNanos();
            voter = new Voter(context.random().nextLong());
            takeRoles(context);
        }
        Invariant.check(role == null && !holder.hasEntry(), "a member of a recovery has neither a vote nor an entry");
        recoveryVote = new RecoveryVote(
                epoch, Math.max(now + time.promiseNanos(), leasesEndNanos) + time.promiseNanos(), leasesEndNanos);
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // the same instance means that nothing changed
    public void advance(Goal goal, RingMembers members, RingContext context) {
        long now = context.nowNanos();
        this.goal = goal;
        if (members != this.members || attributes.arbiter() != arbiterId())
            attributes = Attributes.of(settings, arbiterId(), context.node().self());
        if (members != this.members) {
            this.members = members;
            holder.onMembers(members, context);
            if (configuration.epoch() == 0) renewals.renewNow(); // one of them may know the configuration
        }
        holder.advance(goal, context);
        boolean isOutside = goal.weight() != ABSENT && !holder.isLeased();
        boolean hasOutage = holder.isLeased() ? holder.hasFailedOwner(now) : isOutside && configuration.epoch() > 0;
        // A hand-off alone is no outage, but one that has been reported lasts until the keys have arrived.
        outages.update(hasOutage || outages.isLong() && holder.awaitsSlots(context.selfName()), now);
        participation = participation(now);
        Invariant.check(
                participation instanceof TakingPart || holdings.slots().isEmpty(),
                "a member that withdraws holds no slots");
        renewals.advance(isNeeded() || participation instanceof TakingPart ? report(context) : null, members, context);
        if (role != null) role.proposer.advance(context);
        boolean isRecovering = goal.weight() != ABSENT && needsRecovery(now);
        if (isRecovering) recovery.advance(goal.expected(), members, context);
        else recovery.stop();
        if (store != null) store.advance(isOutside, holder.isLeased(), members, context);
        obstacle = isOutside ? obstacle(isRecovering, now, context.limits()) : null;
    }

    private boolean needsRecovery(long now) {
        if (!configuration.hasArbiter()) return !lease.reachesQuorum(now) && (store == null || !store.isWriting());
        if (holder.isLeased() || store != null && (store.isWriting() || role != null && store.isOurs())) return false;
        return store != null && store.decides() || now - lease.lastHeardNanos() >= time.contactNanos();
    }

    private boolean isNeeded() {
        return holder.hasEntry() || role != null || store != null && store.isWriting();
    }

    private Participation participation(long now) {
        boolean mayDrop = goal.weight() > announcedWeight() || holdings.isReleased();
        if (mayDrop && goal.weight() != ABSENT)
            return goal.weight() == announcedWeight() ? participation : new TakingPart(goal.weight());
        long sinceNanos = switch (participation) {
            case TakingPart takingPart -> mayDrop ? now : Long.MAX_VALUE;
            case Withdrawing withdrawing -> withdrawing.sinceNanos;
            case Withdrawn withdrawn -> withdrawn.sinceNanos;
        };
        if (sinceNanos == Long.MAX_VALUE) return participation;
        return isNeeded() && isWorthWaiting(now - sinceNanos, now)
                ? new Withdrawing(sinceNanos)
                : new Withdrawn(sinceNanos);
    }

    /** The voters evict it after a lease in any case. But the last one must tell the store, or newcomers would wait. */
    private boolean isWorthWaiting(long waitedNanos, long now) {
        if (store != null
                && store.client.failure() == null
                && (store.isWriting() || configuration.hasArbiter() && role != null && store.isOurs()))
            return waitedNanos < time.promiseNanos() + 2 * RingEvent.CallArbiter.TIMEOUT_NANOS;
        // New voters need time to respond.
        return waitedNanos < time.promiseNanos()
                && (lease.reachesQuorum(now) || now - adoptedNanos < time.overdueNanos());
    }

    private Report report(RingContext context) {
        boolean givesUpVote = switch (participation) {
            case TakingPart takingPart -> false;
            case Withdrawing(long sinceNanos) ->
                context.nowNanos() - sinceNanos >= time.promiseNanos() / 2 || !hasApplicants();
            case Withdrawn withdrawn -> true;
        };
        return holder.report(goal, attributes, mayJoin(), givesUpVote, context);
    }

    private boolean mayJoin() {
        return store == null ? !configuration.hasArbiter() : store.mayJoin();
    }

    /** Returns whether a member has opened the ring but is not admitted yet. It could replace a leaving voter. */
    private boolean hasApplicants() {
        return members.live().stream()
                .anyMatch(member -> member.ring().expected() > 0 && configuration.indexOf(member.name()) < 0);
    }

    private Obstacle obstacle(boolean isRecovering, long now, Limits limits) {
        if (lease.reachesQuorum(now) && !holder.hasEntry()) {
            if (store == null && !mayJoin()) return Obstacle.Plain.NO_ARBITER;
            if (store != null && !mayJoin()) return store.joinObstacle();
            int size = configuration.entries().size() + 1;
            if (!configuration.hasArbiter() && configuration.wouldStop(goal.expected(), size, limits))
                return new Obstacle.TooLarge(goal.expected(), size);
        }
        if (isRecovering && !lease.reachesQuorum(now))
            return Objects.requireNonNullElse(recovery.obstacle(), Obstacle.Plain.VOTERS);
        if (configuration.hasArbiter() || configuration.epoch() == 0) return Obstacle.Plain.STORE;
        List<String> missing = new ArrayList<>();
        for (int index = 0; index < configuration.voters().size(); index++)
            if (!lease.isReachable(index, now))
                missing.add(configuration.voters().get(index).name());
        missing.sort(null);
        int reachable = configuration.voters().size() - missing.size();
        return reachable >= configuration.leaseQuorum()
                ? Obstacle.Plain.LEASE
                : new Obstacle.TooFew(configuration.leaseQuorum(), reachable, missing);
    }

    @Override
    public long nextDeadlineNanos() {
        long next = Math.min(renewals.nextDeadlineNanos(), holder.nextDeadlineNanos());
        if (store != null) next = Math.min(next, store.nextDeadlineNanos());
        if (role != null) next = Math.min(next, role.proposer.nextDeadlineNanos());
        return Math.min(next, recovery.nextDeadlineNanos());
    }

    @Override
    public int flaps() {
        return flaps;
    }

    @Override
    public Configuration configuration() {
        return configuration;
    }

    @Override
    public int announcedWeight() {
        return participation instanceof TakingPart(int weight) ? weight : ABSENT;
    }

    @Override
    public boolean hasWithdrawn() {
        return participation instanceof Withdrawn;
    }

    private boolean isObserver() {
        return announcedWeight() == ABSENT && !holder.hasEntry();
    }

    @Override
    public Deadline validUntil() {
        return isObserver() ? Deadline.NEVER : holder.isLeased() ? lease.until() : Deadline.PAST;
    }

    @Override
    public OwnerTable owners() {
        return isObserver() ? holder.listedOwners() : holder.isLeased() ? holder.table() : OwnerTable.EMPTY;
    }

    @Override
    public boolean isStable() {
        return holder.isStable();
    }

    @Override
    public @Nullable Obstacle obstacle() {
        return obstacle;
    }

    @Override
    public boolean needsSize() {
        return !configuration.hasArbiter();
    }

    @Override
    public @Nullable String arbiterFailure() {
        return store == null ? null : store.client.problem();
    }

    @Override
    public @Nullable String warning() {
        if (!holder.isLeased()) return null; // a configuration that has stopped may list members that are long gone
        if (configuration.inheritedMillis() > 0 && (outages.isOngoing() || outages.isLong()))
            return "has lost all its voters: they may only be cut off, so the keys of failed members stay without an owner for "
                    + LeaseTime.withDrift(configuration.inheritedMillis() * 1_000_000L) / 1_000_000_000L
                    + " s; wait for that, and restart no members meanwhile";
        if (outages.isLong())
            return "has not settled: for 20 s or more, keys have been without a reachable owner; look for members that crash or are cut off";
        return holder.hasDifferentArbiters()
                ? "does not use its arbiter, because the members have different ones"
                : null;
    }

    @Override
    public RingView view(String ring) {
        return new RingView(
                ring,
                configuration.epoch(),
                configuration.epoch() == 0 ? 0 : configuration.leaseQuorum(),
                configuration.epoch() == 0 ? store != null : configuration.hasArbiter(),
                configuration.voters().stream().map(Process::name).toList(),
                recovery.departures.remaining());
    }

    @Override
    public GroupView groupView() {
        return holder.groupView();
    }
}
