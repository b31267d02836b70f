package dev.grapevine.redis;

import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.redis.RedisEvent.Kind;
import dev.grapevine.redis.bus.BadMessageException;
import dev.grapevine.redis.bus.BusCodec;
import dev.grapevine.redis.bus.Flags;
import dev.grapevine.redis.bus.Header;
import dev.grapevine.redis.bus.Message;
import dev.grapevine.redis.bus.Message.Gossip;
import dev.grapevine.redis.bus.Message.Greeting;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Takes what arrives on the connections. Strangers get answers, and teach nothing. */
final class Receiver {
    private static final int MOST_BYTES = 1 << 16; // without what the other nodes take
    private static final int ENTRY_BYTES = 104;
    private static final int MOST_PAYLOAD_BYTES = 1 << 20;

    private final Context context;

    Receiver(Context context) {
        this.context = context;
    }

    void onBytes(long stream, ByteBuffer bytes) {
        Link link = context.links.find(stream);
        if (link == null) return;
        link.framer.feed(bytes);
        link.receivedAt = context.now();
        int most = MOST_BYTES + ENTRY_BYTES * context.cluster.nodes().size();
        try {
            // Thousands of strangers could each have this node keep a long message of users.
            for (ByteBuffer frame;
                    (frame = link.framer.next(most, link.node == null ? MOST_BYTES : MOST_PAYLOAD_BYTES)) != null; ) {
                read(link, frame);
                if (context.links.find(stream) == null) return; // closed meanwhile
            }
        } catch (BadMessageException senseless) {
            context.count("bad_streams");
            context.links.close(link);
        }
    }

    private void read(Link link, ByteBuffer frame) {
        Message message;
        try {
            message = BusCodec.decode(frame);
        } catch (BadMessageException bad) {
            context.count("bad_messages");
            return;
        }
        Header header = message.header();
        context.count(Links.word(message.body()) + "_received");
        if (header != null) onMessage(link, header, message.body()); // no node has reason to send us the short form
    }

    private void onMessage(Link link, Header header, Message.Body body) {
        ClusterNode expected = link.isOurs() ? link.node : null;
        if (expected != null && !expected.is(Flags.HANDSHAKE) && !expected.id.equals(header.sender())) {
            replaced(link, expected, header);
            return;
        }
        ClusterNode sender = context.cluster.find(header.sender());
        if (sender != null && sender != context.cluster.self) {
            context.links.identify(link, sender);
            heard(sender, header);
        }
        if (body instanceof Gossip gossip) {
            onGossip(link, sender, header, gossip);
            return;
        }
        if (sender == null || sender == context.cluster.self) return;
        switch (body) {
            case Message.Fail(String id) -> {
                ClusterNode node = context.cluster.find(id);
                if (node != null) context.detector.giveUp(node, sender.name() + " says that a majority agrees");
            }
            case Message.Publish(boolean sharded, ByteBuffer channel, ByteBuffer content) ->
                context.add(new Effect.Publish(new RedisEvent.Published(sender.name(), sharded, channel, content)));
            case Message.VoteRequest request -> context.elections.onRequest(sender, header);
            case Message.Vote vote -> context.elections.onVote(sender, header);
            case Message.Update update -> context.claims.onUpdate(update);
            case Message.StartFailover start -> context.handover.onStart(sender);
            case Message.Module module -> {} // for Redis' own modules
            case Gossip handled -> {}
        }
    }

    private void heard(ClusterNode sender, Header header) {
        sender.dataReceived = context.now();
        sender.offset = header.offset();
        sender.seesDown = header.isDown();
        context.handover.onHeader(sender, header);
        if (header.currentEpoch() > context.cluster.currentEpoch) {
            context.cluster.currentEpoch = header.currentEpoch();
            context.cluster.isChanged = true;
        }
        if (header.configEpoch() > sender.configEpoch) {
            sender.configEpoch = header.configEpoch();
            context.cluster.isChanged = true;
        }
    }

    private void onGossip(Link link, @Nullable ClusterNode sender, Header header, Gossip gossip) {
        if (gossip.ignored() > 0) context.count("gossip_ignored");
        if (gossip.greeting() == Greeting.MEET && sender == null) welcome(link, header);
        if (gossip.greeting() != Greeting.PONG) context.gossips.greet(link, Greeting.PONG);
        ClusterNode expected = link.isOurs() ? link.node : null;
        if (expected != null && expected.is(Flags.HANDSHAKE)) {
            met(expected, sender, header);
            return;
        }
        if (sender == null || sender == context.cluster.self) return;
        sender.flags = sender.flags & ~Flags.NOFAILOVER | header.flags() & Flags.NOFAILOVER;
        if (gossip.greeting() == Greeting.PING) {
            context.detector.onPing(sender);
            Address bus = busOf(link, header);
            if (!link.isOurs() && bus.port() != 0)
                context.gossips.moved(sender, bus, header.port(), header.plainPort(), "it says so itself");
        } else if (gossip.greeting() == Greeting.PONG && link.isOurs()) {
            context.detector.onPong(sender);
        }
        context.claims.onHeader(sender, header);
        context.elections.onHeader(sender, header);
        context.gossips.read(sender, gossip);
    }

    private static Address busOf(Link link, Header header) {
        Address announced = Address.parse(header.ip(), header.busPort());
        return announced == null ? link.peer.withPort(header.busPort()) : announced;
    }

    /**
     * A stranger asks for a place in the cluster: asks back at the address that it names. An observer that has a cluster
     * already does not join another one.
     */
    private void welcome(Link link, Header header) {
        if (context.settings.isObserver() && context.cluster.isJoined()) {
            context.count("strangers_refused");
            return;
        }
        Address bus = busOf(link, header);
        if (bus.port() != 0) meet(bus, header.port(), false);
    }

    /** Begins a handshake, unless one with the same address is under way. */
    void meet(Address bus, int port, boolean isOurWish) {
        for (ClusterNode each : context.cluster.nodes()) if (each.is(Flags.HANDSHAKE) && bus.equals(each.bus)) return;
        if (context.cluster.isFull() || context.cluster.isBusy()) {
            context.count("strangers_refused");
            return;
        }
        ClusterNode node = new ClusterNode(RedisSettings.randomId(context.random), Flags.HANDSHAKE, context.now());
        node.bus = bus;
        node.port = port;
        node.isToMeet = isOurWish;
        context.cluster.add(node);
    }

    /** The other end of a handshake has said who it is. Slots and gossip follow with its next messages. */
    private void met(ClusterNode stranger, @Nullable ClusterNode known, Header header) {
        if (known != null || header.sender().isEmpty()) {
            Address bus = stranger.bus;
            context.gossips.forget(stranger, 0, "");
            if (known != null && known != context.cluster.self && bus != null)
                context.gossips.moved(known, bus, header.port(), header.plainPort(), "it answers there");
            return;
        }
        context.cluster.rename(stranger, header.sender());
        stranger.flags = header.flags() & (Flags.MASTER | Flags.REPLICA | Flags.NOFAILOVER);
        if (stranger.bus != null) context.cluster.place(stranger, stranger.bus);
        stranger.port = header.port();
        stranger.plainPort = header.plainPort();
        stranger.mentionedAt = context.now();
        heard(stranger, header);
        context.detector.onPong(stranger);
        context.journal.note(
                Kind.JOINED,
                stranger,
                stranger.name() + " belongs to the cluster",
                List.of("it has answered this node"));
    }

    /** Another node answers where a member was: that one came back without its data, or its address was given away. */
    private void replaced(Link link, ClusterNode member, Header header) {
        context.links.close(link);
        member.set(Flags.NOADDR);
        context.cluster.isChanged = true;
        context.journal.note(
                Kind.REPLACED,
                member,
                member.name() + " is no longer the same node"
                        + (member.slots.isEmpty() ? "" : ", and nobody serves its slots"),
                List.of("the id there was " + member.id, "now it is " + header.sender()));
        if (context.cluster.self.isVoting()) {
            context.detector.giveUp(member, "another node answers at its address");
            context.links.broadcast(new Message.Fail(member.id), 0);
        }
    }
}
