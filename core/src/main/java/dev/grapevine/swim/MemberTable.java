package dev.grapevine.swim;

import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.wire.Hash;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The member table: rows in the order of joining, and an open-addressing index by name. It also keeps the digest and
 * counts that every packet needs.
 *
 * <p>Each of N nodes holds N rows, so a row is only some forty bytes in a few arrays. An {@link Entry} object exists
 * only for members that need more.
 */
final class MemberTable {
    private static final int LARGE = 1_024; // rows

    private Member[] members = new Member[16];
    private Learned[] learned = new Learned[16]; // at insertion; later changes are in the entry
    private @Nullable Entry[] entries = new @Nullable Entry[16];
    private long[] hashes = new long[16]; // of the member names
    private int[] versions = new int[16]; // hashes of the member versions, 0 for members that left
    private int size;
    private int[] index = new int[32]; // row + 1 by hash slot; 0 is empty
    private int live;
    private int failed;
    private int digest;

    int size() {
        return size;
    }

    Member member(int row) {
        return members[row];
    }

    /** When and how this node learned the present state of that member. */
    Learned learned(int row) {
        Entry entry = entries[row];
        return entry == null ? learned[row] : entry.learned;
    }

    /** Past evidence about that member, oldest first; null if it only ever joined. */
    @Nullable
    ArrayDeque<Evidence> history(int row) {
        Entry entry = entries[row];
        return entry == null ? null : entry.history;
    }

    /** The entry of that row, created on first use. */
    Entry entry(int row) {
        Entry entry = entries[row];
        if (entry == null) entries[row] = entry = new Entry(members[row], learned[row], row);
        return entry;
    }

    /** {@link Member#hash} of the member's name. */
    long hash(int row) {
        return hashes[row];
    }

    /** {@link Member#versionHash}; 0 if the member has left, since nodes need not agree on those. */
    int versionHash(int row) {
        return versions[row];
    }

    /** Number of members that are alive or suspect. */
    int live() {
        return live;
    }

    int failed() {
        return failed;
    }

    /** XOR of the version hashes of all members that have not left. Equal tables have equal digests. */
    int digest() {
        return digest;
    }

    /** The row of that member, -1 if the name is unknown. */
    int row(String name) {
        long hash = Member.hash(name);
        int mask = index.length - 1;
        for (int i = slot(hash); ; i = i + 1 & mask) {
            int row = index[i] - 1;
            if (row < 0 || hashes[row] == hash && members[row].name().equals(name)) return row;
        }
    }

    @Nullable
    Member member(String name) {
        int row = row(name);
        return row < 0 ? null : members[row];
    }

    @Nullable
    Entry entry(String name) {
        int row = row(name);
        return row < 0 ? null : entry(row);
    }

    /** The entries of all members with this status. */
    List<Entry> entries(Status status) {
        List<Entry> found = new ArrayList<>();
        for (int row = 0; row < size; row++) if (members[row].status() == status) found.add(entry(row));
        return found;
    }

    /** Adds a member with a new name and returns its row. */
    int add(Member member, Learned how) {
        if (size == members.length) {
            // Large tables grow by a quarter only: unused space also counts N times in a cluster of N nodes.
            int room = size < LARGE ? size * 2 : size + size / 4;
            members = Arrays.copyOf(members, room);
            learned = Arrays.copyOf(learned, room);
            entries = Arrays.copyOf(entries, room);
            hashes = Arrays.copyOf(hashes, room);
            versions = Arrays.copyOf(versions, room);
        }
        if (size * 4 >= index.length * (size < LARGE ? 2 : 3)) grow();
        int row = size;
        members[row] = member;
        learned[row] = how;
        hashes[row] = Member.hash(member.name());
        link(size++);
        count(row, 1);
        return row;
    }

    /** Replaces a member; the name must stay the same. */
    void update(Entry entry, Member member) {
        count(entry.row, -1);
        members[entry.row] = member;
        entry.member = member;
        count(entry.row, 1);
    }

    /** Removes a member. The last row moves into its place. */
    void remove(Entry entry) {
        int row = entry.row;
        count(row, -1);
        unlink(row);
        entry.row = -1;
        int last = --size;
        if (row != last) {
            index[slotOf(last)] = row + 1;
            members[row] = members[last];
            learned[row] = learned[last];
            hashes[row] = hashes[last];
            versions[row] = versions[last];
            Entry moved = entries[last];
            entries[row] = moved;
            if (moved != null) moved.row = row;
        }
        entries[last] = null;
    }

    /** All rows whose name hash lies on the ring between {@code from} and {@code to}, members that left included. */
    int[] between(long from, long to) {
        int mask = index.length - 1;
        int first = slot(from);
        int slots = slot(to - from) + 2; // both ends may lie within one slot
        int[] rows = new int[8];
        int found = 0;
        // Linear probing may have moved members past the end, but not past the next gap.
        for (int i = 0; i <= mask; i++) {
            int row = index[first + i & mask] - 1;
            if (row < 0) {
                if (i >= slots) break;
            } else if (Long.compareUnsigned(hashes[row] - from, to - from) <= 0) {
                if (found == rows.length) rows = Arrays.copyOf(rows, found * 2);
                rows[found++] = row;
            }
        }
        return Arrays.copyOf(rows, found);
    }

    /** The next live member after {@code of} on a ring that is the same for every node; -1 if there is none. */
    int successor(int of, long ring) {
        long from = Hash.mix(hashes[of] ^ ring);
        int successor = -1;
        long nearest = -1; // unsigned
        for (int row = 0; row < size; row++) {
            long distance = Hash.mix(hashes[row] ^ ring) - from;
            if (Long.compareUnsigned(distance, nearest) >= 0 || row == of || !members[row].isLive()) continue;
            successor = row;
            nearest = distance;
        }
        return successor;
    }

    /**
     * Draws up to {@code wanted} distinct live members, uniformly, without {@code not} and {@code alsoNot}. The number
     * of draws is bounded, so a table of mostly dead members may give fewer.
     */
    List<Member> sample(int wanted, Entry not, @Nullable Entry alsoNot, RandomGenerator random) {
        int but = alsoNot == null ? -1 : alsoNot.row;
        int candidates = live - (not.member.isLive() ? 1 : 0) - (alsoNot != null && alsoNot.member.isLive() ? 1 : 0);
        wanted = Math.min(wanted, candidates);
        List<Member> drawn = new ArrayList<>();
        if (wanted <= 0) return drawn;
        int offset = random.nextInt(size);
        if (wanted * 3 >= candidates || live * 4 < size) return reservoir(wanted, not.row, but, random);
        for (int draws = 0; drawn.size() < wanted && draws < 64 * wanted; draws++) {
            int row = draws == 0 ? offset : random.nextInt(size);
            Member member = members[row];
            if (row != not.row && row != but && member.isLive() && !drawn.contains(member)) drawn.add(member);
        }
        return drawn;
    }

    private List<Member> reservoir(int wanted, int not, int alsoNot, RandomGenerator random) {
        List<Member> drawn = new ArrayList<>(wanted);
        for (int row = 0, seen = 0; row < size; row++) {
            if (row == not || row == alsoNot || !members[row].isLive()) continue;
            if (seen++ < wanted) drawn.add(members[row]);
            else {
                int place = random.nextInt(seen);
                if (place < wanted) drawn.set(place, members[row]);
            }
        }
        return drawn;
    }

    private void count(int row, int by) {
        Member member = members[row];
        if (member.isLive()) live += by;
        if (member.status() == Status.FAILED) failed += by;
        if (by > 0) versions[row] = member.status() == Status.LEFT ? 0 : member.versionHash(hashes[row]);
        digest ^= versions[row];
    }

    // Uses the high bits of the hash, as buckets do, so that the members of a bucket are adjacent.
    private int slot(long hash) {
        return (int) (hash >>> Long.numberOfLeadingZeros(index.length) + 1);
    }

    private void link(int row) {
        int mask = index.length - 1;
        int i = slot(hashes[row]);
        while (index[i] != 0) i = i + 1 & mask;
        index[i] = row + 1;
    }

    private int slotOf(int row) {
        int mask = index.length - 1;
        int i = slot(hashes[row]);
        while (index[i] != row + 1) i = i + 1 & mask;
        return i;
    }

    // Backward-shift deletion keeps probe chains whole without tombstones (Knuth, TAOCP 6.4, algorithm R).
    private void unlink(int row) {
        int mask = index.length - 1;
        int hole = slotOf(row);
        for (int i = hole + 1 & mask; index[i] != 0; i = i + 1 & mask) {
            int home = slot(hashes[index[i] - 1]);
            if ((i - home & mask) < (i - hole & mask)) continue;
            index[hole] = index[i];
            hole = i;
        }
        index[hole] = 0;
    }

    private void grow() {
        index = new int[index.length * 2];
        for (int i = 0; i < size; i++) link(i);
    }
}
