package dev.grapevine.swim;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.swim.Message.Announce.Kind;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Lets new members in, and announces members that are back after a partition.
 *
 * <p>A node that joins alone gets the table at once, and the others learn of it a moment later, together with the next
 * newcomers. Nodes that join at the same time wait a moment for one another and come in as a group. Then {@link
 * Announcements} bring each member the news once, and each newcomer the whole table. So N joins cost every node one
 * table, and the seed pays no more than the others. In a large cluster a single newcomer comes in as a group too.
 *
 * <p>When a partition heals, the members of the other side return at the same moment. As single updates they would fill
 * every queue for many rounds, so they are announced together too.
 */
final class Admission {
    private static final int GROUP = 3; // members; fewer are let in one by one
    private static final int RETURNED_GROUP = 8; // fewer are left to gossip
    private static final int MAX_WAITING = 50_000;

    private final Turn turn;
    private final View view;
    private final Prober prober;
    private final Announcements announcements;
    private final Map<Kind, Map<String, Member>> waiting = new EnumMap<>(Kind.class); // to be announced together
    private long admittedNanos = Long.MIN_VALUE / 2;
    private long groupNanos = Long.MIN_VALUE / 2; // when a group last came in

    Admission(Turn turn, View view, Prober prober, Announcements announcements) {
        this.turn = turn;
        this.view = view;
        this.prober = prober;
        this.announcements = announcements;
    }

    void onJoin(Message.Join join, Route from) {
        Member joiner = join.self();
        view.self.seenAt(join.to(), from);
        int row = turn.table.row(joiner.name());
        if (row < 0 || turn.table.member(row).isPlausibleSuccessor(joiner.generation(), joiner.incarnation())) {
            if (row < 0 || turn.table.member(row).address().equals(joiner.address())) {
                if (row != turn.self.row) admit(joiner, from);
            } else if (row == turn.self.row) {
                view.self.contest(joiner, from);
            } else if (!turn.table.member(row).isLive()) {
                admit(joiner, from);
            } else {
                // A live member keeps its name.
                Entry holder = turn.table.entry(row);
                prober.probe(holder, Prober.Purpose.NAME, answered -> {
                    if (answered)
                        turn.send(
                                from,
                                new Message.NameConflict(
                                        holder.member,
                                        Self.IN_COMPANY_MILLIS + (turn.nowNanos - holder.sinceNanos()) / 1_000_000));
                    else admit(joiner, from);
                });
            }
        }
        sendSeenAddress(joiner, from);
    }

    // A node on several networks does not know which of its addresses others reach. Send it the one we see.
    void sendSeenAddress(Member peer, Route from) {
        if (!from.isStream() && !from.address().equals(peer.address()))
            turn.send(from, new Message.ObservedAddress(from.address()));
    }

    /** Whether {@code claim} can be the known process itself. Only that process raises its own incarnation. */
    private static boolean isSameLife(Member known, Member claim) {
        if (known.generation() != claim.generation()) return false;
        if (!known.address().equals(claim.address())) return claim.incarnation() > known.incarnation();
        int removal = known.status() == Status.LEFT ? 1 : 0; // its remover raised the incarnation by one
        return claim.incarnation() >= known.incarnation() - removal;
    }

    /**
     * Lets a node in. The node proposes a generation from its clock. If an earlier process of that name had a higher
     * one, the node gets the next generation above that.
     */
    private void admit(Member claim, Route from) {
        int row = turn.table.row(claim.name());
        Member known = view.latest(claim);
        boolean above = known.generation() >= claim.generation() && !isSameLife(known, claim);
        if (above && row >= 0 && isOvertaken(claim, row)) return; // a new process will ask again
        boolean again = !above && row >= 0 && known.generation() == claim.generation();
        if (above) letIn(claim.withGeneration(Math.min(Member.MAX_GENERATION, known.generation() + 1)), from);
        else if (again || from.isStream()) {
            // The table may still be on its way.
            long sentNanos = again && known.isLive() ? turn.table.learned(row).atNanos() : Long.MIN_VALUE / 2;
            if (from.isStream() || turn.nowNanos - sentNanos >= turn.settings.seedRetryNanos() / 2) letIn(claim, from);
        } else {
            boolean small = turn.table.live() <= Announcements.SMALL;
            boolean rush = !small || groupNanos == admittedNanos;
            long dueNanos = admittedNanos + turn.settings.gossipIntervalNanos() / (rush ? 4 : 200);
            if (!small || turn.nowNanos < dueNanos || waiting.containsKey(Kind.JOINED))
                collect(Kind.JOINED, claim, dueNanos);
            else {
                admittedNanos = turn.nowNanos;
                letIn(claim, from);
            }
        }
    }

    /** Whether the known process may have sent this join itself, just before it refuted something. */
    private boolean isOvertaken(Member claim, int row) {
        Member known = turn.table.member(row);
        return known.isLive()
                && known.generation() == claim.generation()
                && known.address().equals(claim.address())
                && turn.nowNanos - turn.table.learned(row).atNanos() < 2 * turn.settings.seedRetryNanos();
    }

    /** Keeps a member for an announcement at {@code dueNanos}. */
    private void collect(Kind kind, Member member, long dueNanos) {
        Map<String, Member> together = waiting.computeIfAbsent(kind, none -> new LinkedHashMap<>());
        if (together.isEmpty()) turn.timers.set(new Timer.AnnounceDue(kind), Math.max(turn.nowNanos, dueNanos));
        if (together.size() < MAX_WAITING) together.put(member.name(), member);
    }

    /** A failed member has answered this node. */
    void returned(Member member) {
        collect(Kind.RETURNED, member, turn.nowNanos + turn.settings.gossipIntervalNanos() / 4);
    }

    void due(Kind kind) {
        Map<String, Member> together = waiting.remove(kind);
        if (together == null) return;
        if (kind == Kind.JOINED) {
            admittedNanos = turn.nowNanos;
            if (together.size() < GROUP && turn.table.live() <= Announcements.SMALL) {
                for (Member joiner : together.values()) letIn(joiner, Route.datagram(joiner.address()));
                return;
            }
            groupNanos = turn.nowNanos;
        }
        List<Member> members = new ArrayList<>();
        for (Member each : together.values()) {
            if (kind == Kind.JOINED) {
                Route to = Route.datagram(each.address());
                view.learnQuietly(each, 0, to);
                sendIfNotLive(each, to);
            }
            Member member = turn.table.member(each.name());
            if (member != null && member.isLive()) members.add(member);
        }
        if (members.size() >= (kind == Kind.RETURNED ? RETURNED_GROUP : 1)) announcements.begin(kind, members);
    }

    /** Sends the table to one newcomer at once. The others learn of it a moment later. */
    private void letIn(Member joiner, Route from) {
        view.learnQuietly(joiner, 0, from);
        announcements.sendTable(joiner, from);
        sendIfNotLive(joiner, from);
        collect(Kind.JOINED_SINGLY, joiner, turn.nowNanos + turn.settings.gossipIntervalNanos() / 8);
    }

    // Our record lists the newcomer as failed or left, and is newer than its join. Send the record, so that it refutes.
    private void sendIfNotLive(Member joiner, Route to) {
        Member known = turn.table.member(joiner.name());
        if (known != null && !known.isLive()) turn.send(to, new Message.MemberRecord(known));
    }
}
