package dev.grapevine.transport.engine;

import dev.grapevine.core.Address;
import dev.grapevine.core.Effects;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.protocol.MemberHashes;
import dev.grapevine.transport.EncryptionMode;
import dev.grapevine.transport.TransportMode;
import dev.grapevine.transport.engine.TransportMessage.Forward;
import dev.grapevine.transport.engine.TransportMessage.PathProbe;
import dev.grapevine.transport.engine.TransportMessage.Sender;
import dev.grapevine.wire.Envelope;
import dev.grapevine.wire.Hash;
import dev.grapevine.wire.MalformedPacketException.Reason;
import dev.grapevine.wire.ProcessSecret.Purpose;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** State shared by the parts of the transport: settings, envelopes, counters, and the time and effects of the input. */
final class TransportContext {
    /** The packet size that is used until a larger one is confirmed (RFC 8899, BASE_PLPMTU). */
    private static final int BASE_PACKET_BYTES = 1_200;

    /** A NAT may forget an idle UDP flow after this long; Linux does after 30 s. */
    private static final long NAT_FLOW_NANOS = 20_000_000_000L;

    private static final int TYPES = 256;

    final TransportSettings settings;
    final TransportHost host;
    final Gate gate;
    final ZoneTraffic zoneTraffic = new ZoneTraffic();
    final BadPackets badPackets = new BadPackets();

    /** How long an ack may take. All other timeouts are multiples of it. */
    final long timeoutNanos;

    /** The envelope of what this node sends unasked. */
    final Envelope envelope;

    /** The other envelope that is accepted while encryption is being switched; otherwise the same. */
    final Envelope otherEnvelope;

    /** The envelope inside TLS connections, which has no key. */
    final Envelope tlsEnvelope;

    /** Bytes of the messages sent, by wire type. */
    final long[] sentBytes = new long[TYPES];

    /** How many bytes may wait for one peer, not counting the message being added. */
    final long maxQueuedBytes;

    private final long maxIncompleteBytes;
    private long incompleteBytes;
    private long draws;
    private long staleUntilNanos; // until then, datagrams may be ones that have waited through a pause
    private long natStaleUntilNanos; // the same for a pause that outlasts a NAT's flows

    long nowNanos;
    Effects effects = new Effects();
    Member self;
    int members; // that may send to this node

    TransportContext(Transport.Config config, Member self, TransportHost host) {
        this.settings = config.settings();
        this.host = host;
        this.self = self;
        this.timeoutNanos = config.ackTimeoutNanos();
        maxQueuedBytes = Math.max(config.bufferBytes() / 8, 4L << 20); // the protocols' send windows must fit
        maxIncompleteBytes = Math.max(config.bufferBytes(), FrameDecoder.MAX_PACKET_BYTES + (3L << 20));
        Envelope primary = new Envelope(config.cluster(), config.keys(), config.secret());
        tlsEnvelope = settings.tls() == null ? primary : new Envelope(config.cluster(), null, config.secret());
        gate = new Gate(settings.tls() == null ? Admission.ANY : settings.tls());
        boolean acceptsBoth = config.keys() != null && settings.acceptsPlaintext(true);
        Envelope fallback = acceptsBoth ? new Envelope(config.cluster(), null, config.secret()) : primary;
        envelope = settings.encryption() == EncryptionMode.ACCEPT ? fallback : primary;
        otherEnvelope = settings.encryption() == EncryptionMode.ACCEPT ? primary : fallback;
    }

    /** Returns the envelope that has the keys, if there are any. */
    Envelope keyedEnvelope() {
        return envelope.isEncrypted() ? envelope : otherEnvelope;
    }

    /** Returns the envelope for a received packet. It rejects the packet if that kind is not accepted. */
    Envelope envelopeFor(ByteBuffer packet) {
        return Envelope.claimsEncryption(packet) == envelope.isEncrypted() ? envelope : otherEnvelope;
    }

    /** Returns the protection of what this node sends unasked. */
    Protection sendsWith() {
        return settings.dialsTls() ? Protection.TLS : Protection.of(envelope);
    }

    boolean accepts(Protection protection) {
        if (settings.encryption() == EncryptionMode.REQUIRE) return protection.isAtLeast(sendsWith());
        return protection != Protection.NONE
                || settings.acceptsPlaintext(keyedEnvelope().isEncrypted());
    }

    /** Returns whether this TLS peer, if there is one, is another than the member that this node knows at the address. */
    boolean isOtherThanMemberAt(Address address, @Nullable TlsPeer peer) {
        if (peer == null) return false;
        Member member = host.memberAt(address);
        return member != null && !member.name().equals(peer.name());
    }

    boolean usesUdp() {
        return settings.mode() == TransportMode.AUTO;
    }

    int basePacketBytes() {
        return Math.min(BASE_PACKET_BYTES, settings.maxPacketBytes());
    }

    /** Returns the space for messages in a packet of this size, whichever route it takes. */
    int capacityBytes(int packetBytes) {
        boolean mayEncrypt = keyedEnvelope().isEncrypted() || settings.tls() != null;
        return packetBytes
                - (mayEncrypt ? Envelope.ENCRYPTED_OVERHEAD_BYTES : Envelope.PLAINTEXT_OVERHEAD_BYTES)
                - Sender.MAX_BYTES
                - PathProbe.MAX_UNPADDED_BYTES
                - Forward.MAX_HEADER_BYTES
                - (settings.tls() == null ? 0 : TransportMessage.Authenticator.BYTES)
                - (mayEncrypt ? 1 : 0); // Forwarded.protection
    }

    /**
     * Returns whether so many more bytes of incomplete messages may be buffered. They cannot be authenticated yet, so
     * all peers share one budget.
     */
    boolean mayBuffer(long bytes) {
        return incompleteBytes + bytes <= maxIncompleteBytes;
    }

    void addIncompleteBytes(long bytes) {
        incompleteBytes += bytes;
    }

    /** Returns where to send for a member: its alternate address if this node lacks the family of the other. */
    Address socketAddress(Address advertised) {
        if (advertised.v6() == self.address().v6() || self.alternateAddress() != null) return advertised;
        Member member = host.memberAt(advertised);
        Address alternate = member == null ? null : member.alternateAddress();
        if (member == null || alternate == null) return advertised;
        return alternate.equals(advertised) ? member.address() : alternate; // the member may have swapped the two
    }

    void onPause(long pauseNanos) {
        staleUntilNanos = nowNanos + timeoutNanos;
        if (pauseNanos >= NAT_FLOW_NANOS) natStaleUntilNanos = staleUntilNanos;
    }

    /** Returns whether the datagram being handled may have waited through a pause, during which its sender died. */
    boolean mayBeStale() {
        return nowNanos < staleUntilNanos;
    }

    /**
     * Returns whether this may be the translated source of a datagram that has waited through a long pause. A reply
     * would open a new flow from another port, which a NAT may then use for all later replies, and the peer's NAT drops
     * those.
     */
    boolean mayBeExpiredNatFlow(Address to) {
        return nowNanos < natStaleUntilNanos && host.memberAt(to) == null;
    }

    /** Returns the address under which the protocols know the sender of a datagram. */
    Address advertisedAddress(Address source) {
        Member member = host.memberAt(source);
        return member == null ? source : member.address();
    }

    boolean isLiveMember(Address address) {
        Member member = host.memberAt(address);
        return member != null && member.isLive();
    }

    /** Returns whether a member is worth a detour. One that has announced its leave still finishes its requests. */
    boolean mayAnswer(Address address) {
        Member member = host.memberAt(address);
        return member != null && member.status() != Status.FAILED;
    }

    /** Returns 32 bits that a peer cannot predict. */
    int newToken() {
        return (int) envelope.secret().derive(Purpose.TOKEN, ++draws, 0, 0);
    }

    /** Returns so many ack timeouts with up to 25 % of jitter, so that nodes do not retry together. */
    long jitteredNanos(long timeouts) {
        long nanos = timeouts * timeoutNanos;
        return nanos + Math.floorMod(Hash.join(MemberHashes.hash(self.name()), ++draws), nanos / 4);
    }

    /** Counts bytes for a peer by its zone, if this node has one. */
    void countSent(Address peer, int bytes) {
        if (!self.zone().isEmpty()) zoneTraffic.add(host.memberAt(peer), bytes);
    }

    void count(TypedMessage typed) {
        sentBytes[typed.type()] += typed.message().sizeBytes();
    }

    void onBadPacket(Reason reason, Address from) {
        badPackets.add(reason, from, nowNanos, effects);
        if (BadPackets.isConfigMismatch(reason) || reason == Reason.UNKNOWN_VERSION) host.onMismatch(from);
    }

    /** Counts a packet that may be encrypted for an earlier process at this address, and so says nothing about its sender's key. */
    void onStalePacket(Address from) {
        badPackets.add(Reason.DECRYPTION_FAILED, from, nowNanos, effects);
    }
}
