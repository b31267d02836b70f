package dev.grapevine.topic;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** How far a publisher may go before it must wait for one neighbor. Offsets are {@link Position#offset}s. */
final class NeighborWindow {
    private static final long NEVER = Long.MAX_VALUE;
    private static final long UNKNOWN = -1;

    private long openOffset;
    private long initialLimit = UNKNOWN;
    private long reportedLimit = UNKNOWN;
    private long refreshOffset = NEVER; // where half of the window is used
    private long closedNanos = NEVER; // since when it holds the publisher back
    private long ackedNanos = Long.MIN_VALUE / 2;
    private boolean isCutOff;
    private Map<Long, Long> pausedNanos = Map.of(); // since when, by the hash of the topic

    /** Lets the publisher go on for a little before a new neighbor has reported, or while it catches up. */
    void openIfNew(long endOffset, long bytes) {
        if (initialLimit == UNKNOWN) open(endOffset, bytes);
    }

    /** Starts afresh, as with a new neighbor. */
    void open(long endOffset, long bytes) {
        closedNanos = NEVER;
        openOffset = endOffset;
        initialLimit = endOffset + bytes;
        refreshOffset = endOffset + bytes / 2;
    }

    /** Lowers the limits, since the publisher's share has shrunk to {@code bytes}, which end at {@code limit}. */
    void shrink(long bytes, long limit) {
        long before = limit();
        initialLimit = Math.min(initialLimit, openOffset + bytes);
        reportedLimit = Math.min(reportedLimit, limit);
        if (limit() < before && refreshOffset != NEVER) refreshOffset = Math.min(refreshOffset, limit() - bytes / 2);
    }

    /** Returns the offset below which a batch may start. */
    long limit() {
        return isCutOff || initialLimit == UNKNOWN ? Position.MAX_OFFSET : Math.max(initialLimit, reportedLimit);
    }

    /** Handles the limit in an ack; the log now ends at {@code endOffset}. */
    void onAck(long limit, long endOffset, long nowNanos) {
        ackedNanos = nowNanos;
        reportedLimit = limit;
        if (limit > endOffset) {
            closedNanos = NEVER;
            isCutOff = false;
        }
        refreshOffset = endOffset + Math.max(0, Math.max(initialLimit, limit) - endOffset) / 2;
    }

    /** Returns whether it is time to ask for a new limit, once per limit. */
    boolean takeRefresh(long endOffset) {
        if (endOffset < refreshOffset) return false;
        refreshOffset = NEVER;
        return true;
    }

    /** Returns for how long the neighbor has held the publisher back; negative if it does not. */
    long closedForNanos(long endOffset, long nowNanos) {
        if (limit() > endOffset) return -1;
        closedNanos = Math.min(closedNanos, nowNanos);
        return nowNanos - closedNanos;
    }

    /**
     * Stops waiting for a closed window that is overdue, until the neighbor has caught up. One that lacks nothing is
     * waiting for a subscriber or another member and cuts that off itself, so it gets twice the time.
     *
     * @param behindNanos since when this node has had the first batch that the neighbor has not acked
     * @param responseNanos how long it may take to answer a probe; an older ack does not show how far it is now
     */
    boolean cutOffIfOverdue(long behindNanos, long responseNanos, long nowNanos) {
        boolean isKnown = nowNanos - ackedNanos < responseNanos || nowNanos - closedNanos >= responseNanos;
        isCutOff = isKnown && nowNanos - behindNanos >= TopicProtocol.CUT_OFF_NANOS
                || nowNanos - closedNanos >= 2 * TopicProtocol.CUT_OFF_NANOS;
        return isCutOff;
    }

    /** Returns whether the neighbor is cut off, and has not answered since its window closed. */
    boolean isCutOffForSilence() {
        return isCutOff && ackedNanos < closedNanos;
    }

    /** Handles the paused topics in an ack. */
    void onPaused(List<Long> topics, long nowNanos) {
        Map<Long, Long> before = pausedNanos;
        pausedNanos = topics.isEmpty() ? Map.of() : new LinkedHashMap<>();
        for (Long topic : topics) pausedNanos.put(topic, before.getOrDefault(topic, nowNanos));
    }

    /** Adds the topics that wait for this neighbor. It ends a pause itself, so here that gets twice the time. */
    void addPausedTo(Set<Long> topics, long nowNanos) {
        pausedNanos.forEach((topic, sinceNanos) -> {
            if (nowNanos - sinceNanos < 2 * TopicProtocol.CUT_OFF_NANOS) topics.add(topic);
        });
    }

    /** Returns for how long the newest of those topics has waited; negative if there is none. */
    long pausedForNanos(long nowNanos) {
        if (pausedNanos.isEmpty()) return -1;
        long nanos = nowNanos - Collections.max(pausedNanos.values());
        return nanos < 2 * TopicProtocol.CUT_OFF_NANOS ? nanos : -1;
    }
}
