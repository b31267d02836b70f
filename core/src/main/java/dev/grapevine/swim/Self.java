package dev.grapevine.swim;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.Status;
import dev.grapevine.swim.Message.Update;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * This node's own identity: its name, its generation and its address. This class answers claims about them.
 *
 * <p>If two processes have one name, the one that has been in the cluster for longer keeps it. The other stays outside,
 * reports that, and asks to join until the name is free.
 */
final class Self {
    private static final long DECIDED_MILLIS = 60_000; // added by the winner, so that both sides agree on who is older
    static final long IN_COMPANY_MILLIS =
            1L << 38; // so that a node with company always counts as older than one without

    private static final int MAX_REMEMBERED = 16;
    private static final int MUTUAL_PERIODS = 30; // probe periods
    private static final int SILENT_PERIODS = 60; // probe periods until a silent holder of our name is gone

    private final Turn turn;
    private final View view;
    private final Seeds seeds;
    private List<Address> interfaces = List.of(); // if this node listens on all of them
    private boolean isSettled; // it knows which of them others reach
    private @Nullable Address seen; // where a peer last saw our packets come from
    private @Nullable Member holder; // of our name; then this node is outside
    private long holderNanos; // when the holder last sent a message
    private @Nullable Address reported; // the other process of our name, once reported to the application

    Self(Turn turn, View view, Seeds seeds) {
        this.turn = turn;
        this.view = view;
        this.seeds = seeds;
    }

    /** The node that uses our name and so keeps this node out; null if there is none. */
    @Nullable
    Member holder() {
        return holder;
    }

    /** Changes this node's own row and spreads the change. */
    void announce(Member self) {
        Member before = turn.self.member;
        view.replace(turn.self, self);
        turn.spread(new Update.Alive(self, 0));
        if (before.generation() != self.generation() || !before.address().equals(self.address()))
            turn.publish(new MembershipEvent.SelfChanged(self, before));
    }

    /**
     * This node listens on all of these addresses. It will announce the first one that a peer reports to see its
     * packets from. If it no longer has the address that it announced, it takes the most similar one at once.
     */
    void listensOn(List<Address> interfaces) {
        this.interfaces = interfaces;
        Address announced = turn.self.member.address();
        isSettled = seen != null && interfaces.contains(seen);
        if (isSettled && seen != null && !seen.equals(announced)) moveTo(seen);
        else if (!isSettled && !interfaces.isEmpty() && !interfaces.contains(announced))
            moveTo(Collections.min(
                    interfaces,
                    (a, b) -> a.high() == b.high()
                            ? Long.compareUnsigned(a.low() ^ announced.low(), b.low() ^ announced.low())
                            : Long.compareUnsigned(a.high() ^ announced.high(), b.high() ^ announced.high())));
    }

    /** A peer reaches this node at that address. */
    void seenAt(Address address, Route peer) {
        // A peer on this computer reaches all addresses here, also those that no other computer reaches.
        for (Address own : interfaces) if (own.withPort(0).equals(peer.address().withPort(0))) return;
        seen = address;
        if (isSettled || !interfaces.contains(address)) return; // the packet came through a gateway
        isSettled = true;
        if (!address.equals(turn.self.member.address())) moveTo(address);
    }

    private void moveTo(Address address) {
        Member next = turn.self.member.supersede(turn.self.member.incarnation());
        announce(next.withAddress(address, next.incarnation()));
    }

    /** Spreads a newer incarnation of this node. */
    void renew() {
        announce(turn.self.member.supersede(turn.self.member.incarnation()));
    }

    void announceLeave() {
        Member self = turn.self.member;
        long incarnation = Math.min(Member.MAX_INCARNATION, self.incarnation() + 1);
        view.replace(turn.self, self.withStatus(Status.LEFT, incarnation));
        turn.spread(new Update.Left(self.name(), self.generation(), incarnation, self.name(), 0));
        turn.gossip();
    }

    /**
     * The cluster let {@code member} in; returns whether that is this node. It gets a new generation if an earlier
     * process of its name had a higher one than it asked with.
     */
    boolean isLetIn(Member member) {
        Member self = turn.self.member;
        if (member.generation() < self.generation()
                || !member.name().equals(self.name())
                || !member.address().equals(self.address())) return false;
        letIn(member.generation());
        return true;
    }

    private void letIn(long generation) {
        holder = null;
        Member self = turn.self.member;
        if (generation > self.generation() && self.isPlausibleSuccessor(generation, 0))
            announce(self.withGeneration(generation));
    }

    /** A claim about this node; {@code claim} is null if only identity and incarnation were given. */
    void claimed(long generation, long incarnation, Status status, @Nullable Member claim, Route from) {
        Member self = turn.self.member;
        if (self.status() == Status.LEFT) return; // this node is leaving and need not refute
        if (!self.isPlausibleSuccessor(generation, incarnation)) return;
        Member other = claim == null || claim.address().equals(self.address()) ? null : claim; // maybe our own past
        if (generation < self.generation()) {
            if (other != null) turn.send(from, new Message.MemberRecord(self));
        } else if (generation > self.generation()) {
            // A bare name in an accusation proves nothing. After a leave, the name is free for this node.
            if (claim == null && status != Status.LEFT) return;
            outbid(generation); // others believe the claim
            if (other != null && other.isLive()) contest(other, from);
        } else if (claim == null || status != Status.ALIVE) {
            if (incarnation < self.incarnation()) return;
            // If both sides list each other as failed, the network between them was at fault, not their health.
            boolean mutual =
                    !turn.health.isRestrained() && (turn.health.sawPartition() || sawOtherSideFail(from.address()));
            if (!mutual && turn.health.staysOut(incarnation, status)) return;
            if (status == Status.SUSPECT || status == Status.FAILED && !mutual) turn.health.worse(1);
            announce(turn.self.member.supersede(incarnation));
            // Send the refutation to the accuser at once, ahead of gossip.
            turn.send(from, new Update.Alive(turn.self.member, 0));
        } else if (incarnation > self.incarnation() || incarnation == self.incarnation() && !sameClaim(claim, self)) {
            // The claim has our generation but differs from our row: it is from our own past, or from a cloned machine.
            announce(self.supersede(incarnation));
            if (other != null) contest(other, from);
        }
    }

    private static boolean sameClaim(Member claim, Member self) {
        return claim.address().equals(self.address()) && claim.tags().equals(self.tags());
    }

    /** Takes a generation above this one. */
    void outbid(long generation) {
        if (generation >= turn.self.member.generation() && generation < Member.MAX_GENERATION)
            announce(turn.self.member.withGeneration(generation + 1));
    }

    /**
     * Whether this node has seen the other side of a partition fail, now or lately, and others agreed. A node that is ill
     * itself finds nobody who agrees.
     *
     * <p>A short partition ends before all of the other side have failed here, and any member may bring the claim. So
     * besides the {@code sender}, a member counts that this node could not reach itself and that has returned. Hearsay
     * about such members does not count, or sick nodes would excuse each other.
     */
    private boolean sawOtherSideFail(Address sender) {
        long since = turn.epochMillis(turn.nowNanos - MUTUAL_PERIODS * turn.settings.probeIntervalNanos());
        for (int i = 0; i < turn.table.size(); i++) {
            Member member = turn.table.member(i);
            ArrayDeque<Evidence> history = turn.table.history(i);
            if (history == null) continue;
            for (Evidence each : history) {
                if (each.status() != Status.FAILED) continue;
                if (member.status() != Status.FAILED && each.atMillis() < since) continue;
                boolean accused = each.source().equals(turn.selfName());
                if (accused && each.confirmers().isEmpty()) continue;
                if (member.address().equals(sender)) return true;
                if (member.isLive() && (accused || each.confirmers().contains(turn.selfName()))) return true;
            }
        }
        return false;
    }

    // ---- another process with our name ----

    /**
     * Another process claims our name, or a claim of our own past names an old address. Only a real process will
     * answer.
     */
    void contest(Member claim, Route from) {
        turn.send(claim.address(), new Message.NameConflict(turn.self.member, ageMillis()));
        if (from.address().equals(claim.address())) report(claim, from);
    }

    /**
     * Returns to the cluster if the other process has been silent for long, even if no member is left to let this node
     * in.
     */
    void checkHolder() {
        if (holder != null && turn.nowNanos - holderNanos > SILENT_PERIODS * turn.settings.probeIntervalNanos())
            letIn(holder.generation() + 1);
    }

    private long ageMillis() {
        return turn.health.connectedNanos() / 1_000_000 + (turn.table.live() > 1 ? IN_COMPANY_MILLIS : 0);
    }

    /** {@code other} has our name and this age. */
    void onDuplicate(Member other, long ageMillis, Route from) {
        Member self = turn.self.member;
        if (holder != null) holderNanos = turn.nowNanos;
        if (holder != null
                || !other.name().equals(self.name())
                || other.address().equals(self.address())) return;
        long ours = ageMillis();
        // Of two nodes without company, the one that was asked to join stays.
        boolean asks = turn.table.live() == 1 && !other.address().equals(reported);
        if (asks || ageMillis > ours || ageMillis == ours && other.address().compareTo(self.address()) > 0) {
            giveWay(other, from);
            return;
        }
        turn.send(
                other.address(),
                new Message.NameConflict(turn.self.member, Math.max(ours, ageMillis + DECIDED_MILLIS)));
        report(other, from);
    }

    private void report(Member loser, Route from) {
        if (loser.address().equals(reported)) return;
        reported = loser.address();
        turn.publish(new MembershipEvent.NameConflict(turn.self.member, loser, false, from.address()));
    }

    private void giveWay(Member winner, Route from) {
        Member self = turn.self.member;
        holder = winner;
        holderNanos = turn.nowNanos;
        turn.publish(new MembershipEvent.NameConflict(winner, turn.self.member, true, from.address()));
        if (!from.address().equals(winner.address()))
            turn.send(winner.address(), new Message.NameConflict(turn.self.member, ageMillis()));
        List<Address> known = new ArrayList<>(List.of(winner.address()));
        for (Member member : turn.live(self.name())) if (known.size() < MAX_REMEMBERED) known.add(member.address());
        view.forgetAll("this node is outside: " + winner.address() + " has its name");
        seeds.remember(known);
    }
}
