package dev.grapevine.swim;

import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.protocol.MemberHashes;
import dev.grapevine.wire.Hash;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The member table: rows in insertion order with an open-addressing index by name. It also maintains the digest and the
 * counts that every packet needs.
 *
 * <p>Each of N nodes holds N rows, so a row takes only about forty bytes in parallel arrays. A {@link MemberState} is
 * allocated only for members that need one.
 */
final class MemberTable {
    private static final int LARGE_TABLE_ROWS = 1_024;

    final AddressIndex addresses = new AddressIndex(this);

    private Member[] members = new Member[16];
    private Provenance[] provenance = new Provenance[16]; // as of insertion; later changes are in the MemberState
    private @Nullable MemberState[] states = new @Nullable MemberState[16];
    private long[] hashes = new long[16]; // of the member names
    private int[] versions = new int[16]; // hashes of the member versions, 0 for members that left
    private int size;
    private int[] index = new int[32]; // row + 1 by hash slot; 0 is empty
    private final Map<String, int[]> liveByZone = new HashMap<>(); // never iterated
    private int zoneChanges;
    private int live;
    private int failed;
    private int suspects;
    private int digest;
    private final int[] bucketDigests = new int[1 << TableDigest.MAX_BITS];

    int size() {
        return size;
    }

    List<Member> members() {
        return Arrays.asList(Arrays.copyOf(members, size));
    }

    Member member(int row) {
        return members[row];
    }

    /** Returns when and how this node learned the current state of that member. */
    Provenance provenance(int row) {
        MemberState state = states[row];
        return state == null ? provenance[row] : state.provenance;
    }

    long insertedNanos(int row) {
        return provenance[row].atNanos();
    }

    /** Returns past evidence about that member, oldest first; null if it only ever joined. */
    @Nullable
    List<Evidence> history(int row) {
        MemberState state = states[row];
        return state == null || state.history == null ? null : state.history.toList();
    }

    /** Returns {@link MemberState#refutedNanos} without allocating a state. */
    long refutedNanos(int row) {
        MemberState state = states[row];
        return state == null ? MemberState.NEVER : state.refutedNanos;
    }

    /** Returns {@link MemberState#probedNanos} without allocating a state. */
    long probedNanos(int row) {
        MemberState state = states[row];
        return state == null ? MemberState.NEVER : state.probedNanos;
    }

    /** Returns the state of that row, allocating it on first use. */
    MemberState state(int row) {
        MemberState state = states[row];
        if (state == null) states[row] = state = new MemberState(members[row], provenance[row], row);
        return state;
    }

    /** Returns the {@link dev.grapevine.protocol.MemberHashes#hash} of the member's name. */
    long hash(int row) {
        return hashes[row];
    }

    /** Returns the {@link dev.grapevine.protocol.MemberHashes#versionHash}; 0 if the member has left, because nodes need not agree on those. */
    int versionHash(int row) {
        return versions[row];
    }

    /** Returns the number of members that are alive or suspect. */
    int live() {
        return live;
    }

    /** Returns the number of zones with live members. Those without a zone form one. */
    int zones() {
        return liveByZone.size();
    }

    int liveIn(String zone) {
        int[] count = liveByZone.get(zone);
        return count == null ? 0 : count[0];
    }

    /** Returns how often a member has moved to another zone. */
    int zoneChanges() {
        return zoneChanges;
    }

    int suspects() {
        return suspects;
    }

    int failed() {
        return failed;
    }

    /** Returns the XOR of the version hashes of all members that have not left. */
    int digest() {
        return digest;
    }

    /** Returns the part of the {@link #digest} for one of the finest buckets of {@link TableDigest}. */
    int digest(int bucket) {
        return bucketDigests[bucket];
    }

    /** Returns the row of that member, -1 if the name is unknown. */
    int row(String name) {
        long hash = MemberHashes.hash(name);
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
    MemberState state(String name) {
        int row = row(name);
        return row < 0 ? null : state(row);
    }

    /** Returns the states of all members with this status. */
    List<MemberState> states(Status status) {
        if (status == Status.SUSPECT && suspects == 0) return List.of();
        List<MemberState> found = new ArrayList<>();
        for (int row = 0; row < size; row++) if (members[row].status() == status) found.add(state(row));
        return found;
    }

    /** Adds a member with a new name and returns its row. */
    int add(Member member, Provenance origin) {
        if (size == members.length) {
            // Large tables grow by only a quarter, because each of N nodes pays for the unused capacity.
            int capacity = size < LARGE_TABLE_ROWS ? size * 2 : size + size / 4;
            members = Arrays.copyOf(members, capacity);
            provenance = Arrays.copyOf(provenance, capacity);
            states = Arrays.copyOf(states, capacity);
            hashes = Arrays.copyOf(hashes, capacity);
            versions = Arrays.copyOf(versions, capacity);
        }
        if (size * 4 >= index.length * (size < LARGE_TABLE_ROWS ? 2 : 3)) grow();
        int row = size;
        members[row] = member;
        provenance[row] = origin;
        hashes[row] = MemberHashes.hash(member.name());
        link(size++);
        addresses.onAdded(row);
        updateTotals(row, 1);
        return row;
    }

    /** Replaces a member; the name must stay the same. */
    void update(MemberState state, Member member) {
        updateTotals(state.row, -1);
        if (!member.zone().equals(state.member.zone())) zoneChanges++;
        boolean hasMoved = !member.address().equals(state.member.address())
                || !Objects.equals(member.alternateAddress(), state.member.alternateAddress());
        if (hasMoved) addresses.onGone(state.member);
        members[state.row] = member;
        if (hasMoved) addresses.onAdded(state.row);
        state.member = member;
        updateTotals(state.row, 1);
    }

    /** Removes a member. The last row moves into its place. */
    void remove(MemberState state) {
        int row = state.row;
        updateTotals(row, -1);
        unlink(row);
        addresses.onGone(state.member);
        state.row = -1;
        int last = --size;
        if (row != last) {
            index[slotOf(last)] = row + 1;
            members[row] = members[last];
            provenance[row] = provenance[last];
            hashes[row] = hashes[last];
            versions[row] = versions[last];
            MemberState moved = states[last];
            states[row] = moved;
            if (moved != null) moved.row = row;
            addresses.onAdded(row);
        }
        states[last] = null;
        members[last] = members[0]; // so that the unused row keeps nothing on the heap
        provenance[last] = provenance[0];
    }

    /** Returns all rows whose name hash lies on the ring between {@code from} and {@code to}, members that left included. */
    int[] rowsInRange(long from, long to) {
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

    /**
     * Returns the row of the next live member after {@code origin} on a ring that all nodes share; -1 if there is none.
     */
    int successor(int origin, long ring) {
        long from = Hash.mix(hashes[origin] ^ ring);
        int successor = -1;
        long nearest = -1; // unsigned
        for (int row = 0; row < size; row++) {
            long distance = Hash.mix(hashes[row] ^ ring) - from;
            if (Long.compareUnsigned(distance, nearest) >= 0 || row == origin || !members[row].isLive()) continue;
            successor = row;
            nearest = distance;
        }
        return successor;
    }

    /**
     * Samples up to {@code limit} distinct live members uniformly, skipping the excluded ones. The number of attempts
     * is bounded, so a table of mostly dead members may yield fewer.
     */
    List<Member> sample(int limit, MemberState excluded, @Nullable MemberState alsoExcluded, RandomGenerator random) {
        int alsoExcludedRow = alsoExcluded == null ? -1 : alsoExcluded.row;
        int candidates = live
                - (excluded.member.isLive() ? 1 : 0)
                - (alsoExcluded != null && alsoExcluded.member.isLive() ? 1 : 0);
        limit = Math.min(limit, candidates);
        List<Member> sampled = new ArrayList<>();
        if (limit <= 0) return sampled;
        int offset = random.nextInt(size);
        if (limit * 3 >= candidates || live * 4 < size) return reservoir(limit, excluded.row, alsoExcludedRow, random);
        for (int attempts = 0; sampled.size() < limit && attempts < 64 * limit; attempts++) {
            int row = attempts == 0 ? offset : random.nextInt(size);
            Member member = members[row];
            if (row != excluded.row && row != alsoExcludedRow && member.isLive() && !sampled.contains(member))
                sampled.add(member);
        }
        return sampled;
    }

    private List<Member> reservoir(int limit, int excluded, int alsoExcluded, RandomGenerator random) {
        List<Member> sampled = new ArrayList<>(limit);
        for (int row = 0, seen = 0; row < size; row++) {
            if (row == excluded || row == alsoExcluded || !members[row].isLive()) continue;
            if (seen++ < limit) sampled.add(members[row]);
            else {
                int index = random.nextInt(seen);
                if (index < limit) sampled.set(index, members[row]);
            }
        }
        return sampled;
    }

    private void updateTotals(int row, int delta) {
        Member member = members[row];
        if (member.isLive()) {
            live += delta;
            int[] count = liveByZone.computeIfAbsent(member.zone(), absent -> new int[1]);
            count[0] += delta;
            if (count[0] == 0) liveByZone.remove(member.zone());
        }
        if (member.status() == Status.FAILED) failed += delta;
        if (member.status() == Status.SUSPECT) suspects += delta;
        if (delta > 0)
            versions[row] = member.status() == Status.LEFT ? 0 : MemberHashes.versionHash(member, hashes[row]);
        digest ^= versions[row];
        bucketDigests[TableDigest.bucket(hashes[row], TableDigest.MAX_BITS)] ^= versions[row];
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
