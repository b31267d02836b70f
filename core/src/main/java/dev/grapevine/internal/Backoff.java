package dev.grapevine.internal;

/** Capped exponential backoff (RFC 6298, section 5.5). Callers that must not retry in step add their own jitter. */
public final class Backoff {
    private Backoff() {}

    /**
     * Returns {@code initial * 2^retries}, or {@code max} if that is less. It never overflows.
     *
     * @param initial the first delay, {@code >= 0}, in any unit
     * @param retries how often it has doubled; a negative number counts as 0, for attempts before the backoff begins
     * @param max the longest delay, in the same unit
     */
    public static long delay(long initial, long retries, long max) {
        int doublings = Math.clamp(retries, 0, Long.SIZE - 1);
        return initial > max >> doublings ? max : initial << doublings;
    }
}
