package dev.grapevine.topic;

import dev.grapevine.core.Address;
import dev.grapevine.topic.TopicContext.Timer;
import dev.grapevine.topic.TopicMessage.Acked;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * End-to-end flow control for reliable topics, with credit as in TCP's receive window. Each ack carries a limit: the
 * lowest offset up to which the node and its subtree have room. The publisher stays below the limits of its children.
 * All windows together are half of what a node retains, so that nothing is evicted before every member has it.
 *
 * <p>A subscriber whose queue is filling closes the node's window on its topic. Neither it nor a member can hold a
 * publisher back for longer than {@link TopicProtocol#CUT_OFF_NANOS}.
 */
final class FlowControl {
    private static final long MIN_WINDOW_BYTES = Messages.MAX_BATCH_BYTES;
    private static final long MIN_INITIAL_BYTES = 256 << 10;
    private static final long BUSY_BYTES =
            256 << 10; // a publisher that sends this much within the cut-off time is busy

    private record Pause(String topic, long untilNanos) {}

    private final TopicContext context;
    private final LargeMessages largeMessages;
    private final long totalBytes;
    private final Map<Long, Pause> pauses = new LinkedHashMap<>(); // by subscriber
    private final LinkedHashMap<Long, Long> busyUntilNanos = new LinkedHashMap<>(); // by publisher, earliest first

    FlowControl(TopicContext context, LargeMessages largeMessages) {
        this.context = context;
        this.largeMessages = largeMessages;
        // A subscriber's queue has half of queueBytes left when it pauses.
        totalBytes = Math.min(context.settings.bufferBytes() / 2, context.settings.queueBytes() / 4);
    }

    // ---- this node

    void pause(long subscriber, String topic) {
        pauses.put(subscriber, new Pause(topic, context.nowNanos + TopicProtocol.CUT_OFF_NANOS));
    }

    void resume(long subscriber) {
        pauses.remove(subscriber);
    }

    boolean isPaused(String topic) {
        for (Pause pause : pauses.values())
            if (pause.topic.equals(topic) && context.nowNanos < pause.untilNanos) return true;
        return false;
    }

    /** Returns the window of one publisher. The busy ones share the total. */
    long windowBytes() {
        while (!busyUntilNanos.isEmpty() && busyUntilNanos.firstEntry().getValue() <= context.nowNanos)
            busyUntilNanos.pollFirstEntry();
        return Math.max(MIN_WINDOW_BYTES, totalBytes / Math.max(1, busyUntilNanos.size()));
    }

    /** Handles a batch that was just published or received. */
    void onBatch(PublisherLog log, Batch batch) {
        if (!log.isReliable()) return;
        if (batch.end().offset() % BUSY_BYTES < batch.weight()) {
            busyUntilNanos.putLast(log.key, context.nowNanos + TopicProtocol.CUT_OFF_NANOS);
            if (busyUntilNanos.size() > totalBytes / MIN_WINDOW_BYTES) busyUntilNanos.pollFirstEntry();
        }
        for (PublisherLog.Link link : log.links()) trackBlocking(log, link);
    }

    /** Returns the limit for an ack. Only the parent's includes the subtree, so that a stale link closes no cycle. */
    long limitFor(PublisherLog log, Address peer) {
        if (!log.isReliable()) return 0;
        long limit = Math.min(ownLimit(log), Position.MAX_OFFSET);
        return peer.equals(log.parent) ? Math.min(limit, childrenLimit(log)) : limit;
    }

    /** Notes the limit in an ack to the parent. */
    void onReported(PublisherLog log, long limit) {
        log.reportedLimit = limit;
        log.updateOffset = log.endOffset() + Math.max(0, limit - log.endOffset()) / 2;
    }

    /** Returns whether the parent needs a window update: half of the reported window is used, and there is more. */
    boolean isUpdateDue(PublisherLog log, Address parent) {
        return log.endOffset() >= log.updateOffset && limitFor(log, parent) > log.reportedLimit;
    }

    /** Returns how many bytes this node may publish now; zero or less if it must wait. */
    long creditBytes(PublisherLog log) {
        return log.isReliable() ? Math.min(ownLimit(log), childrenLimit(log)) - log.endOffset() : windowBytes();
    }

    private long ownLimit(PublisherLog log) {
        if (isPaused(log.publisher.topic())) return 0;
        // A large message counts once its content has arrived.
        long complete = largeMessages.completeUpTo(log);
        PublisherLog.Retained incomplete = complete < log.contiguousUpTo() ? log.retained.get(complete + 1) : null;
        return (incomplete == null ? log.contiguous() : incomplete.data.start()).offset() + windowBytes();
    }

    // ---- children

    private static long childrenLimit(PublisherLog log) {
        long limit = Position.MAX_OFFSET;
        for (PublisherLog.Link link : log.links()) if (link.child) limit = Math.min(limit, link.window.limit());
        return limit;
    }

    /** Makes a neighbor a child. */
    void addChild(PublisherLog log, PublisherLog.Link link) {
        if (!link.child) link.window.open(log.endOffset() + Math.max(MIN_INITIAL_BYTES, windowBytes() / 8));
        link.child = true;
    }

    void onAck(PublisherLog log, Address from, Acked acked) {
        PublisherLog.Link link = log.linkOrNull(from);
        if (link == null || !log.isReliable()) return;
        link.window.onAck(acked.low(), acked.limit(), log.endOffset());
        trackBlocking(log, link);
    }

    private void trackBlocking(PublisherLog log, PublisherLog.Link link) {
        if (link.child && link.window.trackBlocking(log.highest, log.endOffset(), context.nowNanos))
            context.setIfUnset(new Timer.Probe(log.key), context.nowNanos + context.settings.ackTimeoutNanos());
    }

    /** Asks the children that hold a publisher back for their limits, in case an update was lost, or cuts them off. */
    void probe(PublisherLog log) {
        for (PublisherLog.Link link : log.links()) {
            if (!link.child) continue;
            if (link.window.cutOffIfOverdue(TopicProtocol.CUT_OFF_NANOS, context.nowNanos))
                context.publish(new TopicEvent.CutOff(log.publisher, link.peer));
            if (link.window.limit() <= log.endOffset()) context.send(link.peer, new TopicMessage.WindowProbe(log.key));
            trackBlocking(log, link);
        }
    }
}
