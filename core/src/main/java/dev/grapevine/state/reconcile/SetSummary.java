package dev.grapevine.state.reconcile;

import dev.grapevine.wire.Hash;

/**
 * An incrementally maintained summary of a set of ids: its size, a digest, its first {@link #CACHED_SYMBOLS} coded
 * symbols, and a tug-of-war sketch that estimates the size of a difference.
 *
 * <p>Each id adds ±1 to each counter (vote) of the sketch, depending on its hash. If two sets differ in d ids, their votes differ
 * by a sum of d random signs, whose square is d on average (Alon, Matias, Szegedy, STOC 1996). Only the low byte of a
 * vote is sent, so differences above about 2,000 are only known to be large.
 */
final class SetSummary {
    /** Number of stored coded symbols: enough for some 170 differences. */
    static final int CACHED_SYMBOLS = 256;

    static final int VOTES = 12;

    private static final long DIGEST_MASK = (1L << 40) - 1;
    private static final CodedSymbols NONE =
            new CodedSymbols(0, CACHED_SYMBOLS); // shared, since most nodes have no ids

    private long digest;
    private final int[] votes = new int[VOTES];
    private CodedSymbols symbols = NONE;

    SetSummary copy() {
        SetSummary copy = new SetSummary();
        copy.digest = digest;
        System.arraycopy(votes, 0, copy.votes, 0, VOTES);
        copy.symbols = symbols.copyRange(0, CACHED_SYMBOLS);
        return copy;
    }

    /** Adds an id if {@code sign} is 1, or removes it if -1. */
    void update(long id, int sign) {
        if (symbols == NONE) symbols = new CodedSymbols(0, CACHED_SYMBOLS);
        long hash = RatelessEncoder.hash(id);
        digest += sign * hash;
        long signs = Hash.mix(hash);
        for (int i = 0; i < VOTES; i++) votes[i] += (signs >>> i & 1) == 0 ? sign : -sign;
        int checksum = RatelessEncoder.checksum(hash);
        long random = hash;
        for (int index = 0; index < CACHED_SYMBOLS; index = RatelessEncoder.nextIndex(index, random)) {
            symbols.add(index, id, checksum, sign);
            random = RatelessEncoder.nextRandom(random);
        }
    }

    int size() {
        return symbols.counts[0]; // symbol 0 contains every id
    }

    long digest() {
        return digest;
    }

    /** Returns the digest of a set. It is a sum, so that of a difference can be added or subtracted. */
    static long digest(long[] ids) {
        long sum = 0;
        for (long id : ids) sum += RatelessEncoder.hash(id);
        return sum;
    }

    /** Returns the first {@link #CACHED_SYMBOLS} symbols. Do not change them. */
    CodedSymbols symbols() {
        return symbols;
    }

    ReconcileMessage.Compare toCompareMessage(int exchange) {
        byte[] lowBytes = new byte[VOTES];
        for (int i = 0; i < VOTES; i++) lowBytes[i] = (byte) votes[i];
        return new ReconcileMessage.Compare(exchange, size(), digest & DIGEST_MASK, lowBytes);
    }

    /** Estimates how many ids differ between the two sets; 0 if they are equal. */
    int estimateDifferences(ReconcileMessage.Compare remote) {
        int squares = 0;
        for (int i = 0; i < VOTES; i++) {
            int difference = (byte) (votes[i] - remote.votes()[i]);
            squares += difference * difference;
        }
        int lowerBound = Math.max(Math.abs(size() - remote.size()), remote.digest() == (digest & DIGEST_MASK) ? 0 : 1);
        return Math.max(lowerBound, Math.round((float) squares / VOTES));
    }
}
