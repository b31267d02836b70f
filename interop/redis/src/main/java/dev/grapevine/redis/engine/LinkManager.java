package dev.grapevine.redis.engine;

import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.redis.bus.BusCodec;
import dev.grapevine.redis.bus.Flags;
import dev.grapevine.redis.bus.Message;
import dev.grapevine.redis.bus.Message.Body;
import dev.grapevine.redis.bus.Message.GossipType;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Manages the bus connections. There is exactly one outbound link per node, because Redis closes the first when a
 * second one arrives.
 */
final class LinkManager {
    private static final int MAX_UNIDENTIFIED = 64; // unidentified connections per IP address
    private static final long UNIDENTIFIED_TIMEOUT_MILLIS = 60_000;
    private static final long RETRY_MILLIS = 100;
    private static final long RETRY_LATER_MILLIS = 1_000; // once the node is suspected
    private static final long MILLI = 1_000_000;

    private final RedisContext context;
    private final Map<Long, Link> open = new LinkedHashMap<>();
    private long lastStreamId;

    LinkManager(RedisContext context) {
        this.context = context;
    }

    @Nullable
    Link find(long stream) {
        return open.get(stream);
    }

    void connect(ClusterNode node, Address bus) {
        Link link = new Link(++lastStreamId, bus, context.now());
        link.node = node;
        node.outbound = link;
        open.put(link.stream, link);
        context.add(new Effect.OpenStream(link.stream, bus, context.nodeTimeout() * MILLI));
    }

    void onConnected(long stream) {
        Link link = open.get(stream);
        if (link == null || link.node == null) return;
        link.isUp = true;
        context.gossip.send(link, link.node.needsMeet ? GossipType.MEET : GossipType.PING);
        link.node.needsMeet = false;
    }

    void onAccepted(long stream, Address from) {
        int unidentified = 0;
        for (Link other : open.values())
            if (!other.isOutbound() && other.node == null && other.peer.host().equals(from.host())) unidentified++;
        if (unidentified >= MAX_UNIDENTIFIED) {
            context.count("unknown_peers_rejected");
            context.add(new Effect.CloseStream(stream));
            return;
        }
        Link link = new Link(stream, from, context.now());
        link.isUp = true;
        open.put(stream, link);
    }

    /** Associates an inbound link with the member that sent on it. */
    void identify(Link link, ClusterNode node) {
        if (link.isOutbound() || link.node == node) return;
        if (link.node != null) link.node.inbound = null;
        if (node.inbound != null) close(node.inbound);
        link.node = node;
        node.inbound = link;
    }

    void close(Link link) {
        context.add(new Effect.CloseStream(link.stream));
        remove(link);
    }

    void onClosed(long stream) {
        Link link = open.get(stream);
        if (link == null) return;
        remove(link);
        ClusterNode node = link.node;
        // Treat a failed connection attempt as an unanswered ping.
        if (node != null && link.isOutbound() && !link.isUp && node.pingSent == 0) node.pingSent = context.now();
    }

    private void remove(Link link) {
        open.remove(link.stream);
        ClusterNode node = link.node;
        if (node == null) return;
        if (node.inbound == link) node.inbound = null;
        if (node.outbound != link) return;
        node.outbound = null;
        boolean isFailing = node.is(Flags.PFAIL | Flags.FAIL);
        node.connectAt = context.now() + (isFailing ? RETRY_LATER_MILLIS : RETRY_MILLIS);
    }

    /** Closes both links of a node. */
    void disconnect(ClusterNode node) {
        if (node.outbound != null) close(node.outbound);
        if (node.inbound != null) close(node.inbound);
    }

    /** Closes inbound links that are idle and unidentified, or stuck in the middle of a message. */
    void dropIdle() {
        long now = context.now();
        for (Link link : new ArrayList<>(open.values())) {
            if (link.isOutbound()) continue;
            boolean isStuck = link.framer.hasPartialMessage() && now - link.receivedAt > context.nodeTimeout();
            boolean isIdle = link.node == null
                    && now - link.receivedAt > Math.max(UNIDENTIFIED_TIMEOUT_MILLIS, 4 * context.nodeTimeout());
            if (isStuck || isIdle) close(link);
        }
    }

    void send(Link link, Body body, int messageFlags) {
        if (link.isUp) write(link, BusCodec.encode(new Message(context.header(messageFlags), body)), body);
    }

    /** Sends a message on the outbound link to a node, if there is one. */
    void send(ClusterNode node, Body body, int messageFlags) {
        if (node.outbound != null) send(node.outbound, body, messageFlags);
    }

    /** Sends a message to all members. */
    void broadcast(Body body, int messageFlags) {
        ByteBuffer bytes = BusCodec.encode(new Message(context.header(messageFlags), body));
        for (ClusterNode node : context.cluster.nodes())
            if (node.outbound != null && node.outbound.isUp && !node.is(Flags.HANDSHAKE))
                write(node.outbound, bytes.duplicate(), body);
    }

    private void write(Link link, ByteBuffer bytes, Body body) {
        context.count(typeName(body) + "_sent");
        context.add(new Effect.WriteStream(link.stream, bytes));
    }

    /** Returns the message type name used by {@code CLUSTER INFO}. */
    static String typeName(Body body) {
        return switch (body) {
            case Message.Gossip gossip -> gossip.type().name().toLowerCase(java.util.Locale.ROOT);
            case Message.Fail fail -> "fail";
            case Message.Publish publish -> publish.isSharded() ? "publishshard" : "publish";
            case Message.VoteRequest request -> "auth-req";
            case Message.Vote vote -> "auth-ack";
            case Message.Update update -> "update";
            case Message.StartFailover start -> "mfstart";
            case Message.Module module -> "module";
        };
    }
}
