package dev.grapevine.redis.engine;

import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.redis.RedisEvent;
import dev.grapevine.redis.RedisEvent.Kind;
import dev.grapevine.redis.bus.BadMessageException;
import dev.grapevine.redis.bus.BusCodec;
import dev.grapevine.redis.bus.Flags;
import dev.grapevine.redis.bus.Header;
import dev.grapevine.redis.bus.Message;
import dev.grapevine.redis.bus.Message.Gossip;
import dev.grapevine.redis.bus.Message.GossipType;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Handles incoming bus messages. Unknown senders get a pong, but their messages do not change any state. */
record MessageHandler(RedisContext context) {
    private static final int MAX_MESSAGE_BYTES = 1 << 16; // excluding gossip entries
    private static final int ENTRY_BYTES = 104;
    private static final int MAX_PAYLOAD_BYTES = 1 << 20;

    void onBytes(long stream, ByteBuffer bytes) {
        Link link = context.links.find(stream);
        if (link == null) return;
        link.framer.feed(bytes);
        link.receivedAt = context.now();
        int maxBytes = MAX_MESSAGE_BYTES + ENTRY_BYTES * context.cluster.nodes().size();
        try {
            // Only members may send large payloads; otherwise thousands of unknown peers could each pin one in memory.
            for (ByteBuffer frame;
                    (frame = link.framer.next(maxBytes, link.node == null ? MAX_MESSAGE_BYTES : MAX_PAYLOAD_BYTES))
                            != null; ) {
                read(link, frame);
                if (context.links.find(stream) == null) return; // closed while handling the message
            }
        } catch (BadMessageException e) {
            context.count("bad_streams");
            context.links.close(link);
        }
    }

    private void read(Link link, ByteBuffer frame) {
        Message message;
        try {
            message = BusCodec.decode(frame);
        } catch (BadMessageException e) {
            context.count("bad_messages");
            return;
        }
        Header header = message.header();
        context.count(LinkManager.typeName(message.body()) + "_received");
        if (header != null)
            onMessage(link, header, message.body()); // peers never send us the light header, which we do not advertise
    }

    private void onMessage(Link link, Header header, Message.Body body) {
        ClusterNode expected = link.isOutbound() ? link.node : null;
        if (expected != null && !expected.is(Flags.HANDSHAKE) && !expected.id.equals(header.sender())) {
            onIdMismatch(link, expected, header);
            return;
        }
        ClusterNode sender = context.cluster.find(header.sender());
        if (sender != null && sender != context.cluster.self) {
            context.links.identify(link, sender);
            applyHeader(sender, header);
        }
        if (body instanceof Gossip gossip) {
            onGossip(link, sender, header, gossip);
            return;
        }
        if (sender == null || sender == context.cluster.self) return;
        switch (body) {
            case Message.Fail(String id) -> {
                ClusterNode node = context.cluster.find(id);
                if (node != null) context.detector.markFailed(node, sender.name() + " sent a FAIL message");
            }
            case Message.Publish(boolean sharded, ByteBuffer channel, ByteBuffer content) ->
                context.add(new Effect.Publish(new RedisEvent.Published(sender.name(), sharded, channel, content)));
            case Message.VoteRequest request -> context.election.onRequest(sender, header);
            case Message.Vote vote -> context.election.onVote(sender, header);
            case Message.Update update -> context.slots.onUpdate(update);
            case Message.StartFailover start -> context.manualFailover.onStart(sender);
            case Message.Module module -> {} // only for Redis modules
            case Gossip handled -> {}
        }
    }

    private void applyHeader(ClusterNode sender, Header header) {
        sender.dataReceived = context.now();
        sender.offset = header.offset();
        sender.reportsClusterDown = header.isDown();
        context.manualFailover.onHeader(sender, header);
        if (header.currentEpoch() > context.cluster.currentEpoch) {
            context.cluster.currentEpoch = header.currentEpoch();
            context.cluster.dirty = true;
        }
        if (header.configEpoch() > sender.configEpoch) {
            sender.configEpoch = header.configEpoch();
            context.cluster.dirty = true;
        }
    }

    private void onGossip(Link link, @Nullable ClusterNode sender, Header header, Gossip gossip) {
        if (gossip.ignored() > 0) context.count("gossip_ignored");
        if (gossip.type() == GossipType.MEET && sender == null) onMeet(link, header);
        if (gossip.type() != GossipType.PONG) context.gossip.send(link, GossipType.PONG);
        ClusterNode expected = link.isOutbound() ? link.node : null;
        if (expected != null && expected.is(Flags.HANDSHAKE)) {
            if (expected.needsClusterCheck && !checkCluster(link, expected, sender, gossip)) return;
            completeHandshake(expected, sender, header);
            return;
        }
        if (sender == null || sender == context.cluster.self) return;
        sender.flags = sender.flags & ~Flags.NOFAILOVER | header.flags() & Flags.NOFAILOVER;
        if (gossip.type() == GossipType.PING) {
            context.detector.onPing(sender);
            Address bus = busOf(link, header);
            if (!link.isOutbound() && bus.port() != 0)
                context.gossip.updateAddress(
                        sender, bus, header.port(), header.plainPort(), "reported by the node itself");
        } else if (gossip.type() == GossipType.PONG && link.isOutbound()) {
            context.detector.onPong(sender);
        }
        context.slots.onHeader(sender, header);
        context.election.onHeader(sender, header);
        context.gossip.process(sender, gossip);
    }

    private static Address busOf(Link link, Header header) {
        Address announced = Address.parse(header.ip(), header.busPort());
        return announced == null ? link.peer.withPort(header.busPort()) : announced;
    }

    /**
     * Handles a MEET from an unknown node by starting a handshake with its address. An observer that already belongs to
     * a cluster does not join another.
     */
    private void onMeet(Link link, Header header) {
        if (context.settings.isObserver() && context.cluster.isJoined()) {
            context.count("unknown_peers_rejected");
            return;
        }
        Address bus = busOf(link, header);
        if (bus.port() != 0) meet(bus, header.port(), false);
    }

    /** Starts a handshake, unless one with the same address is in progress. */
    void meet(Address bus, int port, boolean sendMeet) {
        for (ClusterNode existing : context.cluster.nodes())
            if (existing.is(Flags.HANDSHAKE) && bus.equals(existing.bus)) return;
        if (context.cluster.isFull() || context.cluster.hasTooManyHandshakes()) {
            context.count("unknown_peers_rejected");
            return;
        }
        ClusterNode node = new ClusterNode(RedisSettings.randomId(context.random), Flags.HANDSHAKE, context.now());
        node.bus = bus;
        node.port = port;
        node.needsClusterCheck = sendMeet && context.settings.isObserver() && context.cluster.isJoined();
        node.needsMeet = sendMeet && !node.needsClusterCheck;
        context.cluster.add(node);
    }

    /** Meets a seed if it is a member or gossips about one. Otherwise drops it: so far it has only seen a PING. */
    private boolean checkCluster(Link link, ClusterNode seed, @Nullable ClusterNode known, Gossip pong) {
        boolean isSameCluster = known != null
                || pong.entries().stream()
                        .map(entry -> context.cluster.find(entry.node()))
                        .anyMatch(node -> node != null && node != context.cluster.self);
        context.add(new Effect.Publish(new SeedChecked(link.peer, isSameCluster)));
        if (isSameCluster) context.gossip.send(link, GossipType.MEET);
        else context.gossip.forget(seed, 0, "");
        return isSameCluster;
    }

    /** Completes a handshake. Slots and gossip follow in later messages. */
    private void completeHandshake(ClusterNode pending, @Nullable ClusterNode known, Header header) {
        if (known != null || header.sender().isEmpty()) {
            Address bus = pending.bus;
            context.gossip.forget(pending, 0, "");
            if (known != null && known != context.cluster.self && bus != null)
                context.gossip.updateAddress(
                        known, bus, header.port(), header.plainPort(), "it responds at that address");
            return;
        }
        context.cluster.rename(pending, header.sender());
        pending.flags = header.flags() & (Flags.MASTER | Flags.REPLICA | Flags.NOFAILOVER);
        if (pending.bus != null) context.cluster.setAddress(pending, pending.bus);
        pending.port = header.port();
        pending.plainPort = header.plainPort();
        pending.mentionedAt = context.now();
        applyHeader(pending, header);
        context.detector.onPong(pending);
        context.events.record(
                Kind.JOINED, pending, pending.name() + " belongs to the cluster", List.of("it responded to this node"));
    }

    /** Handles a different node id at a member's address: the member was reset, or its address was reassigned. */
    private void onIdMismatch(Link link, ClusterNode member, Header header) {
        context.links.close(link);
        member.set(Flags.NOADDR);
        context.cluster.dirty = true;
        context.events.record(
                Kind.REPLACED,
                member,
                member.name() + " is no longer the same node"
                        + (member.slots.isEmpty() ? "" : ", and its slots are not served"),
                List.of("the id there was " + member.id, "now it is " + header.sender()));
        if (context.cluster.self.isVoting()) {
            context.detector.markFailed(member, "another node responds at its address");
            context.links.broadcast(new Message.Fail(member.id), 0);
        }
    }
}
