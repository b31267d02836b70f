package dev.grapevine.ring;

import dev.grapevine.core.CoverageProbe;
import dev.grapevine.internal.Invariant;
import dev.grapevine.ring.Configuration.Process;
import dev.grapevine.ring.RingMessage.Proposal;
import dev.grapevine.ring.RingMessage.Renewal;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The ring's configuration as a compare-and-set register in the arbiter's store (Vertical Paxos: Lamport, Malkhi and Zhou
 * 2009). The model is {@code models/store.pml}.
 *
 * <p>A configuration counts only once the store has acknowledged a write of it. Whoever has merely read it writes it back
 * first (Attiya, Bar-Noy and Dolev 1995).
 *
 * <p>The leader rewrites the record as a heartbeat, and grants no lease beyond the grace period of its last write. So
 * anybody may start a new ring who has seen the record unchanged for that long. A member need not wait: it carries the
 * entries on, and only its evictions wait.
 */
final class StoreRegister {
    // The record's age is an outage that is already under way, so it should be small beside the grace period.
    private static final long MAX_HEARTBEAT_NANOS = 1_000_000_000;
    // What a single voter adds to the longest lease. A choice between a store's hiccups and the wait after a crash.
    private static final int MIN_MARGIN_MILLIS = 4_000;
    private static final int MEMBERS_PER_READ = 25; // the outsiders of a larger ring read less often

    private sealed interface State {}

    private record Idle() implements State {}

    /**
     * A write of the next configuration may take effect at any time, so this node proposes no other.
     *
     * @param replaces the one value that it may replace; null for any that belongs to the present configuration
     */
    private record Writing(
            Proposal proposal,
            Configuration next,
            long fingerprint,
            @Nullable ArbiterRecord replaces) implements State {}

    final ArbiterClient client;
    private final RingSettings settings;
    private final MemberLease lease;
    private State state = new Idle();
    private Configuration configuration = Configuration.NONE;
    private long fingerprint; // of the configuration
    private long process;
    private long lowAuthorityNanos; // a leader whose writes succeed always has more
    private long heartbeatIntervalNanos;
    private long heartbeatNanos; // when the next one is due
    private long readNanos = Long.MAX_VALUE; // a read must end after this time, and so starts then
    private long dueNanos;

    StoreRegister(RingSettings settings, MemberLease lease) {
        this.settings = settings;
        this.lease = lease;
        client = new ArbiterClient(lease.time().renewNanos());
    }

    void onConfiguration(Configuration next, long self) {
        configuration = next;
        fingerprint = next.fingerprint();
        process = self;
        state = new Idle();
        lowAuthorityNanos = (next.longestLease().millis() + MIN_MARGIN_MILLIS / 2) * 1_000_000L;
        heartbeatIntervalNanos = next.entries().stream()
                .mapToLong(entry -> entry.leaseTime().renewNanos())
                .reduce(MAX_HEARTBEAT_NANOS, Math::min);
    }

    /**
     * Leases must last from the start of one write to the end of the next, however slow the store is. A single voter needs no
     * more, since it cannot tell an outage of the store from being cut off.
     */
    private int graceMillis(Configuration of) {
        int millis = of.longestLease().millis() + MIN_MARGIN_MILLIS + (int) (2 * client.latencyNanos() / 1_000_000);
        return Math.max(Math.max(millis, of.inheritedMillis()), of.voters().size() > 1 ? settings.graceMillis() : 0);
    }

    /** Starts to write the successor of the present configuration. */
    void write(Proposal proposal) {
        start(proposal, null);
    }

    /** Starts to write the successor that the record names once more, so that this node may announce it. */
    void writeBack(Proposal proposal) {
        state = new Idle(); // a write of its own has lost
        write(proposal);
    }

    /** Starts to write the first configuration of a new ring. */
    void takeOver(Configuration first, long nowNanos) {
        Invariant.check(nowNanos >= expiryNanos(), "a takeover replaces only a record whose grace period has passed");
        Invariant.check(first.leader() == process, "the writer of a configuration is its leader");
        Invariant.check(first.epoch() > client.record().epoch(), "a takeover starts above the record's epoch");
        start(new Proposal(ConfigurationDelta.of(first), List.of()), client.record());
    }

    private void start(Proposal proposal, @Nullable ArbiterRecord replaces) {
        Configuration next = proposal.next().applyTo(configuration);
        if (!isWriting()) state = new Writing(proposal, next, next.fingerprint(), replaces);
    }

    /** @param isOutside whether this node wants an entry or a lease, and has none */
    void advance(boolean isOutside, boolean isLeased, RingMembers members, RingContext context) {
        long now = context.nowNanos();
        if (state instanceof Writing writing) checkOutcome(writing, context);
        long replaceNanos =
                isLeased && configuration.hasArbiter() && !votes() ? replaceVoters(context) : Long.MAX_VALUE;
        if (client.isCurrent() && client.endedNanos() >= readNanos) readNanos = Long.MAX_VALUE;
        boolean leads = configuration.hasArbiter() && configuration.leader() == process && isOurs();
        long callNanos = isWriting() || isOutside && client.isAbsent()
                ? 0
                : Math.min(readNanos, leads ? heartbeatNanos : nextPollNanos(isOutside, members));
        if (callNanos == Long.MAX_VALUE) client.forgetFailure();
        if (now >= Math.max(callNanos, client.readyNanos())) call(leads, context);
        dueNanos = Math.min(replaceNanos, Math.max(callNanos, client.readyNanos()));
    }

    private boolean votes() {
        return configuration.voterIndex(process) >= 0;
    }

    /** Voters read only to report an arbiter that they cannot reach before they need it. */
    private long nextPollNanos(boolean isOutside, RingMembers members) {
        boolean isUnknown = !configuration.hasArbiter() && id() == Attributes.UNKNOWN_ARBITER;
        if (!isOutside && !isUnknown)
            return votes() ? client.endedNanos() + lease.time().durationNanos() : Long.MAX_VALUE;
        if (client.endedNanos() < 0 || client.isAbsent()) return 0;
        boolean isJoining = id() == configuration.arbiter() && !mayJoin();
        long intervalNanos = isJoining ? MemberLease.RETRY_NANOS : MAX_HEARTBEAT_NANOS;
        return client.endedNanos() + intervalNanos * (1 + members.live().size() / MEMBERS_PER_READ);
    }

    private void call(boolean leads, RingContext context) {
        long nonce = context.random().nextLong();
        if (!client.isCurrent()) client.read(context);
        else if (state
                instanceof
                Writing(Proposal proposal, Configuration next, long nextFingerprint, ArbiterRecord replaces)) {
            // The present configuration grants leases until its voters learn of this write, so its grace period holds.
            int grace = Math.max(
                    graceMillis(next), replaces == null ? client.record().graceMillis() : 0);
            client.write(
                    new ArbiterRecord(
                            next.arbiter(),
                            next.epoch(),
                            nextFingerprint,
                            next.entries().isEmpty() ? 0 : grace,
                            nonce),
                    context);
        } else if (leads) {
            heartbeatNanos = context.nowNanos() + heartbeatIntervalNanos;
            client.write(
                    new ArbiterRecord(
                            configuration.arbiter(),
                            configuration.epoch(),
                            fingerprint,
                            graceMillis(configuration),
                            nonce),
                    context);
        } else if (client.isAbsent()) {
            // It may have been deleted under a running ring, whose leader rewrites it within a lease.
            int id = context.random().nextInt(Attributes.MIN_ARBITER, Attributes.MAX_ARBITER);
            client.write(new ArbiterRecord(id, 0, 0, lease.time().millis(), nonce), context);
        } else client.read(context);
    }

    private void checkOutcome(Writing writing, RingContext context) {
        ArbiterRecord record = client.record();
        boolean isChosen = record.epoch() == writing.next.epoch() && record.fingerprint() == writing.fingerprint;
        if (!isChosen && (writing.replaces == null ? isOurs() : record.equals(writing.replaces))) return;
        if (isChosen && !client.isAcknowledged()) return; // so it is written again
        state = new Idle();
        if (!isChosen) return;
        heartbeatNanos = context.nowNanos() + heartbeatIntervalNanos;
        writing.proposal.announce(configuration, context);
    }

    /**
     * Keeps the lease of a member without a vote when all voters are silent and the heartbeat is missing. They may only
     * be cut off, so the next configuration inherits their grace period. Returns when to look again.
     */
    private long replaceVoters(RingContext context) {
        long now = context.nowNanos();
        long heardNanos = lease.lastHeardNanos();
        // The lease ends with the grant of the first voter that crashed, which may be long before the last one.
        long silentNanos = lease.cutShort(0, heardNanos + lease.time().silenceNanos());
        if (now < silentNanos) return silentNanos;
        if (!client.isCurrent() || client.endedNanos() < silentNanos) readAfter(silentNanos);
        else if (client.record().epoch() == configuration.epoch() && isOurs() && !isWriting()) {
            long missedNanos = Math.max(
                    client.firstSeenNanos() + heartbeatIntervalNanos * 9 / 8,
                    heardNanos + lease.time().overdueNanos());
            if (now < missedNanos) return missedNanos;
            CoverageProbe.VOTERS_REPLACED.hit();
            Configuration next = configuration.inheritedBy(
                    new Process(context.selfName(), process), client.record().graceMillis(), context.epochStep());
            start(new Proposal(ConfigurationDelta.between(configuration, next), List.of()), client.record());
        }
        return Long.MAX_VALUE;
    }

    /** Asks for a copy of the record that is no older than this time. */
    void readAfter(long nanos) {
        readNanos = readNanos == Long.MAX_VALUE ? nanos : Math.max(readNanos, nanos);
    }

    /** Holds back the heartbeat, which would make another voter's write fail, for a failed write, a read and a write. */
    void giveWay(long nowNanos) {
        long spareNanos = client.authority().nanos() - client.latencyNanos() - lowAuthorityNanos;
        long untilNanos = nowNanos + MemberLease.RETRY_NANOS + 3 * client.latencyNanos();
        if (client.authority().nanos() > nowNanos)
            heartbeatNanos = Math.max(heartbeatNanos, Math.min(untilNanos, spareNanos));
    }

    /** Returns whether the present voters may replace the record, as far as this node knows. It is older only if it was lost. */
    boolean isOurs() {
        return client.record().epoch() < configuration.epoch()
                || client.record().fingerprint() == fingerprint;
    }

    boolean isWriting() {
        return state instanceof Writing;
    }

    boolean works() {
        return client.isCurrent() && client.failure() == null;
    }

    int id() {
        return client.record().id();
    }

    /** Returns whether the configuration is kept by this node's arbiter, or by none. */
    boolean mayJoin() {
        return !configuration.hasArbiter() || client.hasSeenWrites(configuration.arbiter());
    }

    /** Returns why this node may not join. */
    Obstacle joinObstacle() {
        if (client.failure() instanceof String failure) return new Obstacle.ArbiterFails(failure);
        boolean isOther = client.isCurrent() && id() != configuration.arbiter();
        return isOther ? Obstacle.Plain.OTHER_ARBITER : Obstacle.Plain.NO_HEARTBEAT;
    }

    /** Returns whether the record covers every ring that this node knows of, so that nothing else bears on a takeover. */
    boolean decides() {
        // A leader that may run for longer than the record allows writes elsewhere, and this store is a copy.
        boolean isCopy = client.record().epoch() == configuration.epoch()
                && lease.hasLeaderOutlasted(client.firstSeenNanos(), expiryNanos());
        return !isCopy
                && client.record().epoch() >= Math.max(1, configuration.epoch())
                && (!configuration.hasArbiter() || configuration.arbiter() == id());
    }

    /** Returns when the leases have ended that the record allows, if it does not change. */
    long expiryNanos() {
        return client.isCurrent() && !client.isAbsent()
                ? client.firstSeenNanos() + LeaseTime.withDrift(client.record().graceNanos())
                : Long.MAX_VALUE;
    }

    /** Returns why this node cannot take over now; null if it can. */
    @Nullable
    Obstacle obstacle(long nowNanos) {
        if (!client.isCurrent() && client.failure() instanceof String failure)
            return new Obstacle.ArbiterFails(failure);
        if (nowNanos >= expiryNanos()) return null;
        if (client.endedNanos() < 0) return Obstacle.Plain.FIRST_READ;
        if (client.record().epoch() == 0) return Obstacle.Plain.NO_RECORD;
        boolean isLive =
                client.hasSeenWrites(id()) && client.endedNanos() - client.firstSeenNanos() < 2 * MAX_HEARTBEAT_NANOS;
        return isLive ? Obstacle.Plain.RUNS_ELSEWHERE : Obstacle.Plain.GRACE_PERIOD;
    }

    /** Returns for how long this voter may grant leases. The leader's limit binds all, since a lease takes all voters. */
    int authorityMillis(RingContext context) {
        if (!configuration.hasArbiter() || configuration.leader() != process) return Renewal.UNLIMITED;
        Deadline until = client.authority();
        if (context.hasPassed(until)) return 0;
        return (int) Math.min(
                (until.nanos() - context.nowNanos()) / 1_000_000,
                until.epochMillis() - context.node().epochMillis());
    }

    /** Returns whether the leader's grace period is nearly over, so that another voter should lead. */
    boolean isLeaderFailing() {
        MemberLease.Authority leader = lease.leaderAuthority();
        return configuration.leader() != process && leader.untilNanos() < leader.askedNanos() + lowAuthorityNanos;
    }

    long nextDeadlineNanos() {
        return dueNanos;
    }
}
