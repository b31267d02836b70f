package dev.grapevine.swim;

import dev.grapevine.membership.Member;
import dev.grapevine.protocol.MemberHashes;
import dev.grapevine.swim.Message.Announce;
import dev.grapevine.swim.Message.Announce.Kind;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;

/**
 * Broadcasts member announcements over a stateless tree.
 *
 * <p>Each branch covers a range of the ring of name hashes. The receiver sorts the live members in its range, splits
 * them into parts, and forwards each part to its first member. So every member receives the announcement once, within
 * O(log N) hops. Ranges only shrink, so there are no cycles. If a packet is lost, the digests in probes trigger
 * anti-entropy.
 */
final class MemberAnnouncer {
    /** The hashes on the ring between {@code from} and {@code to}. */
    private record Range(long from, long to) {}

    /** An announcement that was sent over TCP and not acked yet. */
    private record Pending(Announcement announcement, Range range, long child) {}

    private static final Range EMPTY_RANGE = new Range(0, 0);
    private static final int FANOUT = 8;
    private static final int TCP_FANOUT = 2; // limits the large messages that one node sends
    private static final int LARGE_BATCH =
            32; // from this batch size on, the root has one child, so that it sends only one table
    /** The largest cluster whose table fits in a few packets. */
    static final int SMALL_CLUSTER = 144;

    private static final int PACKET_BYTES = 1_000; // with the headers, this fits a packet of 1,200 bytes
    private static final int FIRST_SEQUENCE = 1 << 14; // above those of probes
    private static final int SEQUENCES = 3 << 14;
    private static final int MAX_PENDING = 64;
    private static final int MAX_AGE_ROUNDS = 10; // gossip rounds; older announcements are not forwarded

    private final MembershipContext context;
    private final MemberList memberList;
    private final AntiEntropy antiEntropy;
    private final LinkedHashMap<Integer, Pending> pending = new LinkedHashMap<>();
    private int sequence;

    MemberAnnouncer(MembershipContext context, MemberList memberList, AntiEntropy antiEntropy) {
        this.context = context;
        this.memberList = memberList;
        this.antiEntropy = antiEntropy;
    }

    /** Announces members to all others. */
    void announce(Kind kind, List<Member> members) {
        long selfHash = context.table.hash(context.self.row);
        Range wholeRing = new Range(selfHash + 1, selfHash - 1);
        int children = fanout(kind) < FANOUT && members.size() >= LARGE_BATCH ? 1 : fanout(kind);
        forward(new Announcement(kind, members, false), wholeRing, children, selfHash);
        if (kind != Kind.RETURNED) return;
        forward(new Announcement(kind, members, true), wholeRing, children, selfHash);
        for (Member member : members) context.queue.discard(member);
        antiEntropy.startCatchUp();
    }

    void onAnnounce(Announce announce, Route from) {
        if (from.isStream() && announce.sequence() != 0) context.send(from, new Message.Ack(announce.sequence(), 0));
        Kind kind = announce.kind();
        List<Member> members = announce.members();
        if (kind == Kind.JOINED)
            for (Member member : members) if (memberList.self.checkAdmitted(member)) antiEntropy.onJoined(from);
        if (memberList.self.conflicting() != null) return;
        for (Member member : announce.others()) if (member.isLive()) memberList.applyAliveQuietly(member, 1, from);
        long since = context.nowNanos - MAX_AGE_ROUNDS * context.settings.gossipIntervalNanos();
        boolean fresh = false;
        for (Member member : members) {
            fresh |= member.isLive() && memberList.applyAliveQuietly(member, 1, from);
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
        boolean toReturned = kind == Kind.RETURNED && new Announcement(kind, members, true).isFor(context.self.row);
        Range range = new Range(announce.from(), announce.to());
        forward(new Announcement(kind, members, toReturned), range, fanout(kind), context.table.hash(context.self.row));
    }

    private int fanout(Kind kind) {
        return kind == Kind.JOINED_SINGLY || kind == Kind.JOINED && context.table.live() <= SMALL_CLUSTER
                ? FANOUT
                : TCP_FANOUT;
    }

    /**
     * Sends a joiner the whole table: on its stream if it opened one, over UDP if the table is small, otherwise on a
     * new stream.
     */
    void sendTable(Member joiner, Route to) {
        List<Member> others = context.liveMembersExcept(joiner.name());
        boolean useTcp = !to.isStream() && others.size() > SMALL_CLUSTER;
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
        int row = context.table.row(joiner.name());
        if (useTcp) sendTo(new Announcement(Kind.JOINED, List.of(joiner), false), row, EMPTY_RANGE);
    }

    private void sendRows(Member joiner, List<Member> others, Route to) {
        context.send(to, new Announce(0, 0, 0, Kind.JOINED, List.of(joiner), others));
    }

    /**
     * Forwards the announcement to {@code children} members of the range, each of which covers a part of it. Skips the
     * member with the hash {@code excluded}, which already has it or is unreachable.
     */
    private void forward(Announcement announcement, Range range, int children, long excluded) {
        MemberTable table = context.table;
        List<Integer> targets = new ArrayList<>();
        for (int row : table.rowsInRange(range.from(), range.to()))
            if (row != context.self.row
                    && table.hash(row) != excluded
                    && table.member(row).isLive()
                    && announcement.isFor(row)) targets.add(row);
        targets.sort((a, b) -> Long.compareUnsigned(table.hash(a) - range.from(), table.hash(b) - range.from()));
        int count = targets.size();
        int parts = Math.min(children, count);
        for (int i = 0; i < parts; i++) {
            int start = (int) ((long) count * i / parts);
            int end = (int) ((long) count * (i + 1) / parts);
            int child = targets.get(start);
            long hash = table.hash(child);
            long to = end == count ? range.to() : table.hash(targets.get(end)) - 1;
            sendTo(announcement, child, end - start == 1 ? EMPTY_RANGE : new Range(hash + 1, to));
        }
    }

    /** Sends the announcement to the member in {@code row}, which then covers {@code subtree}. */
    private void sendTo(Announcement announcement, int row, Range subtree) {
        Member child = context.table.member(row);
        boolean needsTable = announcement.kind == Kind.JOINED && announcement.includes(row);
        // One message, because a joiner needs the whole table before it can forward the announcement.
        List<Member> others = needsTable ? announcement.others() : List.of();
        boolean byStream = packetBytes(announcement.members) + packetBytes(others) > PACKET_BYTES;
        if (byStream) sequence = (sequence + 1) % SEQUENCES;
        int messageSequence = byStream ? FIRST_SEQUENCE + sequence : 0;
        Announce message = new Announce(
                messageSequence, subtree.from(), subtree.to(), announcement.kind, announcement.members, others);
        if (!byStream) {
            context.send(child.address(), message);
            return;
        }
        if (pending.size() >= MAX_PENDING) pending.pollFirstEntry();
        pending.put(messageSequence, new Pending(announcement, subtree, context.table.hash(row)));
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
        if (lost != null) forward(lost.announcement(), lost.range(), 1, lost.child());
    }

    /** The announced members and their audience. */
    private final class Announcement {
        final Kind kind;
        final List<Member> members;
        private final boolean toReturned; // otherwise to all other members; joins go to everyone
        private long[] nameHashes = {}; // sorted hashes, computed lazily
        private List<Member> others = List.of();

        Announcement(Kind kind, List<Member> members, boolean toReturned) {
            this.kind = kind;
            this.members = members;
            this.toReturned = toReturned;
        }

        boolean isFor(int row) {
            return kind != Kind.RETURNED || includes(row) == toReturned;
        }

        private boolean includes(int row) {
            if (nameHashes.length == 0)
                nameHashes = members.stream()
                        .mapToLong(member -> MemberHashes.hash(member.name()))
                        .sorted()
                        .toArray();
            return Arrays.binarySearch(nameHashes, context.table.hash(row)) >= 0;
        }

        /** Returns the live members without the announced ones. */
        List<Member> others() {
            if (others.isEmpty()) {
                others = new ArrayList<>();
                for (int i = 0; i < context.table.size(); i++)
                    if (context.table.member(i).isLive() && !includes(i)) others.add(context.table.member(i));
            }
            return others;
        }
    }
}
