package dev.grapevine.swim;

import dev.grapevine.membership.Member;
import dev.grapevine.swim.Message.Announce;
import dev.grapevine.swim.Message.Announce.Kind;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;

/**
 * Broadcasts news about members through a tree that needs no upkeep.
 *
 * <p>Each branch is a range on the ring of name hashes. The receiver sorts the live members in its range, cuts them
 * into parts, and sends each part to its first member. So every member receives the news once, in a number of steps
 * that grows with the logarithm of the cluster size. Ranges only shrink, so no news goes round in circles. If a packet
 * is lost, the digests in probes reveal the gap.
 */
final class Announcements {
    /** The hashes on the ring between {@code from} and {@code to}. */
    private record Range(long from, long to) {}

    /** News sent by stream and not acknowledged yet. */
    private record Pending(News news, Range range, long child) {}

    private static final Range NOBODY = new Range(0, 0);
    private static final int CHILDREN = 8;
    private static final int CHILDREN_BY_STREAM = 2; // so that nobody sends many large messages
    private static final int LARGE = 32; // from this many members on the root has one child, to save it the tables
    /** Members of a small cluster. Its table fits a few packets. */
    static final int SMALL = 144;

    private static final int PACKET_BYTES = 1_200; // larger messages go by stream
    private static final int FIRST_SEQUENCE = 1 << 14; // above those of probes
    private static final int SEQUENCES = 3 << 14;
    private static final int MAX_PENDING = 64;
    private static final int YOUNG_ROUNDS = 10; // gossip rounds; older news is not passed on

    private final Turn turn;
    private final View view;
    private final Sync sync;
    private final LinkedHashMap<Integer, Pending> pending = new LinkedHashMap<>();
    private int sequence;

    Announcements(Turn turn, View view, Sync sync) {
        this.turn = turn;
        this.view = view;
        this.sync = sync;
    }

    /** Announces members to all others. */
    void begin(Kind kind, List<Member> members) {
        long here = turn.table.hash(turn.self.row);
        Range all = new Range(here + 1, here - 1);
        int children = children(kind) < CHILDREN && members.size() >= LARGE ? 1 : children(kind);
        pass(new News(kind, members, false), all, children, here);
        if (kind != Kind.RETURNED) return;
        pass(new News(kind, members, true), all, children, here);
        for (Member member : members) turn.queue.settled(member);
        sync.checkSoon();
    }

    void onAnnounce(Announce announce, Route from) {
        if (from.isStream() && announce.sequence() != 0) turn.send(from, new Message.Ack(announce.sequence(), 0));
        Kind kind = announce.kind();
        List<Member> members = announce.members();
        if (kind == Kind.JOINED) for (Member member : members) if (view.self.isLetIn(member)) sync.joined(from);
        if (view.self.holder() != null) return;
        for (Member member : announce.others()) if (member.isLive()) view.learnQuietly(member, 1, from);
        long since = turn.nowNanos - YOUNG_ROUNDS * turn.settings.gossipIntervalNanos();
        boolean fresh = false;
        for (Member member : members) {
            fresh |= member.isLive() && view.learnQuietly(member, 1, from);
            int row = turn.table.row(member.name());
            if (kind == Kind.RETURNED) turn.queue.settled(member);
            else
                fresh |= row >= 0
                        && row != turn.self.row
                        && turn.table.learned(row).atNanos() >= since;
        }
        // Somebody kept this packet and sent it again, or another node has noticed the same returns.
        if (!fresh) return;
        if (members.size() > 1) sync.checkSoon();
        // Each side of a healed partition knows its own members best, so it has its own tree.
        boolean toThem = kind == Kind.RETURNED && new News(kind, members, true).isFor(turn.self.row);
        Range range = new Range(announce.from(), announce.to());
        pass(new News(kind, members, toThem), range, children(kind), turn.table.hash(turn.self.row));
    }

    private int children(Kind kind) {
        return kind == Kind.JOINED_SINGLY || kind == Kind.JOINED && turn.table.live() <= SMALL
                ? CHILDREN
                : CHILDREN_BY_STREAM;
    }

    /** Sends a newcomer the whole table: on its stream if it has opened one, else in a few packets if the table is small. */
    void sendTable(Member joiner, Route to) {
        List<Member> others = turn.live(joiner.name());
        boolean later = !to.isStream() && others.size() > SMALL;
        int start = later ? others.size() : 0;
        int bytes = 0;
        for (int i = start; i < others.size() && !to.isStream(); i++) {
            bytes += MessageFields.sizeBytes(others.get(i));
            if (bytes <= PACKET_BYTES) continue;
            sendRows(joiner, others.subList(start, i), to);
            start = i;
            bytes = MessageFields.sizeBytes(others.get(i));
        }
        sendRows(joiner, others.subList(start, others.size()), to);
        int row = turn.table.row(joiner.name());
        if (later) give(new News(Kind.JOINED, List.of(joiner), false), row, NOBODY);
    }

    private void sendRows(Member joiner, List<Member> others, Route to) {
        turn.send(to, new Announce(0, 0, 0, Kind.JOINED, List.of(joiner), others));
    }

    /**
     * Sends the news to {@code children} members of the range. Each of them covers its share of the range. Skips the
     * member with the hash {@code but}, which has the news or could not be reached.
     */
    private void pass(News news, Range range, int children, long but) {
        MemberTable table = turn.table;
        List<Integer> targets = new ArrayList<>();
        for (int row : table.between(range.from(), range.to()))
            if (row != turn.self.row
                    && table.hash(row) != but
                    && table.member(row).isLive()
                    && news.isFor(row)) targets.add(row);
        targets.sort((a, b) -> Long.compareUnsigned(table.hash(a) - range.from(), table.hash(b) - range.from()));
        int count = targets.size();
        int parts = Math.min(children, count);
        for (int i = 0; i < parts; i++) {
            int start = (int) ((long) count * i / parts);
            int end = (int) ((long) count * (i + 1) / parts);
            int child = targets.get(start);
            long hash = table.hash(child);
            long to = end == count ? range.to() : table.hash(targets.get(end)) - 1;
            give(news, child, end - start == 1 ? NOBODY : new Range(hash + 1, to));
        }
    }

    /** Sends the news to the member in that row, which then covers {@code behind}. */
    private void give(News news, int row, Range behind) {
        Member child = turn.table.member(row);
        boolean needsTable = news.kind == Kind.JOINED && news.isAbout(row);
        // One message, because a newcomer that passes the news on needs the whole table for it.
        List<Member> others = needsTable ? news.others() : List.of();
        int bytes = 0;
        for (Member member : news.members) bytes += MessageFields.sizeBytes(member);
        for (Member member : others) bytes += MessageFields.sizeBytes(member);
        boolean byStream = bytes > PACKET_BYTES;
        if (byStream) sequence = (sequence + 1) % SEQUENCES;
        int number = byStream ? FIRST_SEQUENCE + sequence : 0;
        Announce message = new Announce(number, behind.from(), behind.to(), news.kind, news.members, others);
        if (!byStream) {
            turn.send(child.address(), message);
            return;
        }
        if (pending.size() >= MAX_PENDING) pending.pollFirstEntry();
        pending.put(number, new Pending(news, behind, turn.table.hash(row)));
        turn.effects.add(new Membership.Effect.SendByStream(
                child.address(), number, message, 2 * turn.settings.maxProbeTimeoutNanos()));
    }

    /** The receiver has the news. */
    void acked(int sequence) {
        if (sequence >= FIRST_SEQUENCE) pending.remove(sequence);
    }

    /** The stream failed: another member of the range takes over. */
    void streamFailed(int sequence) {
        Pending lost = pending.remove(sequence);
        if (lost != null) pass(lost.news(), lost.range(), 1, lost.child());
    }

    /** The announced members, and who receives the news. */
    private final class News {
        final Kind kind;
        final List<Member> members;
        private final boolean toThem; // or else to all others; newcomers are announced to everybody
        private long[] names = {}; // sorted hashes, made on demand
        private List<Member> others = List.of();

        News(Kind kind, List<Member> members, boolean toThem) {
            this.kind = kind;
            this.members = members;
            this.toThem = toThem;
        }

        boolean isFor(int row) {
            return kind != Kind.RETURNED || isAbout(row) == toThem;
        }

        private boolean isAbout(int row) {
            if (names.length == 0)
                names = members.stream()
                        .mapToLong(member -> Member.hash(member.name()))
                        .sorted()
                        .toArray();
            return Arrays.binarySearch(names, turn.table.hash(row)) >= 0;
        }

        /** The live members without the announced ones. */
        List<Member> others() {
            if (others.isEmpty()) {
                others = new ArrayList<>();
                for (int i = 0; i < turn.table.size(); i++)
                    if (turn.table.member(i).isLive() && !isAbout(i)) others.add(turn.table.member(i));
            }
            return others;
        }
    }
}
