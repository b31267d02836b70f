package dev.grapevine.redis.engine;

import dev.grapevine.core.Address;
import dev.grapevine.redis.RedisEvent.Kind;
import dev.grapevine.redis.bus.Flags;
import dev.grapevine.redis.bus.Message;
import dev.grapevine.redis.bus.Message.Entry;
import dev.grapevine.redis.bus.Message.GossipType;
import dev.grapevine.redis.engine.ClusterNode.FailureReport;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Pings the other nodes and detects failures. A node flags an unresponsive one as {@link Flags#PFAIL} on its own, and
 * as {@link Flags#FAIL} once a majority of the masters reports it.
 */
final class FailureDetector {
    private static final long MIN_HANDSHAKE_TIMEOUT_MILLIS = 1_000;
    private static final long MIN_EVICTION_TIMEOUT_MILLIS = 60_000;
    private static final long UNMENTIONED_MILLIS = 3_600_000;
    private static final long PING_MILLIS = 1_000;
    private static final int PING_SAMPLE_SIZE = 5;

    private final RedisContext context;
    private long pingAt;
    private long pingReceived;
    private boolean isEvicted;
    private boolean isAccepted;

    FailureDetector(RedisContext context) {
        this.context = context;
    }

    /** Runs ten times a second. */
    void tick() {
        long now = context.now();
        List<ClusterNode> others = context.cluster.others();
        for (ClusterNode peer : others) connect(peer);
        if (now >= pingAt) {
            pingAt = now + PING_MILLIS;
            pingOldest(others);
            expire(others);
            context.links.dropIdle();
        }
        for (ClusterNode peer : others) if (!peer.is(Flags.NOADDR | Flags.HANDSHAKE)) checkTimeouts(peer);
    }

    private void connect(ClusterNode node) {
        long now = context.now();
        if (node.is(Flags.HANDSHAKE)
                && now - node.createdAt > Math.max(context.nodeTimeout(), MIN_HANDSHAKE_TIMEOUT_MILLIS)) {
            context.gossip.forget(node, 0, "handshake timed out");
            return;
        }
        Address bus = node.bus;
        if (node.outbound == null && bus != null && !node.is(Flags.NOADDR) && now >= node.connectAt)
            context.links.connect(node, bus);
    }

    private void checkTimeouts(ClusterNode node) {
        long now = context.now();
        long half = context.nodeTimeout() / 2;
        Link link = node.outbound;
        if (link != null
                && link.isUp
                && now - link.openedAt > context.nodeTimeout()
                && node.pingSent != 0
                && now - node.pingSent > half
                && now - node.dataReceived > half) context.links.close(link); // only this connection may be broken
        if (node.pingSent == 0) {
            if (now - node.pongReceived > half) ping(node);
            return;
        }
        long silence = Math.min(now - node.pingSent, now - node.dataReceived);
        if (silence <= context.nodeTimeout() || node.is(Flags.PFAIL | Flags.FAIL)) return;
        node.set(Flags.PFAIL);
        context.cluster.dirty = true;
        context.events.record(
                Kind.SUSPECTED,
                node,
                "this node suspects " + node.name(),
                List.of("no pong for the ping sent at " + timeOfDay(node.pingSent)));
    }

    void ping(ClusterNode node) {
        if (node.isConnected() && node.outbound != null) context.gossip.send(node.outbound, GossipType.PING);
        else if (node.outbound != null) node.pingSent = context.now(); // still connecting
    }

    private void pingOldest(List<ClusterNode> others) {
        ClusterNode oldest = null;
        for (int i = 0; i < PING_SAMPLE_SIZE && !others.isEmpty(); i++) {
            ClusterNode candidate = others.get(context.random.nextInt(others.size()));
            if (!candidate.isConnected() || candidate.pingSent != 0 || candidate.is(Flags.HANDSHAKE)) continue;
            if (oldest == null || candidate.pongReceived < oldest.pongReceived) oldest = candidate;
        }
        if (oldest != null) ping(oldest);
    }

    /** Expires old failure reports, and nodes that are no longer mentioned in gossip. */
    private void expire(List<ClusterNode> others) {
        long now = context.now();
        boolean anyReachable = false;
        for (ClusterNode peer : others) {
            peer.failureReports.values().removeIf(report -> now - report.updatedAt() > 2 * context.nodeTimeout());
            anyReachable |= now - peer.pongReceived < context.nodeTimeout() && peer.isConnected();
        }
        if (!anyReachable) return; // this node is isolated, so silence proves nothing
        long evictionTimeout = Math.max(MIN_EVICTION_TIMEOUT_MILLIS, 4 * context.nodeTimeout());
        for (ClusterNode peer : others) {
            boolean isReplaced = peer.is(Flags.NOADDR) && peer.slots.isEmpty(); // NOADDR nodes are never gossiped
            if (context.settings.isObserver()
                    && !peer.is(Flags.HANDSHAKE)
                    && now - Math.max(peer.mentionedAt, peer.pingReceived)
                            > (isReplaced ? evictionTimeout : UNMENTIONED_MILLIS))
                context.gossip.forget(peer, 0, "it no longer pings this node or appears in gossip");
        }
        if (pingReceived == 0 || now - pingReceived <= evictionTimeout || isEvicted) return;
        isEvicted = true;
        context.events.record(
                Kind.EVICTED,
                context.cluster.self,
                "the others have forgotten this node",
                List.of("they respond to its pings, but none has pinged it since " + timeOfDay(pingReceived)));
    }

    /**
     * Handles a member's ping. The first is part of its handshake, which may still fail; the second shows that it has
     * accepted this node.
     */
    void onPing(ClusterNode member) {
        ClusterNode self = context.cluster.self;
        if (!isAccepted && member.pingReceived != 0) {
            isAccepted = true;
            context.events.record(
                    Kind.ACCEPTED,
                    self,
                    "the cluster has accepted this node",
                    List.of(member.name() + " has pinged it"));
        }
        pingReceived = context.now();
        member.pingReceived = pingReceived;
        isEvicted = false;
    }

    /** Handles a pong on the outbound link. */
    void onPong(ClusterNode node) {
        node.pongReceived = context.now();
        node.pingSent = 0;
        boolean recovered = node.is(Flags.FAIL)
                && (node.slots.isEmpty() || context.now() - node.failedAt > 2 * context.nodeTimeout());
        if (!recovered && !node.is(Flags.PFAIL)) return;
        node.clear(Flags.PFAIL);
        if (recovered) node.clear(Flags.FAIL);
        context.cluster.dirty = true;
        context.events.record(
                recovered ? Kind.RECOVERED : Kind.CLEARED,
                node,
                node.name() + " is reachable again",
                List.of("it responded to this node"));
    }

    /** Applies the failure flags and ping time in a member's gossip entry about {@code node}. */
    void onGossipEntry(ClusterNode sender, ClusterNode node, Entry entry) {
        long now = context.now();
        int flags = entry.flags() & (Flags.PFAIL | Flags.FAIL);
        long pingSentAt = entry.pingSent() == 0 ? 0 : context.fromEpochSeconds(entry.pingSent());
        FailureReport before = node.failureReports.get(sender.id);
        boolean isNew = flags != 0 && (before == null || before.flags() == 0);
        if (flags == 0 && !isOverdue(pingSentAt)) {
            if (before == null) return;
            node.failureReports.remove(sender.id);
            if (before.flags() != 0 && node.failureReports.isEmpty() && !node.is(Flags.PFAIL | Flags.FAIL))
                context.events.record(
                        Kind.CLEARED,
                        node,
                        node.name() + " is no longer suspected",
                        List.of(sender.name() + " was the last one"));
            return;
        }
        node.failureReports.put(
                sender.id, new FailureReport(isNew || before == null ? now : before.since(), now, flags, pingSentAt));
        if (isNew && !node.is(Flags.FAIL))
            context.events.record(
                    Kind.SUSPECTED,
                    node,
                    sender.name() + " suspects " + node.name(),
                    pingSentAt == 0
                            ? List.of()
                            : List.of(sender.name() + " has been waiting for a pong since " + timeOfDay(pingSentAt)));
        if (flags == 0 || node == context.cluster.self) return;
        // An observer may not know all masters, so it counts no quorum itself but adopts the servers' decision.
        if (!context.settings.isObserver()) markFailedIfQuorum(node);
        else if ((flags & Flags.FAIL) != 0 && node.is(Flags.PFAIL))
            markFailed(node, sender.name() + " lists it as failed");
    }

    private void markFailedIfQuorum(ClusterNode node) {
        if (!node.is(Flags.PFAIL)) return;
        int agreed = context.cluster.self.isVoting() ? 1 : 0;
        for (ClusterNode reporter : context.cluster.suspicionsOf(node).keySet()) if (reporter.isVoting()) agreed++;
        if (agreed < context.cluster.quorum()) return;
        markFailed(node, "quorum reached: " + agreed + " of " + context.cluster.size() + " masters");
        context.links.broadcast(new Message.Fail(node.id), 0);
    }

    void markFailed(ClusterNode node, String reason) {
        if (node.is(Flags.FAIL) || node == context.cluster.self) return;
        node.clear(Flags.PFAIL);
        node.set(Flags.FAIL);
        node.failedAt = context.now();
        context.cluster.dirty = true;
        List<String> evidence = new ArrayList<>();
        var suspicions = context.cluster.suspicionsOf(node);
        suspicions.forEach((reporter, report) ->
                evidence.add(reporter.name() + " has suspected it since " + timeOfDay(report.since())));
        evidence.add(reason);
        context.events.record(Kind.FAILED, node, node.name() + " is marked as failed", evidence);
    }

    /** Returns warnings about pings that have been outstanding for a long time. */
    List<String> warnings() {
        List<String> warnings = new ArrayList<>();
        for (ClusterNode peer : context.cluster.nodes()) {
            if (peer.is(Flags.FAIL)) continue; // no further warning needed
            if (!peer.is(Flags.HANDSHAKE)) warnIfOverdue(warnings, null, peer, peer.pingSent);
            peer.failureReports.forEach(
                    (id, report) -> warnIfOverdue(warnings, context.cluster.find(id), peer, report.pingSentAt()));
        }
        return warnings;
    }

    private String timeOfDay(long time) {
        return EventHistory.formatTime(context.toEpochMillis(time));
    }

    /** Returns whether a ping has been outstanding long enough to suggest a stuck link. Peers send whole seconds. */
    private boolean isOverdue(long pingSentAt) {
        return pingSentAt != 0 && context.now() - pingSentAt > context.nodeTimeout() / 2 + 1_000;
    }

    private void warnIfOverdue(List<String> warnings, @Nullable ClusterNode reporter, ClusterNode node, long since) {
        long millis = context.now() - since;
        if (isOverdue(since))
            warnings.add((reporter == null ? "this node" : reporter.name()) + " has waited " + millis / 1000
                    + " s for a pong from " + node.name());
    }

    /** Compensates for a local pause by extending the outstanding pings. */
    void onPause(long lostMillis) {
        for (ClusterNode peer : context.cluster.nodes())
            if (peer.pingSent != 0) peer.pingSent = Math.min(context.now(), peer.pingSent + lostMillis);
    }
}
