package dev.grapevine.swim;

import dev.grapevine.wire.Hash;
import java.util.Arrays;
import java.util.BitSet;

/**
 * Chooses the next member to probe: a round robin over the live members, shuffled anew for each round (SWIM §4.3). While
 * the members stay the same, a node gets to each of them within two rounds.
 *
 * <p>All nodes shuffle alike. The members stand on a ring by the hashes of their names, and the wall clock says how far
 * ahead on it every node probes in a period. So each member is probed once in each period, where orders of their own
 * would leave a third of the members out. Nodes whose clocks or lists differ choose as if by chance.
 */
final class ProbeOrder {
    private static final int FORGOTTEN = -1;
    private static final long ROW_BITS = (1 << 24) - 1; // of a place on the ring; the others are the hash's
    private static final int MIXES = 4;

    private final MemberTable table;
    private final int self;
    private final BitSet listed = new BitSet(); // what is in rows
    private int[] rows = new int[16]; // of the other members: first those on the ring, then newcomers
    private int size;
    private int onRing;
    private int behind; // members on the ring before this node
    private int following; // the index after that of the member that was probed last
    private long lastPlace; // of that member
    private long lastPeriod;

    /** @param self this node's own row */
    ProbeOrder(MemberTable table, int self) {
        this.table = table;
        this.self = self;
        lastPlace = place(self);
    }

    /** Another member has joined or returned. */
    void add(int row) {
        if (listed.get(row)) return;
        listed.set(row);
        if (size == rows.length) rows = Arrays.copyOf(rows, size + size / 4);
        rows[size++] = row;
    }

    /** The table is about to remove that row and to move its last row there. */
    void forget(int row) {
        int last = table.size() - 1;
        for (int i = 0; i < size; i++) {
            if (rows[i] == row) rows[i] = FORGOTTEN;
            else if (rows[i] == last) rows[i] = row;
        }
        listed.set(row, listed.get(last));
        listed.clear(last);
    }

    /**
     * The row of the live member to probe in the common order, or -1 if there is none. A node that probes more or less
     * often than once in a period would repeat or skip members, so it takes them {@link #inTurn}.
     *
     * @param period probe periods since the epoch, by the wall clock
     */
    int next(long period) {
        boolean inStep = period == lastPeriod + 1;
        lastPeriod = period;
        if (!inStep) return inTurn();
        arrange();
        return size == 0 ? -1 : take(behind + shuffled(Math.floorMod(period, size), Math.floorDiv(period, size)));
    }

    /** The row of the live member that follows the last one on the ring, or -1. No change of the members skips one. */
    int inTurn() {
        arrange();
        return size == 0 ? -1 : take(following);
    }

    private int take(int index) {
        int row = rows[index % size];
        following = index % size + 1;
        lastPlace = place(row);
        return row;
    }

    /** Drops the dead and puts newcomers on the ring. Once for a probe at most, so a storm of joins stays cheap. */
    private void arrange() {
        int others = table.live() - (table.member(self).isLive() ? 1 : 0);
        if (onRing == size && size == others) return;
        long[] places = new long[size];
        int live = 0;
        int sorted = 0;
        for (int i = 0; i < size; i++) {
            int row = rows[i];
            if (row == FORGOTTEN) continue;
            if (table.member(row).isLive()) places[live++] = place(row);
            else listed.clear(row);
            if (i < onRing) sorted = live;
        }
        Arrays.sort(places, sorted, live);
        Arrays.sort(places, 0, live); // only merges the two runs
        for (int i = 0; i < live; i++) rows[i] = (int) (places[i] & ROW_BITS);
        size = onRing = live;
        behind = -1 - Arrays.binarySearch(places, 0, live, place(self));
        following = -1 - Arrays.binarySearch(places, 0, live, lastPlace | ROW_BITS);
    }

    private long place(int row) {
        return table.hash(row) & ~ROW_BITS | row;
    }

    /**
     * A permutation of the numbers below {@code size}, another one in each round. Even steps would not do: probes also
     * compare tables, and a repair reaches all in log N periods only if the distances are random.
     */
    private int shuffled(int index, long round) {
        int bits = Integer.SIZE - Integer.numberOfLeadingZeros(size);
        long mask = (1L << bits) - 1;
        long value = index;
        do { // each line permutes the numbers up to the mask; those beyond the size go round again
            for (int i = 0; i < MIXES; i++) {
                long key = Hash.mix(round * MIXES + i);
                value = (value * (key | 1) + (key >>> Integer.SIZE)) & mask;
                value ^= value >>> ((bits + 1) / 2);
            }
        } while (value >= size);
        return (int) value;
    }
}
