package dev.grapevine.topic;

import dev.grapevine.core.Address;
import dev.grapevine.topic.TopicContext.Task;
import dev.grapevine.topic.TopicMessage.Available;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Announces new batches to random members while a child does not answer. After a mass failure the links between neighbors
 * may no longer connect the survivors, and the failure detector needs many seconds to replace them all.
 */
record GossipFallback(TopicContext context) {
    private static final int FANOUT = 4; // so that one is alive on average, if three quarters have failed
    private static final int MAX_RANGE = 256;

    /** Makes sure that {@link #check} runs after a reliable batch was pushed. */
    static void schedule(TopicContext context) {
        context.setIfUnset(
                Task.CHECK_CHILDREN, context.nowNanos + context.adaptiveTimeout(context.settings.graftTimeoutNanos()));
    }

    /** Probes the children whose acks are late, which tells a slow link from a dead member, and bypasses the silent ones. */
    void check() {
        long timeoutNanos = context.adaptiveTimeout(context.settings.graftTimeoutNanos());
        Set<PublisherLog> blocked = new LinkedHashSet<>();
        for (Address peer : context.neighbors) {
            PeerLink link = context.peers.get(peer);
            if (link == null) continue;
            List<PublisherLog> unacked = unackedLogs(link);
            if (unacked.isEmpty()) continue;
            context.setIfUnset(Task.CHECK_CHILDREN, context.nowNanos + timeoutNanos / 2);
            if (link.silentNanos() >= timeoutNanos)
                context.send(peer, new TopicMessage.WindowProbe(unacked.getFirst().key));
            if (link.silentNanos() >= 2 * timeoutNanos) blocked.addAll(unacked);
        }
        List<Available> news = new ArrayList<>();
        for (PublisherLog log : blocked) addNewest(log, news);
        if (news.isEmpty()) return;
        for (Address peer : context.node().samplePeers(FANOUT))
            context.send(
                    context.node().preferOwnZone(peer),
                    news,
                    TopicMessage.MAX_ENTRIES / MAX_RANGE,
                    ranges -> new TopicMessage.Announce(TopicMessage.Urgency.LAZY, ranges));
    }

    private List<PublisherLog> unackedLogs(PeerLink link) {
        return link.inFlight().keySet().stream()
                .map(id -> context.logs.get(id.publisher()))
                .filter(log -> log != null && log.isReliable() && log.pushesTo(link.address))
                .distinct()
                .toList();
    }

    /** Adds the last run of consecutive batches, as far as they are recent. Anti-entropy has had time for the older ones. */
    private void addNewest(PublisherLog log, List<Available> news) {
        int count = 0;
        for (Map.Entry<Long, PublisherLog.Retained> batch :
                log.retained.reversed().entrySet()) {
            if (count == MAX_RANGE
                    || batch.getKey() != log.retained.lastKey() - count
                    || context.nowNanos - batch.getValue().receivedNanos > TopicProtocol.CUT_OFF_NANOS) break;
            count++;
        }
        if (count > 0)
            news.add(new Available(
                    log.key, log.retained.lastKey(), log.retained.lastEntry().getValue().hops, count - 1));
    }
}
