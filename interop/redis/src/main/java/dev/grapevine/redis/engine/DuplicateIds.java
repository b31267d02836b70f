package dev.grapevine.redis.engine;

import dev.grapevine.core.Address;
import dev.grapevine.redis.RedisEvent.Kind;
import dev.grapevine.redis.bus.Message.Entry;
import java.util.List;

/** Notices two processes with one node id, as after starting a server from a copy of nodes.conf. */
final class DuplicateIds {
    private static final long REPORT_INTERVAL_MILLIS = 60_000;

    private final RedisContext context;
    private long otherPortSince; // when gossip first placed the local node at another port
    private long otherPortAt;

    DuplicateIds(RedisContext context) {
        this.context = context;
    }

    /**
     * Handles a change of a node's address. Returns whether it has a duplicate: one process
     * does not move back and forth within two node timeouts.
     */
    boolean onNewAddress(ClusterNode node, Address bus) {
        Address current = node.bus;
        boolean isBack = bus.equals(node.previousBus) && context.now() - node.movedAt < 2 * context.nodeTimeout();
        node.previousBus = current;
        node.movedAt = context.now();
        if (isBack) report(node, "the bus addresses " + current + " and " + bus + " take turns to send it");
        return isBack;
    }

    /** Handles gossip about the local node. After a restart on another port, the old one is mentioned only briefly. */
    void onGossipAboutSelf(ClusterNode sender, Entry entry) {
        if (entry.busPort() == context.settings.busPort()) return;
        long now = context.now();
        if (now - otherPortAt > REPORT_INTERVAL_MILLIS) otherPortSince = now;
        otherPortAt = now;
        if (now - otherPortSince > 2 * context.nodeTimeout())
            report(context.cluster.self, sender.name() + " also hears it from " + entry.ip() + ":" + entry.busPort());
    }

    private void report(ClusterNode node, String evidence) {
        if (context.now() - node.duplicateReportedAt < REPORT_INTERVAL_MILLIS) return;
        node.duplicateReportedAt = context.now();
        context.events.record(Kind.DUPLICATE_ID, node, "two processes use the node id " + node.id, List.of(evidence));
    }
}
