package dev.grapevine.topic;

/** How far a publisher may go before it must wait for one child's subtree. Offsets are {@link Position#offset}s. */
final class ChildWindow {
    private static final long NEVER = Long.MAX_VALUE;

    private long initialLimit;
    private long reportedLimit;
    private long blockedNanos = NEVER; // since when it holds the publisher back
    private long awaitedNumber; // the newest batch at that time
    private long awaitedOffset;
    private boolean hasAwaited; // whether the child itself has that batch
    private boolean isCutOff;

    /** Lets the publisher go on for a little before a new child has reported, or while it catches up. */
    void open(long limit) {
        initialLimit = limit;
        reportedLimit = 0;
    }

    /** Returns the offset below which a batch may start. */
    long limit() {
        return isCutOff ? Position.MAX_OFFSET : Math.max(initialLimit, reportedLimit);
    }

    /** Handles an ack up to batch {@code number}; the log now ends at {@code endOffset}. */
    void onAck(long number, long limit, long endOffset) {
        reportedLimit = limit;
        hasAwaited = number >= awaitedNumber;
        if (hasAwaited && limit > awaitedOffset) blockedNanos = NEVER;
        if (limit > endOffset) isCutOff = false;
    }

    /** Starts the clock if the child holds the publisher back. Returns whether it runs. */
    boolean trackBlocking(long endNumber, long endOffset, long nowNanos) {
        if (blockedNanos == NEVER && limit() <= endOffset) {
            blockedNanos = nowNanos;
            awaitedNumber = endNumber;
            awaitedOffset = endOffset;
            hasAwaited = false;
        }
        return blockedNanos != NEVER;
    }

    /**
     * Stops waiting for a child that has not caught up in time, until it has. One that has received everything waits for
     * a subscriber or a member below it and cuts that off itself, so it gets twice the time.
     */
    boolean cutOffIfOverdue(long timeoutNanos, long nowNanos) {
        if (blockedNanos == NEVER || nowNanos - blockedNanos < (hasAwaited ? 2 : 1) * timeoutNanos) return false;
        blockedNanos = NEVER;
        isCutOff = true;
        return true;
    }
}
