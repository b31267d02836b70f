package dev.grapevine.swim;

import dev.grapevine.core.Limit;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.Broadcast;
import dev.grapevine.protocol.MemberHashes;
import dev.grapevine.protocol.SpanningTree;
import dev.grapevine.protocol.Subtree;
import dev.grapevine.swim.Message.Announce;
import dev.grapevine.swim.Message.Announce.Kind;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Announces members in a {@link Broadcast}. If a packet is lost, the digests in probes trigger anti-entropy.
 */
final class MemberAnnouncer {
    /** An announcement that was sent over TCP and not acked yet. */
    private record Pending(Announcement announcement, Member child, Subtree subtree) {}

    private static final int TCP_FANOUT = 2; // limits the large messages that one node sends
    private static final int PACKET_BYTES = 1_000; // with the headers, this fits a packet of 1,200 bytes
    private static final int FIRST_SEQUENCE = 1 << 14; // above those of probes
    private static final int SEQUENCES = 3 << 14;
    private static final int MAX_PENDING = 64;
    // Older announcements are replays. A choice: far more than a tree takes, in gossip intervals.
    private static final int MAX_AGE_ROUNDS = 10;

    private final MembershipContext context;
    private final MemberUpdates memberUpdates;
    private final AntiEntropy antiEntropy;
    private final LinkedHashMap<Integer, Pending> pending = new LinkedHashMap<>();
    private int sequence;
    private @Nullable Member lastJoiner; // that got the table from this node over TCP

    MemberAnnouncer(MembershipContext context, MemberUpdates memberUpdates, AntiEntropy antiEntropy) {
        this.context = context;
        this.memberUpdates = memberUpdates;
        this.antiEntropy = antiEntropy;
    }

    /** Announces members to all others. */
    void announce(Kind kind, List<Member> members) {
        Member self = context.self.member;

        int children = fanout(kind) == TCP_FANOUT && context.limits.isReached(Limit.LARGE_JOIN_BATCH, members.size())
                ? 1
                : fanout(kind);
        forward(new Announcement(kind, members, false), self, Subtree.WHOLE, children);
        if (kind != Kind.RETURNED) return;
        forward(new Announcement(kind, members, true), self, Subtree.WHOLE, children);
        for (Member member : members) context.queue.discard(member);
    }

    void onAnnounce(Announce announce, ReturnAddress from) {
        if (from.isStream() && announce.sequence() != 0) context.send(from, new Message.Ack(announce.sequence(), 0));
        Kind kind = announce.kind();
        List<Member> members = announce.members();
        if (kind == Kind.JOINED)
            for (Member member : members) if (memberUpdates.self.checkAdmitted(member)) antiEntropy.onJoined(from);
        if (memberUpdates.self.conflicting() != null) return;
        for (Member member : announce.others()) if (member.isLive()) memberUpdates.applyAliveQuietly(member, 1, from);
        long since = context.nowNanos - MAX_AGE_ROUNDS * context.settings.gossipIntervalNanos();
        boolean fresh = false;
        for (Member member : members) {
            fresh |= member.isLive() && memberUpdates.applyAliveQuietly(member, 1, from);
            int row = context.table.row(member.name());
            if (kind == Kind.RETURNED) context.queue.discard(member);
            else
                fresh |= row >= 0
                        && row != context.self.row
                        && context.table.provenance(row).atNanos() >= since;
        }
        // A replay, or another node has already announced the same returns.
        if (!fresh) return;
        if (members.size() > 1) antiEntropy.startCatchUp();
        // Each side of a healed partition knows its own members best, so it has its own tree.
        boolean toReturned = kind == Kind.RETURNED && new Announcement(kind, members, true).isFor(context.self.member);
        if (announce.from() == announce.to()) return;
        // The range need not begin at this node, which may have taken over the address of the member that was meant.
        long length = announce.to() - announce.from() + 1;
        Subtree subtree = new Subtree(announce.zones(), length == 0 ? Subtree.WHOLE.length() : length);
        forward(
                new Announcement(kind, members, toReturned),
                context.self.member,
                announce.from() - 1,
                subtree,
                fanout(kind));
    }

    private int fanout(Kind kind) {
        // Between busy nodes each hop takes long, so that a deep tree would cost more than the copies that it saves.
        if (kind == Kind.JOINED && context.health.wasPausedRecently()) return SpanningTree.FANOUT;
        return kind == Kind.JOINED_SINGLY || kind == Kind.JOINED && !context.hasLargeTable()
                ? SpanningTree.FANOUT
                : TCP_FANOUT;
    }

    /**
     * Sends a joiner the whole table: on its stream if it opened one, over UDP if the table is small, otherwise on a
     * new stream.
     */
    void sendTable(Member joiner, ReturnAddress to) {
        List<Member> others = context.liveMembersExcept(joiner.name());
        boolean useTcp = !to.isStream() && context.limits.isExceeded(Limit.UDP_TABLE_MEMBERS, others.size());
        int start = useTcp ? others.size() : 0;
        int bytes = 0;
        for (int i = start; i < others.size() && !to.isStream(); i++) {
            bytes += MessageCodec.sizeBytes(others.get(i));
            if (bytes <= PACKET_BYTES) continue;
            sendRows(joiner, others.subList(start, i), to);
            start = i;
            bytes = MessageCodec.sizeBytes(others.get(i));
        }
        sendRows(joiner, others.subList(start, others.size()), to);
        if (useTcp) sendTo(new Announcement(Kind.JOINED, List.of(joiner), false), joiner, Subtree.EMPTY);
    }

    private void sendRows(Member joiner, List<Member> others, ReturnAddress to) {
        context.send(to, new Announce(0, 0, 0, Kind.JOINED, List.of(joiner), others));
    }

    /** Forwards the announcement to the subtree of {@code top}, which is this node or a child that is unreachable. */
    private void forward(Announcement announcement, Member top, Subtree subtree, int fanout) {
        forward(announcement, top, MemberHashes.hash(top.name()), subtree, fanout);
    }

    private void forward(Announcement announcement, Member top, long start, Subtree subtree, int fanout) {
        List<Member> arc = context.livePeersInArc(start, subtree.length()).stream()
                .filter(announcement::isFor)
                .toList();
        // A seed makes most announcements, so its gateways take turns.
        for (Broadcast.Branch branch : new Broadcast(fanout, context.nowNanos).branches(top, start, subtree, arc)) {
            Member child = branch.child();
            Subtree below = branch.isLeaf() ? Subtree.EMPTY : branch.subtree();
            // Each of a joiner's seeds announces it, and their trees often reach it through the same member.
            if (child.equals(lastJoiner) && announcement.members.equals(List.of(child)))
                forward(announcement, child, below, 1);
            else sendTo(announcement, child, below);
        }
    }

    /** Sends the announcement to a child, which then covers {@code subtree}. */
    private void sendTo(Announcement announcement, Member child, Subtree subtree) {
        boolean needsTable = announcement.kind == Kind.JOINED && announcement.includes(child);
        // One message, because a joiner needs the whole table before it can forward the announcement.
        List<Member> others = needsTable ? announcement.others() : List.of();
        boolean byStream = packetBytes(announcement.members) + packetBytes(others) > PACKET_BYTES;
        if (byStream) sequence = (sequence + 1) % SEQUENCES;
        int messageSequence = byStream ? FIRST_SEQUENCE + sequence : 0;
        long from = subtree.length() == 0 ? 0 : MemberHashes.hash(child.name()) + 1;
        long to = subtree.length() == 0 ? 0 : MemberHashes.hash(child.name()) + subtree.length();
        Announce message = new Announce(
                messageSequence, from, to, announcement.kind, announcement.members, others, subtree.zones());
        if (!byStream) {
            context.send(child.address(), message);
            return;
        }
        if (needsTable) lastJoiner = child;
        if (pending.size() >= MAX_PENDING) pending.pollFirstEntry();
        pending.put(messageSequence, new Pending(announcement, child, subtree));
        context.effects.add(new Membership.Effect.SendByStream(
                child.address(), messageSequence, message, 2 * context.settings.maxProbeTimeoutNanos()));
    }

    /** Returns the size of these members, counting no further once they exceed a packet. */
    private static int packetBytes(List<Member> members) {
        int bytes = 0;
        for (int i = 0; i < members.size() && bytes <= PACKET_BYTES; i++)
            bytes += MessageCodec.sizeBytes(members.get(i));
        return bytes;
    }

    /** Handles the receiver's ack. */
    void onAck(int sequence) {
        if (sequence >= FIRST_SEQUENCE) pending.remove(sequence);
    }

    /** Hands the range of a failed stream to another of its members. */
    void onStreamFailed(int sequence) {
        Pending lost = pending.remove(sequence);
        if (lost == null) return;
        if (lost.child().equals(lastJoiner)) lastJoiner = null;
        forward(lost.announcement(), lost.child(), lost.subtree(), 1);
    }

    /** The announced members and their audience. */
    private final class Announcement {
        final Kind kind;
        final List<Member> members;
        private final boolean toReturned; // otherwise to all other members; joins go to everyone
        private final Set<String> names = new HashSet<>(); // filled when it is needed, and never iterated
        private List<Member> others = List.of();

        Announcement(Kind kind, List<Member> members, boolean toReturned) {
            this.kind = kind;
            this.members = members;
            this.toReturned = toReturned;
        }

        boolean isFor(Member peer) {
            return kind != Kind.RETURNED || includes(peer) == toReturned;
        }

        private boolean includes(Member peer) {
            if (names.isEmpty()) for (Member member : members) names.add(member.name());
            return names.contains(peer.name());
        }

        /** Returns the live members without the announced ones. */
        List<Member> others() {
            if (others.isEmpty()) {
                others = new ArrayList<>();
                for (int i = 0; i < context.table.size(); i++)
                    if (context.table.member(i).isLive() && !includes(context.table.member(i)))
                        others.add(context.table.member(i));
            }
            return others;
        }
    }
}
