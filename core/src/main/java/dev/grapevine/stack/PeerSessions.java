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
 * Seals outgoing datagrams for their receivers and opens incoming ones, so that replayed packets have no effect ({@code
 * docs/security.md}).
 *
 * <p>A packet for a member is bound to its name and generation, and counts once. Until an address has answered, it
 * receives little more than it sent, so that nobody can use this node to flood others. Packets wait for an {@link
 * Handshake} if this node does not know the receiver's identity, or if they are too much for an unproven address.
 */
final class PeerSessions {
    private static final int AMPLIFICATION = 3; // RFC 9000, section 8.1
    private static final int MAX_HELD_BYTES = 4 << 20;
    private static final long HELD_NANOS = 2_000_000_000L; // the protocols have tried again by then
    private static final int MIN_PROVEN = 64; // addresses remembered; a forgotten one proves itself again
    private static final int MAX_PROVEN = 1024;
    private static final long COOKIE_NANOS = 3_600_000_000_000L;
    private static final int MAX_REPLIES = 100; // a second, to packets that do not open
    private static final long SECOND_NANOS = 1_000_000_000L;
    private static final long REPORT_NANOS = 60_000_000_000L;
    private static final int MIN_SENDERS = 4096;
    private static final int IDENTITIES = 4;

    /** The identity at an address and its keys. */
    private record Contact(long identity, long generation, List<Integer> keyIds) {}

    /** Packets that wait until an address answers. */
    private static final class Held {
        final Address to;
        final List<byte[]> bodies = new ArrayList<>();
        final long sinceNanos;
        int bytes;
        long requestedNanos;

        Held(Address to, long nowNanos) {
            this.to = to;
            sinceNanos = nowNanos;
            requestedNanos = nowNanos - 1;
        }
    }

    private final Envelope envelope;
    private final long silenceNanos;
    private final ProcessSecret secret;
    private final long[] bad = new long[Reason.values().length];
    private final long[] reported = new long[bad.length]; // bad packets already reported in an event
    private final long[] reportedNanos = new long[bad.length];
    private final ReplayWindow window = new ReplayWindow();
    private final Map<Address, Contact> contacts = new LinkedHashMap<>();
    private final Map<Long, Held> held = new LinkedHashMap<>(); // by the cookie that must come back
    private int heldBytes;
    private int[] proven = new int[MIN_PROVEN]; // by the hash of the address
    private final long addressSeed;
    private final List<Long> identities = new ArrayList<>(); // under which others know this node, newest last
    private @Nullable Member self;
    private int members;
    private long forgotten;
    private long repliesNanos;
    private int replies;

    private Effects effects = new Effects();
    private long nowNanos;
    private @Nullable Address sender; // sender of the present datagram
    private boolean senderProven;
    private long senderSalt;
    private int senderKeyId;
    private int allowance; // bytes that may still go to an unproven sender

    /** @param silenceNanos after this time without a packet, a sender has to prove that it still runs */
    PeerSessions(Envelope envelope, long silenceNanos) {
        this.silenceNanos = silenceNanos;
        this.envelope = envelope;
        secret = envelope.secret();
        addressSeed = secret.derive(Purpose.COOKIE, 0, 0, 0);
    }

    /**
     * Prepares for one input.
     *
     * @param self this node as others know it; packets for its earlier generations still open
     * @param members how many nodes may send to this one
     */
    @SuppressWarnings("ReferenceEquality") // a quick test that nothing has changed
    void begin(long nowNanos, Effects effects, Member self, int members) {
        this.nowNanos = nowNanos;
        this.effects = effects;
        this.members = members;
        sender = null;
        if (self == this.self) return;
        this.self = self;
        long identity = identity(self);
        if (identities.contains(identity)) return;
        identities.add(identity);
        if (identities.size() > IDENTITIES) identities.removeFirst();
    }

    /** The identity to which packets for this member are bound. */
    static long identity(Member member) {
        return Hash.join(Hash.of(member.name()), member.generation());
    }

    /** A valid packet named this member. */
    void met(Member member) {
        if (!envelope.isEncrypted()) return;
        Contact known = contacts.get(member.address());
        if (known == null || known.generation < member.generation())
            contacts.put(member.address(), new Contact(identity(member), member.generation(), List.of()));
    }

    /**
     * This node seals with another key. Every member has it by now, although some introduced themselves before they did.
     * One that lacks it says so.
     */
    void forgetKeys() {
        contacts.replaceAll((address, known) -> new Contact(known.identity, known.generation, List.of()));
    }

    // ---- receiving

    /**
     * Opens a datagram and returns its messages. Returns null if it has none for this node, is bad, or arrived before.
     */
    @Nullable
    ByteBuffer open(Address from, ByteBuffer packet) {
        sender = from;
        senderProven = isProven(from);
        allowance = AMPLIFICATION * packet.remaining();
        boolean sealed = envelope.isEncrypted() && packet.remaining() >= Envelope.ENCRYPTED_OVERHEAD_BYTES;
        senderSalt = sealed ? envelope.salt(packet) : 0;
        senderKeyId = sealed ? envelope.keyId(packet) : -1;
        try {
            Binding purpose = envelope.binding(packet);
            ByteBuffer body = unseal(purpose, packet);
            Handshake introduction =
                    envelope.hasHandshake(packet) ? Handshake.decode(body, envelope.isEncrypted()) : null;
            // Anybody may have recorded a packet that is not fresh, so only its introduction counts.
            boolean fresh = purpose != Binding.UNBOUND && isFresh(from, introduction);
            if (introduction != null) introduced(from, introduction, !fresh);
            boolean asks = introduction != null && introduction.cookie() != 0;
            if (!fresh && !asks && purpose != Binding.UNBOUND && mayReply()) introduce(from, cookie(from, nowNanos));
            return fresh && (introduction == null || body.hasRemaining()) ? body : null;
        } catch (MalformedPacketException e) {
            bad(e.reason(), from);
            if (shouldAnswer(e.reason(), packet) && mayReply()) introduce(from, 0);
            return null;
        }
    }

    /**
     * No later packet overtakes the last ones of a process, so somebody could hold them back for any time. A sender that
     * was silent for long therefore counts again only when it returns a cookie.
     */
    private boolean isFresh(Address from, @Nullable Handshake introduction) {
        if (!envelope.isEncrypted()) return true;
        boolean fresh = nowNanos - window.freshNanos(senderSalt) < silenceNanos
                || introduction != null
                        && (held.containsKey(introduction.echo()) || isCookie(from, introduction.echo()));
        if (fresh) window.fresh(senderSalt, nowNanos);
        return fresh;
    }

    /**
     * Whether the sender should get an answer. A member may know another key, or an earlier process of this node, and
     * learns the present one. A stranger learns that it was refused.
     */
    private static boolean shouldAnswer(Reason reason, ByteBuffer packet) {
        if (reason == Reason.DECRYPTION_FAILED || reason == Reason.UNKNOWN_KEY)
            return !Envelope.claimsBinding(packet, Binding.REPLY);
        return isForeign(reason) && Envelope.claimsBinding(packet, Binding.UNBOUND);
    }

    private static boolean isForeign(Reason reason) {
        return switch (reason) {
            case OTHER_CLUSTER, UNKNOWN_KEY, DECRYPTION_FAILED, ENCRYPTION_MISMATCH -> true;
            case TRUNCATED, TOO_LARGE, BAD_VALUE, BAD_UTF8, UNKNOWN_VERSION, BAD_CHECKSUM, REPLAYED -> false;
        };
    }

    /** Counts a bad packet. Reports it if its sender may belong to this cluster but cannot join. */
    void bad(Reason reason, Address from) {
        int index = reason.ordinal();
        bad[index]++;
        // A broken seal is no news: a member that has not noticed a restart also causes it.
        if (!isForeign(reason) && reason != Reason.UNKNOWN_VERSION || reason == Reason.DECRYPTION_FAILED) return;
        if (reported[index] > 0 && nowNanos - reportedNanos[index] < REPORT_NANOS) return;
        effects.add(new Effect.Publish(new NodeEvent.PacketsRejected(from, reason, bad[index] - reported[index])));
        reported[index] = bad[index];
        reportedNanos[index] = nowNanos;
    }

    /** Packets dropped for this reason since the start. */
    long badPackets(Reason reason) {
        return bad[reason.ordinal()];
    }

    private ByteBuffer unseal(Binding purpose, ByteBuffer packet) {
        if (!envelope.isEncrypted() || purpose == Binding.UNBOUND) return envelope.body(packet);
        if (purpose == Binding.STREAM) throw new MalformedPacketException(Reason.DECRYPTION_FAILED, packet.position());
        ByteBuffer body = purpose == Binding.REPLY ? envelope.body(packet, envelope.salt()) : forThisNode(packet);
        if (window.senders() > MIN_SENDERS + 4 * members) forget();
        if (!window.isNew(senderSalt, envelope.counter(packet), nowNanos))
            throw new MalformedPacketException(Reason.REPLAYED, packet.position());
        return body;
    }

    private ByteBuffer forThisNode(ByteBuffer packet) {
        for (int i = identities.size() - 1; ; i--) {
            try {
                return envelope.body(packet, identities.get(i));
            } catch (MalformedPacketException e) {
                if (i == 0 || e.reason() != Reason.DECRYPTION_FAILED) throw e;
            }
        }
    }

    private boolean mayReply() {
        if (allowance < envelope.overheadBytes() + introduction(0, 0).sizeBytes()) return false;
        if (nowNanos - repliesNanos >= SECOND_NANOS) {
            repliesNanos = nowNanos;
            replies = 0;
        }
        return ++replies <= MAX_REPLIES;
    }

    /**
     * Too many senders have come and gone. Forgetting them is safe only if no earlier packet for this node opens any
     * more, so the node also changes its identity.
     */
    private void forget() {
        window.clear();
        contacts.clear();
        identities.clear();
        identities.add(secret.derive(Purpose.SALT, ++forgotten, 0, 0));
        envelope.renewSalt(nowNanos);
    }

    // ---- introductions

    private void introduced(Address from, Handshake introduction, boolean stranger) {
        Held waiting = held.remove(introduction.echo());
        if (waiting != null) {
            heldBytes -= waiting.bytes;
            proven(waiting.to);
            learn(waiting.to, introduction);
        }
        if (introduction.echo() != 0 && isCookie(from, introduction.echo())) proven(from);
        if (!stranger) learn(from, introduction);
        List<byte[]> bodies = waiting == null ? List.of() : waiting.bodies;
        int next = 0;
        if (introduction.cookie() != 0) {
            Handshake answer = introduction(introduction.cookie(), stranger ? cookie(from, nowNanos) : 0);
            int space = PacketWriter.MAX_BYTES - envelope.overheadBytes() - answer.sizeBytes();
            byte[] first = bodies.isEmpty() || bodies.getFirst().length > space ? null : bodies.get(next++);
            transmit(from, Binding.REPLY, answer, first, senderKeyId);
        }
        for (; next < bodies.size(); next++) transmit(from, Binding.REPLY, null, bodies.get(next), senderKeyId);
    }

    private void learn(Address address, Handshake introduction) {
        if (envelope.isEncrypted())
            contacts.put(
                    address, new Contact(introduction.identity(), introduction.generation(), introduction.keyIds()));
    }

    private void introduce(Address sender, long cookie) {
        transmit(sender, Binding.REPLY, introduction(0, cookie), null, senderKeyId);
    }

    private Handshake introduction(long echo, long cookie) {
        long generation = self == null ? 0 : self.generation();
        return new Handshake(echo, cookie, identities.getLast(), generation, envelope.keyIds());
    }

    // Only the receiver at an address learns its cookie. This node computes the cookie again instead of storing it.
    private long cookie(Address address, long atNanos) {
        return secret.derive(
                Purpose.COOKIE, address.high(), address.low(), atNanos / COOKIE_NANOS << 16 | address.port() & 0xFFFF);
    }

    private boolean isCookie(Address address, long echo) {
        return echo == cookie(address, nowNanos) || echo == cookie(address, nowNanos - COOKIE_NANOS);
    }

    // ---- proven addresses

    /** This address answered a message that only it received. */
    void proven(Address address) {
        if (proven.length < MAX_PROVEN && proven.length < 4 * members) proven = new int[2 * proven.length];
        long hash = hash(address);
        proven[(int) hash & proven.length - 1] = mark(hash);
        if (address.equals(sender)) senderProven = true;
    }

    private boolean isProven(Address address) {
        long hash = hash(address);
        return proven[(int) hash & proven.length - 1] == mark(hash);
    }

    // Secret, so that an attacker cannot find an address whose hash passes for another's.
    private long hash(Address address) {
        return Hash.join(Hash.join(addressSeed ^ address.port(), address.high()), address.low());
    }

    private static int mark(long hash) {
        return (int) (hash >>> 32) | 1;
    }

    /** Whether the sender of the present datagram has proven its address; true if there is no datagram. */
    boolean isSenderProven() {
        return sender == null || senderProven;
    }

    // ---- sending

    /** Bytes that may go to this address now. */
    int allowance(Address to) {
        return senderProven || !to.equals(sender) ? Integer.MAX_VALUE : allowance;
    }

    /**
     * Sends a packet whose body ends at its position, now or once the address has answered.
     *
     * @param joining whether the packet asks to join, which needs a proven address
     */
    void send(Address to, ByteBuffer packet, boolean joining) {
        boolean answer = to.equals(sender);
        Contact contact = answer ? null : contacts.get(to);
        int size = packet.position() - envelope.headerBytes() + envelope.overheadBytes();
        if (joining || size > allowance(to) || envelope.isEncrypted() && !answer && contact == null) {
            hold(to, packet);
            return;
        }
        if (answer) {
            allowance -= size;
            close(to, packet, Binding.REPLY, false, senderSalt, senderKeyId);
        } else if (contact == null) close(to, packet, Binding.MEMBER, false, 0, -1);
        else close(to, packet, Binding.MEMBER, false, contact.identity, envelope.commonKeyId(contact.keyIds));
    }

    private void hold(Address to, ByteBuffer packet) {
        byte[] body = new byte[packet.position() - envelope.headerBytes()];
        packet.get(envelope.headerBytes(), body);
        long cookie = cookie(to, nowNanos);
        Held waiting = held.get(cookie);
        if (waiting == null || nowNanos - waiting.sinceNanos > HELD_NANOS) {
            drop(held.remove(cookie));
            waiting = new Held(to, nowNanos);
            held.put(cookie, waiting);
        }
        if (waiting.requestedNanos != nowNanos) ask(to, cookie);
        waiting.requestedNanos = nowNanos;
        waiting.bodies.add(body);
        waiting.bytes += body.length;
        heldBytes += body.length;
        while (heldBytes > MAX_HELD_BYTES)
            drop(held.remove(held.keySet().iterator().next()));
    }

    private void drop(@Nullable Held lost) {
        if (lost != null) heldBytes -= lost.bytes;
    }

    private void ask(Address to, long cookie) {
        if (to.equals(sender)) introduce(to, cookie);
        else if (!envelope.isEncrypted()) transmit(to, Binding.UNBOUND, introduction(0, cookie), null, -1);
        // During a key rotation the other side may have only one of the keys.
        else for (int id : envelope.keyIds()) transmit(to, Binding.UNBOUND, introduction(0, cookie), null, id);
    }

    private void transmit(
            Address to, Binding purpose, @Nullable Handshake introduction, byte @Nullable [] body, int keyId) {
        int size = (introduction == null ? 0 : introduction.sizeBytes()) + (body == null ? 0 : body.length);
        ByteBuffer packet = effects.buffer(envelope.overheadBytes() + size);
        envelope.beginPacket(packet);
        if (introduction != null) introduction.encode(packet);
        if (body != null) packet.put(body);
        if (to.equals(sender)) allowance -= envelope.overheadBytes() + size;
        close(to, packet, purpose, introduction != null, purpose == Binding.REPLY ? senderSalt : 0, keyId);
    }

    private void close(Address to, ByteBuffer packet, Binding purpose, boolean introduced, long bond, int keyId) {
        envelope.finishPacket(packet, 0, purpose, introduced, bond, keyId);
        effects.add(new Effect.SendDatagram(to, packet.flip()));
    }
}
