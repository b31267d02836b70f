package dev.grapevine.topic;

import dev.grapevine.core.Address;
import dev.grapevine.topic.TopicContext.Task;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Tells each parent which topics this node and its subtree subscribe to, so that it omits the others. As in flood-and-prune
 * multicast (DVMRP, RFC 1075), a link carries everything until the child objects. Nothing is acked: a batch that does not match
 * shows that the parent is out of date, and {@link Backfill} gets what it lacks.
 */
final class Interests {
    private final TopicContext context;
    private final Set<PublisherLog> due = new LinkedHashSet<>();
    private boolean hasNewSubscription;
    private long nextFlushNanos;

    Interests(TopicContext context) {
        this.context = context;
    }

    void subscribe(TopicFilter topics) {
        boolean hasGrown = !context.subscribed.union(topics).equals(context.subscribed);
        context.subscribed = topics;
        if (!hasGrown || context.logs.isEmpty()) return;
        hasNewSubscription = true;
        flushSoon();
    }

    void onInterest(PublisherLog log, Address from, TopicFilter topics) {
        PublisherLog.Link link = log.linkOrNull(from);
        if (link == null || !link.child || link.interest.equals(topics)) return;
        link.interest = topics;
        update(log);
    }

    /** Corrects the parent if it has pushed too much or too little. */
    void onPushed(PublisherLog log, Runs runs) {
        if (!runs.hasExactly(bucket -> isWanted(log, bucket))) update(log);
    }

    private boolean isWanted(PublisherLog log, int bucket) {
        if (context.subscribed.contains(bucket)) return true;
        for (PublisherLog.Link link : log.links()) if (link.child && link.interest.contains(bucket)) return true;
        return false;
    }

    private void update(PublisherLog log) {
        // With a partial view, a new subscriber could not find a member that has what was omitted.
        if (log.parent == null || !context.topology.isStable()) return;
        log.isFiltered = true;
        due.add(log);
        flushSoon();
    }

    private void flushSoon() {
        context.setIfUnset(Task.FLUSH_INTERESTS, Math.max(context.nowNanos, nextFlushNanos));
    }

    /** Sends the updates that are due; on average at most one per round trip, however fast subscriptions change. */
    void flush() {
        if (hasNewSubscription) for (PublisherLog log : context.logs.values()) if (log.isFiltered) due.add(log);
        hasNewSubscription = false;
        for (PublisherLog log : due) {
            TopicFilter topics = context.subscribed;
            for (PublisherLog.Link link : log.links()) if (link.child) topics = topics.union(link.interest);
            if (log.parent != null) context.send(log.parent, new TopicMessage.Interest(log.key, topics));
        }
        nextFlushNanos = context.nowNanos + Math.max(1, due.size()) * context.settings.roundTripNanos();
        due.clear();
    }
}
