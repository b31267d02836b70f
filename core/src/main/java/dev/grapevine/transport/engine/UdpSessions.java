package dev.grapevine.transport.engine;

import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.MemberHashes;
import dev.grapevine.wire.Envelope;
import dev.grapevine.wire.Envelope.Binding;
import dev.grapevine.wire.Handshake;
import dev.grapevine.wire.Hash;
import dev.grapevine.wire.MalformedPacketException;
import dev.grapevine.wire.MalformedPacketException.Reason;
import dev.grapevine.wire.ProcessSecret;
import dev.grapevine.wire.ProcessSecret.Purpose;
import dev.grapevine.wire.ReplayWindow;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Encrypts outgoing UDP packets for their receivers and decrypts incoming ones, with replay protection and address
 * validation ({@code docs/reference/encryption.md}).
 *
 * <p>A packet for a member is bound to its name and generation and is accepted only once. To prevent amplification, an
 * unvalidated address gets at most three times the bytes it sent. Packets are buffered until a {@link Handshake}
 * completes if the receiver's identity is unknown or if they would exceed that limit.
 */
final class UdpSessions implements Datagrams {
    private static final long PENDING_TIMEOUT_NANOS = 2_000_000_000L; // the protocols have retried by then
    private static final int MIN_VALIDATED = 64; // cache size; an evicted address is validated again
    private static final int MAX_VALIDATED = 1024;
    private static final long COOKIE_ROTATION_NANOS = 3_600_000_000_000L;
    private static final int MAX_REPLIES_PER_SECOND = 100; // per second, to packets that cannot be decrypted
    private static final long SECOND_NANOS = 1_000_000_000L;
    private static final int MIN_SENDERS = 4096;
    private static final int MAX_IDENTITIES = 4;

    /** The identity at an address and the ids of its keys. */
    private record Peer(long identity, long generation, List<Integer> keyIds) {}

    /** Packets buffered until a handshake completes. */
    private static final class PendingPackets {
        final Address to;
        final List<byte[]> bodies = new ArrayList<>();
        final long sinceNanos;
        int bytes;
        long requestedNanos;
        final List<byte[]> joins = new ArrayList<>(); // those of the bodies that any process may get

        PendingPackets(Address to, long nowNanos) {
            this.to = to;
            sinceNanos = nowNanos;
            requestedNanos = nowNanos - 1;
        }
    }

    private final TransportContext context;
    private final Envelope envelope;
    private final long idleTimeoutNanos;
    private final ProcessSecret secret;
    private final ReplayWindow replayWindow = new ReplayWindow();
    private final LinkedHashMap<Address, Peer> peers = new LinkedHashMap<>();
    private final Map<Long, PendingPackets> pending = new LinkedHashMap<>(); // by the cookie that must be echoed
    private int pendingBytes;
    private int[] validated = new int[MIN_VALIDATED]; // direct-mapped cache, indexed by address hash
    private final long addressSeed;
    private final List<Long> identities =
            new ArrayList<>(); // identities under which peers may address this node, newest last
    private @Nullable Member self;
    private int nameTag;
    private int memberCount;
    private long resets;
    private long compactedNanos;
    private long replyWindowStartNanos;
    private int replies;

    private long nowNanos;
    private @Nullable Address sender; // of the datagram being handled
    private Address source = Address.loopback(0); // of that datagram; may be the sender's alternate address
    private boolean senderValidated;
    private long senderSalt;
    private int senderKeyId;
    private int allowance; // bytes that may still be sent to an unvalidated sender

    /**
     * Creates the sessions.
     *
     * @param idleTimeoutNanos a sender that was silent for this long must complete a new handshake
     */
    UdpSessions(TransportContext context, Envelope envelope, long idleTimeoutNanos) {
        this.context = context;
        this.idleTimeoutNanos = idleTimeoutNanos;
        this.envelope = envelope;
        secret = envelope.secret();
        addressSeed = secret.derive(Purpose.COOKIE, 0, 0, 0);
    }

    /**
     * Prepares for one input.
     *
     * @param members number of nodes that may send to this one
     */
    @SuppressWarnings("ReferenceEquality") // fast path when nothing has changed
    void begin(int members) {
        nowNanos = context.nowNanos;
        memberCount = members;
        sender = null;
        while (peers.size() > maxSenders()) peers.pollFirstEntry(); // it takes a handshake to learn one again
        if (replayWindow.senders() > maxSenders()) reset();
        if (nowNanos - compactedNanos > idleTimeoutNanos) {
            replayWindow.compact(compactedNanos);
            compactedNanos = nowNanos;
            pending.values().removeIf(packets -> nowNanos - packets.sinceNanos > PENDING_TIMEOUT_NANOS);
            pendingBytes =
                    pending.values().stream().mapToInt(packets -> packets.bytes).sum();
        }
        if (context.self == self) return;
        // The identity of the same generation must not return after a reset.
        boolean isNewGeneration = self == null || self.generation() != context.self.generation();
        self = context.self;
        if (!isNewGeneration) return;
        nameTag = MemberHashes.nameTag(context.self);
        long identity = identity(nameTag, context.self.generation());
        if (identities.contains(identity)) return;
        identities.add(identity);
        if (identities.size() > MAX_IDENTITIES) identities.removeFirst();
    }

    private int maxSenders() {
        return MIN_SENDERS + 4 * memberCount;
    }

    /** Returns what packets for a process are bound to: its name tag, and a hash of its generation. */
    private static long identity(int nameTag, long generation) {
        return (long) nameTag << 32 | Hash.mix(generation) >>> 32;
    }

    boolean isEncrypted() {
        return envelope.isEncrypted();
    }

    @Override
    public int overheadBytes() {
        return envelope.overheadBytes();
    }

    /** Records the identity of a member that appeared in a valid packet. */
    void onMemberSeen(Member member) {
        if (!envelope.isEncrypted()) return;
        Peer peer = peers.get(member.address());
        if (peer == null || peer.generation < member.generation())
            peers.put(
                    member.address(),
                    new Peer(
                            identity(MemberHashes.nameTag(member), member.generation()),
                            member.generation(),
                            List.of()));
    }

    /**
     * Discards the peers' key ids after this node switched its primary key. Every member has that key by now, even if
     * its last handshake predates it. One that lacks it replies with a handshake.
     */
    void clearKeyIds() {
        peers.replaceAll((address, peer) -> new Peer(peer.identity, peer.generation, List.of()));
    }

    /** Forgets the identity at an address that no member has any more. */
    void forget(Address address) {
        peers.remove(address);
    }

    // ---- receiving

    @Override
    public boolean receive(Address from, Address source, ByteBuffer packet, Inbox inbox) {
        ByteBuffer body = decode(from, source, packet);
        return body != null && inbox.onDatagram(body, from, Protection.of(envelope), senderValidated, null);
    }

    /**
     * Decrypts a datagram and returns its body. Returns null if it is malformed, replayed, or has no messages for this
     * node.
     */
    @Nullable
    ByteBuffer decode(Address from, Address source, ByteBuffer packet) {
        sender = from;
        this.source = source;
        senderValidated = isValidated(from);
        allowance = AMPLIFICATION * packet.remaining();
        boolean encrypted = envelope.isEncrypted() && packet.remaining() >= Envelope.ENCRYPTED_OVERHEAD_BYTES;
        senderSalt = encrypted ? envelope.salt(packet) : 0;
        senderKeyId = encrypted ? envelope.keyId(packet) : -1;
        try {
            Binding binding = envelope.binding(packet);
            ByteBuffer body = decrypt(binding, packet);
            Handshake handshake = envelope.hasHandshake(packet) ? Handshake.decode(body, envelope.isEncrypted()) : null;
            // A packet that is not fresh may be a replay, so only its handshake is processed.
            boolean fresh = binding != Binding.UNBOUND && isFresh(from, handshake);
            if (handshake != null) onHandshake(from, handshake, !fresh);
            boolean wantsEcho = handshake != null && handshake.cookie() != 0;
            if (!fresh && !wantsEcho && binding != Binding.UNBOUND && mayReply())
                replyWithHandshake(from, cookie(from, nowNanos));
            return fresh && (handshake == null || body.hasRemaining()) ? body : null;
        } catch (MalformedPacketException e) {
            if (e.reason() == Reason.DECRYPTION_FAILED && Envelope.claimsBinding(packet, Binding.MEMBER))
                context.onStalePacket(source);
            else context.onBadPacket(e.reason(), source);
            if (shouldReply(e.reason(), packet) && mayReply()) replyWithHandshake(from, 0);
            return null;
        }
    }

    /**
     * Returns whether the packet is known to be recent. An attacker could delay a process's last packets indefinitely,
     * because no later packet advances the replay window. So a sender that has been idle must echo a cookie first.
     */
    private boolean isFresh(Address from, @Nullable Handshake handshake) {
        if (!envelope.isEncrypted()) return true;
        boolean fresh = nowNanos - replayWindow.freshNanos(senderSalt) < idleTimeoutNanos
                || handshake != null && (pending.containsKey(handshake.echo()) || isCookie(from, handshake.echo()));
        if (fresh) replayWindow.markFresh(senderSalt, nowNanos);
        return fresh;
    }

    /**
     * Returns whether to reply to a rejected packet. A member that used a stale key or identity learns the current one;
     * a node from another cluster learns that it was rejected.
     */
    private static boolean shouldReply(Reason reason, ByteBuffer packet) {
        if (reason == Reason.DECRYPTION_FAILED || reason == Reason.UNKNOWN_KEY)
            return !Envelope.claimsBinding(packet, Binding.REPLY);
        return BadPackets.isConfigMismatch(reason) && Envelope.claimsBinding(packet, Binding.UNBOUND);
    }

    private ByteBuffer decrypt(Binding binding, ByteBuffer packet) {
        if (!envelope.isEncrypted()) return envelope.body(packet, nameTag);
        if (binding == Binding.UNBOUND) return envelope.body(packet);
        if (binding == Binding.STREAM) throw new MalformedPacketException(Reason.DECRYPTION_FAILED, packet.position());
        ByteBuffer body = binding == Binding.REPLY ? envelope.body(packet, envelope.salt()) : decryptForSelf(packet);

        if (!replayWindow.isNew(senderSalt, envelope.counter(packet), nowNanos))
            throw new MalformedPacketException(Reason.REPLAYED, packet.position());
        return body;
    }

    private ByteBuffer decryptForSelf(ByteBuffer packet) {
        for (int i = identities.size() - 1; ; i--) {
            try {
                return envelope.body(packet, identities.get(i));
            } catch (MalformedPacketException e) {
                if (i == 0 || e.reason() != Reason.DECRYPTION_FAILED) throw e;
            }
        }
    }

    private boolean mayReply() {
        if (allowance < envelope.overheadBytes() + newHandshake(0, 0).sizeBytes()) return false;
        if (nowNanos - replyWindowStartNanos >= SECOND_NANOS) {
            replyWindowStartNanos = nowNanos;
            replies = 0;
        }
        return ++replies <= MAX_REPLIES_PER_SECOND;
    }

    /**
     * Clears the replay window when it holds too many senders. That is safe only if no earlier packet can be decrypted
     * any more, so the node also changes its identity.
     */
    private void reset() {
        replayWindow.clear();
        peers.clear();
        identities.clear();
        identities.add(identity(nameTag, secret.derive(Purpose.SALT, ++resets, 0, 0)));
        envelope.renewSalt(nowNanos);
    }

    // ---- handshakes

    private void onHandshake(Address from, Handshake handshake, boolean untrusted) {
        PendingPackets packets = pending.remove(handshake.echo());
        if (packets != null) {
            pendingBytes -= packets.bytes;
            markValidated(packets.to);
            updatePeer(packets.to, handshake);
        }
        boolean hasEchoed = handshake.echo() != 0 && isCookie(from, handshake.echo());
        if (hasEchoed) markValidated(from);
        // Anyone can elicit a handshake from a member, this node included, and send it on from any address.
        boolean mayBeFromThere = hasEchoed
                || senderSalt != envelope.salt() && (peers.containsKey(from) || context.host.memberAt(from) != null);
        if (!untrusted && mayBeFromThere) updatePeer(from, handshake);
        List<byte[]> bodies = List.of();
        if (packets != null) bodies = isExpected(packets.to, handshake.identity()) ? packets.bodies : packets.joins;
        int next = 0;
        if (handshake.cookie() != 0) {
            Handshake reply = newHandshake(handshake.cookie(), untrusted ? cookie(from, nowNanos) : 0);
            int space = context.basePacketBytes() - envelope.overheadBytes() - reply.sizeBytes();
            byte[] first = bodies.isEmpty() || bodies.getFirst().length > space ? null : bodies.get(next++);
            transmit(from, Binding.REPLY, reply, first, senderKeyId);
        }
        for (; next < bodies.size(); next++) transmit(from, Binding.REPLY, null, bodies.get(next), senderKeyId);
    }

    /** Returns false if the identity is of another process than the member that this node knows at the address. */
    private boolean isExpected(Address address, long identity) {
        int expected = envelope.isEncrypted() ? context.host.receiverTag(address) : 0;
        return expected == 0 || expected == (int) (identity >>> 32);
    }

    private void updatePeer(Address address, Handshake handshake) {
        if (envelope.isEncrypted() && isExpected(address, handshake.identity()))
            peers.put(address, new Peer(handshake.identity(), handshake.generation(), handshake.keyIds()));
    }

    private void replyWithHandshake(Address sender, long cookie) {
        transmit(sender, Binding.REPLY, newHandshake(0, cookie), null, senderKeyId);
    }

    private Handshake newHandshake(long echo, long cookie) {
        long generation = self == null ? 0 : self.generation();
        return new Handshake(echo, cookie, identities.getLast(), generation, envelope.keyIds());
    }

    // Computes the stateless cookie of an address, which only a receiver at that address learns.
    private long cookie(Address address, long atNanos) {
        return secret.derive(
                Purpose.COOKIE,
                address.high(),
                address.low(),
                atNanos / COOKIE_ROTATION_NANOS << 16 | address.port() & 0xFFFF);
    }

    private boolean isCookie(Address address, long echo) {
        return echo == cookie(address, nowNanos) || echo == cookie(address, nowNanos - COOKIE_ROTATION_NANOS);
    }

    // ---- address validation

    /** Marks an address as validated: it echoed a value that only it had received. */
    void markValidated(Address address) {
        if (validated.length < MAX_VALIDATED && validated.length < 4 * memberCount)
            validated = new int[2 * validated.length];
        long hash = hash(address);
        validated[(int) hash & validated.length - 1] = fingerprint(hash);
        if (address.equals(sender)) senderValidated = true;
    }

    private boolean isValidated(Address address) {
        long hash = hash(address);
        return validated[(int) hash & validated.length - 1] == fingerprint(hash);
    }

    // Hashes with a secret seed, so that an attacker cannot construct a colliding address.
    private long hash(Address address) {
        return Hash.join(Hash.join(addressSeed ^ address.port(), address.high()), address.low());
    }

    private static int fingerprint(long hash) {
        return (int) (hash >>> 32) | 1;
    }

    @Override
    public boolean isSender(Address address) {
        return address.equals(sender);
    }

    /** Returns whether the sender of the current datagram is validated. */
    boolean isSenderValidated() {
        return senderValidated;
    }

    // ---- sending

    @Override
    public int allowance(Address to) {
        return senderValidated || !to.equals(sender) ? Integer.MAX_VALUE : allowance;
    }

    @Override
    public void send(Address to, ByteBuffer body, boolean isJoin) {
        boolean isReply = to.equals(sender);
        Peer peer = isReply ? null : peers.get(to);
        // It may be from a handshake with another process, before this node knew the member at that address.
        if (peer != null && !isExpected(to, peer.identity)) peer = null;
        int size = body.remaining() + envelope.overheadBytes();
        if (isJoin || size > allowance(to) || envelope.isEncrypted() && !isReply && peer == null) {
            buffer(to, body, isJoin);
            return;
        }
        ByteBuffer packet = context.effects.buffer(size);
        envelope.beginPacket(packet);
        packet.put(body);
        if (isReply) {
            allowance -= size;
            finishAndSend(to, packet, Binding.REPLY, false, senderSalt, senderKeyId);
        } else if (peer == null) finishAndSend(to, packet, Binding.MEMBER, false, context.host.receiverTag(to), -1);
        else finishAndSend(to, packet, Binding.MEMBER, false, peer.identity, envelope.commonKeyId(peer.keyIds));
    }

    private void buffer(Address to, ByteBuffer bytes, boolean isJoin) {
        byte[] body = Encoded.copyOf(bytes).bytes();
        long cookie = cookie(to, nowNanos);
        PendingPackets packets = pending.get(cookie);
        if (packets == null || nowNanos - packets.sinceNanos > PENDING_TIMEOUT_NANOS) {
            drop(pending.remove(cookie));
            packets = new PendingPackets(to, nowNanos);
            pending.put(cookie, packets);
        }
        if (packets.requestedNanos != nowNanos) startHandshake(to, cookie);
        packets.requestedNanos = nowNanos;
        if (isJoin) packets.joins.add(body);
        packets.bodies.add(body);
        packets.bytes += body.length;
        pendingBytes += body.length;
        while (pendingBytes > MAX_PENDING_BYTES)
            drop(pending.remove(pending.keySet().iterator().next()));
    }

    private void drop(@Nullable PendingPackets packets) {
        if (packets != null) pendingBytes -= packets.bytes;
    }

    private void startHandshake(Address to, long cookie) {
        if (to.equals(sender)) replyWithHandshake(to, cookie);
        else if (!envelope.isEncrypted()) transmit(to, Binding.UNBOUND, newHandshake(0, cookie), null, -1);
        // During a key rotation the other side may have only one of the keys.
        else for (int id : envelope.keyIds()) transmit(to, Binding.UNBOUND, newHandshake(0, cookie), null, id);
    }

    private void transmit(
            Address to, Binding binding, @Nullable Handshake handshake, byte @Nullable [] body, int keyId) {
        int size = (handshake == null ? 0 : handshake.sizeBytes()) + (body == null ? 0 : body.length);
        ByteBuffer packet = context.effects.buffer(envelope.overheadBytes() + size);
        envelope.beginPacket(packet);
        if (handshake != null) handshake.encode(packet);
        if (body != null) packet.put(body);
        if (to.equals(sender)) allowance -= envelope.overheadBytes() + size;
        finishAndSend(to, packet, binding, handshake != null, binding == Binding.REPLY ? senderSalt : 0, keyId);
    }

    private void finishAndSend(
            Address to, ByteBuffer packet, Binding binding, boolean hasHandshake, long boundTo, int keyId) {
        if (context.mayBeExpiredNatFlow(to)) return;
        // Plaintext does not say who asked. After a pause the address may be another process's, so name the member.
        if (binding == Binding.REPLY && !envelope.isEncrypted() && context.mayBeStale())
            envelope.finishPacket(packet, 0, Binding.MEMBER, hasHandshake, context.host.receiverTag(to), keyId);
        else envelope.finishPacket(packet, 0, binding, hasHandshake, boundTo, keyId);
        context.countSent(to, packet.position());
        context.effects.add(
                new Effect.SendDatagram(to.equals(sender) ? source : context.socketAddress(to), packet.flip()));
    }
}
