package dev.grapevine.transport.engine;

import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.transport.engine.TransportMessage.Authenticator;
import dev.grapevine.transport.engine.TransportMessage.KeyRequest;
import dev.grapevine.transport.engine.TransportMessage.UdpKeys;
import dev.grapevine.wire.Envelope;
import dev.grapevine.wire.Hash;
import dev.grapevine.wire.MalformedPacketException;
import dev.grapevine.wire.MalformedPacketException.Reason;
import dev.grapevine.wire.ReplayWindow;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * Encrypts UDP packets with keys that only two members have. One asks the other for them on a TLS connection, and they
 * outlive it, so a pair needs one handshake and not one per probe. A session ends with the peer's admission.
 *
 * <p>Either side may forget a session at any time. It then answers a packet with the start of its header, like a stateless
 * reset in QUIC (RFC 9000, section 10.3), and the other asks for new keys.
 *
 * <p>Keys are replaced make-before-break: the old ones stay in use while the handshake for the new ones may still succeed.
 *
 * <p>The keys also authenticate what the two send each other through a relay, which does not have them.
 */
final class PairwiseSessions implements Datagrams {
    /** Twice what both sides may request during one handshake, at one request per ack timeout. */
    static final int MAX_PER_STREAM = 64;

    private static final int MIN_SESSIONS = 4096;

    private final class Session {
        final long id;
        final Address address; // advertised by the peer
        final Address tlsRemote;
        final TlsPeer peer;
        final SecretKey sendKey;
        final SecretKey receiveKey;
        final long createdNanos = context.nowNanos;
        boolean awaitsFirstPacket; // until which the requester may not have the keys
        boolean predatesCertificate; // this node's
        int sent;

        @Nullable
        Address translated; // the source of its packets, if a NAT has changed that

        Session(UdpKeys keys, Address address, Stream stream, boolean isRequester) {
            id = keys.session();
            this.address = address;
            tlsRemote = stream.remote;
            peer = Objects.requireNonNull(stream.peer);
            sendKey = new SecretKeySpec(isRequester ? keys.requesterKey() : keys.responderKey(), "AES");
            receiveKey = new SecretKeySpec(isRequester ? keys.responderKey() : keys.requesterKey(), "AES");
            awaitsFirstPacket = !isRequester;
        }
    }

    /** A request for keys, and the packets that wait for them. */
    private final class Pending {
        final long sinceNanos = context.nowNanos;
        final List<byte[]> bodies = new ArrayList<>();
        long nextRequestNanos;
    }

    private final TransportContext context;
    private final ConnectionPool pool;
    private final long lifetimeNanos;
    private final ReplayWindow replayWindow = new ReplayWindow();
    private final LinkedHashMap<Long, Session> byId = new LinkedHashMap<>(); // oldest first
    private final Map<Address, Session> sending = new HashMap<>(); // never iterated
    // Unlike those for sending, these outlast a broken path, across which there can be no new keys. Never iterated.
    private final Map<Address, Session> newest = new HashMap<>();
    private final LinkedHashMap<Address, Pending> pending = new LinkedHashMap<>(); // oldest first
    private int pendingBytes;
    private @Nullable Session receiving; // of the datagram being handled, like the next three
    private Address sender = Address.loopback(0);
    private Address source = sender;
    private int allowance;

    /** @param lifetimeNanos of a session; a sender replaces it after half of that */
    PairwiseSessions(TransportContext context, ConnectionPool pool, long lifetimeNanos) {
        this.context = context;
        this.pool = pool;
        this.lifetimeNanos = lifetimeNanos;
    }

    /** Prepares for one input, and drops what is too old or too much. */
    void begin(int members) {
        receiving = null;
        while (!byId.isEmpty()) {
            Session oldest = byId.firstEntry().getValue();
            if (byId.size() <= MIN_SESSIONS + 4 * members && context.nowNanos - oldest.createdNanos < lifetimeNanos)
                break;
            remove(oldest);
        }
        while (!pending.isEmpty()) {
            long waitedNanos = context.nowNanos - pending.firstEntry().getValue().sinceNanos;
            if (pendingBytes <= MAX_PENDING_BYTES && waitedNanos < Transport.HANDSHAKE_TIMEOUT_NANOS) break;
            Address peer = pending.firstEntry().getKey();
            takePending(peer);
            sending.remove(peer);
        }
    }

    // ---- keys

    /** Answers a {@link KeyRequest} on a TLS stream. */
    UdpKeys grant(Address peer, Stream stream) {
        long id = ByteBuffer.wrap(stream.drawKey()).getLong() >>> 16;
        UdpKeys keys = new UdpKeys(id, stream.drawKey(), stream.drawKey());
        if (!byId.containsKey(id)) add(new Session(keys, peer, stream, false));
        return keys;
    }

    void onKeys(UdpKeys keys, Address peer, Stream stream) {
        if (byId.containsKey(keys.session())) return;
        Session session = new Session(keys, peer, stream, true);
        add(session);
        sendWith(session);
    }

    private void add(Session session) {
        byId.put(session.id, session);
        if (!context.isOtherThanMemberAt(session.address, session.peer)) newest.put(session.address, session);
    }

    private void sendWith(Session session) {
        session.awaitsFirstPacket = false;
        if (context.isOtherThanMemberAt(session.address, session.peer)) return;
        sending.put(session.address, session);
        for (byte[] body : takePending(session.address))
            transmit(session, context.socketAddress(session.address), ByteBuffer.wrap(body));
    }

    /** Asks for new keys before the next packet to this address. What the peer sends with the old ones is still accepted. */
    void rekey(Address peer) {
        sending.remove(peer);
    }

    /** Replaces the keys for each peer at the next packet, so that it learns this node's new certificate. */
    void rekeyAll() {
        for (Session session : byId.values()) {
            session.awaitsFirstPacket = false;
            session.predatesCertificate = true;
        }
    }

    void removeIf(Predicate<TlsPeer> test) {
        for (Session session : List.copyOf(byId.values())) if (test.test(session.peer)) remove(session);
    }

    private void remove(Session session) {
        byId.remove(session.id);
        newest.remove(session.address, session);
        sending.remove(session.address, session);
        replayWindow.remove(session.id);
        sending.remove(session.translated, session);
    }

    /** Returns since when there are keys to send to this address; negative if there are none. */
    long keyedNanos(Address peer) {
        Session session = sending.get(peer);
        return session == null ? -1 : session.createdNanos;
    }

    // ---- relays

    /** Asks for keys although this node has no UDP, since that is too late once the path needs a relay. */
    void keepKeysForRelays(Address peer) {
        Session session = newest.get(peer);
        if ((session == null || isDueForReplacement(session)) && context.isLiveMember(peer)) requestKeys(peer);
    }

    /** Notes that the process at this address is a new one, which lacks the keys of the last. */
    void onRestarted(Address peer) {
        newest.remove(peer);
    }

    /** Returns a body for a relay, which begins with an {@link Authenticator} if there are keys for its receiver. */
    byte[] authenticated(Address to, byte[] body) {
        Session session = newest.get(context.advertisedAddress(to));
        if (session == null) return body;
        int counter = ++session.sent;
        if (counter == Integer.MAX_VALUE) remove(session);
        ByteBuffer both = ByteBuffer.allocate(Authenticator.BYTES + body.length);
        new Authenticator(session.id, counter, tag(session.sendKey, counter, ByteBuffer.wrap(body)))
                .typed()
                .encode(both);
        return both.put(body).array();
    }

    /** Returns who has sent a relayed body that begins with this authenticator; null if that proves nothing. */
    @Nullable
    TlsPeer senderOf(Authenticator proof, Address origin, byte[] body) {
        Session session = byId.get(proof.session());
        if (session == null
                || body.length < Authenticator.BYTES
                || !context.advertisedAddress(session.address).equals(context.advertisedAddress(origin))
                || context.isOtherThanMemberAt(origin, session.peer)) return null;
        ByteBuffer rest = ByteBuffer.wrap(body).position(Authenticator.BYTES);
        return MessageDigest.isEqual(proof.tag(), tag(session.receiveKey, proof.counter(), rest))
                        && replayWindow.isNew(session.id, proof.counter(), context.nowNanos)
                ? session.peer
                : null;
    }

    /** Each counter has a key of its own, so the key of the datagrams is used only to derive others. */
    private static byte[] tag(SecretKey key, int counter, ByteBuffer body) {
        return Arrays.copyOf(Hash.hmac(Hash.hmac(key.getEncoded(), counter), body), Authenticator.TAG_BYTES);
    }

    // ---- receiving

    @Override
    public boolean receive(Address from, Address source, ByteBuffer packet, Inbox inbox) {
        Session session = byId.get(context.tlsEnvelope.salt(packet));
        if (packet.remaining() == Envelope.PAIRWISE_PREFIX_BYTES) { // a reset
            // At once, so that a probe that was lost does not time out during the handshake.
            if (session != null && sending.remove(session.address, session)) requestKeys(session.address);
            return false;
        }
        if (session == null) {
            context.onStalePacket(source);
            reset(source, packet);
            return false;
        }
        ByteBuffer body = decrypt(session, source, packet);
        if (body == null) return false;
        boolean isValidated = from.equals(session.address) || source.equals(session.tlsRemote.withPort(source.port()));
        receiving = session;
        sender = from;
        this.source = source;
        allowance = isValidated ? Integer.MAX_VALUE : AMPLIFICATION * packet.remaining();
        if (session.awaitsFirstPacket) sendWith(session);
        else if (!context.isOtherThanMemberAt(session.address, session.peer)) {
            Session current = sending.get(session.address);
            if (current == null)
                reset(source, packet); // this node wants new keys, and perhaps only the peer can connect
            else if (current.predatesCertificate) requestKeys(session.address);
        }
        if (isValidated && !from.equals(session.address) && context.host.memberAt(from) == null) {
            sending.remove(session.translated, session); // some replies come later, such as the acks of indirect probes
            session.translated = from;
            sending.put(from, session);
        }
        return inbox.onDatagram(body, from, Protection.TLS, isValidated, session.peer);
    }

    private void reset(Address to, ByteBuffer packet) {
        ByteBuffer reset = context.effects.buffer(Envelope.PAIRWISE_PREFIX_BYTES);
        reset.put(packet.slice(packet.position(), Envelope.PAIRWISE_PREFIX_BYTES));
        emit(to, reset);
    }

    private @Nullable ByteBuffer decrypt(Session session, Address from, ByteBuffer packet) {
        try {
            ByteBuffer body = context.tlsEnvelope.decryptPairwise(packet, session.receiveKey);
            if (replayWindow.isNew(session.id, context.tlsEnvelope.counter(packet), context.nowNanos)) return body;
            context.onBadPacket(Reason.REPLAYED, from);
        } catch (MalformedPacketException e) {
            context.onBadPacket(e.reason(), from);
        }
        return null;
    }

    /** A source address can be spoofed, so it does not make a peer the receiver of another member's messages. */
    @Override
    public boolean isSender(Address address) {
        return receiving != null
                && address.equals(sender)
                && !(context.isOtherThanMemberAt(address, receiving.peer) && context.isLiveMember(address));
    }

    // ---- sending

    @Override
    public int allowance(Address to) {
        return isSender(to) ? allowance : Integer.MAX_VALUE;
    }

    @Override
    public int overheadBytes() {
        return Envelope.ENCRYPTED_OVERHEAD_BYTES;
    }

    @Override
    public void send(Address to, ByteBuffer body, boolean isJoin) {
        if (receiving != null && isSender(to)) {
            allowance -= overheadBytes() + body.remaining();
            transmit(receiving, allowance >= 0 ? source : context.socketAddress(receiving.address), body);
            return;
        }
        Address peer = context.advertisedAddress(to); // a dual-stack member may have swapped its addresses
        Session session = sending.get(peer);
        if (session == null || context.isOtherThanMemberAt(to, session.peer)) {
            sending.remove(peer);
            pendingBytes += body.remaining();
            requestKeys(peer).bodies.add(Encoded.copyOf(body).bytes());
            return;
        }
        transmit(session, context.socketAddress(to), body);
        if (isDueForReplacement(session)) requestKeys(peer);
    }

    private boolean isDueForReplacement(Session session) {
        return session.predatesCertificate || context.nowNanos - session.createdNanos >= lifetimeNanos / 2;
    }

    private Pending requestKeys(Address to) {
        Pending request = pending.computeIfAbsent(to, absent -> new Pending());
        if (context.nowNanos >= request.nextRequestNanos) {
            request.nextRequestNanos = context.nowNanos + context.timeoutNanos;
            pool.send(to, new KeyRequest().typed(), false);
        }
        return request;
    }

    private List<byte[]> takePending(Address peer) {
        Pending packets = pending.remove(peer);
        if (packets == null) return List.of();
        for (byte[] body : packets.bodies) pendingBytes -= body.length;
        return packets.bodies;
    }

    private void transmit(Session session, Address to, ByteBuffer body) {
        ByteBuffer packet = context.effects.buffer(overheadBytes() + body.remaining());
        context.tlsEnvelope.encryptPairwise(body, session.sendKey, session.id, ++session.sent, packet);
        emit(to, packet);
        if (session.sent == Integer.MAX_VALUE) remove(session); // long before the counter repeats
    }

    private void emit(Address to, ByteBuffer packet) {
        if (context.mayBeExpiredNatFlow(to)) return;
        context.countSent(to, packet.position());
        context.effects.add(new Effect.SendDatagram(to, packet.flip()));
    }
}
