package dev.grapevine.wire;

import dev.grapevine.wire.MalformedPacketException.Reason;
import dev.grapevine.wire.ProcessSecret.Purpose;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.zip.CRC32C;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.Mac;
import javax.crypto.SecretKey;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * The envelope around the messages of every packet: the protocol version, the cluster, and a checksum or seal.
 *
 * <pre>
 * clear   0: 0x10 + flags   1..2: cluster tag   3..6: CRC-32C   7..: body
 * sealed  0: 0x18 + flags   1..2: cluster tag   3: key id   4..9: salt   10..21: nonce   22..: AES-256-GCM(body), 12 bytes of tag
 * </pre>
 *
 * The flags are the {@link Binding} (1, 2) and whether the body begins with an {@link Handshake} (4). The cluster
 * tag is the beginning of SHA-256(cluster name). The checksum covers the next four bytes of that hash, bytes 0 to 2 and
 * the body. The seal authenticates the whole hash, bytes 0 to 21, and eight bytes that are never sent. These eight
 * bytes bind the packet to its receiver or connection: without them nobody can open it.
 *
 * <p>The salt stands for one process of the sender. Each salt has its own AES key, HMAC-SHA-256(key, salt). A nonce is
 * a counter and eight bytes that depend on the body; {@code docs/security.md} explains how often a nonce may repeat.
 */
public final class Envelope {
    /** Bytes that a packet in clear adds to its body. */
    public static final int PLAINTEXT_OVERHEAD_BYTES = 7;

    /** Bytes that a sealed packet adds to its body. */
    public static final int ENCRYPTED_OVERHEAD_BYTES = 34;

    /** Bytes that a seal adds after the body. */
    public static final int TAG_BYTES = 12;

    /** To what a sealed packet is bound. */
    public enum Binding {
        /** To the identity of a member. */
        MEMBER,
        /** To nothing, since the sender does not know the identity at the address. Such a packet may be a replay. */
        UNBOUND,
        /** To the salt of the node whose packet this answers. */
        REPLY,
        /** To a place on one connection. */
        STREAM
    }

    private static final int VERSION = 0x10;
    private static final int SEALED = 8;
    private static final int INTRODUCED = 4;
    private static final int CHECKSUM_AT = 3;
    private static final int SALT_AT = 4;
    private static final int COUNTER_AT = 10;
    private static final int SEALED_HEADER = 22;
    private static final int GREETING_HEADER = 3;
    private static final int NONCE_BYTES = 12;
    private static final int KEYS_KEPT = 256;
    private static final Binding[] PURPOSES = Binding.values();

    /** The AES key derived for one salt. */
    private record SaltKey(KeyRing.Key of, long salt, SecretKey secret) {}

    private final byte[] clusterHash;
    private final short clusterTag;
    private final ProcessSecret secret;
    private final long contentSeed;
    private final CRC32C crc = new CRC32C();
    private final byte[] nonce = new byte[NONCE_BYTES];
    private final byte[] header = new byte[SEALED_HEADER + 8];
    private final @Nullable SaltKey[] saltKeys; // of recent senders, each at an index given by its salt
    private @Nullable KeyRing keys;
    private @Nullable Cipher cipher;
    private byte[] opened = new byte[0];
    private ByteBuffer openedView = ByteBuffer.wrap(opened);
    private ByteBuffer clearView = ByteBuffer.wrap(opened); // of the last packet's array: drivers reuse theirs
    private long salt;
    private int salts;
    private int counter;

    /**
     * @param cluster the cluster's name
     * @param keys null for packets in clear
     * @param secret 64 random bits, new for every process
     */
    public Envelope(String cluster, @Nullable KeyRing keys, long secret) {
        this.clusterHash = Hash.sha256().digest(cluster.getBytes(StandardCharsets.UTF_8));
        this.clusterTag = ByteBuffer.wrap(clusterHash).getShort();
        this.keys = keys;
        this.secret = new ProcessSecret(secret);
        this.contentSeed = this.secret.derive(Purpose.NONCE, -1, 0, 0);
        this.saltKeys = new SaltKey[keys == null ? 0 : KEYS_KEPT];
        renewSalt(0);
    }

    /** Whether packets are sealed. */
    public boolean isEncrypted() {
        return keys != null;
    }

    /** The secret of this process. */
    public ProcessSecret secret() {
        return secret;
    }

    /** Uses other keys from the next packet on. This cannot turn sealing on or off. */
    public void changeKeys(UnaryOperator<KeyRing> change) {
        if (keys == null) throw new IllegalStateException("this cluster speaks in clear: it has no keys");
        keys = change.apply(keys);
    }

    /** The ids of the keys, the sealing one first; empty in clear. */
    public List<Integer> keyIds() {
        return keys == null ? List.of() : keys.ids();
    }

    /** The id of the key to seal with for a node that has the keys {@code others}; -1 in clear. */
    public int commonKeyId(List<Integer> others) {
        return keys == null ? -1 : keys.commonId(others);
    }

    /** Bytes that the envelope adds to a body. */
    public int overheadBytes() {
        return keys == null ? PLAINTEXT_OVERHEAD_BYTES : ENCRYPTED_OVERHEAD_BYTES;
    }

    /** Bytes before a body. */
    public int headerBytes() {
        return keys == null ? PLAINTEXT_OVERHEAD_BYTES : SEALED_HEADER;
    }

    // ---- sending

    /** Uses a new salt. Receivers treat the next packets as those of a new sender, whatever counters they have seen. */
    public void renewSalt(long moment) {
        salt = secret.derive(Purpose.SALT, ++salts, moment, 0) >>> 16;
        counter = 0;
    }

    /** This node's present salt, 48 bits. */
    public long salt() {
        return salt;
    }

    /**
     * Moves the position of a heap buffer to where the caller must write the body. Then the caller calls {@link
     * #finishPacket}.
     */
    public void beginPacket(ByteBuffer packet) {
        packet.position(packet.position() + headerBytes());
    }

    /** Completes the packet that starts at {@code start}, bound to nothing and without an introduction. */
    public void finishPacket(ByteBuffer packet, int start) {
        finishPacket(packet, start, Binding.MEMBER, false, 0, -1);
    }

    /**
     * Completes the packet that starts at {@code start} and whose body ends at the position, and moves the position to
     * its end.
     *
     * @param introduced whether the body begins with an {@link Handshake}
     * @param bond what the receiver must pass to {@link #body(ByteBuffer, long)}; ignored in clear
     * @param keyId of the key to seal with; if there is no such key, the one in use
     */
    public void finishPacket(ByteBuffer packet, int start, Binding binding, boolean introduced, long bond, int keyId) {
        KeyRing ring = keys;
        int first = VERSION | binding.ordinal() | (introduced ? INTRODUCED : 0);
        packet.put(start, (byte) (ring == null ? first : first | SEALED)).putShort(start + 1, clusterTag);
        if (ring == null) packet.putInt(start + CHECKSUM_AT, checksum(packet, start, packet.position()));
        else seal(packet, start, ring.keyFor(keyId), bond);
    }

    private void seal(ByteBuffer packet, int start, KeyRing.Key key, long bond) {
        if (++counter == 0) { // all 2^32 values are used up
            renewSalt(0);
            counter = 1;
        }
        byte[] bytes = packet.array();
        int body = start + SEALED_HEADER;
        int at = packet.arrayOffset() + body;
        int length = packet.position() - body;
        long content = Hash.of(contentSeed, bytes, at, length);
        packet.put(start + 3, (byte) key.id()).putShort(start + SALT_AT, (short) (salt >>> 32));
        packet.putInt(start + SALT_AT + 2, (int) salt).putInt(start + COUNTER_AT, counter);
        packet.putLong(start + COUNTER_AT + 4, secret.derive(Purpose.NONCE, counter, bond, content));
        try {
            Cipher gcm = cipher(Cipher.ENCRYPT_MODE, key, packet, start, bond);
            packet.position(body + gcm.doFinal(bytes, at, length, bytes, at));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("sealing failed", e);
        }
    }

    // ---- receiving

    /**
     * Reads to what a packet is bound.
     *
     * @throws MalformedPacketException if it belongs to another cluster or has other protection
     */
    public Binding binding(ByteBuffer packet) {
        Binding binding = start(packet);
        if (keys != null) Wire.require(packet, ENCRYPTED_OVERHEAD_BYTES);
        return binding;
    }

    private Binding start(ByteBuffer packet) {
        int start = packet.position();
        Wire.require(packet, PLAINTEXT_OVERHEAD_BYTES);
        int first = packet.get(start);
        if ((first & 0xF0) != VERSION) throw new MalformedPacketException(Reason.UNKNOWN_VERSION, start);
        if (packet.getShort(start + 1) != clusterTag)
            throw new MalformedPacketException(Reason.OTHER_CLUSTER, start + 1);
        if ((first & SEALED) == 0 != (keys == null))
            throw new MalformedPacketException(Reason.ENCRYPTION_MISMATCH, start);
        return PURPOSES[first & 3];
    }

    /** Whether a packet claims this purpose. The packet need not be valid. */
    public static boolean claimsBinding(ByteBuffer packet, Binding binding) {
        return (packet.get(packet.position()) & 3) == binding.ordinal();
    }

    /** Whether the body begins with an {@link Handshake}. */
    public boolean hasHandshake(ByteBuffer packet) {
        return (packet.get(packet.position()) & INTRODUCED) != 0;
    }

    /** The sender's salt in a sealed packet. */
    public long salt(ByteBuffer packet) {
        return packet.getLong(packet.position() + SALT_AT) >>> 16;
    }

    /** The counter of a sealed packet within its salt, unsigned, never 0. */
    public int counter(ByteBuffer packet) {
        return packet.getInt(packet.position() + COUNTER_AT);
    }

    /** The id of the key that sealed a packet. */
    public int keyId(ByteBuffer packet) {
        return packet.get(packet.position() + 3) & 0xFF;
    }

    /** A 64-bit number that identifies the sealed packet at {@code start}. */
    public long packetId(ByteBuffer packet, int start) {
        return Hash.join(packet.getLong(start + SALT_AT), packet.getLong(start + COUNTER_AT + 2));
    }

    /** Opens a packet that is bound to nothing or in clear. */
    public ByteBuffer body(ByteBuffer packet) {
        return body(packet, 0);
    }

    /**
     * Checks a packet and returns its body between position and limit, valid until the next call. Does not change
     * {@code packet}.
     *
     * @param bond to what the packet must be bound
     * @throws MalformedPacketException if the packet is damaged, forged, from another cluster, or has other protection
     */
    public ByteBuffer body(ByteBuffer packet, long bond) {
        binding(packet);
        KeyRing ring = keys;
        return ring == null ? clearBody(packet) : unseal(packet, ring, bond);
    }

    private ByteBuffer clearBody(ByteBuffer packet) {
        int start = packet.position();
        if (packet.getInt(start + CHECKSUM_AT) != checksum(packet, start, packet.limit()))
            throw new MalformedPacketException(Reason.BAD_CHECKSUM, start + CHECKSUM_AT);
        if (!packet.hasArray())
            return packet.slice(start + PLAINTEXT_OVERHEAD_BYTES, packet.remaining() - PLAINTEXT_OVERHEAD_BYTES);
        int at = packet.arrayOffset() + start;
        return viewOf(packet.array()).limit(at + packet.remaining()).position(at + PLAINTEXT_OVERHEAD_BYTES);
    }

    @SuppressWarnings("ReferenceEquality") // the identity of the array matters, not its contents
    private ByteBuffer viewOf(byte[] array) {
        if (clearView.array() != array) clearView = ByteBuffer.wrap(array);
        return clearView;
    }

    private int checksum(ByteBuffer packet, int start, int end) {
        crc.reset();
        crc.update(clusterHash, 4, 4);
        if (packet.hasArray()) {
            crc.update(packet.array(), packet.arrayOffset() + start, CHECKSUM_AT);
            crc.update(
                    packet.array(),
                    packet.arrayOffset() + start + PLAINTEXT_OVERHEAD_BYTES,
                    end - start - PLAINTEXT_OVERHEAD_BYTES);
        } else {
            crc.update(packet.slice(start, CHECKSUM_AT));
            crc.update(packet.slice(start + PLAINTEXT_OVERHEAD_BYTES, end - start - PLAINTEXT_OVERHEAD_BYTES));
        }
        return (int) crc.getValue();
    }

    private ByteBuffer unseal(ByteBuffer packet, KeyRing ring, long bond) {
        int start = packet.position();
        int id = keyId(packet);
        int length = packet.remaining() - SEALED_HEADER;
        boolean known = false;
        for (KeyRing.Key key : ring.keys()) {
            if (key.id() != id) continue;
            known = true;
            if (unseal(packet, start, length, key, bond))
                return openedView.limit(length - TAG_BYTES).position(0);
        }
        throw new MalformedPacketException(known ? Reason.DECRYPTION_FAILED : Reason.UNKNOWN_KEY, start + 3);
    }

    private boolean unseal(ByteBuffer packet, int start, int length, KeyRing.Key key, long bond) {
        if (opened.length < length) {
            opened = new byte[Math.max(2048, Integer.highestOneBit(length) << 1)];
            openedView = ByteBuffer.wrap(opened);
        }
        openedView.clear();
        try {
            Cipher gcm = cipher(Cipher.DECRYPT_MODE, key, packet, start, bond);
            if (packet.hasArray())
                gcm.doFinal(packet.array(), packet.arrayOffset() + start + SEALED_HEADER, length, opened, 0);
            else gcm.doFinal(packet.slice(start + SEALED_HEADER, length), openedView);
            return true;
        } catch (AEADBadTagException e) {
            return false;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("unsealing failed", e);
        } finally {
            openedView.clear();
        }
    }

    // ---- greetings

    /**
     * The first message on an accepted connection: the start of a packet, a new number (8 bytes), and the ids of the
     * keys.
     */
    public byte[] hello(long number) {
        List<Integer> ids = keyIds();
        ByteBuffer hello = ByteBuffer.allocate(GREETING_HEADER + 8 + ids.size());
        hello.put((byte) (VERSION | SEALED | Binding.STREAM.ordinal())).putShort(clusterTag);
        hello.putLong(number);
        for (int id : ids) hello.put((byte) id);
        return hello.array();
    }

    /** Reads the number in a greeting. The ids of the keys remain in the buffer. */
    public long readHello(ByteBuffer hello) {
        start(hello);
        return Wire.i64(hello.position(hello.position() + GREETING_HEADER));
    }

    // ---- both

    // The platform's cipher allocates an engine for every packet, the only allocation on this path
    // (docs/performance.md).
    private Cipher cipher(int mode, KeyRing.Key key, ByteBuffer packet, int start, long bond)
            throws GeneralSecurityException {
        Cipher gcm = cipher;
        if (gcm == null) cipher = gcm = Cipher.getInstance("AES/GCM/NoPadding");
        packet.get(start + COUNTER_AT, nonce);
        long salt = packet.getLong(start + SALT_AT) >>> 16;
        gcm.init(mode, keyOf(key, salt), new GCMParameterSpec(TAG_BYTES * 8, nonce));
        gcm.updateAAD(clusterHash);
        packet.get(start, header, 0, SEALED_HEADER);
        ByteBuffer.wrap(header).putLong(SEALED_HEADER, bond);
        gcm.updateAAD(header);
        return gcm;
    }

    @SuppressWarnings("ReferenceEquality") // a ring keeps its key objects
    private SecretKey keyOf(KeyRing.Key key, long salt) throws GeneralSecurityException {
        int place = (int) Hash.mix(salt) & KEYS_KEPT - 1;
        SaltKey kept = saltKeys[place];
        if (kept != null && kept.salt == salt && kept.of == key) return kept.secret;
        Mac mac = Mac.getInstance("HmacSHA256");
        mac.init(key.secret());
        SecretKey made = new SecretKeySpec(
                mac.doFinal(ByteBuffer.allocate(8).putLong(salt).array()), "AES");
        saltKeys[place] = new SaltKey(key, salt, made);
        return made;
    }
}
