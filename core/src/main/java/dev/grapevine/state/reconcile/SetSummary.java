package dev.grapevine.state.reconcile;

import dev.grapevine.wire.Hash;

/**
 * Summarises a set of ids, so that two nodes can compare sets cheaply: its size, a digest, its first {@link #KEPT}
 * coded symbols, and votes that allow an estimate of the number of differences. It is updated with every change.
 *
 * <p>Each id adds 1 to a vote or takes 1 from it, as its hash decides. If two sets differ in d ids, their votes differ by
 * the sum of d random signs, whose square is d on average (Alon, Matias, Szegedy, STOC 1996). Only the lowest byte of a
 * vote travels, so differences above some 2,000 are only known to be large.
 */
final class SetSummary {
    /** Number of stored coded symbols: enough for some 170 differences. */
    static final int KEPT = 256;

    static final int VOTES = 12;

    private static final long DIGEST_MASK = (1L << 40) - 1;
    private static final CodedSymbols NONE = new CodedSymbols(0, KEPT); // shared, since most nodes have no ids

    private long digest;
    private final int[] votes = new int[VOTES];
    private CodedSymbols symbols = NONE;

    SetSummary copy() {
        SetSummary copy = new SetSummary();
        copy.digest = digest;
        System.arraycopy(votes, 0, copy.votes, 0, VOTES);
        copy.symbols = symbols.part(0, KEPT);
        return copy;
    }

    /** Adds an id ({@code by} is 1) or removes it (-1). */
    void toggle(long id, int by) {
        if (symbols == NONE) symbols = new CodedSymbols(0, KEPT);
        long hash = RatelessEncoder.hash(id);
        digest += by * hash;
        long signs = Hash.mix(hash);
        for (int i = 0; i < VOTES; i++) votes[i] += (signs >>> i & 1) == 0 ? by : -by;
        int check = RatelessEncoder.check(hash);
        long random = hash;
        for (int at = 0; at < KEPT; at = RatelessEncoder.nextIndex(at, random)) {
            symbols.add(at, id, check, by);
            random = RatelessEncoder.nextRandom(random);
        }
    }

    int size() {
        return symbols.counts[0]; // symbol 0 contains every id
    }

    long digest() {
        return digest;
    }

    /** The first {@link #KEPT} symbols. Do not change them. */
    CodedSymbols symbols() {
        return symbols;
    }

    ReconcileMessage.Compare describe(int exchange) {
        byte[] lowest = new byte[VOTES];
        for (int i = 0; i < VOTES; i++) lowest[i] = (byte) votes[i];
        return new ReconcileMessage.Compare(exchange, size(), digest & DIGEST_MASK, lowest);
    }

    /** About how many ids differ between the two sets; 0 if the sets are equal. */
    int differences(ReconcileMessage.Compare theirs) {
        int squares = 0;
        for (int i = 0; i < VOTES; i++) {
            int off = (byte) (votes[i] - theirs.votes()[i]);
            squares += off * off;
        }
        int least = Math.max(Math.abs(size() - theirs.size()), theirs.digest() == (digest & DIGEST_MASK) ? 0 : 1);
        return Math.max(least, Math.round((float) squares / VOTES));
    }
}
