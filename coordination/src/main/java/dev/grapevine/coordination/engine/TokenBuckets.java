package dev.grapevine.coordination.engine;

import dev.grapevine.wire.Hash;
import java.util.Arrays;

/**
 * Token buckets by the generic cell rate algorithm (ITU-T I.371): each is the time at which it will be full. So no fraction of a
 * token is lost, a full bucket need not be stored, and two copies merge by their maximum.
 *
 * <p>They are kept in hash tables with open addressing, in 40 to 48 bytes each. The tables are many, so that rebuilding one,
 * which is how buckets are removed, is quick and needs little memory.
 */
final class TokenBuckets {
    private static final int WORDS = 4;
    private static final int FULL_AT = 1; // after the key; 0 in a free cell
    private static final int NANOS_PER_TOKEN = 2;
    private static final int SINCE = 3; // from when on tokens have been returning
    private static final int TABLES = 256;
    private static final int TABLES_PER_SWEEP = 32;
    private static final long[] EMPTY = {};

    /** Decides which buckets stay. */
    interface Filter {
        boolean keeps(long key, long debtNanos, long nanosPerToken);
    }

    private static final Filter ALL = (key, debtNanos, nanosPerToken) -> true;

    private final long[][] tables = new long[TABLES][];
    private final int[] sizes = new int[TABLES];
    private final long maxSize;
    private final long salt;
    private long size;
    private int sweeps;

    /** @param salt keeps those who choose the keys from choosing their cells */
    TokenBuckets(long maxSize, long salt) {
        this.maxSize = maxSize;
        this.salt = salt;
        Arrays.fill(tables, EMPTY);
    }

    long size() {
        return size;
    }

    ChargeResult take(Charge charge, long nowNanos) {
        Level level = level(charge, nowNanos);
        long perToken = charge.nanosPerToken();
        long availableNanos = level.ceilingNanos - level.debtNanos;
        long costNanos = charge.tokens() * perToken;
        if (costNanos > availableNanos) return new ChargeResult(availableNanos / perToken, costNanos - availableNanos);
        // Under a raised ceiling, what is left counts as having returned already.
        long sinceNanos =
                level.ceilingNanos > charge.capacityNanos() ? nowNanos - availableNanos + costNanos : nowNanos;
        return put(charge.key(), level.debtNanos + costNanos, perToken, sinceNanos, nowNanos)
                ? new ChargeResult((availableNanos - costNanos) / perToken, 0)
                : ChargeResult.NO_ROOM;
    }

    /** The missing tokens, and how many may be missing, both as the time in which they return at a request's rate. */
    private record Level(long debtNanos, long ceilingNanos) {}

    /**
     * Reads a bucket by the request's limit, also for the time since the last grant. Tokens that were taken beyond its burst, under
     * another limit, stay taken, or the two limits of a rollout would refill each other. But they raise the ceiling, so whatever returns
     * is available at once, and a changed limit locks nobody out.
     */
    private Level level(Charge charge, long nowNanos) {
        long[] table = tables[tableOf(charge.key())];
        int cell = table.length == 0 ? -1 : find(table, charge.key());
        long capacityNanos = charge.capacityNanos();
        if (cell < 0 || table[cell + FULL_AT] <= nowNanos) return new Level(0, capacityNanos);
        long thenNanos = convert(
                table[cell + FULL_AT] - table[cell + SINCE], table[cell + NANOS_PER_TOKEN], charge.nanosPerToken());
        long debtNanos = Math.max(0, thenNanos - (nowNanos - table[cell + SINCE]));
        return new Level(debtNanos, Math.max(capacityNanos, Math.min(thenNanos, debtNanos + capacityNanos)));
    }

    private static long convert(long nanos, long fromPerToken, long toPerToken) {
        return fromPerToken == toPerToken
                ? nanos
                : Math.min(Charge.MAX_REFILL_NANOS, (long) ((double) nanos / fromPerToken * toPerToken));
    }

    /** Notes that the bucket, which is elsewhere, has refused this request. */
    void onRefused(Charge charge, long waitNanos, long nowNanos) {
        long lackingNanos = Math.min(waitNanos, charge.tokens() * charge.nanosPerToken()); // whatever a peer says
        long debtNanos = charge.capacityNanos() - charge.tokens() * charge.nanosPerToken() + lackingNanos;
        merge(charge.key(), debtNanos, charge.nanosPerToken(), nowNanos);
    }

    /** Returns the time in which the request's whole burst is available again. */
    long debtNanos(Charge charge, long nowNanos) {
        Level level = level(charge, nowNanos);
        return charge.capacityNanos() - level.ceilingNanos + level.debtNanos;
    }

    void merge(long key, long debtNanos, long nanosPerToken, long nowNanos) {
        if (debtNanos > debtNanos(key, nanosPerToken, nowNanos)) put(key, debtNanos, nanosPerToken, nowNanos, nowNanos);
    }

    /** Returns the time in which the missing tokens return at this rate. */
    private long debtNanos(long key, long nanosPerToken, long nowNanos) {
        long[] table = tables[tableOf(key)];
        if (table.length == 0) return 0;
        int cell = find(table, key);
        long nanos = Math.max(0, table[cell + FULL_AT] - nowNanos);
        return nanos == 0 ? 0 : convert(nanos, table[cell + NANOS_PER_TOKEN], nanosPerToken);
    }

    private boolean put(long key, long debtNanos, long nanosPerToken, long sinceNanos, long nowNanos) {
        int index = tableOf(key);
        if (5L * WORDS * (sizes[index] + 1) > 4L * tables[index].length) rebuild(index, ALL, nowNanos);
        long[] table = tables[index];
        int cell = find(table, key);
        if (table[cell + FULL_AT] == 0) {
            if (size >= maxSize) return false;
            sizes[index]++;
            size++;
        }
        table[cell] = key;
        table[cell + FULL_AT] = nowNanos + debtNanos;
        table[cell + NANOS_PER_TOKEN] = nanosPerToken;
        table[cell + SINCE] = sinceNanos;
        return true;
    }

    private static int tableOf(long key) {
        return (int) (key >>> 32) & TABLES - 1;
    }

    /** Returns the key's cell, or the free one where it belongs. */
    private int find(long[] table, long key) {
        int cell = WORDS * (int) Math.unsignedMultiplyHigh(Hash.mix(key ^ salt), table.length / WORDS);
        while (table[cell + FULL_AT] != 0 && table[cell] != key) cell = (cell + WORDS) % table.length;
        return cell;
    }

    private void rebuild(int index, Filter filter, long nowNanos) {
        long[] old = tables[index];
        int kept = 0;
        for (int cell = 0; cell < old.length; cell += WORDS)
            if (old[cell + FULL_AT] > nowNanos
                    && filter.keeps(old[cell], old[cell + FULL_AT] - nowNanos, old[cell + NANOS_PER_TOKEN]))
                System.arraycopy(old, cell, old, WORDS * kept++, WORDS);
        long[] table = new long[WORDS * (4 + kept * 3 / 2)];
        for (int cell = 0; cell < WORDS * kept; cell += WORDS)
            System.arraycopy(old, cell, table, find(table, old[cell]), WORDS);
        size += kept - sizes[index];
        sizes[index] = kept;
        tables[index] = table;
    }

    void retain(Filter filter, long nowNanos) {
        for (int index = 0; index < TABLES; index++) shrink(index, filter, nowNanos);
    }

    /** Removes the full buckets from an eighth of the tables. */
    void sweep(long nowNanos) {
        for (int i = 0; i < TABLES_PER_SWEEP; i++) shrink(sweeps++ & TABLES - 1, ALL, nowNanos);
    }

    private void shrink(int index, Filter filter, long nowNanos) {
        if (sizes[index] > 0) rebuild(index, filter, nowNanos);
        if (sizes[index] == 0) tables[index] = EMPTY;
    }
}
