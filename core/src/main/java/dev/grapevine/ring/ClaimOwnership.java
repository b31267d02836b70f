package dev.grapevine.ring;

import dev.grapevine.core.Address;
import dev.grapevine.core.CoverageProbe;
import dev.grapevine.internal.Backoff;
import dev.grapevine.internal.Invariant;
import dev.grapevine.membership.Member;
import dev.grapevine.ring.RingMembers.Live;
import dev.grapevine.ring.RingMessage.Agreed;
import dev.grapevine.ring.RingMessage.Claim;
import dev.grapevine.ring.RingMessage.Grant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Ownership in a ring without a quorum, which follows the member list and so stays available in a partition.
 *
 * <p>A member that enters the ring or raises its weight sends a {@link Claim} to every other, which responds with a
 * {@link Grant} once it has released the claimed slots. A member that leaves or lowers its weight releases first and
 * announces it afterwards. A failure needs no message. So a change costs each member at most one small packet.
 *
 * <p>A claim is granted only if both sides list the same members. Two members that enter at once therefore learn of
 * each other before either owns a key.
 *
 * <p>In a large ring that would be N packets from one member, and N² when all start. There a {@link ClaimBarrier} goes
 * first, and claims follow only if it does not complete.
 */
final class ClaimOwnership implements OwnershipStrategy {
    private static final long MS = 1_000_000;

    /** A node that has not run for this long claims its slots again. A choice: about the fastest failure detection. */
    static final long VALID_NANOS = 1_500 * MS;

    private static final long REFRESH_NANOS = VALID_NANOS / 3; // so that a pause of under a second costs no keys

    /** How long announcements of others may be on their way: five rounds of gossip on a LAN. */
    static final long SETTLE_NANOS = 1_000 * MS;

    // A round of gossip on a LAN, after which the member lists may agree.
    private static final long RETRY_NANOS = 200 * MS;
    // Announcements take longer to reach a large ring. A choice: at most 500 claims a second.
    static final long RETRY_NANOS_PER_MEMBER = 2 * MS;
    // A choice between traffic to a silent member and the delay once it is back.
    private static final int MAX_RETRY_INTERVALS = 8;
    private static final int CLAIMS_BEFORE_WARNING = 4;
    // Batches the grants of a large ring, for a twentieth of the guarantee join-handoff.
    private static final long ACQUIRE_INTERVAL_NANOS = 50 * MS;

    private final Holdings holdings;
    private final Map<String, Claim> claims = new TreeMap<>(); // of others, not granted yet
    private final SortedSet<String> untried = new TreeSet<>(); // those of them that may be grantable by now
    private final Map<String, Grant> grants = new HashMap<>(); // for this node's claim; never iterated
    private final ClaimBarrier barrier = new ClaimBarrier();
    private final OwnSlots ownSlots = new OwnSlots();
    private RingMembers members = RingMembers.NONE;
    private OwnerTable table = OwnerTable.EMPTY;
    private int weight = ABSENT;
    private int announcedWeight = ABSENT;
    private boolean isEstablished; // whether every member has granted this node's claim
    private boolean hasStarted; // whether this node has been announced and free to own keys
    private boolean needsFreshGrants; // it has been out since, and an agreement may be older than that
    private int flaps;
    private long claimId;
    private long firstClaimNanos; // until when the barrier has time; 0 before this node is announced
    private long settledNanos;
    private long claimSentNanos;
    private List<String> awaited = List.of(); // as of then
    private int claimsSent;
    private boolean needsUpdate;
    private long acquireNanos = Long.MAX_VALUE;
    private long refreshNanos;
    private Deadline validUntil = Deadline.PAST;
    private @Nullable Obstacle obstacle;

    ClaimOwnership(Holdings holdings) {
        this.holdings = holdings;
    }

    @Override
    public void onMessage(Address from, RingMessage.Body message, RingContext context) {
        barrier.onMessage(message, context);
        if (message instanceof Claim claim && context.node().member(claim.member()) != null) {
            boolean isRetry = claims.put(claim.member(), claim) != null;
            untried.add(claim.member());
            if (isRetry && !holdings.isReleased()) tryGrant(claim, context); // in part, since a listener is slow
        }
        if (message instanceof Grant grant && grant.claimId() == claimId && !isEstablished) {
            if (context.node().member(grant.member()) == null) return;
            Grant before = grants.get(grant.member());
            // A partial grant goes over TCP, and may be overtaken by the full one.
            if (before != null
                    && before.generation() == grant.generation()
                    && before.releasing().isEmpty()) return;
            grants.put(grant.member(), grant);
            if (grant.isEstablished()) settledNanos = 0; // it vouches for the member list
            long delay = grants.size() + 1 >= members.live().size() ? 0 : ACQUIRE_INTERVAL_NANOS;
            acquireNanos = Math.min(acquireNanos, context.nowNanos() + delay);
        }
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // the same instance means that nothing changed
    public void advance(Goal goal, RingMembers current, RingContext context) {
        long now = context.nowNanos();
        if (current != members) {
            if (current.hash() != members.hash() || current.expected() != members.expected()) needsUpdate = true;
            if (needsUpdate) claimsSent = Math.min(claimsSent, 1);
            members = current;
            table = members.owners(table);
            untried.addAll(claims.keySet());
        }
        obstacle = goal.weight() == ABSENT
                ? null
                : members.expected() > 0 ? Obstacle.Plain.NOT_EXCLUSIVE : Obstacle.ofMembership(context.node());
        if (hasStarted && context.hasPassed(validUntil)) CoverageProbe.CLAIM_LAPSED.hit();
        if (hasStarted && context.hasPassed(validUntil)) flaps++;
        if (context.hasPassed(validUntil) || obstacle != null) {
            holdings.clear();
            startClaim(context);
            needsFreshGrants = hasStarted;
        }
        if (now >= refreshNanos || context.hasPassed(validUntil)) {
            refreshNanos = now + REFRESH_NANOS;
            validUntil = context.after(VALID_NANOS);
            untried.addAll(claims.keySet()); // no event announces a mere change of incarnation
        }
        if (goal.weight() != weight) {
            boolean vouchesForItself = isEstablished && weight != ABSENT; // as it would for a newcomer's member list
            if (goal.weight() > weight) startClaim(context);
            if (vouchesForItself) settledNanos = 0;
            weight = goal.weight();
            needsUpdate = true;
        }
        if (needsUpdate || now >= acquireNanos) update(context);
        if (weight > announcedWeight || holdings.isReleased()) announcedWeight = weight;
        Invariant.check(announcedWeight >= weight, "a member announces a higher weight before it claims slots for it");
        Invariant.check(
                weight > 0 && obstacle == null || holdings.slots().isEmpty(),
                "a member that takes no part holds no slots");
        if (holdings.isReleased()) grantClaims(context);
        advanceClaimBarrier(context);
        if (now >= nextClaimNanos()) sendClaims(context);
    }

    private void advanceClaimBarrier(RingContext context) {
        barrier.advance(members, holdings.isReleased(), isEstablished, context);
        if (isEstablished || obstacle != null || !isAnnounced(context)) return;
        hasStarted = true;
        if (needsFreshGrants || !ClaimBarrier.isNeeded(members, context)) return;
        if (firstClaimNanos == 0)
            firstClaimNanos = context.nowNanos()
                    + ClaimBarrier.patienceNanos(context.node().liveMembers());
        Agreed agreed = barrier.agreed();
        if (agreed == null) return;
        if (agreed.hasEstablished()) settledNanos = 0;
        if (context.nowNanos() < settledNanos) return;
        CoverageProbe.CLAIM_AGREED_ALONG_TREE.hit();
        isEstablished = true;
        update(context);
    }

    private void startClaim(RingContext context) {
        isEstablished = false;
        grants.clear();
        claimId = context.random().nextLong();
        claimsSent = 0;
        firstClaimNanos = 0;
        settledNanos = context.nowNanos() + SETTLE_NANOS;
        acquireNanos = settledNanos;
    }

    /** Releases the slots that the member list gives to others, and takes those that are free. */
    private void update(RingContext context) {
        needsUpdate = false;
        boolean mayAcquire = obstacle == null && context.nowNanos() >= settledNanos && isAnnounced(context);
        acquireNanos = context.nowNanos() < settledNanos ? settledNanos : Long.MAX_VALUE;
        if (!mayAcquire && holdings.slots().isEmpty()) return;
        if (mayAcquire && !isEstablished)
            isEstablished = members.live().stream().allMatch(peer -> hasGranted(peer, context));
        if (isEstablished) {
            grants.clear();
            needsFreshGrants = false;
        }
        Slots mine = ownSlots.in(table, context.selfName(), weight);
        Slots missing = mine.minus(holdings.slots());
        Slots acquired =
                !mayAcquire || missing.isEmpty() ? Slots.NONE : isEstablished ? missing : granted(missing, context);
        holdings.set(mine.minus(missing).union(acquired), 0);
    }

    private boolean isAnnounced(RingContext context) {
        Live self = members.live(context.selfName());
        return self != null && self.ring().weight() == weight;
    }

    private boolean hasGranted(Live peer, RingContext context) {
        return peer.name().equals(context.selfName()) || releasing(peer) instanceof Slots slots && slots.isEmpty();
    }

    /** Returns the claimed slots that this process of a member may still hold; null if it has not said. */
    private @Nullable Slots releasing(Live peer) {
        Grant grant = grants.get(peer.name());
        return grant == null || grant.generation() != peer.member().generation() ? null : grant.releasing();
    }

    /**
     * Returns the slots that are free although a listener is slow. A silent member may not know of this node, and then takes
     * any slot that the members it knows give up.
     */
    private Slots granted(Slots missing, RingContext context) {
        Slots free = missing;
        for (Live peer : members.live()) {
            if (peer.name().equals(context.selfName()) || peer.ring().weight() == 0) continue;
            Slots releasing = releasing(peer);
            if (releasing == null) return Slots.NONE;
            free = free.minus(releasing);
        }
        return free;
    }

    private void grantClaims(RingContext context) {
        for (String claimant : untried)
            claims.computeIfPresent(claimant, (name, claim) -> tryGrant(claim, context) ? null : claim);
        untried.clear();
    }

    /** Returns whether the claim is settled, by a grant or because its sender is gone. */
    private boolean tryGrant(Claim claim, RingContext context) {
        Member claimant = context.node().member(claim.member());
        if (claimant == null || !claimant.isLive()) return true;
        // With an older record of the claimant, a lower weight that it announced earlier could still be on its way.
        if (claim.membersHash() != members.hash() || claimant.incarnation() < claim.incarnation()) return false;
        Member self = context.node().self();
        context.send(
                claimant.address(),
                new Grant(self.name(), self.generation(), claim.id(), isEstablished, holdings.releasing()));
        return true;
    }

    private long nextClaimNanos() {
        if (isEstablished || weight == ABSENT || obstacle != null) return Long.MAX_VALUE;
        long intervalNanos = RETRY_NANOS + members.live().size() * RETRY_NANOS_PER_MEMBER;
        long retryNanos = claimsSent == 0
                ? 0
                : Backoff.delay(intervalNanos, claimsSent - 1L, MAX_RETRY_INTERVALS * intervalNanos);
        return Math.max(firstClaimNanos, claimSentNanos + retryNanos);
    }

    private void sendClaims(RingContext context) {
        claimSentNanos = context.nowNanos();
        if (!isAnnounced(context)) return;
        claimsSent++;
        Claim claim = new Claim(context.selfName(), context.node().self().incarnation(), claimId, members.hash());
        awaited = members.live().stream()
                .filter(peer -> !hasGranted(peer, context))
                .map(Live::name)
                .toList();
        for (String peer : awaited) context.send(peer, claim);
    }

    @Override
    public long nextDeadlineNanos() {
        // The first attempt follows this node's announcement rather than a timer.
        return Math.min(Math.min(refreshNanos, acquireNanos), claimsSent == 0 ? Long.MAX_VALUE : nextClaimNanos());
    }

    @Override
    public int announcedWeight() {
        return announcedWeight;
    }

    @Override
    public int flaps() {
        return flaps;
    }

    @Override
    public boolean hasWithdrawn() {
        return announcedWeight == ABSENT;
    }

    @Override
    public Deadline validUntil() {
        return validUntil;
    }

    @Override
    public OwnerTable owners() {
        return obstacle == null ? table : OwnerTable.EMPTY;
    }

    @Override
    public boolean isStable() {
        return weight != ABSENT && isEstablished && holdings.isReleased();
    }

    @Override
    public @Nullable String warning() {
        return claimsSent < CLAIMS_BEFORE_WARNING || isEstablished || awaited.isEmpty()
                ? null
                : "has keys without an owner until these members release them to this node: "
                        + RingMembers.list(awaited);
    }

    @Override
    public @Nullable Obstacle obstacle() {
        return obstacle;
    }
}
