package dev.grapevine.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.internal.CommandRejectedException;
import dev.grapevine.wire.Envelope.Binding;
import dev.grapevine.wire.MalformedPacketException.Reason;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class EnvelopeTest {
    private static final byte[] OLD_KEY = key(1);
    private static final byte[] NEW_KEY = key(2);

    private static byte[] key(int seed) {
        byte[] key = new byte[EncryptionKeys.KEY_BYTES];
        Arrays.fill(key, (byte) seed);
        return key;
    }

    private static Envelope envelope(boolean encrypted) {
        return new Envelope("c", encrypted ? EncryptionKeys.of(OLD_KEY) : null, ProcessSecret.simulated(42));
    }

    private static byte[] pack(Envelope envelope, String body, int offset) {
        ByteBuffer packet = ByteBuffer.allocate(512).position(offset);
        envelope.beginPacket(packet);
        packet.put(body.getBytes(StandardCharsets.US_ASCII));
        envelope.finishPacket(packet, offset);
        return Arrays.copyOfRange(packet.array(), offset, packet.position());
    }

    private static byte[] pack(Envelope envelope, String body) {
        return pack(envelope, body, 0);
    }

    private static String unpack(Envelope envelope, byte[] packet) {
        ByteBuffer original = ByteBuffer.wrap(packet);
        String body = StandardCharsets.US_ASCII.decode(envelope.body(original)).toString();
        assertThat(original.remaining()).as("the packet is untouched").isEqualTo(packet.length);
        return body;
    }

    private static void assertRejects(Envelope envelope, byte[] packet, Reason reason) {
        assertThatThrownBy(() -> envelope.body(ByteBuffer.wrap(packet)))
                .isInstanceOfSatisfying(
                        MalformedPacketException.class,
                        e -> assertThat(e.reason()).isEqualTo(reason));
    }

    @ParameterizedTest(name = "encrypted: {0}")
    @ValueSource(booleans = {false, true})
    void aPacketIsDecodedByAnotherNodeOfTheCluster(boolean encrypted) {
        for (String body : new String[] {"", "x", "a body of some length".repeat(10)}) {
            byte[] packet = pack(envelope(encrypted), body, 4);
            assertThat(packet).hasSize(body.length() + envelope(encrypted).overheadBytes());
            assertThat(unpack(envelope(encrypted), packet)).isEqualTo(body);
            ByteBuffer direct = ByteBuffer.allocateDirect(512)
                    .position(7)
                    .put(packet)
                    .flip()
                    .position(7);
            String decoded = StandardCharsets.US_ASCII
                    .decode(envelope(encrypted).body(direct))
                    .toString();
            assertThat(decoded).isEqualTo(body);
        }
    }

    @ParameterizedTest(name = "encrypted: {0}")
    @ValueSource(booleans = {false, true})
    void everyBitFlipIsDetected(boolean encrypted) {
        byte[] packet = pack(envelope(encrypted), "a body");
        Envelope receiver = envelope(encrypted);
        for (int offset = 0; offset < packet.length; offset++) {
            for (int bit = 0; bit < 8; bit++) {
                byte[] tampered = packet.clone();
                tampered[offset] ^= (byte) (1 << bit);
                assertThatThrownBy(() -> receiver.body(ByteBuffer.wrap(tampered)))
                        .as("bit %d of byte %d", bit, offset)
                        .isInstanceOf(MalformedPacketException.class);
            }
        }
        assertThat(unpack(receiver, packet)).isEqualTo("a body");
    }

    @ParameterizedTest(name = "encrypted: {0}")
    @ValueSource(booleans = {false, true})
    void everyChangedLengthIsDetected(boolean encrypted) {
        byte[] packet = pack(envelope(encrypted), "a body");
        for (int length = 0; length < packet.length + 3; length++) {
            byte[] other = Arrays.copyOf(packet, length);
            if (length != packet.length)
                assertThatThrownBy(() -> envelope(encrypted).body(ByteBuffer.wrap(other)))
                        .isInstanceOf(MalformedPacketException.class);
        }
    }

    @Test
    void everyRejectionHasAReason() {
        byte[] plaintext = pack(envelope(false), "x");
        byte[] encrypted = pack(envelope(true), "x");
        assertRejects(envelope(false), encrypted, Reason.ENCRYPTION_MISMATCH);
        assertRejects(envelope(true), plaintext, Reason.ENCRYPTION_MISMATCH);
        assertRejects(new Envelope("d", null, ProcessSecret.simulated(1)), plaintext, Reason.OTHER_CLUSTER);
        assertRejects(
                new Envelope("d", EncryptionKeys.of(OLD_KEY), ProcessSecret.simulated(1)),
                encrypted,
                Reason.OTHER_CLUSTER);
        assertRejects(
                new Envelope("c", EncryptionKeys.of(NEW_KEY), ProcessSecret.simulated(1)),
                encrypted,
                Reason.UNKNOWN_KEY);
        assertRejects(envelope(false), Arrays.copyOf(plaintext, 6), Reason.TRUNCATED);
        assertRejects(envelope(true), Arrays.copyOf(encrypted, 33), Reason.TRUNCATED);
        byte[] futureVersion = plaintext.clone();
        futureVersion[0] = 0x40;
        assertRejects(envelope(false), futureVersion, Reason.UNKNOWN_VERSION);
        byte[] corrupt = plaintext.clone();
        corrupt[7] ^= 1;
        assertRejects(envelope(false), corrupt, Reason.BAD_CHECKSUM);
        byte[] forged = encrypted.clone();
        forged[20] ^= 1;
        assertRejects(envelope(true), forged, Reason.DECRYPTION_FAILED);
    }

    @Test
    void anotherKeyUnderTheSameIdIsTriedToo() {
        int keyId = EncryptionKeys.of(OLD_KEY).ids().getFirst();
        int seed = 3;
        while (!EncryptionKeys.of(numberedKey(seed)).ids().getFirst().equals(keyId)) seed++;
        byte[] collidingKey = numberedKey(seed);
        byte[] packet = pack(envelope(true), "x");
        assertRejects(
                new Envelope("c", EncryptionKeys.of(collidingKey), ProcessSecret.simulated(1)),
                packet,
                Reason.DECRYPTION_FAILED);
        assertThat(unpack(
                        new Envelope("c", EncryptionKeys.of(collidingKey).install(OLD_KEY), ProcessSecret.simulated(1)),
                        packet))
                .isEqualTo("x");
    }

    private static byte[] numberedKey(int seed) {
        return ByteBuffer.allocate(EncryptionKeys.KEY_BYTES).putInt(seed).array();
    }

    @Test
    void rotatingTheKeyNodeByNodeLosesNoPacket() {
        Envelope a = envelope(true);
        Envelope b = new Envelope("c", EncryptionKeys.of(OLD_KEY), ProcessSecret.simulated(43));
        Runnable bothWays = () -> {
            assertThat(unpack(b, pack(a, "from a"))).isEqualTo("from a");
            assertThat(unpack(a, pack(b, "from b"))).isEqualTo("from b");
        };
        for (Envelope node : new Envelope[] {a, b}) {
            node.changeKeys(ring -> ring.install(NEW_KEY));
            bothWays.run();
        }
        for (Envelope node : new Envelope[] {a, b}) {
            node.changeKeys(ring -> ring.use(NEW_KEY));
            bothWays.run();
        }
        byte[] late = pack(new Envelope("c", EncryptionKeys.of(OLD_KEY), ProcessSecret.simulated(44)), "late");
        assertThat(unpack(a, late)).isEqualTo("late");
        for (Envelope node : new Envelope[] {a, b}) {
            node.changeKeys(ring -> ring.remove(OLD_KEY));
            bothWays.run();
        }
        assertRejects(a, late, Reason.UNKNOWN_KEY);
    }

    @Test
    void aKeyRingRejectsAChangeThatWouldCutOffTheNode() {
        EncryptionKeys ring = EncryptionKeys.of(OLD_KEY);
        assertThat(ring.install(OLD_KEY)).isSameAs(ring);
        assertThatThrownBy(() -> ring.remove(OLD_KEY)).hasMessageContaining("use another one first");
        assertThatThrownBy(() -> ring.use(NEW_KEY)).hasMessageContaining("install it first");
        assertThatThrownBy(() -> ring.remove(NEW_KEY))
                .hasMessage("key is not in the keyring: there is nothing to remove");
        assertThatThrownBy(() -> EncryptionKeys.of(new byte[16])).hasMessageContaining("32 bytes: 16");
        EncryptionKeys full = ring;
        for (int i = 2; i <= EncryptionKeys.MAX_KEYS; i++) full = full.install(key(i));
        EncryptionKeys last = full;
        assertThatThrownBy(() -> last.install(key(99))).hasMessageContaining("at most 8 keys");
        assertThatThrownBy(() -> envelope(false).changeKeys(none -> ring)).isInstanceOf(CommandRejectedException.class);
    }

    /** Returns the salt and nonce; the salt in bytes 4 to 9 determines the key. */
    private static ByteBuffer nonce(byte[] packet) {
        return ByteBuffer.wrap(Arrays.copyOfRange(packet, 4, 22));
    }

    @Test
    void noNonceIsUsedTwice() {
        Envelope first = new Envelope("c", EncryptionKeys.of(OLD_KEY), ProcessSecret.simulated(1));
        Envelope other = new Envelope("c", EncryptionKeys.of(OLD_KEY), ProcessSecret.simulated(2));
        Set<ByteBuffer> nonces = new HashSet<>();
        int packets = 20_000;
        for (int i = 0; i < packets; i++) {
            if (i == packets / 2)
                first.changeKeys(ring -> ring.install(NEW_KEY).use(NEW_KEY)); // not even after a change of keys
            nonces.add(nonce(pack(first, "x")));
            nonces.add(nonce(pack(other, "x")));
        }
        assertThat(nonces).hasSize(2 * packets);
    }

    @Test
    @Tag("slow")
    void aClonedProcessReusesNoNonceForADifferentBody() {
        Envelope original = envelope(true);
        Envelope copy = envelope(true); // the same secret and the same earlier packets
        Set<ByteBuffer> nonces = new HashSet<>();
        int packets = 20_000;
        for (int i = 0; i < packets; i++) {
            byte[] same = pack(original, "same " + i);
            assertThat(pack(copy, "same " + i)).isEqualTo(same);
            nonces.add(nonce(same));
            nonces.add(nonce(pack(original, "from the original, " + i)));
            nonces.add(nonce(pack(copy, "from the copy, " + i)));
        }
        assertThat(nonces).hasSize(3 * packets);
        copy.renewSalt(5);
        assertThat(copy.salt()).isNotEqualTo(original.salt());
    }

    @Test
    void aPacketDecryptsOnlyForItsReceiver() {
        ByteBuffer packet = ByteBuffer.allocate(100);
        Envelope sender = envelope(true);
        sender.beginPacket(packet);
        sender.finishPacket(packet.put((byte) 1), 0, Binding.MEMBER, false, 77, -1);
        packet.flip();
        Envelope receiver = new Envelope("c", EncryptionKeys.of(OLD_KEY), ProcessSecret.simulated(7));
        assertThat(receiver.body(packet, 77).remaining()).isEqualTo(1);
        assertThatThrownBy(() -> receiver.body(packet, 78)).isInstanceOf(MalformedPacketException.class);
        assertThat(receiver.salt(packet)).isEqualTo(sender.salt());
    }

    @Test
    void aLargePacketTakesOnlyItsOwnSizeAndOnlyUntilTheNextPacket() {
        Envelope sender = envelope(true);
        Envelope receiver = envelope(true);
        int bodyBytes = 4 << 20;
        ByteBuffer large = ByteBuffer.allocate(bodyBytes + sender.overheadBytes());
        sender.finishPacket(large.position(sender.headerBytes() + bodyBytes), 0);

        ByteBuffer body = receiver.body(large.flip());
        assertThat(body.remaining()).isEqualTo(bodyBytes);
        assertThat(body.capacity()).isLessThanOrEqualTo(large.capacity());
        assertThat(receiver.body(ByteBuffer.wrap(pack(sender, "ping"))).capacity())
                .isLessThan(bodyBytes);
    }
}
