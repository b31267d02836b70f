package dev.grapevine.transport.engine;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.transport.engine.TransportMessage.Forward;
import dev.grapevine.transport.engine.TransportMessage.Forwarded;
import dev.grapevine.transport.engine.TransportMessage.PathProbe;
import dev.grapevine.transport.engine.TransportMessage.Sender;
import dev.grapevine.wire.Envelope;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.MalformedPacketException;
import java.nio.ByteBuffer;
import java.util.function.Function;

/** Puts packet bodies on a given route. It decides nothing, and repeats nothing. */
final class PacketSender {
    private final TransportContext context;
    private final Streams streams;
    private final ConnectionPool pool;
    private final Function<Address, Route> directRoute;
    private final UdpSessions sessions;
    private final UdpSessions otherSessions; // the same, unless both plaintext and encryption are accepted
    private final PairwiseSessions pairwise;
    private Datagrams receiving;

    /** @param directRoute returns the route for the hop to or from a relay */
    PacketSender(
            TransportContext context,
            Streams streams,
            ConnectionPool pool,
            PairwiseSessions pairwise,
            long sessionIdleNanos,
            Function<Address, Route> directRoute) {
        this.context = context;
        this.streams = streams;
        this.pool = pool;
        this.pairwise = pairwise;
        this.directRoute = directRoute;
        sessions = new UdpSessions(context, context.envelope, sessionIdleNanos);
        otherSessions = context.otherEnvelope.isEncrypted() == context.envelope.isEncrypted()
                ? sessions
                : new UdpSessions(context, context.otherEnvelope, sessionIdleNanos);
        receiving = sessions;
    }

    void begin(int members) {
        sessions.begin(members);
        otherSessions.begin(members);
        pairwise.begin(members);
        receiving = sessions;
    }

    /** Decrypts a datagram and passes its body to the inbox. Returns false if there was nothing to pass. */
    boolean onDatagram(Address from, ByteBuffer packet, Inbox inbox) {
        if (context.settings.tls() != null && Envelope.claimsPairwiseKey(packet)) {
            receiving = pairwise;
        } else if (context.accepts(Protection.SHARED_KEY)) {
            receiving = Envelope.claimsEncryption(packet) == sessions.isEncrypted() ? sessions : otherSessions;
        } else {
            context.onBadPacket(MalformedPacketException.Reason.ENCRYPTION_MISMATCH, from);
            return false;
        }
        return receiving.receive(context.advertisedAddress(from), from, packet, inbox);
    }

    void onMemberSeen(Member member) {
        sessions.onMemberSeen(member);
        otherSessions.onMemberSeen(member);
    }

    void forget(Address address) {
        sessions.forget(address);
        otherSessions.forget(address);
    }

    void onKeyChanged() {
        sessions.clearKeyIds();
        otherSessions.clearKeyIds();
        pool.clearKeyIds();
    }

    void markValidated(Address address) {
        sessions.markValidated(address);
        otherSessions.markValidated(address);
    }

    /** A reply is encrypted if the request was. */
    private Datagrams sessionsFor(Address to) {
        if (receiving.isSender(to)) return receiving;
        return context.settings.dialsTls() ? pairwise : sessions;
    }

    /** Returns until when a TLS handshake has held back small messages to this address: now if it still does. */
    long handshakeEndNanos(Address to) {
        if (!context.settings.dialsTls()) return 0;
        long keyedNanos = directRoute.apply(to).isUdp() ? pairwise.keyedNanos(to) : -1;
        if (keyedNanos >= 0) return keyedNanos;
        PooledConnection connection = pool.find(to);
        return connection == null ? 0 : connection.handshakeEndNanos();
    }

    /** Returns how many body bytes the amplification limit allows in a datagram to this address now. */
    int allowance(Address to) {
        return sessionsFor(to).allowance(to) - sessionsFor(to).overheadBytes();
    }

    /** Returns the size of the datagram for a body. */
    int packetBytes(Address to, int bodyBytes) {
        return sessionsFor(to).overheadBytes() + bodyBytes;
    }

    /** Sends a join, which needs a validated address and may be for any process there. */
    void sendJoin(Address to, ByteBuffer body) {
        sessionsFor(to).send(to, body, true);
    }

    void send(Address to, Route route, ByteBuffer body) {
        if (route.isTcp() && !context.usesUdp() && context.settings.dialsTls()) pairwise.keepKeysForRelays(to);
        Address relay = route.relay();
        if (relay != null) {
            sendOneHop(
                    relay,
                    new Forward(
                            to, pairwise.authenticated(to, Encoded.copyOf(body).bytes())));
        } else if (route.isUdp()) {
            sessionsFor(to).send(to, body, false);
        } else if (route.stream() == 0) {
            pool.send(to, Encoded.copyOf(body), false);
        } else {
            Stream stream = streams.get(route.stream());
            if (stream != null && stream.handler instanceof PooledConnection connection)
                connection.send(Encoded.copyOf(body), false);
        }
    }

    /**
     * Sends the second hop of a relayed packet. What has arrived encrypted never leaves as plaintext, so a node that
     * otherwise sends plaintext uses its key here. Without a key it drops the packet.
     */
    void forward(Address to, Forwarded message) {
        if (message.protection() == Protection.NONE || context.sendsWith() != Protection.NONE) {
            sendOneHop(to, message);
        } else if (otherSessions.isEncrypted()) {
            ByteBuffer body = encode(message, new Sender(context.self.address()));
            if (directRoute.apply(to).isUdp()) otherSessions.send(to, body, false);
            else pool.sendEncrypted(to, Encoded.copyOf(body));
        }
    }

    /** Sends to or from a relay. The hop is not checked, or one dead peer would start checks in the whole cluster. */
    private void sendOneHop(Address to, TransportMessage message) {
        send(to, directRoute.apply(to), message, new Sender(context.self.address()));
    }

    /** Sends messages in a packet of their own. */
    void send(Address to, Route route, TransportMessage... messages) {
        send(to, route, encode(messages));
    }

    private ByteBuffer encode(TransportMessage... messages) {
        Fields body = Fields.growingWriter();
        for (TransportMessage message : messages) {
            context.count(message.typed());
            message.typed().visitFields(body);
        }
        return body.asByteBuffer();
    }

    /** Sends a probe in a datagram of this size. Any packet counts as confirming the minimum size. */
    void probeUdp(Address to, int token, int packetBytes) {
        int headerBytes = packetBytes(to, PathProbe.MAX_UNPADDED_BYTES + 1); // padded, its length takes two bytes
        int paddingBytes = packetBytes > TransportSettings.MIN_PACKET_BYTES ? packetBytes - headerBytes : 0;
        send(to, Route.UDP, new PathProbe(token, packetBytes, paddingBytes));
    }
}
