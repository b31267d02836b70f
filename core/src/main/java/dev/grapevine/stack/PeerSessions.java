package dev.grapevine.stack;

import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.membership.Member;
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
 * validation ({@code docs/security.md}).
 *
 * <p>A packet for a member is bound to its name and generation and is accepted only once. To prevent amplification, an
 * unvalidated address gets at most three times the bytes it sent. Packets are buffered until a {@link Handshake}
 * completes if the receiver's identity is unknown or if they would exceed that limit.
 */
final class PeerSessions {
    private static final int AMPLIFICATION = 3; // RFC 9000, section 8.1
    private static final int MAX_PENDING_BYTES = 4 << 20;
    private static final long PENDING_TIMEOUT_NANOS = 2_000_000_000L; // the protocols have retried by then
    private static final int MIN_VALIDATED = 64; // cache size; an evicted address is validated again
    private static final int MAX_VALIDATED = 1024;
    private static final long COOKIE_ROTATION_NANOS = 3_600_000_000_000L;
    private static final int MAX_REPLIES_PER_SECOND = 100; // per second, to packets that cannot be decrypted
    private static final long SECOND_NANOS = 1_000_000_000L;
    private static final long REPORT_INTERVAL_NANOS = 60_000_000_000L;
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

        PendingPackets(Address to, long nowNanos) {
            this.to = to;
            sinceNanos = nowNanos;
            requestedNanos = nowNanos - 1;
        }
    }

    private final Envelope envelope;
    private final long idleTimeoutNanos;
    private final ProcessSecret secret;
    private final long[] badCounts = new long[Reason.values().length];
    private final long[] reportedCounts = new long[badCounts.length]; // bad packets already reported in an event
    private final long[] reportedNanos = new long[badCounts.length];
    private final ReplayWindow replayWindow = new ReplayWindow();
    private final Map<Address, Peer> peers = new LinkedHashMap<>();
    private final Map<Long, PendingPackets> pending = new LinkedHashMap<>(); // by the cookie that must be echoed
    private int pendingBytes;
    private int[] validated = new int[MIN_VALIDATED]; // direct-mapped cache, indexed by address hash
    private final long addressSeed;
    private final List<Long> identities =
            new ArrayList<>(); // identities under which peers may address this node, newest last
    private @Nullable Member self;
    private int memberCount;
    private long resets;
    private long replyWindowStartNanos;
    private int replies;

    private Effects effects = new Effects();
    private long nowNanos;
    private @Nullable Address sender; // of the datagram being handled
    private boolean senderValidated;
    private long senderSalt;
    private int senderKeyId;
    private int allowance; // bytes that may still be sent to an unvalidated sender

    /**
     * Creates the sessions.
     *
     * @param idleTimeoutNanos a sender that was silent for this long must complete a new handshake
     */
    PeerSessions(Envelope envelope, long idleTimeoutNanos) {
        this.idleTimeoutNanos = idleTimeoutNanos;
        this.envelope = envelope;
        secret = envelope.secret();
        addressSeed = secret.derive(Purpose.COOKIE, 0, 0, 0);
    }

    /**
     * Prepares for one input.
     *
     * @param self this node's member record; packets for its recent generations are still accepted
     * @param members number of nodes that may send to this one
     */
    @SuppressWarnings("ReferenceEquality") // fast path when nothing has changed
    void begin(long nowNanos, Effects effects, Member self, int members) {
        this.nowNanos = nowNanos;
        this.effects = effects;
        this.memberCount = members;
        sender = null;
        if (self == this.self) return;
        this.self = self;
        long identity = identity(self);
        if (identities.contains(identity)) return;
        identities.add(identity);
        if (identities.size() > MAX_IDENTITIES) identities.removeFirst();
    }

    /** Returns the identity to which packets for this member are bound. */
    static long identity(Member member) {
        return Hash.join(Hash.of(member.name()), member.generation());
    }

    /** Records the identity of a member that appeared in a valid packet. */
    void onMemberSeen(Member member) {
        if (!envelope.isEncrypted()) return;
        Peer peer = peers.get(member.address());
        if (peer == null || peer.generation < member.generation())
            peers.put(member.address(), new Peer(identity(member), member.generation(), List.of()));
    }

    /**
     * Discards the peers' key ids after this node switched its primary key. Every member has that key by now, even if
     * its last handshake predates it. One that lacks it replies with a handshake.
     */
    void clearKeyIds() {
        peers.replaceAll((address, peer) -> new Peer(peer.identity, peer.generation, List.of()));
    }

    // ---- receiving

    /**
     * Decrypts a datagram and returns its body. Returns null if it is malformed, replayed, or has no messages for this
     * node.
     */
    @Nullable
    ByteBuffer decode(Address from, ByteBuffer packet) {
        sender = from;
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
            onBadPacket(e.reason(), from);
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
        return isConfigMismatch(reason) && Envelope.claimsBinding(packet, Binding.UNBOUND);
    }

    private static boolean isConfigMismatch(Reason reason) {
        return switch (reason) {
            case OTHER_CLUSTER, UNKNOWN_KEY, DECRYPTION_FAILED, ENCRYPTION_MISMATCH -> true;
            case TRUNCATED, TOO_LARGE, BAD_VALUE, BAD_UTF8, UNKNOWN_VERSION, BAD_CHECKSUM, REPLAYED -> false;
        };
    }

    /** Counts a bad packet, and publishes an event if it suggests a misconfigured node. */
    void onBadPacket(Reason reason, Address from) {
        int index = reason.ordinal();
        badCounts[index]++;
        // Decryption failures are routine: a member that has not noticed a restart causes them too.
        if (!isConfigMismatch(reason) && reason != Reason.UNKNOWN_VERSION || reason == Reason.DECRYPTION_FAILED) return;
        if (reportedCounts[index] > 0 && nowNanos - reportedNanos[index] < REPORT_INTERVAL_NANOS) return;
        effects.add(new Effect.Publish(
                new NodeEvent.PacketsRejected(from, reason, badCounts[index] - reportedCounts[index])));
        reportedCounts[index] = badCounts[index];
        reportedNanos[index] = nowNanos;
    }

    /** Returns the number of packets dropped for this reason. */
    long badPackets(Reason reason) {
        return badCounts[reason.ordinal()];
    }

    private ByteBuffer decrypt(Binding binding, ByteBuffer packet) {
        if (!envelope.isEncrypted() || binding == Binding.UNBOUND) return envelope.body(packet);
        if (binding == Binding.STREAM) throw new MalformedPacketException(Reason.DECRYPTION_FAILED, packet.position());
        ByteBuffer body = binding == Binding.REPLY ? envelope.body(packet, envelope.salt()) : decryptForSelf(packet);
        if (replayWindow.senders() > MIN_SENDERS + 4 * memberCount) reset();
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
        identities.add(secret.derive(Purpose.SALT, ++resets, 0, 0));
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
        if (handshake.echo() != 0 && isCookie(from, handshake.echo())) markValidated(from);
        if (!untrusted) updatePeer(from, handshake);
        List<byte[]> bodies = packets == null ? List.of() : packets.bodies;
        int next = 0;
        if (handshake.cookie() != 0) {
            Handshake reply = newHandshake(handshake.cookie(), untrusted ? cookie(from, nowNanos) : 0);
            int space = PacketWriter.MAX_BYTES - envelope.overheadBytes() - reply.sizeBytes();
            byte[] first = bodies.isEmpty() || bodies.getFirst().length > space ? null : bodies.get(next++);
            transmit(from, Binding.REPLY, reply, first, senderKeyId);
        }
        for (; next < bodies.size(); next++) transmit(from, Binding.REPLY, null, bodies.get(next), senderKeyId);
    }

    private void updatePeer(Address address, Handshake handshake) {
        if (envelope.isEncrypted())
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

    /** Returns whether the sender of the current datagram is validated; true if the input is not a datagram. */
    boolean isSenderValidated() {
        return sender == null || senderValidated;
    }

    // ---- sending

    /** Returns how many bytes the amplification limit allows to this address now. */
    int allowance(Address to) {
        return senderValidated || !to.equals(sender) ? Integer.MAX_VALUE : allowance;
    }

    /**
     * Sends a packet whose body ends at its position, immediately or after a handshake.
     *
     * @param containsJoin whether the packet contains a join, which requires a validated address
     */
    void send(Address to, ByteBuffer packet, boolean containsJoin) {
        boolean isReply = to.equals(sender);
        Peer peer = isReply ? null : peers.get(to);
        int size = packet.position() - envelope.headerBytes() + envelope.overheadBytes();
        if (containsJoin || size > allowance(to) || envelope.isEncrypted() && !isReply && peer == null) {
            buffer(to, packet);
            return;
        }
        if (isReply) {
            allowance -= size;
            finishAndSend(to, packet, Binding.REPLY, false, senderSalt, senderKeyId);
        } else if (peer == null) finishAndSend(to, packet, Binding.MEMBER, false, 0, -1);
        else finishAndSend(to, packet, Binding.MEMBER, false, peer.identity, envelope.commonKeyId(peer.keyIds));
    }

    private void buffer(Address to, ByteBuffer packet) {
        byte[] body = new byte[packet.position() - envelope.headerBytes()];
        packet.get(envelope.headerBytes(), body);
        long cookie = cookie(to, nowNanos);
        PendingPackets packets = pending.get(cookie);
        if (packets == null || nowNanos - packets.sinceNanos > PENDING_TIMEOUT_NANOS) {
            drop(pending.remove(cookie));
            packets = new PendingPackets(to, nowNanos);
            pending.put(cookie, packets);
        }
        if (packets.requestedNanos != nowNanos) startHandshake(to, cookie);
        packets.requestedNanos = nowNanos;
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
        ByteBuffer packet = effects.buffer(envelope.overheadBytes() + size);
        envelope.beginPacket(packet);
        if (handshake != null) handshake.encode(packet);
        if (body != null) packet.put(body);
        if (to.equals(sender)) allowance -= envelope.overheadBytes() + size;
        finishAndSend(to, packet, binding, handshake != null, binding == Binding.REPLY ? senderSalt : 0, keyId);
    }

    private void finishAndSend(
            Address to, ByteBuffer packet, Binding binding, boolean hasHandshake, long boundTo, int keyId) {
        envelope.finishPacket(packet, 0, binding, hasHandshake, boundTo, keyId);
        effects.add(new Effect.SendDatagram(to, packet.flip()));
    }
}
