package dev.grapevine.redis;

import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.redis.bus.BusCodec;
import dev.grapevine.redis.bus.Flags;
import dev.grapevine.redis.bus.Message;
import dev.grapevine.redis.bus.Message.Body;
import dev.grapevine.redis.bus.Message.Greeting;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * All connections. This node keeps one to each other node, and never a second one, since a second one makes Redis close
 * the first.
 */
final class Links {
    private static final int MOST_STRANGERS = 64; // connections from one address without a member at the other end
    private static final long STRANGER_MILLIS = 60_000;
    private static final long RETRY_MILLIS = 100;
    private static final long RETRY_LATER_MILLIS = 1_000; // once the node is suspected
    private static final long MILLI = 1_000_000;

    private final Context context;
    private final Map<Long, Link> open = new LinkedHashMap<>();
    private long opened;

    Links(Context context) {
        this.context = context;
    }

    @Nullable
    Link find(long stream) {
        return open.get(stream);
    }

    void connect(ClusterNode node, Address bus) {
        Link link = new Link(++opened, bus, context.now());
        link.node = node;
        node.outbound = link;
        open.put(link.stream, link);
        context.add(new Effect.OpenStream(link.stream, bus, context.timeout() * MILLI));
    }

    void onConnected(long stream) {
        Link link = open.get(stream);
        if (link == null || link.node == null) return;
        link.isUp = true;
        context.gossips.greet(link, link.node.isToMeet ? Greeting.MEET : Greeting.PING);
        link.node.isToMeet = false;
    }

    void onAccepted(long stream, Address from) {
        int strangers = 0;
        for (Link each : open.values())
            if (!each.isOurs() && each.node == null && each.peer.host().equals(from.host())) strangers++;
        if (strangers >= MOST_STRANGERS) {
            context.count("strangers_refused");
            context.add(new Effect.CloseStream(stream));
            return;
        }
        Link link = new Link(stream, from, context.now());
        link.isUp = true;
        open.put(stream, link);
    }

    /** The member at the other end has said who it is. */
    void identify(Link link, ClusterNode node) {
        if (link.isOurs() || link.node == node) return;
        if (link.node != null) link.node.inbound = null;
        if (node.inbound != null) close(node.inbound);
        link.node = node;
        node.inbound = link;
    }

    void close(Link link) {
        context.add(new Effect.CloseStream(link.stream));
        forget(link);
    }

    void onClosed(long stream) {
        Link link = open.get(stream);
        if (link == null) return;
        forget(link);
        ClusterNode node = link.node;
        // A node that cannot be reached is as silent as one that does not answer.
        if (node != null && link.isOurs() && !link.isUp && node.pingSent == 0) node.pingSent = context.now();
    }

    private void forget(Link link) {
        open.remove(link.stream);
        ClusterNode node = link.node;
        if (node == null) return;
        if (node.inbound == link) node.inbound = null;
        if (node.outbound != link) return;
        node.outbound = null;
        boolean isDoubted = node.is(Flags.PFAIL | Flags.FAIL);
        node.connectAt = context.now() + (isDoubted ? RETRY_LATER_MILLIS : RETRY_MILLIS);
    }

    /** Drops a node's connections. */
    void part(ClusterNode node) {
        if (node.outbound != null) close(node.outbound);
        if (node.inbound != null) close(node.inbound);
    }

    /** Closes connections of strangers who say nothing, or never finish what they say. */
    void dropIdle() {
        long now = context.now();
        for (Link each : new ArrayList<>(open.values())) {
            if (each.isOurs()) continue;
            boolean hangs = each.framer.isWaiting() && now - each.receivedAt > context.timeout();
            boolean isSilent =
                    each.node == null && now - each.receivedAt > Math.max(STRANGER_MILLIS, 4 * context.timeout());
            if (hangs || isSilent) close(each);
        }
    }

    void send(Link link, Body body, int marks) {
        if (link.isUp) write(link, BusCodec.encode(new Message(context.header(marks), body)), body);
    }

    /** Sends a message on our own connection to a node, if there is one. */
    void send(ClusterNode node, Body body, int marks) {
        if (node.outbound != null) send(node.outbound, body, marks);
    }

    /** Sends a message to all members. */
    void broadcast(Body body, int marks) {
        ByteBuffer bytes = BusCodec.encode(new Message(context.header(marks), body));
        for (ClusterNode each : context.cluster.nodes())
            if (each.outbound != null && each.outbound.isUp && !each.is(Flags.HANDSHAKE))
                write(each.outbound, bytes.duplicate(), body);
    }

    private void write(Link link, ByteBuffer bytes, Body body) {
        context.count(word(body) + "_sent");
        context.add(new Effect.WriteStream(link.stream, bytes));
    }

    /** As {@code CLUSTER INFO} counts messages. */
    static String word(Body body) {
        return switch (body) {
            case Message.Gossip gossip -> gossip.greeting().name().toLowerCase(java.util.Locale.ROOT);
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
