package dev.grapevine.ring;

import dev.grapevine.core.Address;
import dev.grapevine.core.CoverageProbe;
import dev.grapevine.internal.Invariant;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.protocol.MemberTree;
import dev.grapevine.ring.Configuration.Process;
import dev.grapevine.ring.RingMembers.Live;
import dev.grapevine.ring.RingMessage.Accept;
import dev.grapevine.ring.RingMessage.Accepted;
import dev.grapevine.ring.RingMessage.BatchRenew;
import dev.grapevine.ring.RingMessage.BatchRenewal;
import dev.grapevine.ring.RingMessage.Claim;
import dev.grapevine.ring.RingMessage.Commit;
import dev.grapevine.ring.RingMessage.Departed;
import dev.grapevine.ring.RingMessage.Fetch;
import dev.grapevine.ring.RingMessage.Grant;
import dev.grapevine.ring.RingMessage.Poll;
import dev.grapevine.ring.RingMessage.PollReply;
import dev.grapevine.ring.RingMessage.Prepare;
import dev.grapevine.ring.RingMessage.Promise;
import dev.grapevine.ring.RingMessage.Rejected;
import dev.grapevine.ring.RingMessage.Releasing;
import dev.grapevine.ring.RingMessage.Renew;
import dev.grapevine.ring.RingMessage.Renewal;
import dev.grapevine.ring.RingMessage.Report;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Ownership in a ring with a quorum. The voters agree on a {@link Configuration}, and a member owns its slots in it
 * while it holds a {@link MemberLease} from a majority of them. Safety does not depend on the failure detector.
 *
 * <p>This class connects one node's roles: {@link LeaseHolder}, and if it votes, {@link Voter} and {@link Proposer};
 * otherwise, in a large ring, {@link RenewalBatcher}; {@link QuorumRecovery} while there is no quorum. With an arbiter, a voter also holds a {@link TermLease}.
 */
final class LeaseOwnership implements OwnershipStrategy {
    // Below MemberLease.RETRY_NANOS: the replies to one renewal share a fetch, and the next renewal can repeat it.
    private static final long FETCH_INTERVAL_NANOS = 100_000_000;

    private static final int MEMBERS_PER_POLL = 25; // larger rings without a quorum read the arbiter less often

    private final RingSettings settings;
    private final LeaseTime time;
    private final Holdings holdings;
    private final MemberLease lease;
    private final LeaseHolder holder;
    private final ArbiterClient arbiter = new ArbiterClient();
    private final TermLease term = new TermLease(arbiter);
    private final QuorumRecovery recovery;
    private final OutageSeries outages = new OutageSeries();
    private final CommitLog commits = new CommitLog();
    private Attributes attributes;
    private long process;
    private Configuration configuration = Configuration.NONE;
    private long fingerprint; // of the configuration
    private Voter voter;
    private @Nullable Proposer proposer; // null unless it votes
    private MemberTree nonVoters = MemberTree.EMPTY; // kept only by a voter
    private @Nullable RenewalBatcher batcher; // null at a voter, and in a small ring
    private Goal goal = new Goal(ABSENT, 1);
    private RingMembers members = RingMembers.NONE;
    private OwnerTable listedOwners = OwnerTable.EMPTY; // for lookups by a node that does not take part
    private RingMembers listedMembers = RingMembers.NONE; // what those were derived from
    private int announcedWeight = ABSENT;

    private @Nullable Report sentReport; // in the present epoch
    private long renewedNanos; // when the present renewal started
    private long renewNanos; // when the next one starts
    private long retryNanos = Long.MAX_VALUE;
    private long fetchNanos;
    private long adoptedNanos;
    private boolean reachesQuorum;
    private int reachableVoters; // this and the next are up to date only without a lease
    private List<String> missingVoters = List.of();
    private long withdrawnNanos = Long.MAX_VALUE; // when this node stops waiting to be replaced as a voter
    private boolean hasWithdrawn = true;

    private long recoveryEpoch; // the last one that this node gave up its vote for
    private long recoveryUntilNanos; // until then it waits for that configuration, and ignores older ones
    private boolean hadEntry; // see PollReply
    private long echoUntilNanos; // when the term leases have ended that rest on this node's echoes
    private long recoveringSinceNanos = Long.MAX_VALUE;
    private int flaps;
    private boolean hasFailedOwner;

    LeaseOwnership(RingSettings settings, Holdings holdings, RingContext context) {
        this.settings = settings;
        time = settings.leaseTime();
        attributes = Attributes.of(settings, context.node().self());
        recovery = new QuorumRecovery(hasArbiter() ? new Takeover(arbiter, time) : null);
        this.holdings = holdings;
        process = context.random().nextLong();
        voter = new Voter(process);
        lease = new MemberLease(time, context.random().nextInt());
        holder = new LeaseHolder(holdings, lease, context.limits());
    }

    @Override
    public void onMemberChanged(MemberChanged change) {
        recovery.onMemberChanged(change);
    }

    @Override
    public boolean onForceLeave(String member) {
        return recovery.onDeparted(member);
    }

    private boolean hasArbiter() {
        return settings.arbiter() != ArbiterUse.NEVER;
    }

    @Override
    public void onArbiterResult(RingCommand.ArbiterResult result, long nowNanos) {
        arbiter.onResult(result, nowNanos);
    }

    @Override
    public String arbiterError() {
        return arbiter.error();
    }

    @Override
    public int flaps() {
        return flaps;
    }

    @Override
    public void onMessage(Address from, RingMessage.Body message, RingContext context) {
        long now = context.nowNanos();
        holder.checkLease(context);
        switch (message) {
            case Renew renew -> onRenew(from, renew, context);
            case Renewal renewal -> {
                fetchIfNewer(renewal.epoch(), from, context);
                lease.onRenewal(renewal, now);
                if (renewal.isGranted()) holder.onGrant();
            }
            case BatchRenew batch -> onBatchRenew(from, batch, context);
            case BatchRenewal renewal -> onBatchRenewal(from, renewal, context);
            case Prepare prepare -> {
                Proposer current = proposerIn(prepare.epoch(), from, context);
                if (current == null) return;
                current.onBallot(prepare.ballot(), context);
                context.send(from, voter.onPrepare(prepare, now));
            }
            case Accept accept -> {
                Proposer current = proposerIn(accept.epoch(), from, context);
                if (current == null) return;
                current.onAccept(accept.ballot(), context);
                RingMessage.Body response = voter.onAccept(accept, now);
                if (response != null) context.send(from, response);
            }
            case Promise promise -> toProposer(promise.epoch(), message, context);
            case Accepted accepted -> toProposer(accepted.epoch(), message, context);
            case Rejected rejected -> toProposer(rejected.epoch(), message, context);
            case RingMessage.EndEpoch(long epoch) -> toProposer(epoch, message, context);
            case Commit commit -> onCommit(from, commit, context);
            case Fetch(long base) -> context.send(from, commits.since(base, configuration));
            case Poll poll -> onPoll(from, poll, context);
            case PollReply reply -> {
                fetchIfNewer(reply.epoch(), from, context);
                recovery.onReply(reply, context);
            }
            case Releasing releasing -> holder.onReleasing(releasing);
            case Departed departed -> recovery.onDeparted(departed);
            case Claim claim -> {} // from a member without a quorum, which stands aside when it sees this one
            case Grant grant -> {}
            case RingMessage.Ready ready -> {}
            case RingMessage.Agreed agreed -> {}
        }
    }

    private void onRenew(Address from, Renew renew, RingContext context) {
        Proposer current = proposerIn(renew.epoch(), from, context);
        if (current != null) current.onRenew(renew, context);
        boolean granted = current != null && grant(renew.process(), renew.echo(), context);
        if (granted && renew.echo() != 0) countEchoes(renew.process() == process, context);
        context.send(
                from,
                new Renewal(
                        configuration.epoch(),
                        process,
                        renew.round(),
                        granted,
                        maxMillis(context),
                        hasArbiter() ? lease.lastRound() : 0));
    }

    private boolean grant(long member, int echo, RingContext context) {
        Invariant.check(proposer != null, "only a voter of the present epoch grants leases");
        boolean granted = context.ensurePersisted(configuration.epoch()) && voter.grant(member, context.nowNanos());
        if (granted && echo != 0) term.onEcho(member, lease.sentAt(echo));
        return granted;
    }

    private void countEchoes(boolean isDue, RingContext context) {
        if ((isDue || term.remainingMillis(context) < time.millis()) && !voter.isUndecided()) term.countEchoes();
    }

    private int maxMillis(RingContext context) {
        return hasArbiter() ? term.remainingMillis(context) : LeaseTime.MAX_MILLIS;
    }

    private void onBatchRenew(Address from, BatchRenew batch, RingContext context) {
        Proposer current = proposerIn(batch.epoch(), from, context);
        if (batch.epoch() < configuration.epoch())
            context.send(from, new BatchRenewal(configuration.epoch(), batch.round(), 0, 0, List.of(), 0));
        if (batch.fingerprint() != fingerprint) return;
        if (current != null && batch.members().length() <= nonVoters.size())
            context.send(from, grantAll(batch, current, context));
        else if (batcher != null) batcher.onRequest(from, batch, context);
    }

    private BatchRenewal grantAll(BatchRenew batch, Proposer current, RingContext context) {
        int index = configuration.voterIndex(process);
        Invariant.check(index >= 0, "a batch is granted under a voter's own index");
        int echo = index < batch.echoes().size() ? batch.echoes().get(index) : 0;
        boolean granted = true;
        for (int i = batch.members().nextSetBit(0); i >= 0; i = batch.members().nextSetBit(i + 1)) {
            long member = nonVoters.peer(i).id();
            if (batch.released().get(i)) current.onReleased(member, context);
            granted &= grant(member, echo, context);
        }
        if (echo != 0) countEchoes(false, context);
        return new BatchRenewal(
                configuration.epoch(), batch.round(), granted ? 1 << index : 0, maxMillis(context), lease.nonces(), 0);
    }

    private void onBatchRenewal(Address from, BatchRenewal renewal, RingContext context) {
        fetchIfNewer(renewal.epoch(), from, context);
        RenewalBatcher.Batch batch =
                batcher == null || renewal.epoch() != configuration.epoch() ? null : batcher.onResponse(renewal);
        if (batch == null) return;
        long now = context.nowNanos();
        // Each member renews in step with its parent, so that a whole subtree needs one batch.
        if (renewal.nextMillis() > 0 && renewal.nextMillis() * 1_000_000L <= time.renewNanos() && holder.isLeased())
            renewNanos = now + renewal.nextMillis() * 1_000_000L;
        int nextMillis = Math.clamp((renewNanos - now) / 1_000_000, 0, time.millis());
        for (RenewalBatcher.Request request : batch.requests) {
            BatchRenewal response = new BatchRenewal(
                    renewal.epoch(),
                    request.body().round(),
                    batch.grantedBy,
                    batch.maxMillis,
                    lease.nonces(),
                    nextMillis);
            if (request.from().equals(context.node().self().address())) {
                CoverageProbe.RENEWAL_BATCHED.hit();
                lease.onRenewal(response, now);
                holder.onGrant();
                if (response.round() == lease.lastRound()) retryNanos = Long.MAX_VALUE;
            } else context.send(request.from(), response);
        }
    }

    /** Returns the proposer if this node votes in that epoch. */
    private @Nullable Proposer proposerIn(long epoch, Address from, RingContext context) {
        fetchIfNewer(epoch, from, context);
        return epoch == configuration.epoch() ? proposer : null;
    }

    private void toProposer(long epoch, RingMessage.Body message, RingContext context) {
        if (proposer != null && epoch == configuration.epoch()) proposer.onMessage(message, context);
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
        boolean isSuperseded = next.epoch() < recoveryEpoch
                && context.nowNanos() < recoveryUntilNanos
                && !(recovery.usesArbiter() && next.entry(process) != null);
        if (applied.isEmpty() || isSuperseded) return;
        commits.append(applied, next);
        adopt(next, context);
        // That this node needed a whole configuration does not mean that its children do, unless it is the first.
        if (batcher != null && (!applied.getFirst().isWhole() || next.epoch() == next.firstEpoch()))
            for (String child : batcher.children()) context.send(child, new Commit(applied));
    }

    private void adopt(Configuration next, RingContext context) {
        Invariant.check(next.epoch() > configuration.epoch(), "epochs, and so fencing tokens, only grow");
        assert next.isValid() : "a configuration is sorted and has no more voters than its target";
        if (next.firstEpoch() == configuration.firstEpoch() && next.votersEpoch() != configuration.votersEpoch())
            CoverageProbe.VOTERS_CHANGED.hit();
        boolean votersChanged = next.votersEpoch() != configuration.votersEpoch();
        // One of two voters is evicted only with its own vote, after the other has been away.
        boolean hasConsented = proposer != null
                && configuration.voters().size() == 2
                && next.firstEpoch() == configuration.firstEpoch();
        if (hadEntry && next.entry(process) == null && !next.entries().isEmpty() && !hasConsented) flaps++;
        // The voters' term leases may rest on the echoes of others, from before they needed this node's.
        if (!hadEntry && next.entry(process) != null)
            echoUntilNanos =
                    context.nowNanos() + LeaseTime.withDrift(next.longestLease().termNanos());
        hadEntry = next.entry(process) != null;
        configuration = next;
        fingerprint = next.fingerprint();
        findFailedOwner();
        if (hasArbiter()) term.onConfiguration(next, context.nowNanos());
        adoptedNanos = context.nowNanos();
        recoveringSinceNanos = Long.MAX_VALUE;
        recoveryUntilNanos = 0;
        recovery.onConfiguration(next);
        lease.onConfiguration(next);
        takeRoles(context);
        sentReport = null;
        if (votersChanged && batcher == null || !holder.isLeased()) renewNanos = 0;
        context.ensurePersisted(next.epoch());
    }

    private void takeRoles(RingContext context) {
        holder.onConfiguration(configuration, process, context);
        int index = configuration.voterIndex(process);
        if (index >= 0) voter.onConfiguration(configuration, context.nowNanos());
        proposer = index < 0 ? null : new Proposer(configuration, index, voter, lease, context.epochStep());
        MemberTree tree = configuration.nonVoters(context.limits());
        nonVoters = index < 0 ? MemberTree.EMPTY : tree;
        MemberTree.Node node = index >= 0 || tree.isFlat() ? null : tree.node(context.selfName());
        batcher = node == null
                ? null
                : new RenewalBatcher(
                        configuration, node, lease, context.random().nextInt());
    }

    private void onPoll(Address from, Poll poll, RingContext context) {
        if (goal.weight() == ABSENT) return;
        long now = context.nowNanos();
        fetchIfNewer(poll.epoch(), from, context);
        long highestToken = Math.max(Math.max(configuration.epoch(), recoveryEpoch), context.persistedToken());
        boolean isBusy = lease.reachesQuorum(now) || holder.isLeased() || configuration.epoch() > poll.epoch();
        if (poll.nextEpoch() == 0) isBusy |= now < recoveryUntilNanos || recovery.awaitsSeeds(context);
        else if (poll.nextEpoch() != recoveryEpoch) isBusy |= poll.nextEpoch() <= highestToken;
        if (!isBusy && poll.nextEpoch() > recoveryEpoch) {
            // Of concurrent takeovers the arbiter picks one, so this node takes part in all under one id.
            if (!recovery.usesArbiter() || now >= recoveryUntilNanos) giveUpVote(context);
            Invariant.check(
                    poll.nextEpoch() > highestToken, "a recovery starts above every token that its members know");
            Invariant.check(!holder.isLeased(), "a member with a lease takes part in no recovery");
            Invariant.check(
                    recovery.usesArbiter() || proposer == null,
                    "a member of a recovery votes in no earlier configuration");
            recoveryEpoch = poll.nextEpoch();
            recoveryUntilNanos = now + time.promiseNanos() + Math.max(time.promiseNanos(), recoveryWaitNanos(now));
        }

        context.send(
                from,
                new PollReply(
                        poll.id(),
                        new Process(context.selfName(), process),
                        goal.weight(),
                        attributes,
                        configuration.epoch(),
                        highestToken,
                        isBusy ? PollReply.BUSY : (int) Math.ceilDiv(recoveryWaitNanos(now), 1_000_000),
                        hadEntry));
    }

    /** Under a new id this node is no voter of any earlier configuration, as if it had restarted. */
    private void giveUpVote(RingContext context) {
        process = context.random().nextLong();
        voter = new Voter(process);
        takeRoles(context);
        Invariant.check(proposer == null && !holder.hasEntry(), "a new id has neither a vote nor an entry");
    }

    private long recoveryWaitNanos(long now) {
        // A process that has never known a configuration has granted nothing, but its predecessor may have.
        if (configuration.epoch() == 0) return Math.max(0, time.promiseNanos() - now);
        return recovery.usesArbiter()
                ? Math.max(0, echoUntilNanos - now)
                : time.max(configuration.longestLease()).promiseNanos();
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // the same instance means that nothing changed
    public void advance(Goal goal, RingMembers members, RingContext context) {
        long now = context.nowNanos();
        this.goal = goal;
        hadEntry &= goal.weight() != ABSENT;
        if (proposer != null && term.hasEnded()) {
            CoverageProbe.VOTER_DEPOSED.hit();
            giveUpVote(context);
        }
        if (members != this.members) {
            this.members = members;
            attributes = Attributes.of(settings, context.node().self());

            holder.onMembers(members, context);
            findFailedOwner();
            if (configuration.epoch() == 0) renewNanos = 0; // one of them may know the configuration
        }
        holder.advance(goal, context);
        Invariant.check(
                !holder.isLeased() || holder.hasEntry() && !context.hasPassed(lease.until()),
                "a member is leased only with an entry and within its time on both clocks");
        if (goal.weight() > announcedWeight || holdings.isReleased()) announcedWeight = goal.weight();
        Invariant.check(
                announcedWeight != ABSENT || holdings.slots().isEmpty(), "a member that has withdrawn holds no slots");
        reachesQuorum = lease.reachesQuorum(now);
        if (!holder.isLeased()) countVoters(now);
        outages.update(holder.isLeased() ? hasFailedOwner : configuration.epoch() > 0 && goal.weight() != ABSENT, now);
        boolean isNeeded = holder.hasEntry() || proposer != null;
        boolean isWithdrawing = announcedWeight == ABSENT;
        // The voters evict it by then in any case.
        withdrawnNanos = isWithdrawing ? Math.min(withdrawnNanos, now + time.promiseNanos()) : Long.MAX_VALUE;
        boolean isCutOff =
                !reachesQuorum && now - adoptedNanos >= time.overdueNanos(); // new voters need time to respond
        hasWithdrawn = isWithdrawing && (!isNeeded || isCutOff || now >= withdrawnNanos);
        if (isNeeded || !isWithdrawing) renew(context);
        else if (now >= Math.min(renewNanos, retryNanos)) {
            renewNanos = now + time.renewNanos();
            retryNanos = Long.MAX_VALUE;
        }
        if (batcher != null) batcher.advance(context);
        if (hasArbiter()) consultArbiter(context);
        if (proposer != null) proposer.advance(context);
        if (isRecovering()) recovery.advance(goal.expected(), members, context);
        else recovery.onQuorum();
    }

    private void consultArbiter(RingContext context) {
        long now = context.nowNanos();
        recoveringSinceNanos = isRecovering() ? Math.min(recoveringSinceNanos, now) : Long.MAX_VALUE;
        long intervalNanos = time.termNanos() / 4;
        if (proposer != null && reachesQuorum) {
            term.advance(context);
            if (term.isRecorded()) proposer.onRecorded(context);
            arbiter.poll(intervalNanos, context);
        } else if (now - recoveringSinceNanos >= time.renewNanos()) { // a newcomer has found the voters by then
            recovery.challenge(context);
            arbiter.poll(intervalNanos * (1 + members.live().size() / MEMBERS_PER_POLL), context);
        } else arbiter.pause();
    }

    private void findFailedOwner() {
        hasFailedOwner = members.failed().stream()
                .mapToInt(configuration::indexOf)
                .anyMatch(index ->
                        index >= 0 && configuration.entries().get(index).weight() > 0);
    }

    private void countVoters(long nowNanos) {
        List<String> missing = new ArrayList<>();
        for (int index = 0; index < configuration.voters().size(); index++)
            if (!lease.isReachable(index, nowNanos))
                missing.add(configuration.voters().get(index).name());
        missing.sort(null);
        missingVoters = missing;
        reachableVoters = configuration.voters().size() - missing.size();
    }

    /** Returns whether a member has opened the ring but is not admitted yet. It could replace a leaving voter. */
    private boolean hasApplicants() {

        return members.live().stream()
                .anyMatch(member -> member.ring().expected() > 0 && configuration.indexOf(member.name()) < 0);
    }

    private boolean isRecovering() {
        return !reachesQuorum && goal.weight() != ABSENT;
    }

    private void renew(RingContext context) {
        long now = context.nowNanos();
        boolean givesUpVote =
                announcedWeight == ABSENT && (now >= withdrawnNanos - time.promiseNanos() / 2 || !hasApplicants());
        Report report = holder.report(goal, attributes, givesUpVote, context);
        // A new epoch has a new tree, so what was on its way through the old one is lost.
        boolean isNew = now >= renewNanos
                || !report.equals(sentReport) && holder.asksForChange(report)
                || sentReport == null && batcher != null;
        boolean isBatched = isNew && mayBatch(report, now);
        if (!isNew && now < retryNanos) return;
        if (now >= renewNanos) holder.sendReleasing(context);
        if (isNew) {
            sentReport = report;
            renewedNanos = now;
            if (now >= renewNanos || !isBatched) renewNanos = now + time.renewNanos();
        } else if (isRenewed()) {
            retryNanos = Long.MAX_VALUE;
            return;
        }
        retryNanos = now + MemberLease.RETRY_NANOS;
        int round = lease.startRound(context);
        if (reachesQuorum) echoUntilNanos = Math.max(echoUntilNanos, now + LeaseTime.withDrift(time.termNanos()));
        if (batcher != null && isBatched) {
            batcher.renew(round, report.isReleased(), context);
            retryNanos = directNanos();
            return;
        }
        List<Process> voters = configuration.voters();
        for (int index = 0; index < voters.size(); index++)
            if (isNew || !hasAnswered(index))
                context.send(
                        voters.get(index).name(),
                        new Renew(
                                configuration.epoch(), process, round, report, reachesQuorum ? lease.nonce(index) : 0));
        if (!reachesQuorum || isNew && proposer != null)
            contactOutsider(new Renew(configuration.epoch(), process, round, report, 0), context);
    }

    private boolean mayBatch(Report report, long nowNanos) {
        return batcher != null
                && reachesQuorum
                && holder.isLeased()
                && holder.keepsEntry(report)
                && nowNanos + time.renewNanos() / 2 < directNanos();
    }

    /** Returns when half of the lease is left. From then on this node no longer relies on its parent. */
    private long directNanos() {
        return lease.until().nanos() - time.durationNanos() / 2;
    }

    private boolean hasAnswered(int index) {
        return holder.hasEntry() ? lease.hasGranted(index, renewedNanos) : lease.hasResponded(index, renewedNanos);
    }

    private boolean isRenewed() {
        int answers = 0;
        for (int index = 0; index < configuration.voters().size(); index++) if (hasAnswered(index)) answers++;
        return answers
                >= Math.max(
                        1,
                        Math.min(
                                configuration.leaseQuorum(),
                                configuration.voters().size()));
    }

    /** Compares epochs with a random member, which may know a newer configuration that has none of these voters. */
    private void contactOutsider(Renew renew, RingContext context) {
        Live member = members.randomPeer(context);
        if (member == null) return;
        boolean isKnown = reachesQuorum
                ? configuration.indexOf(member.name()) >= 0
                : configuration.voters().stream().anyMatch(other -> other.name().equals(member.name()));
        if (!isKnown) context.send(member.member().address(), renew);
    }

    @Override
    public long nextDeadlineNanos() {
        long next = Math.min(
                Math.min(renewNanos, retryNanos), Math.min(holder.nextDeadlineNanos(), arbiter.nextDeadlineNanos()));
        if (batcher != null) next = Math.min(next, batcher.nextDeadlineNanos());
        if (proposer != null) next = Math.min(next, proposer.nextDeadlineNanos());
        return isRecovering() ? Math.min(next, recovery.nextDeadlineNanos()) : next;
    }

    @Override
    public int announcedWeight() {
        return announcedWeight;
    }

    @Override
    public boolean hasWithdrawn() {
        return hasWithdrawn;
    }

    private boolean isObserver() {
        return announcedWeight == ABSENT && !holder.hasEntry();
    }

    @Override
    public Deadline validUntil() {
        return isObserver() ? Deadline.NEVER : holder.isLeased() ? lease.until() : Deadline.PAST;
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // the same instance means that nothing changed
    public OwnerTable owners() {
        if (isObserver() && listedMembers != members) {
            listedMembers = members;
            listedOwners = members.owners(listedOwners);
        }
        return isObserver() ? listedOwners : holder.isLeased() ? holder.table() : OwnerTable.EMPTY;
    }

    @Override
    public boolean isStable() {
        return holder.isStable();
    }

    @Override
    public String unavailableReason() {
        if (holder.isLeased() || goal.weight() == ABSENT) return "";
        if (!reachesQuorum)
            return recovery.waitReason().isEmpty() ? "waiting for a quorum of voters" : recovery.waitReason();
        if (reachableVoters >= configuration.leaseQuorum())
            return hasArbiter() && holder.hasEntry()
                    ? "waiting for a lease: the voters need the arbiter after a member has crashed or gone missing, and while all are on one host"
                    : "waiting for a lease";
        return QuorumRecovery.tooFew(configuration.leaseQuorum(), reachableVoters, missingVoters);
    }

    @Override
    public String warning() {
        return holder.isLeased() && outages.isLong()
                ? "has not settled: for 20 s or more, keys have been without a reachable owner; look for members that crash or are cut off"
                : "";
    }

    @Override
    public RingView view(String ring) {
        return new RingView(
                ring,
                configuration.epoch(),
                configuration.epoch() == 0 ? 0 : configuration.leaseQuorum(),
                configuration.voters().stream().map(Process::name).toList(),
                recovery.remaining());
    }

    @Override
    public GroupView groupView() {
        return holder.groupView();
    }
}
