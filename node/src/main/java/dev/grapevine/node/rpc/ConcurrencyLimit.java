package dev.grapevine.node.rpc;

/**
 * How many requests one RPC handler may have under way, and how long they take.
 *
 * <p>A handler that waits for a lock, a connection pool or the CPU has a queue of its own, from which nothing can be shed. By
 * Little's law its service time then grows in proportion to its concurrency. An adaptive limit is the concurrency at which
 * that time would be halfway between what the handler takes without load and the callers' timeout. Not thread-safe.
 */
final class ConcurrencyLimit {
    private static final int DEFAULT_THREADS = 64;
    private static final int AVERAGED_REQUESTS = 16;

    private final boolean isAdaptive;
    private final int maxThreads;
    private int maxRequests;

    private int samples;
    private double meanConcurrency;
    private double meanServiceNanos;
    private double unloadedNanos = Double.MAX_VALUE;
    private double timeoutNanos; // a decaying maximum, so that an impatient caller does not throttle the others

    private ConcurrencyLimit(int limit, boolean isAdaptive) {
        this.isAdaptive = isAdaptive;
        maxThreads = limit;
        maxRequests = limit;
    }

    static ConcurrencyLimit adaptive() {
        return new ConcurrencyLimit(DEFAULT_THREADS, true);
    }

    static ConcurrencyLimit fixed(int concurrency) {
        if (concurrency < 1) throw new IllegalArgumentException("concurrency must be at least 1: " + concurrency);
        return new ConcurrencyLimit(concurrency, false);
    }

    /** Returns whether a request may start beside so many, of which {@code threads} have not returned from the handler. */
    boolean allows(int requests, int threads) {
        return requests < maxRequests && threads < maxThreads;
    }

    /** Like {@link #allows}, with a further quarter, which is reserved for senders that have nothing under way. */
    boolean allowsFromReserve(int requests, int threads) {
        return isAdaptive && allows(requests - maxRequests / 4, threads - maxThreads / 4);
    }

    /** Returns the moving average of the time from the start of a request to its end; 0 before the first. */
    long serviceNanos() {
        return (long) meanServiceNanos;
    }

    /**
     * Learns from a request that has ended.
     *
     * @param concurrency the requests under way once it had started
     * @param wasAlone whether there was no other at its start and at its end
     */
    void record(long serviceNanos, long requestTimeoutNanos, int concurrency, boolean wasAlone) {
        samples = Math.min(samples + 1, AVERAGED_REQUESTS);
        meanConcurrency += (concurrency - meanConcurrency) / samples;
        // One request that has hung for minutes must not make the handler look slow for the next hundred.
        meanServiceNanos += (Math.min(serviceNanos, 2.0 * requestTimeoutNanos) - meanServiceNanos) / samples;
        if (!isAdaptive) return;

        timeoutNanos = Math.max((double) requestTimeoutNanos, timeoutNanos - timeoutNanos / AVERAGED_REQUESTS);
        unloadedNanos = Math.min(unloadedNanos, meanServiceNanos);
        boolean wasInTime = serviceNanos < requestTimeoutNanos;
        if (wasInTime && wasAlone) unloadedNanos = (double) serviceNanos;
        else if (!wasInTime && meanServiceNanos >= targetNanos())
            unloadedNanos = 0; // it may have been measured under load

        double sustainable = meanConcurrency * targetNanos() / Math.max(1, meanServiceNanos);
        if (meanServiceNanos > targetNanos()) maxRequests = Math.clamp((long) sustainable, 1, maxRequests);
        else
            maxRequests = Math.max(
                    maxRequests, (int) Math.min(Math.ceil(sustainable), Math.max(DEFAULT_THREADS, 2 * concurrency)));
    }

    private double targetNanos() {
        return (unloadedNanos + timeoutNanos) / 2;
    }
}
