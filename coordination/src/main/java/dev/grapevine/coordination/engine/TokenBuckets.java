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
    private static final int TAKEN_AT = 3; // the last grant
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

    /** A changed limit leaves no debt beyond one period: after that long without a grant, only the request's own limit counts. */
    ChargeResult take(Charge charge, long nowNanos) {
        long idleNanos = idleNanos(charge.key(), nowNanos);
        long periodNanos = charge.periodNanos() == 0 ? charge.capacityNanos() : charge.periodNanos();
        long perToken = idleNanos < periodNanos ? nanosPerToken(charge, nowNanos) : charge.nanosPerToken();
        long capacityNanos = charge.capacity() * perToken;
        long debtNanos = debtNanos(charge.key(), perToken, nowNanos);
        if (idleNanos >= periodNanos) debtNanos = Math.min(debtNanos, Math.max(0, capacityNanos - idleNanos));
        long waitNanos = Math.max(0, debtNanos + charge.tokens() * perToken - capacityNanos);
        if (waitNanos == 0) debtNanos += charge.tokens() * perToken;
        else waitNanos = Math.min(waitNanos, Math.max(periodNanos, charge.tokens() * charge.nanosPerToken()) - idleNanos);
        // Also after a refusal, so that a changed limit sets the rate from now on.
        return put(charge.key(), debtNanos, perToken, waitNanos == 0 ? nowNanos : nowNanos - idleNanos, nowNanos)
                ? new ChargeResult(Math.max(0, capacityNanos - debtNanos) / perToken, waitNanos)
                : ChargeResult.NO_ROOM;
    }

    /** Returns the time since the last grant; any time for a full bucket. */
    private long idleNanos(long key, long nowNanos) {
        long[] table = tables[tableOf(key)];
        return table.length == 0 ? 0 : nowNanos - table[find(table, key) + TAKEN_AT];
    }

    /** Notes that the bucket, which is elsewhere, has refused this request. */
    void onRefused(Charge charge, long waitNanos, long nowNanos) {
        long lackingNanos = Math.min(waitNanos, charge.tokens() * charge.nanosPerToken());
        long debtNanos = charge.capacityNanos() - charge.tokens() * charge.nanosPerToken() + lackingNanos;
        merge(charge.key(), debtNanos, charge.nanosPerToken(), nowNanos);
    }

    /** Returns the time in which the bucket is certainly full under the request's limit. */
    long debtNanos(Charge charge, long nowNanos) {
        long limitNanos = Math.max(0, charge.capacityNanos() - idleNanos(charge.key(), nowNanos));
        return Math.min(limitNanos, debtNanos(charge.key(), charge.nanosPerToken(), nowNanos));
    }

    /**
     * Tokens that were taken beyond a lowered burst stay taken, or the two limits of a rollout would refill each other. They come
     * back at the faster of the two rates.
     */
    private long nanosPerToken(Charge charge, long nowNanos) {
        long perToken = charge.nanosPerToken();
        if (debtNanos(charge.key(), perToken, nowNanos) <= charge.capacity() * perToken) return perToken;
        long[] table = tables[tableOf(charge.key())];
        return Math.min(perToken, table[find(table, charge.key()) + NANOS_PER_TOKEN]);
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
        long before = table[cell + NANOS_PER_TOKEN];
        return nanos == 0 || before == nanosPerToken ? nanos : (long) ((double) nanos / before * nanosPerToken);
    }

    private boolean put(long key, long debtNanos, long nanosPerToken, long takenNanos, long nowNanos) {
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
        table[cell + TAKEN_AT] = takenNanos;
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
