package dev.grapevine.swim;

import dev.grapevine.wire.Hash;
import java.util.Arrays;
import java.util.BitSet;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the next member to probe: round robin over the live members, reshuffled every round (SWIM §4.3). With stable
 * membership, a node probes every member within two rounds.
 *
 * <p>All nodes use the same shuffle. Members are placed on a ring by name hash, and the wall clock determines the
 * offset at which every node probes in a given interval. So each member is probed exactly once per interval, whereas
 * independent orders would skip a third of them. With skewed clocks or different member lists this degrades to a random
 * choice.
 *
 * <p>Between large zones most of these probes give way to ones in the same kind of order within the own zone. The rest still
 * reach each zone several times per interval. After a suspicion or a failure all cross again, since a whole zone may be gone.
 */
final class ProbeOrder {
    private static final int REMOVED = -1;
    private static final long ROW_MASK =
            (1 << 24) - 1; // the low bits of a ring position; the high bits come from the name hash
    private static final int MIX_ROUNDS = 4;
    private static final int MEMBERS_THAT_CROSS = 4; // of a zone in one interval, at least
    private static final int MAX_CROSSING_PERIOD = 8; // so that each member keeps testing its own paths
    private static final int ALERT_PROBES = 3;

    private final MemberTable table;
    private final int self;
    private final BitSet listed = new BitSet(); // the rows that are in the order, as a set
    private int[] rows =
            new int[16]; // the other members: first those on the ring, then those added since the last rebuild
    private int size;
    private int ringSize;
    private int selfIndex; // number of members on the ring before this node
    private int nextIndex; // the index after the last probed member
    private long lastPosition; // ring position of the last probed member
    private long lastPeriod;
    private int @Nullable [] zoneRows; // this node's zone along the ring, from its successor on; null until needed
    private int zoneChanges; // of the table, as of zoneRows
    private int lastFailed;
    private int alertProbes; // how many more ignore zones

    /** Creates the order; {@code self} is this node's own row. */
    ProbeOrder(MemberTable table, int self) {
        this.table = table;
        this.self = self;
        lastPosition = position(self);
    }

    /** Adds a member that joined or returned. */
    void add(int row) {
        if (listed.get(row)) return;
        listed.set(row);
        if (size == rows.length) rows = Arrays.copyOf(rows, size + size / 4);
        rows[size++] = row;
    }

    /** Removes a row. Call it before the table moves its last row into that place. */
    void remove(int row) {
        int last = table.size() - 1;
        for (int i = 0; i < size; i++) {
            if (rows[i] == row) rows[i] = REMOVED;
            else if (rows[i] == last) rows[i] = row;
        }
        listed.set(row, listed.get(last));
        listed.clear(last);
        zoneRows = null;
    }

    /**
     * Returns the row of the live member to probe in the shared order, or -1 if there is none. A node that does not
     * probe exactly once per interval would repeat or skip members, so it falls back to {@link #nextOnRing}.
     *
     * @param period probe intervals since the epoch, by the wall clock
     */
    int next(long period) {
        boolean isNextPeriod = period == lastPeriod + 1;
        lastPeriod = period;
        rebuild();
        if (size == 0) return -1;
        int row = select(isNextPeriod ? selfIndex + offset(period, size) : nextIndex);
        if (table.zones() == 1) return row;
        long turn = isNextPeriod ? period : Hash.mix(lastPosition + period);
        if (keepsTarget(row, Math.floorDiv(period, size))) return row;
        int[] zone = zoneRows();
        return zone[offset(turn, zone.length)];
    }

    /** Each pair of members crosses in every few rounds, so that no path stays untested by chance. */
    private boolean keepsTarget(int row, long round) {
        boolean hasAlert = table.suspects() > 0 || table.failed() > lastFailed;
        lastFailed = table.failed();
        alertProbes = hasAlert ? ALERT_PROBES : Math.max(0, alertProbes - 1);
        String zone = table.member(self).zone();
        String other = table.member(row).zone();
        int period =
                Math.min(Math.min(table.liveIn(zone), table.liveIn(other)) / MEMBERS_THAT_CROSS, MAX_CROSSING_PERIOD);
        return alertProbes > 0
                || period <= 1
                || !other.equals(zone) && Math.floorMod(round + table.hash(self) + table.hash(row), period) == 0;
    }

    private int[] zoneRows() {
        if (zoneRows == null || zoneChanges != table.zoneChanges()) {
            zoneChanges = table.zoneChanges();
            String zone = table.member(self).zone();
            zoneRows = IntStream.range(selfIndex, selfIndex + size)
                    .map(index -> rows[index % size])
                    .filter(row -> table.member(row).zone().equals(zone))
                    .toArray();
        }
        return zoneRows;
    }

    /**
     * Returns the row of the next live member on the ring, or -1. Membership changes never cause a member to be
     * skipped.
     */
    int nextOnRing() {
        rebuild();
        return size == 0 ? -1 : select(nextIndex);
    }

    private int select(int index) {
        int row = rows[index % size];
        nextIndex = index % size + 1;
        lastPosition = position(row);
        return row;
    }

    /** Drops dead members and puts new ones on the ring. Runs at most once per probe, so a mass join stays cheap. */
    private void rebuild() {
        int livePeers = table.live() - (table.member(self).isLive() ? 1 : 0);
        if (ringSize == size && size == livePeers) return;
        long[] positions = new long[size];
        int live = 0;
        int sorted = 0;
        for (int i = 0; i < size; i++) {
            int row = rows[i];
            if (row == REMOVED) continue;
            if (table.member(row).isLive()) positions[live++] = position(row);
            else listed.clear(row);
            if (i < ringSize) sorted = live;
        }
        Arrays.sort(positions, sorted, live);
        Arrays.sort(positions, 0, live); // only merges the two runs
        for (int i = 0; i < live; i++) rows[i] = (int) (positions[i] & ROW_MASK);
        size = ringSize = live;
        zoneRows = null;
        selfIndex = -1 - Arrays.binarySearch(positions, 0, live, position(self));
        nextIndex = -1 - Arrays.binarySearch(positions, 0, live, lastPosition | ROW_MASK);
    }

    private long position(int row) {
        return table.hash(row) & ~ROW_MASK | row;
    }

    /**
     * Applies a permutation of {@code 0..size-1} that differs in each round. A fixed stride would not do: probes also
     * drive anti-entropy, which converges in O(log N) intervals only if the offsets are random.
     */
    private static int offset(long period, int size) {
        long round = Math.floorDiv(period, size);
        int bits = Integer.SIZE - Integer.numberOfLeadingZeros(size);
        long mask = (1L << bits) - 1;
        long value = Math.floorMod(period, size);
        do { // cycle walking: each step permutes 0..mask, and values beyond the size are permuted again
            for (int i = 0; i < MIX_ROUNDS; i++) {
                long key = Hash.mix(round * MIX_ROUNDS + i);
                value = (value * (key | 1) + (key >>> Integer.SIZE)) & mask;
                value ^= value >>> ((bits + 1) / 2);
            }
        } while (value >= size);
        return (int) value;
    }
}
