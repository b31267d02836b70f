package dev.grapevine.swim;

import dev.grapevine.core.Address;
import dev.grapevine.core.CoverageProbe;
import dev.grapevine.internal.Invariant;
import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.Status;
import dev.grapevine.swim.Message.Update;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * This node's own member record: name, generation and address. Refutes other nodes' claims about it and resolves name
 * conflicts.
 *
 * <p>If two processes use one name, the one that has been in the cluster longer keeps it. The other is excluded,
 * reports the conflict, and retries its join until the name is free.
 */
final class LocalMember {
    // Added by the winner. It exceeds a packet's delay, so that both sides agree on which is older.
    private static final long WINNER_BONUS_MILLIS = 60_000;
    static final long HAS_PEERS_BONUS_MILLIS =
            1L << 38; // a node that has peers always counts as older than one that has none
    // If neither has peers, the one that received the other's join counts as older.
    private static final long CHALLENGER_BONUS_MILLIS = HAS_PEERS_BONUS_MILLIS / 2;

    private static final int MAX_KNOWN_PEERS = 16;
    // A choice: time for the claims of the other side to arrive after a short partition.
    private static final int PARTITION_WINDOW_INTERVALS = 30;
    // More frequent pauses count as flapping.
    private static final int PAUSE_WINDOW_INTERVALS = LocalHealth.DEGRADED_INTERVALS;
    // Until a silent holder of our name counts as gone: several joins at the backoff of a lone node.
    private static final int CONFLICT_TIMEOUT_INTERVALS = 60;

    private final MembershipContext context;
    private final MemberUpdates memberUpdates;
    private final SeedList seeds;
    private List<Address> interfaces = List.of(); // set if this node listens on the wildcard address
    private boolean addressConfirmed; // whether a peer has reported one of the listen addresses as our source address
    private boolean alternateConfirmed; // the same for the other address family
    private @Nullable Address observedAddress; // the source address that a peer last reported for our packets
    private @Nullable Member conflicting; // the member that holds our name; if set, this node is excluded
    private long conflictingSeenNanos; // when that member was last heard of
    private boolean hasChallenged; // whether this node has answered another claim to its name, and not yielded since
    private long resumedNanos = Long.MIN_VALUE / 2; // when the last long pause ended
    private long declaredIncarnation = -1; // the last of which this node has heard that it was declared failed
    private long pausedIncarnation = -1;
    private @Nullable Address reportedConflict; // the conflicting process that was last reported to the application

    LocalMember(MembershipContext context, MemberUpdates memberUpdates, SeedList seeds) {
        this.context = context;
        this.memberUpdates = memberUpdates;
        this.seeds = seeds;
    }

    /** Returns the member that holds our name and so excludes this node; null if there is none. */
    @Nullable
    Member conflicting() {
        return conflicting;
    }

    /** Updates this node's own record and gossips the change. */
    void announce(Member self) {
        Member before = context.self.member;
        Invariant.check(self.name().equals(before.name()), "a process keeps its name");
        Invariant.check(self.generation() >= before.generation(), "a member's own generation never decreases");
        memberUpdates.replace(context.self, self);
        context.disseminate(new Update.Alive(self, 0));
        context.flapDamper.onAnnounced();
        if (before.generation() != self.generation() || !before.address().equals(self.address()))
            context.publish(new MembershipEvent.SelfChanged(self, before));
    }

    /**
     * Sets the listen addresses. The node advertises the first one that a peer reports as the source of its packets. If
     * the advertised address has disappeared, it switches to the one with the longest common prefix immediately.
     */
    void setListenAddresses(List<Address> interfaces, List<Address> preferred) {
        boolean wasSetByApplication = isAddressSetByApplication();
        this.interfaces = interfaces;
        if (interfaces.isEmpty() || wasSetByApplication && isAddressSetByApplication()) return;
        Member self = context.self.member;
        Address address = self.address();
        if (!interfaces.contains(address)) addressConfirmed = false;
        if (!addressConfirmed && observedAddress != null && interfaces.contains(observedAddress)) {
            addressConfirmed = true;
            address = observedAddress;
        } else if (!interfaces.contains(address))
            address = address.isLoopback() && !preferred.isEmpty() ? preferred.getFirst() : closestTo(address);
        Address alternate = self.alternateAddress();
        if (alternate == null || alternate.v6() == address.v6() || !interfaces.contains(alternate)) {
            boolean v6 = !address.v6();
            alternate = preferred.stream()
                    .filter(other -> other.v6() == v6)
                    .findFirst()
                    .orElse(null);
            alternateConfirmed = false;
        }
        moveTo(address, alternate);
    }

    /** This node itself chooses only among its listen addresses. Any other, as that of a port mapping, must stay. */
    private boolean isAddressSetByApplication() {
        return !interfaces.isEmpty() && !interfaces.contains(context.self.member.address());
    }

    private Address closestTo(Address lost) {
        return Collections.min(
                interfaces,
                Comparator.comparing((Address other) -> other.v6() != lost.v6())
                        .thenComparing(other -> other.high() ^ lost.high(), Long::compareUnsigned)
                        .thenComparing(other -> other.low() ^ lost.low(), Long::compareUnsigned));
    }

    /** Handles a peer's report of this node's source address, which it sends only if that is not advertised. */
    void onObservedAddress(Address address, ReturnAddress peer) {
        onReachedAt(address, peer, false);
    }

    /** Handles the address through which a peer joins. */
    void onJoinedThrough(Address address, ReturnAddress peer) {
        onReachedAt(address, peer, context.table.size() > 1);
    }

    /** @param isInUse whether other members may be reaching this node at its advertised address */
    private void onReachedAt(Address address, ReturnAddress peer, boolean isInUse) {
        // A peer on the same host reaches every local address, even ones that other hosts cannot.
        for (Address local : interfaces)
            if (local.withPort(0).equals(peer.address().withPort(0))) return;
        observedAddress = address;
        if (!interfaces.contains(address)) return; // the packet went through a NAT
        if (isAddressSetByApplication()) return;
        Member self = context.self.member;
        boolean isOtherFamily = address.v6() != self.address().v6();
        if (!addressConfirmed) {
            addressConfirmed = true;
            // The only address that looked usable has turned out not to be, as that of a container bridge.
            boolean wasWrong = !isInUse && self.alternateAddress() == null;
            moveTo(address, wasWrong ? null : isOtherFamily ? self.address() : self.alternateAddress());
        } else if (isOtherFamily && !alternateConfirmed) {
            alternateConfirmed = true;
            moveTo(self.address(), address);
        }
    }

    private void moveTo(Address address, @Nullable Address alternate) {
        Member self = context.self.member;
        if (self.status() == Status.LEFT) return;
        if (address.equals(self.address()) && Objects.equals(alternate, self.alternateAddress())) return;
        Member next = MemberOrder.supersede(self, self.incarnation());
        announce(next.withAddress(address, next.incarnation()).withAlternateAddress(alternate));
    }

    /**
     * Finds out whether others have suspected this node during a pause: a peer with a newer record of it replies with
     * that record. Gossiping a new incarnation just in case would cost N² messages when a whole cluster is starved.
     */
    void onLongPause() {
        long intervalNanos = context.settings.probeIntervalNanos();
        if (context.nowNanos - resumedNanos < PAUSE_WINDOW_INTERVALS * intervalNanos
                || context.flapDamper.isQuarantined()) return;
        Member self = context.self.member;
        CoverageProbe.LONG_PAUSE_NOTICED.hit();
        resumedNanos = context.nowNanos;
        pausedIncarnation = self.incarnation();
        if (!context.needsAgreement())
            announce(MemberOrder.supersede(self, self.incarnation())); // only neighbors hear it
        else
            for (Member peer :
                    context.table.sample(context.settings.gossipFanout(), context.self, null, context.random))
                context.send(peer.address(), new Message.MemberRecord(self));
    }

    /** Returns whether a recent pause explains a claim about this incarnation. */
    private boolean wasPaused(long incarnation) {
        return incarnation == pausedIncarnation
                && context.nowNanos - resumedNanos < PAUSE_WINDOW_INTERVALS * context.settings.probeIntervalNanos();
    }

    void announceLeave() {
        Member self = context.self.member;
        long incarnation = Math.min(Member.MAX_INCARNATION, self.incarnation() + 1);
        memberUpdates.replace(context.self, self.withStatus(Status.LEFT, incarnation));
        context.disseminate(new Update.Left(self.name(), self.generation(), incarnation, self.name(), 0));
        context.gossip();
    }

    /**
     * Returns whether the admitted {@code member} is this node. If so, adopts the generation that the cluster assigned.
     */
    boolean checkAdmitted(Member member) {
        if (!isAdmissionOfSelf(member)) return false;
        context.hasTable = true;
        onAdmitted(member.generation());
        return true;
    }

    /** Answers an admission that finds this node leaving. Its gossip may have had nobody to go to. */
    void declineAdmission(Member member, ReturnAddress from) {
        if (!isAdmissionOfSelf(member)) return;
        long incarnation = context.self.member.incarnation();
        context.send(from, new Update.Left(member.name(), member.generation(), incarnation, member.name(), 0));
    }

    private boolean isAdmissionOfSelf(Member member) {
        Member self = context.self.member;
        return member.generation() >= self.generation()
                && member.name().equals(self.name())
                && member.address().equals(self.address());
    }

    private void onAdmitted(long generation) {
        conflicting = null;
        Member self = context.self.member;
        if (generation > self.generation() && MemberOrder.isPlausibleSuccessor(self, generation, 0))
            announce(self.withGeneration(generation));
    }

    /** Handles an update about this node; {@code claim} is null if it carried no full record. */
    void onClaim(long generation, long incarnation, Status status, @Nullable Member claim, ReturnAddress from) {
        Member self = context.self.member;
        if (self.status() == Status.LEFT) return; // this node is leaving and need not refute
        if (!MemberOrder.isPlausibleSuccessor(self, generation, incarnation)) return;
        Member other = claim == null || claim.address().equals(self.address())
                ? null
                : claim; // possibly our own earlier address
        if (generation < self.generation()) {
            if (other != null) context.send(from, new Message.MemberRecord(self));
        } else if (generation > self.generation()) {
            // A suspicion without a full record proves no other process. After a leave, the name is free for this node.
            if (claim == null && status != Status.LEFT) return;
            CoverageProbe.GENERATION_OVERTAKEN.hit();
            supersede(generation); // other nodes have accepted the claim
            if (other != null && other.isLive()) challenge(other, from);
        } else if (claim != null && context.table.size() == 1 && isOfEarlierProcess(claim)) {
            supersede(generation); // before joining, so that the two processes never share an identity
        } else if (claim == null || status != Status.ALIVE) {
            if (status == Status.FAILED && incarnation == self.incarnation() - 1 && context.health.isOverloaded())
                context.flapDamper.onRefutedTooLate(self.incarnation());
            if ((status == Status.FAILED || status == Status.LEFT) && incarnation != declaredIncarnation) {
                declaredIncarnation = incarnation;
                context.publish(new MembershipEvent.SelfDeclaredFailed(from.address()));
            }
            if (incarnation < self.incarnation()) return;
            // If both sides list each other as failed, the cause was a partition, not their health.
            boolean partitioned = !context.flapDamper.isQuarantined()
                    && (context.flapDamper.sawPartition() || sawOtherSideFail(from.address()));
            if (!wasPaused(incarnation)) {
                if (!partitioned && context.flapDamper.suppressesRefutation(incarnation, status)) return;
                if (status == Status.SUSPECT || status == Status.FAILED && !partitioned) context.health.increment(1);
            }
            if (status == Status.SUSPECT) CoverageProbe.SUSPICION_REFUTED.hit();
            if (status == Status.FAILED) CoverageProbe.FAILURE_REFUTED.hit();
            if (status == Status.LEFT) CoverageProbe.REMOVAL_REFUTED.hit();
            announce(MemberOrder.supersede(context.self.member, incarnation));
            // Send the refutation straight to the sender, ahead of gossip.
            context.send(from, new Update.Alive(context.self.member, 0));
        } else if (incarnation > self.incarnation()
                || incarnation == self.incarnation() && !hasSameAddressAndTags(claim, self)) {
            // Same generation but a different record: it is from an earlier run or a cloned host.
            announce(MemberOrder.supersede(self, incarnation));
            if (other != null) challenge(other, from);
        }
    }

    /** Returns whether a record of this generation has an incarnation that this process has never had. */
    private boolean isOfEarlierProcess(Member claim) {
        int forceLeaveIncrement = claim.status() == Status.LEFT ? 1 : 0;
        return claim.incarnation() - forceLeaveIncrement > context.self.member.incarnation();
    }

    static boolean hasSameAddressAndTags(Member one, Member other) {
        return one.address().equals(other.address())
                && Objects.equals(one.alternateAddress(), other.alternateAddress())
                && one.tags().equals(other.tags())
                && one.rings().equals(other.rings());
    }

    private long generationAfter(long generation) {
        return Generations.after(generation, context.epochMillis(context.nowNanos));
    }

    /** Moves to a generation above {@code generation}. */
    void supersede(long generation) {
        if (generation >= context.self.member.generation() && generation < Member.MAX_GENERATION)
            announce(context.self.member.withGeneration(generationAfter(generation)));
    }

    /**
     * Returns whether this node recently saw the other side of a partition fail, with confirmation from others. A node
     * that is degraded itself gets no confirmations.
     *
     * <p>A short partition heals before the whole other side is declared failed here, and any member may deliver the
     * claim. So besides the {@code sender}, any returned member counts that this node itself had failed to reach.
     * Failures that only others observed do not count, or a few degraded nodes could look like a partition to each
     * other.
     */
    private boolean sawOtherSideFail(Address sender) {
        long since = context.epochMillis(
                context.nowNanos - PARTITION_WINDOW_INTERVALS * context.settings.probeIntervalNanos());
        // Two members have nobody who could confirm, and nobody whom their flapping could disturb.
        boolean hasThirdMember = context.table.live() + context.table.failed() > 2;
        for (int i = 0; i < context.table.size(); i++) {
            Member member = context.table.member(i);
            if (!member.isLive() && !member.address().equals(sender)) continue;
            List<Evidence> history = context.table.history(i);
            if (history == null) continue;
            for (Evidence evidence : history) {
                if (evidence.status() != Status.FAILED) continue;
                if (member.status() != Status.FAILED && evidence.atMillis() < since) continue;
                boolean reportedBySelf = evidence.source().equals(context.selfName());
                if (reportedBySelf && evidence.confirmers().isEmpty() && hasThirdMember) continue;
                if (member.address().equals(sender)) return true;
                if (member.isLive() && (reportedBySelf || evidence.confirmers().contains(context.selfName())))
                    return true;
            }
        }
        return false;
    }

    // ---- name conflicts ----

    /**
     * Challenges a claim to our name from another address. It may be a stale record of ours; only a live process
     * replies.
     */
    void challenge(Member claim, ReturnAddress from) {
        hasChallenged = true;
        context.send(claim.address(), new Message.NameConflict(context.self.member, ageMillis()));
        if (from.address().equals(claim.address())) report(claim, from);
    }

    /**
     * Reclaims the name once its holder has been silent for long enough, even if no member is left to admit this node.
     */
    void expireConflict() {
        if (conflicting != null
                && context.nowNanos - conflictingSeenNanos
                        > CONFLICT_TIMEOUT_INTERVALS * context.settings.probeIntervalNanos())
            onAdmitted(generationAfter(conflicting.generation()));
    }

    private long ageMillis() {
        long bonusMillis =
                context.table.live() > 1 ? HAS_PEERS_BONUS_MILLIS : hasChallenged ? CHALLENGER_BONUS_MILLIS : 0;
        return context.health.connectedNanos() / 1_000_000 + bonusMillis;
    }

    /** Handles a conflict with {@code other}, which has our name and this age. */
    void onNameConflict(Member other, long ageMillis, ReturnAddress from) {
        Member self = context.self.member;
        if (conflicting != null) conflictingSeenNanos = context.nowNanos;
        if (conflicting != null || !other.name().equals(self.name()) || self.hasAddress(other.address())) return;
        long localAge = ageMillis();
        if (ageMillis > localAge || ageMillis == localAge && other.address().compareTo(self.address()) > 0) {
            yieldName(other, from);
            return;
        }
        context.send(
                other.address(),
                new Message.NameConflict(context.self.member, Math.max(localAge, ageMillis + WINNER_BONUS_MILLIS)));
        report(other, from);
    }

    private void report(Member loser, ReturnAddress from) {
        // A dual-stack process may have swapped its two addresses since.
        if (reportedConflict != null && loser.hasAddress(reportedConflict)) return;
        reportedConflict = loser.address();
        context.publish(new MembershipEvent.NameConflict(context.self.member, loser, false, from.address()));
    }

    private void yieldName(Member winner, ReturnAddress from) {
        Member self = context.self.member;
        CoverageProbe.NAME_YIELDED.hit();
        conflicting = winner;
        conflictingSeenNanos = context.nowNanos;
        context.publish(new MembershipEvent.NameConflict(winner, context.self.member, true, from.address()));
        hasChallenged = false;
        // So that the winner reports the conflict too. No process yields to this age.
        context.send(winner.address(), new Message.NameConflict(self, 0));
        List<KnownPeer> peers = new ArrayList<>(KnownPeer.of(winner));
        for (Member member : context.liveMembersExcept(self.name()))
            if (peers.size() < MAX_KNOWN_PEERS) peers.addAll(KnownPeer.of(member));
        memberUpdates.dropAll("name conflict with " + winner.address());
        // Members that still list this process admit it at once, and the winner then challenges it again.
        seeds.addKnownPeers(peers, context.settings.seedRetryNanos());
    }
}
