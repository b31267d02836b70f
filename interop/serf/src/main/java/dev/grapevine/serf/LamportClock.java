package dev.grapevine.serf;

/** A Lamport clock. Values of 2^62 and above are rejected, so that an attacker cannot drive it to overflow. */
final class LamportClock {
    private static final long LIMIT = 1L << 62;

    private long time;

    /** Returns whether a time received from the network is in range. */
    static boolean isValid(long lTime) {
        return lTime >= 0 && lTime < LIMIT;
    }

    long time() {
        return time;
    }

    /** Increments the clock and returns its previous value. */
    long increment() {
        return time++;
    }

    /** Advances the clock past {@code seen}, which must be {@linkplain #isValid valid}. */
    void witness(long seen) {
        if (seen >= time) time = seen + 1;
    }
}
