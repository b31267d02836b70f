package dev.grapevine.topic;

import dev.grapevine.core.Address;
import dev.grapevine.core.Limit;
import dev.grapevine.topic.TopicContext.Task;
import dev.grapevine.topic.TopicMessage.Acked;
import java.util.ArrayList;
import java.util.List;

/** Acks received batches: by amount while they flow, and otherwise after a delay that lets them share an ack. */
record Acks(TopicContext context, FlowControl flow) {
    // Acks are due at fractions of the sender's largest windows, so that a fast flow never waits for the timer.
    private static final int BYTES_PER_ACK = SendWindow.MAX_BYTES / 4;

    /** Notes a batch from a peer. Best-effort ones are acked only by amount, which is enough for backpressure. */
    void onReceived(PublisherLog log, Address from, Batch batch) {
        PeerLink link = context.peer(from);
        link.acksDue.add(log);
        link.unackedBatches++;
        link.unackedBytes += batch.runs().presentBytes();
        if (link.unackedBatches >= context.maxUnreliable / 2 || link.unackedBytes >= BYTES_PER_ACK) flush(link);
        else if (log.isReliable() || mayFillWindow(link))
            context.setIfUnset(Task.FLUSH_ACKS, context.nowNanos + context.settings.ackDelayNanos());
    }

    private static boolean mayFillWindow(PeerLink link) {
        return link.unackedBytes >= SendWindow.FLOW_BYTES;
    }

    /** Sends the delayed acks. */
    void flush() {
        for (PeerLink link : context.peers.values())
            if (mayFillWindow(link) || link.acksDue.stream().anyMatch(PublisherLog::isReliable)) flush(link);
    }

    private void flush(PeerLink link) {
        List<Acked> entries = new ArrayList<>();
        for (PublisherLog log : link.acksDue) {
            List<Long> newest = log.isReliable() ? log.newestOutOfOrder(TopicMessage.MAX_SELECTIVE_ACKS) : List.of();
            entries.add(acked(log, link.address, log.isReliable() ? log.contiguousUpTo() : log.highest, newest));
        }
        // The sender waits seconds for the ack of a batch that went reliably, so that ack must not be lost.
        boolean isReliable =
                link.unackedBytes > (long) link.unackedBatches * context.node().maxDatagramBytes();
        int maxEntries = context.limits.get(Limit.ACKS_PER_MESSAGE); // so that a message fits a packet
        Limit.ACKS_PER_MESSAGE.crossedIf(entries.size() > maxEntries);
        for (int i = 0; i < entries.size(); i += maxEntries) {
            TopicMessage ack = new TopicMessage.Ack(entries.subList(i, Math.min(i + maxEntries, entries.size())));
            context.send(link.address, ack, isReliable);
        }
        link.acksDue.clear();
        link.unackedBatches = 0;
        link.unackedBytes = 0;
    }

    /** Acks everything before the first gap, and the batch {@code number}. */
    void ackNow(PublisherLog log, Address to, long number) {
        List<Long> selective = number > log.contiguousUpTo() ? List.of(number) : List.of();
        context.send(to, new TopicMessage.Ack(List.of(acked(log, to, log.contiguousUpTo(), selective))));
    }

    /** Acks only the batch {@code number}, or none if that is 0, of a publisher that this node has nothing of. */
    void ackWithoutLog(long publisher, Address to, long number) {
        List<Long> selective = number > 0 ? List.of(number) : List.of();
        context.send(to, new TopicMessage.Ack(List.of(new Acked(publisher, 0, selective, 0, List.of()))));
    }

    /** Sends the parent a window update if it needs one. */
    void updateParent(PublisherLog log) {
        Address parent = log.parent;
        if (parent != null && flow.isUpdateDue(log, parent)) ackNow(log, parent, 0);
    }

    private Acked acked(PublisherLog log, Address to, long low, List<Long> selective) {
        long limit = flow.limitFor(log, to);
        List<Long> paused = flow.pausedFor(log, to);
        if (to.equals(log.parent)) flow.onReported(log, limit, paused);
        return new Acked(log.key, low, selective, limit, paused);
    }
}
