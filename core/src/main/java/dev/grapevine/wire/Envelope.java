package dev.grapevine.wire;

import dev.grapevine.core.RejectionReason;
import dev.grapevine.internal.CommandRejectedException;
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
import javax.crypto.SecretKey;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * The envelope of every packet: protocol version, cluster tag, and either a checksum or authenticated encryption.
 * <pre>
 * plaintext  0: 0x10 + flags   1..2: cluster tag   3..6: CRC-32C   7..: body
 * encrypted  0: 0x18 + flags   1..2: cluster tag   3: key id   4..9: salt   10..21: nonce
 *            22..: AES-256-GCM(body), 12-byte tag
 * </pre>
 *
 * <p>The flags are the {@link Binding} (1, 2) and whether the body starts with a {@link Handshake} (4). The cluster tag
 * is a prefix of SHA-256(cluster name). The checksum covers bytes 4 to 7 of that hash, header bytes 0 to 2, and the
 * body; in a packet for a member it is XORed with the receiver's name tag. GCM's associated data are the whole hash, bytes 0 to 21, and eight bytes that are never sent. Those bind the
 * packet to its receiver or connection: it cannot be decrypted anywhere else.
 *
 * <p>The salt identifies one process of the sender. Each salt has its own AES key, HMAC-SHA-256(key, salt). A nonce is
 * a counter plus eight bytes derived from the body; {@code docs/reference/encryption.md} analyzes nonce reuse.
 */
public final class Envelope {
    public static final int PLAINTEXT_OVERHEAD_BYTES = 7;

    public static final int ENCRYPTED_OVERHEAD_BYTES = 34;

    /** Size of the GCM tag that follows an encrypted body. */
    public static final int TAG_BYTES = 12;

    /** The header of a datagram with a pairwise key, up to its counter. */
    public static final int PAIRWISE_PREFIX_BYTES = 14;

    /** What an encrypted packet is bound to. */
    public enum Binding {
        /** The receiving member's identity. */
        MEMBER,
        /** Nothing, because the sender does not know the receiver's identity yet. Such a packet may be a replay. */
        UNBOUND,
        /** The salt of the packet that it replies to. */
        REPLY,
        /** A position in one TCP connection. A datagram with this binding has a pairwise key, and a session id for its salt. */
        STREAM
    }

    private static final int VERSION = 0x30;
    private static final int ENCRYPTED_FLAG = 8;
    private static final int HANDSHAKE_FLAG = 4;
    private static final int PAIRWISE_FLAGS = VERSION | ENCRYPTED_FLAG | Binding.STREAM.ordinal();
    private static final int CHECKSUM_OFFSET = 3;
    private static final int SALT_OFFSET = 4;
    private static final int COUNTER_OFFSET = 10;
    private static final int ENCRYPTED_HEADER_BYTES = 22;
    private static final int HELLO_HEADER_BYTES = 3;
    private static final int NONCE_BYTES = 12;
    private static final int KEY_CACHE_SIZE = 256;
    private static final int MAX_RETAINED_BYTES = 2 << 20;
    private static final Binding[] BINDINGS = Binding.values();

    /** The AES key derived for one salt. */
    private record SaltKey(EncryptionKeys.Key master, long salt, SecretKey secret) {}

    private final byte[] clusterHash;
    private final short clusterTag;
    private final ProcessSecret secret;
    private final long contentSeed;
    private final CRC32C crc = new CRC32C();
    private final byte[] nonce = new byte[NONCE_BYTES];
    private final byte[] header = new byte[ENCRYPTED_HEADER_BYTES + 8];
    private final @Nullable SaltKey[] saltKeys; // direct-mapped cache of recent senders' keys, indexed by salt
    private @Nullable EncryptionKeys keys;
    // One for each direction, because a cipher expands its key whenever that changes.
    private final @Nullable Cipher[] ciphers = new Cipher[2];
    private byte[] decrypted = new byte[0];
    private ByteBuffer decryptedView = ByteBuffer.wrap(decrypted);
    private ByteBuffer plaintextView = ByteBuffer.wrap(decrypted); // wraps the last packet's array, which drivers reuse
    private long salt;
    private int saltCount;
    private int counter;

    /**
     * Creates an envelope codec.
     *
     * @param cluster the cluster's name
     * @param keys null for plaintext
     * @param secret see {@link ProcessSecret}
     */
    public Envelope(String cluster, @Nullable EncryptionKeys keys, byte[] secret) {
        this.clusterHash = Hash.sha256().digest(cluster.getBytes(StandardCharsets.UTF_8));
        this.clusterTag = ByteBuffer.wrap(clusterHash).getShort();
        this.keys = keys;
        this.secret = new ProcessSecret(secret);
        this.contentSeed = this.secret.derive(Purpose.NONCE, -1, 0, 0);
        this.saltKeys = new SaltKey[keys == null ? 0 : KEY_CACHE_SIZE];
        renewSalt(0);
    }

    public boolean isEncrypted() {
        return keys != null;
    }

    /** Returns the secret of this process. */
    public ProcessSecret secret() {
        return secret;
    }

    /** Changes the keyring from the next packet on. This cannot turn encryption on or off. */
    public void changeKeys(UnaryOperator<EncryptionKeys> change) {
        if (keys == null) throw new CommandRejectedException(RejectionReason.UNSUPPORTED, "encryption is not enabled");
        keys = change.apply(keys);
    }

    /** Returns the installed keys; null for plaintext. */
    public @Nullable EncryptionKeys keys() {
        return keys;
    }

    /** Returns the key ids, primary first; empty for plaintext. */
    public List<Integer> keyIds() {
        return keys == null ? List.of() : keys.ids();
    }

    /** Returns the id of the key to use for a peer that has the keys {@code others}; -1 for plaintext. */
    public int commonKeyId(List<Integer> others) {
        return keys == null ? -1 : keys.commonId(others);
    }

    /** Returns the bytes that the envelope adds to a body. */
    public int overheadBytes() {
        return keys == null ? PLAINTEXT_OVERHEAD_BYTES : ENCRYPTED_OVERHEAD_BYTES;
    }

    /** Returns the number of bytes before the body. */
    public int headerBytes() {
        return keys == null ? PLAINTEXT_OVERHEAD_BYTES : ENCRYPTED_HEADER_BYTES;
    }

    // ---- sending

    /**
     * Switches to a new salt. Receivers treat the following packets as coming from a new sender, with a fresh replay
     * window.
     */
    public void renewSalt(long entropy) {
        salt = secret.derive(Purpose.SALT, ++saltCount, entropy, 0) >>> 16;
        counter = 0;
    }

    /** Returns this node's current salt, 48 bits. */
    public long salt() {
        return salt;
    }

    /**
     * Reserves space for the header in a heap buffer. The caller then writes the body and calls {@link #finishPacket}.
     */
    public void beginPacket(ByteBuffer packet) {
        packet.position(packet.position() + headerBytes());
    }

    /** Finishes the packet at {@code start}, bound to no identity and without a handshake. */
    public void finishPacket(ByteBuffer packet, int start) {
        finishPacket(packet, start, Binding.MEMBER, false, 0, -1);
    }

    /**
     * Finishes the packet that starts at {@code start} and whose body ends at the position, and moves the position to
     * its end.
     *
     * @param hasHandshake whether the body starts with a {@link Handshake}
     * @param boundTo what the receiver must pass to {@link #body(ByteBuffer, long)}. Plaintext uses it only with {@link
     *     Binding#MEMBER}, and only its low 32 bits, where 0 stands for any receiver
     * @param keyId the key to encrypt with; the primary key is used if there is no such key
     */
    public void finishPacket(
            ByteBuffer packet, int start, Binding binding, boolean hasHandshake, long boundTo, int keyId) {
        EncryptionKeys ring = keys;
        int first = VERSION | binding.ordinal() | (hasHandshake ? HANDSHAKE_FLAG : 0);
        packet.put(start, (byte) (ring == null ? first : first | ENCRYPTED_FLAG))
                .putShort(start + 1, clusterTag);
        int receiverTag = binding == Binding.MEMBER ? (int) boundTo : 0;
        if (ring == null)
            packet.putInt(start + CHECKSUM_OFFSET, checksum(packet, start, packet.position()) ^ receiverTag);
        else encrypt(packet, start, ring.keyFor(keyId), boundTo);
    }

    private void encrypt(ByteBuffer packet, int start, EncryptionKeys.Key key, long boundTo) {
        if (++counter == 0) { // the 32-bit counter wrapped
            renewSalt(0);
            counter = 1;
        }
        packet.put(start + 3, (byte) key.id());
        encrypt(packet, start, keyOf(key, salt), salt, counter, boundTo);
    }

    private void encrypt(ByteBuffer packet, int start, SecretKey key, long salt, int counter, long boundTo) {
        byte[] bytes = packet.array();
        int body = start + ENCRYPTED_HEADER_BYTES;
        int offset = packet.arrayOffset() + body;
        int length = packet.position() - body;
        long content = Hash.of(contentSeed, bytes, offset, length);
        packet.putShort(start + SALT_OFFSET, (short) (salt >>> 32));
        packet.putInt(start + SALT_OFFSET + 2, (int) salt).putInt(start + COUNTER_OFFSET, counter);
        packet.putLong(start + COUNTER_OFFSET + 4, secret.derive(Purpose.NONCE, counter, boundTo, content));
        try {
            Cipher gcm = cipher(Cipher.ENCRYPT_MODE, key, packet, start, boundTo);
            packet.position(body + gcm.doFinal(bytes, offset, length, bytes, offset));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("encryption failed", e);
        }
    }

    // ---- receiving

    /**
     * Reads a packet's binding.
     *
     * @throws MalformedPacketException if its version, cluster or encryption setting differs
     */
    public Binding binding(ByteBuffer packet) {
        Binding binding = checkHeader(packet);
        if (keys != null) Wire.require(packet, ENCRYPTED_OVERHEAD_BYTES);
        return binding;
    }

    private Binding checkHeader(ByteBuffer packet) {
        int start = packet.position();
        Wire.require(packet, PLAINTEXT_OVERHEAD_BYTES);
        int first = packet.get(start);
        if ((first & 0xF0) != VERSION) throw new MalformedPacketException(Reason.UNKNOWN_VERSION, start);
        if (packet.getShort(start + 1) != clusterTag)
            throw new MalformedPacketException(Reason.OTHER_CLUSTER, start + 1);
        if ((first & ENCRYPTED_FLAG) == 0 != (keys == null))
            throw new MalformedPacketException(Reason.ENCRYPTION_MISMATCH, start);
        return BINDINGS[first & 3];
    }

    /** Returns whether a packet's header claims this binding. The packet need not be valid. */
    public static boolean claimsBinding(ByteBuffer packet, Binding binding) {
        return (packet.get(packet.position()) & 3) == binding.ordinal();
    }

    /** Returns whether a packet's header claims encryption. The packet need not be valid. */
    public static boolean claimsEncryption(ByteBuffer packet) {
        return packet.hasRemaining() && (packet.get(packet.position()) & ENCRYPTED_FLAG) != 0;
    }

    /** Returns whether the body begins with a {@link Handshake}. */
    public boolean hasHandshake(ByteBuffer packet) {
        return (packet.get(packet.position()) & HANDSHAKE_FLAG) != 0;
    }

    /** Returns the sender's salt in an encrypted packet. */
    public long salt(ByteBuffer packet) {
        return packet.getLong(packet.position() + SALT_OFFSET) >>> 16;
    }

    /** Returns an encrypted packet's counter within its salt: unsigned, never 0. */
    public int counter(ByteBuffer packet) {
        return packet.getInt(packet.position() + COUNTER_OFFSET);
    }

    /** Returns the id of the key that encrypted a packet. */
    public int keyId(ByteBuffer packet) {
        return packet.get(packet.position() + 3) & 0xFF;
    }

    /** Returns the body of a plaintext or unbound packet. */
    public ByteBuffer body(ByteBuffer packet) {
        return body(packet, 0);
    }

    /**
     * Verifies a packet and returns its body, valid until the next call. Does not modify {@code packet}.
     *
     * @param boundTo what the packet must be bound to
     * @throws MalformedPacketException if the packet is corrupt or forged, or its cluster or encryption setting differs
     */
    public ByteBuffer body(ByteBuffer packet, long boundTo) {
        Binding binding = binding(packet);
        EncryptionKeys ring = keys;
        if (ring != null) return decrypt(packet, ring, boundTo);
        int start = packet.position();
        int receiverTag = packet.getInt(start + CHECKSUM_OFFSET) ^ checksum(packet, start, packet.limit());
        if (receiverTag != 0 && (binding != Binding.MEMBER || receiverTag != (int) boundTo))
            throw new MalformedPacketException(Reason.BAD_CHECKSUM, start + CHECKSUM_OFFSET);
        return plaintextBody(packet);
    }

    /** Returns the body of a plaintext packet for any receiver, and so without verifying its checksum. For tools. */
    public ByteBuffer uncheckedBody(ByteBuffer packet) {
        binding(packet);
        return plaintextBody(packet);
    }

    private ByteBuffer plaintextBody(ByteBuffer packet) {
        int start = packet.position();
        if (!packet.hasArray())
            return packet.slice(start + PLAINTEXT_OVERHEAD_BYTES, packet.remaining() - PLAINTEXT_OVERHEAD_BYTES);
        int offset = packet.arrayOffset() + start;
        return viewOf(packet.array()).limit(offset + packet.remaining()).position(offset + PLAINTEXT_OVERHEAD_BYTES);
    }

    @SuppressWarnings("ReferenceEquality") // the identity of the array matters, not its contents
    private ByteBuffer viewOf(byte[] array) {
        if (plaintextView.array() != array) plaintextView = ByteBuffer.wrap(array);
        return plaintextView;
    }

    private int checksum(ByteBuffer packet, int start, int end) {
        crc.reset();
        crc.update(clusterHash, 4, 4);
        if (packet.hasArray()) {
            crc.update(packet.array(), packet.arrayOffset() + start, CHECKSUM_OFFSET);
            crc.update(
                    packet.array(),
                    packet.arrayOffset() + start + PLAINTEXT_OVERHEAD_BYTES,
                    end - start - PLAINTEXT_OVERHEAD_BYTES);
        } else {
            crc.update(packet.slice(start, CHECKSUM_OFFSET));
            crc.update(packet.slice(start + PLAINTEXT_OVERHEAD_BYTES, end - start - PLAINTEXT_OVERHEAD_BYTES));
        }
        return (int) crc.getValue();
    }

    private ByteBuffer decrypt(ByteBuffer packet, EncryptionKeys ring, long boundTo) {
        int start = packet.position();
        int id = keyId(packet);
        int length = packet.remaining() - ENCRYPTED_HEADER_BYTES;
        boolean hasKeyWithId = false;
        for (EncryptionKeys.Key key : ring.keys()) {
            if (key.id() != id) continue;
            hasKeyWithId = true;
            if (decrypt(packet, start, length, keyOf(key, salt(packet)), boundTo))
                return decryptedView.limit(length - TAG_BYTES).position(0);
        }
        throw new MalformedPacketException(hasKeyWithId ? Reason.DECRYPTION_FAILED : Reason.UNKNOWN_KEY, start + 3);
    }

    private boolean decrypt(ByteBuffer packet, int start, int length, SecretKey key, long boundTo) {
        // A large packet gets no spare room, and its buffer goes with the next packet: no memory limit counts it.
        if (decrypted.length < length || decrypted.length > MAX_RETAINED_BYTES) {
            int roundedUp = Math.clamp(2L * Integer.highestOneBit(length), 2048, MAX_RETAINED_BYTES);
            decrypted = new byte[Math.max(length, roundedUp)];
            decryptedView = ByteBuffer.wrap(decrypted);
        }
        decryptedView.clear();
        try {
            Cipher gcm = cipher(Cipher.DECRYPT_MODE, key, packet, start, boundTo);
            if (packet.hasArray())
                gcm.doFinal(
                        packet.array(), packet.arrayOffset() + start + ENCRYPTED_HEADER_BYTES, length, decrypted, 0);
            else gcm.doFinal(packet.slice(start + ENCRYPTED_HEADER_BYTES, length), decryptedView);
            return true;
        } catch (AEADBadTagException e) {
            return false;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("decryption failed", e);
        } finally {
            decryptedView.clear();
        }
    }

    // ---- pairwise keys

    /** Returns whether a datagram's header claims a pairwise key, and has the session id. The packet need not be valid. */
    public static boolean claimsPairwiseKey(ByteBuffer packet) {
        return packet.remaining() >= PAIRWISE_PREFIX_BYTES && packet.get(packet.position()) == PAIRWISE_FLAGS;
    }

    /** Writes a whole datagram to an empty heap buffer. {@code counter} is not 0, and new for this key. */
    public void encryptPairwise(ByteBuffer body, SecretKey key, long session, int counter, ByteBuffer packet) {
        packet.put((byte) PAIRWISE_FLAGS).putShort(clusterTag).put((byte) 0);
        encrypt(packet.position(ENCRYPTED_HEADER_BYTES).put(body), 0, key, session, counter, 0);
    }

    /** Like {@link #body(ByteBuffer)}, with a pairwise key. */
    public ByteBuffer decryptPairwise(ByteBuffer packet, SecretKey key) {
        Wire.require(packet, ENCRYPTED_OVERHEAD_BYTES);
        int length = packet.remaining() - ENCRYPTED_HEADER_BYTES;
        if (!decrypt(packet, packet.position(), length, key, 0))
            throw new MalformedPacketException(Reason.DECRYPTION_FAILED, packet.position());
        return decryptedView.limit(length - TAG_BYTES).position(0);
    }

    // ---- stream hello

    /** Writes the first three bytes of a hello, which let the peer tell a mismatch of version, cluster or encryption. */
    public void writeHelloHeader(Fields hello) {
        hello.u8(helloFlags());
        hello.i16(clusterTag);
    }

    /** Checks and skips what {@link #writeHelloHeader} writes. */
    public void readHelloHeader(ByteBuffer hello) {
        checkHeader(hello);
        if (hello.get(hello.position()) != helloFlags())
            throw new MalformedPacketException(Reason.UNKNOWN_VERSION, hello.position());
        hello.position(hello.position() + HELLO_HEADER_BYTES);
    }

    private int helloFlags() {
        return VERSION | (keys == null ? 0 : ENCRYPTED_FLAG | HANDSHAKE_FLAG) | Binding.STREAM.ordinal();
    }

    // ---- sending and receiving

    // Initializes the cipher. The JDK allocates an engine per packet, the only allocation on this path.
    private Cipher cipher(int mode, SecretKey key, ByteBuffer packet, int start, long boundTo)
            throws GeneralSecurityException {
        int direction = mode == Cipher.ENCRYPT_MODE ? 0 : 1;
        Cipher gcm = ciphers[direction];
        if (gcm == null) ciphers[direction] = gcm = Cipher.getInstance("AES/GCM/NoPadding");
        packet.get(start + COUNTER_OFFSET, nonce);
        gcm.init(mode, key, new GCMParameterSpec(TAG_BYTES * 8, nonce));
        gcm.updateAAD(clusterHash);
        packet.get(start, header, 0, ENCRYPTED_HEADER_BYTES);
        ByteBuffer.wrap(header).putLong(ENCRYPTED_HEADER_BYTES, boundTo);
        gcm.updateAAD(header);
        return gcm;
    }

    @SuppressWarnings("ReferenceEquality") // a keyring reuses its key instances
    private SecretKey keyOf(EncryptionKeys.Key key, long salt) {
        int slot = (int) Hash.mix(salt) & KEY_CACHE_SIZE - 1;
        SaltKey cached = saltKeys[slot];
        if (cached != null && cached.salt == salt && cached.master == key) return cached.secret;
        SecretKey derived = new SecretKeySpec(Hash.hmac(key.secret().getEncoded(), salt), "AES");
        saltKeys[slot] = new SaltKey(key, salt, derived);
        return derived;
    }
}
