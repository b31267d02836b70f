package dev.grapevine.transport.engine;

import dev.grapevine.core.Address;
import dev.grapevine.transport.engine.TransportMessage.Forwarded;
import dev.grapevine.transport.engine.TransportMessage.Sender;
import dev.grapevine.transport.engine.TransportMessage.StreamAck;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.MalformedPacketException;
import dev.grapevine.wire.MalformedPacketException.Reason;
import dev.grapevine.wire.NamesSender;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Decodes packet bodies, finds out who sent them, and passes their messages on. A body is fully decoded before any of its
 * messages is handled, so a malformed one is only counted and changes nothing.
 */
final class Inbox {
    private static final int MAX_MESSAGES_PER_PACKET = 4096;

    /** How a body arrived; {@code protection} is that of its weakest hop. */
    record Arrival(Source source, Route route, Protection protection) {
        Arrival withoutPeer() {
            return new Arrival(
                    new Source(
                            source.sender(),
                            source.replyTo(),
                            source.exchange(),
                            source.isTcp(),
                            source.isValidated(),
                            null),
                    route,
                    protection);
        }
    }

    private final TransportContext context;
    private final BiConsumer<TransportMessage, Arrival> transport;
    private @Nullable Arrival latest; // in the current input
    private long goodPackets;

    /** @param transport handles the transport's own messages */
    Inbox(TransportContext context, BiConsumer<TransportMessage, Arrival> transport) {
        this.context = context;
        this.transport = transport;
    }

    void begin() {
        latest = null;
    }

    /** Returns that of the packet being handled. */
    Protection protection() {
        return latest == null ? Protection.NONE : latest.protection;
    }

    long goodPackets() {
        return goodPackets;
    }

    /** Returns the route on which this address has sent the packet being handled; null if it has not. */
    @Nullable
    Route replyRoute(Address to) {
        return latest != null && latest.source.replyTo().equals(to) ? latest.route : null;
    }

    boolean onDatagram(
            ByteBuffer body, Address from, Protection protection, boolean isValidated, @Nullable TlsPeer peer) {
        List<TypedMessage> messages = decode(body, from);
        if (messages == null) return false;
        Address claimed = claimedSender(messages);
        Address sender = claimed != null && (claimed.equals(from) || believes(claimed, protection)) ? claimed : from;
        dispatch(messages, new Arrival(new Source(sender, from, 0, false, isValidated, peer), Route.UDP, protection));
        return true;
    }

    boolean onExchange(ByteBuffer body, Stream stream) {
        List<TypedMessage> messages = decode(body, stream.remote);
        if (messages != null) dispatch(messages, onStream(stream, stream.remote, stream.id));
        return messages != null;
    }

    /** Handles a packet of a pooled or accepted connection. */
    boolean onConnection(ByteBuffer body, Stream stream, PooledConnection connection, ConnectionPool pool) {
        int bodyBytes = body.remaining();
        List<TypedMessage> messages = decode(body, stream.remote);
        if (messages == null) return false;
        Address claimed = claimedSender(messages);
        if (claimed != null) connection.onSender(claimed);
        if (!messages.isEmpty() && messages.getFirst().message() instanceof StreamAck(long bytes)) {
            connection.onAck(bytes);
            // The list lacks the messages of a newer version, whose sender waits for an ack all the same.
            if (messages.size() == 1 && messages.getFirst().sizeBytes() == bodyBytes) return true;
        }
        connection.onData();
        Address peer = connection.peer();
        if (peer != null && isWayBack(stream.session.protection(), messages)) pool.adopt(peer, connection);
        // A dual-stack member may have swapped its two addresses since the connection began.
        dispatch(
                messages,
                peer == null
                        ? onStream(stream, stream.remote, stream.id)
                        : onStream(stream, context.advertisedAddress(peer), 0));
        return true;
    }

    /** Returns whether this node may send its own messages on a connection that has brought these. */
    private boolean isWayBack(Protection protection, List<TypedMessage> messages) {
        if (protection == context.sendsWith()) return true;
        // Or whoever claims a member's address in plaintext would get that member's messages in plaintext.
        if (!protection.isAtLeast(context.sendsWith())) return false;
        // A relay may encrypt only what it forwards. Using that connection would keep encrypted traffic going
        // among nodes that all send plaintext, and that does not reach one which has given up its key.
        return messages.stream()
                .map(TypedMessage::message)
                .anyMatch(message ->
                        !(message instanceof Sender || message instanceof StreamAck || message instanceof Forwarded));
    }

    private static Arrival onStream(Stream stream, Address sender, long exchange) {
        return new Arrival(
                new Source(sender, sender, exchange, true, true, stream.peer),
                Route.onStream(stream.id),
                stream.session.protection());
    }

    /** Handles a body that a relay has forwarded. */
    void onForwarded(Forwarded forwarded, Arrival outer, PairwiseSessions pairwise) {
        Address origin = forwarded.origin();
        Protection protection = outer.protection.min(forwarded.protection());
        if (!context.accepts(protection)) {
            context.onBadPacket(Reason.ENCRYPTION_MISMATCH, origin);
            return;
        }
        if (outer.route.isRelay() || !believes(origin, protection)) return;
        List<TypedMessage> messages = decode(ByteBuffer.wrap(forwarded.body()), origin);
        if (messages == null) return;
        TlsPeer peer =
                !messages.isEmpty() && messages.getFirst().message() instanceof TransportMessage.Authenticator proof
                        ? pairwise.senderOf(proof, origin, forwarded.body())
                        : null;
        Source source = new Source(origin, origin, 0, outer.source.isTcp(), outer.source.isValidated(), peer);
        dispatch(messages, new Arrival(source, Route.via(outer.source.sender()), protection));
    }

    /** Handles a body that a reliable channel has put together. */
    void onReassembled(ByteBuffer body, Arrival lastSegment) {
        List<TypedMessage> messages = decode(body, lastSegment.source.sender());
        if (messages == null) return;
        messages.removeIf(typed -> typed.type() == TransportMessage.TYPE);
        dispatch(messages, lastSegment);
    }

    /** Without encryption anyone may claim an address, and replies must not be directed at a third party. */
    boolean believes(Address claimed, Protection protection) {
        return protection != Protection.NONE || context.host.memberAt(claimed) != null;
    }

    private static @Nullable Address claimedSender(List<TypedMessage> messages) {
        Address last = null;
        for (TypedMessage typed : messages) if (typed.message() instanceof Sender(Address address)) last = address;
        return last;
    }

    private @Nullable List<TypedMessage> decode(ByteBuffer body, Address from) {
        List<TypedMessage> messages = new ArrayList<>(4);
        try {
            TypedMessage.forEach(body, (fields, type) -> {
                Encodable message = Fields.readKnown(() -> type == TransportMessage.TYPE
                        ? TransportMessage.decode(fields)
                        : context.host.decode(type, fields));
                if (message == null) return; // unknown type from a newer version
                if (messages.size() >= MAX_MESSAGES_PER_PACKET)
                    throw new MalformedPacketException(Reason.TOO_LARGE, fields.position());
                messages.add(new TypedMessage(type, message));
            });
        } catch (MalformedPacketException e) {
            context.onBadPacket(e.reason(), from);
            return null;
        }
        goodPackets++;
        return messages;
    }

    private void dispatch(List<TypedMessage> messages, Arrival arrival) {
        TlsPeer peer = arrival.source.peer();
        if (peer != null && claimsOtherName(messages, peer.name())) {
            context.onBadPacket(Reason.IMPERSONATION, arrival.source.replyTo());
            return;
        }
        latest = arrival;
        // The transport's come first, since they may change the path that replies take.
        for (int i = 0; i < messages.size(); i++)
            if (messages.get(i).message() instanceof TransportMessage message) transport.accept(message, arrival);
        for (int i = 0; i < messages.size(); i++)
            if (messages.get(i).type() != TransportMessage.TYPE)
                context.host.onMessage(messages.get(i), arrival.source);
    }

    private static boolean claimsOtherName(List<TypedMessage> messages, String name) {
        for (int i = 0; i < messages.size(); i++)
            if (messages.get(i).message() instanceof NamesSender named
                    && named.senderName() != null
                    && !name.equals(named.senderName())) return true;
        return false;
    }
}
