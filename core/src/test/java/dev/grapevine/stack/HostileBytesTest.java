package dev.grapevine.stack;

import static dev.grapevine.swim.Members.address;
import static dev.grapevine.swim.Members.member;
import static dev.grapevine.swim.Members.random;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.CloseReason;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Input;
import dev.grapevine.core.TestRuns;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Profile;
import dev.grapevine.membership.Status;
import dev.grapevine.membership.Tags;
import dev.grapevine.swim.MembershipSettings;
import dev.grapevine.swim.Message;
import dev.grapevine.transport.engine.PacketsRejected;
import dev.grapevine.wire.EncryptionKeys;
import dev.grapevine.wire.Envelope;
import dev.grapevine.wire.Envelope.Binding;
import dev.grapevine.wire.MalformedPacketException.Reason;
import dev.grapevine.wire.ProcessSecret;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that malformed input never makes a node throw or change its state, and is counted by reason. */
class HostileBytesTest {
    private static final byte[] KEY = new byte[EncryptionKeys.KEY_BYTES];

    private static final Member NODE = new Member("n0", 1000, 0, Status.ALIVE, address(0), Tags.NONE, 1, 1);

    private final Effects effects = new Effects();

    private static NodeMachine node(int id, @Nullable EncryptionKeys keys) {
        MembershipSettings membership = MembershipSettings.of(Profile.LAN);
        return new NodeMachine(NodeNet.settings("c", "n" + id, 1000, address(id), keys, id, membership), random(id));
    }

    private static long badPackets(NodeMachine node) {
        long sum = 0;
        for (Reason reason : Reason.values()) sum += node.transport().badPackets(reason);
        return sum;
    }

    private void handle(NodeMachine node, Input input) {
        node.handle(input, 1, effects);
        effects.clear();
    }

    /** Returns a node that knows some members from received packets. */
    private NodeMachine nodeWithMembers(@Nullable EncryptionKeys keys) {
        NodeMachine node = node(0, keys);
        handle(node, new Input.Tick());
        for (int i = 1; i <= 20; i++) handle(node, datagram(packet(keys, i, new Message.MemberRecord(member(i)))));
        assertThat(node.membership().liveMembers()).isEqualTo(21);
        return node;
    }

    private static Input datagram(byte[] packet) {
        return new Input.Datagram(address(7), ByteBuffer.wrap(packet));
    }

    private static byte[] packet(@Nullable EncryptionKeys keys, long salt, Message... messages) {
        Envelope envelope = new Envelope("c", keys, ProcessSecret.simulated(salt));
        ByteBuffer packet = ByteBuffer.allocate(4096);
        envelope.beginPacket(packet);
        for (Message message : messages) TestPackets.typed(message).encode(packet);
        if (keys == null) envelope.finishPacket(packet, 0);
        else envelope.finishPacket(packet, 0, Binding.MEMBER, false, TestPackets.identity(NODE), -1);
        return Arrays.copyOf(packet.array(), packet.position());
    }

    private static byte[] samplePacket(@Nullable EncryptionKeys keys, RandomGenerator random) {
        List<Message> all = MembershipMessageTest.messages();
        Message[] chosen = new Message[1 + random.nextInt(3)];
        for (int i = 0; i < chosen.length; i++) chosen[i] = all.get(random.nextInt(all.size()));
        return packet(keys, random.nextLong(), chosen);
    }

    private static byte[][] samplePackets(@Nullable EncryptionKeys keys, RandomGenerator random) {
        byte[][] packets = new byte[500][];
        for (int i = 0; i < packets.length; i++) packets[i] = samplePacket(keys, random);
        return packets;
    }

    private static byte[] corrupt(byte[] packet, RandomGenerator random) {
        switch (random.nextInt(4)) {
            case 0 -> {
                return Arrays.copyOf(packet, random.nextInt(packet.length));
            }
            case 1 -> {
                byte[] noise = new byte[random.nextInt(200)];
                random.nextBytes(noise);
                // Half of the noise at least starts like a real packet.
                if (random.nextBoolean()) System.arraycopy(packet, 0, noise, 0, Math.min(5, noise.length));
                return noise;
            }
            default -> {
                byte[] mutated = packet.clone();
                int changes = 1 + random.nextInt(4);
                for (int i = 0; i < changes; i++)
                    mutated[random.nextInt(mutated.length)] ^= (byte) (1 + random.nextInt(255));
                return Arrays.equals(mutated, packet) ? new byte[0] : mutated;
            }
        }
    }

    @ParameterizedTest(name = "-Dgrapevine.seed={0}")
    @ValueSource(longs = {1, 2})
    @Tag("slow")
    void corruptDatagramsAreCountedAndChangeNothing(long seed) {
        RandomGenerator random = random(seed);
        NodeMachine node = nodeWithMembers(null);
        byte[][] packets = samplePackets(null, random);
        List<Member> before = node.membership().members();
        int digest = node.membership().digest();
        long deadline = node.nextDeadlineNanos();
        int runs = TestRuns.size(200_000, 1_000_000);
        for (int i = 0; i < runs; i++) {
            node.handle(datagram(corrupt(packets[random.nextInt(packets.length)], random)), 1, effects);
        }
        List<Effect> replies = effects.list().stream()
                .filter(effect -> !(effect instanceof Effect.Publish))
                .toList();
        assertThat(replies)
                .as("replies to noise that looks like a handshake are limited to 100 per second")
                .hasSizeLessThanOrEqualTo(100);
        assertThat(replies)
                .allMatch(reply -> ((Effect.SendDatagram) reply).packet().remaining() <= 25);
        assertThat(effects.list().stream()
                        .filter(Effect.Publish.class::isInstance)
                        .map(effect -> ((PacketsRejected) ((Effect.Publish) effect).event()).reason()))
                .as("one event for each kind of configuration mismatch")
                .containsExactlyInAnyOrder(Reason.UNKNOWN_VERSION, Reason.OTHER_CLUSTER, Reason.ENCRYPTION_MISMATCH);
        assertThat(badPackets(node)).isEqualTo(runs);
        assertThat(node.transport().goodPackets()).isEqualTo(20);
        assertThat(node.membership().members()).isEqualTo(before);
        assertThat(node.membership().digest()).isEqualTo(digest);
        assertThat(node.nextDeadlineNanos()).isEqualTo(deadline);
        for (Reason reason : List.of(
                Reason.TRUNCATED,
                Reason.UNKNOWN_VERSION,
                Reason.OTHER_CLUSTER,
                Reason.BAD_CHECKSUM,
                Reason.ENCRYPTION_MISMATCH))
            assertThat(node.transport().badPackets(reason)).as(reason.name()).isPositive();
    }

    @Test
    @Tag("slow")
    void corruptEncryptedDatagramsAreCountedAndChangeNothing() {
        RandomGenerator random = random(3);
        EncryptionKeys keys = EncryptionKeys.of(KEY);
        NodeMachine node = nodeWithMembers(keys);
        List<Member> before = node.membership().members();
        byte[][] packets = samplePackets(keys, random);
        int runs = TestRuns.size(20_000, 100_000);
        for (int i = 0; i < runs; i++) handle(node, datagram(corrupt(packets[random.nextInt(packets.length)], random)));
        assertThat(badPackets(node)).isEqualTo(runs);
        assertThat(node.membership().members()).isEqualTo(before);
        for (Reason reason : List.of(Reason.UNKNOWN_KEY, Reason.DECRYPTION_FAILED, Reason.ENCRYPTION_MISMATCH))
            assertThat(node.transport().badPackets(reason)).as(reason.name()).isPositive();
    }

    /** Mutates message bodies but keeps the checksum valid, so that the node decodes them. */
    @ParameterizedTest(name = "-Dgrapevine.seed={0}")
    @ValueSource(longs = {4, 5})
    @Tag("slow")
    void mutatedMessagesWithAValidChecksumNeverThrow(long seed) {
        RandomGenerator random = random(seed);
        NodeMachine node = nodeWithMembers(null);
        Envelope envelope = new Envelope("c", null, ProcessSecret.simulated(1));
        byte[][] packets = samplePackets(null, random);
        long now = 1;
        int runs = TestRuns.size(10_000, 250_000);
        for (int i = 0; i < runs; i++) {
            byte[] good = packets[random.nextInt(packets.length)];
            byte[] body = Arrays.copyOfRange(good, Envelope.PLAINTEXT_OVERHEAD_BYTES, good.length);
            int changes = random.nextInt(4);
            for (int c = 0; c < changes; c++) body[random.nextInt(body.length)] = (byte) random.nextInt();
            ByteBuffer packet = ByteBuffer.allocate(body.length + Envelope.PLAINTEXT_OVERHEAD_BYTES);
            envelope.beginPacket(packet);
            packet.put(body);
            envelope.finishPacket(packet, 0);
            now += random.nextInt(3) == 0 ? random.nextLong(200_000_000L) : 0;
            node.handle(new Input.Datagram(address(random.nextInt(30)), packet.flip()), now, effects);
            effects.clear();
            if (node.nextDeadlineNanos() <= now) node.handle(new Input.Tick(), now, effects);
            effects.clear();
            // Start over if the node stopped after losing a name conflict, and periodically because corrupt names fill
            // its member table and slow it down.
            if (node.nextDeadlineNanos() == Long.MAX_VALUE || i % 10_000 == 0) node = nodeWithMembers(null);
        }
        assertThat(node.nextDeadlineNanos()).isLessThan(Long.MAX_VALUE);
    }

    @Test
    void oneMalformedMessageInvalidatesItsWholePacket() {
        NodeMachine node = nodeWithMembers(null);
        byte[] twoMessages = packet(null, 1, new Message.MemberRecord(member(99)), new Message.Nack(1));
        Envelope envelope = new Envelope("c", null, ProcessSecret.simulated(1));
        ByteBuffer truncated = ByteBuffer.allocate(100);
        envelope.beginPacket(truncated);
        truncated.put(
                twoMessages,
                Envelope.PLAINTEXT_OVERHEAD_BYTES,
                twoMessages.length - Envelope.PLAINTEXT_OVERHEAD_BYTES - 1);
        envelope.finishPacket(truncated, 0);
        handle(node, new Input.Datagram(address(1), truncated.flip()));
        assertThat(node.transport().badPackets(Reason.TRUNCATED)).isOne();
        assertThat(node.membership().members()).doesNotContain(member(99));
        handle(node, datagram(twoMessages));
        assertThat(node.membership().members()).contains(member(99));
    }

    @Test
    void messagesOfANewerVersionAreSkippedAndTheRestIsRead() {
        NodeMachine node = nodeWithMembers(null);
        Envelope envelope = new Envelope("c", null, ProcessSecret.simulated(1));
        ByteBuffer packet = ByteBuffer.allocate(200);
        envelope.beginPacket(packet);
        packet.put((byte) 200).put((byte) 3).put(new byte[] {1, 2, 3});
        TestPackets.typed(new Message.MemberRecord(member(99))).encode(packet);
        envelope.finishPacket(packet, 0);
        handle(node, new Input.Datagram(address(1), packet.flip()));
        assertThat(node.membership().members()).contains(member(99));
    }

    // ---- streams ----

    private static ByteBuffer frame(byte[] packet) {
        return ByteBuffer.allocate(4 + packet.length)
                .putInt(packet.length)
                .put(packet)
                .flip();
    }

    private void accept(NodeMachine node, long stream) {
        handle(node, new Input.StreamAccepted(stream, address(7)));
        handle(
                node,
                new Input.StreamBytes(
                        stream, TestPackets.clientHello(node.settings().cluster())));
    }

    @Test
    void unauthenticatedStreamsAreLimitedInNumberAndTime() {
        NodeMachine node = nodeWithMembers(null);
        accept(node, -1);
        handle(node, new Input.StreamBytes(-1, frame(packet(null, 1))));
        for (long id = -2; id >= -1_000; id--) node.handle(new Input.StreamAccepted(id, address(9)), 2, effects);
        assertThat(effects.list()).as("the oldest are evicted").hasSize(999 - 256);
        effects.clear();
        // Trickling bytes does not keep a stream open.
        node.handle(new Input.StreamBytes(-1_000, ByteBuffer.wrap(new byte[1])), 2 * NodeNet.SECOND, effects);
        node.handle(new Input.Tick(), 2 + 3 * NodeNet.SECOND, effects);
        assertThat(effects.list().stream().filter(Effect.CloseStream.class::isInstance))
                .hasSize(256)
                .contains(new Effect.CloseStream(-1_000))
                .doesNotContain(new Effect.CloseStream(-1));
    }

    @Test
    void anUnauthenticatedStreamThatDeclaresALargePacketIsClosed() {
        NodeMachine node = nodeWithMembers(null);
        accept(node, -1);
        node.handle(new Input.StreamBytes(-1, ByteBuffer.allocate(4).putInt(0, 1 << 20)), 2, effects);
        assertThat(effects.list()).containsExactly(new Effect.CloseStream(-1));
    }

    @Test
    void aBadPacketClosesItsStream() {
        NodeMachine node = nodeWithMembers(null);
        accept(node, -1);
        byte[] bad = packet(null, 1, new Message.MemberRecord(member(99)));
        bad[bad.length - 1] ^= 1;
        node.handle(new Input.StreamBytes(-1, frame(bad)), 2, effects);
        assertThat(effects.list()).containsExactly(new Effect.CloseStream(-1));
        effects.clear();
        // Later bytes on the stream are ignored too.
        node.handle(
                new Input.StreamBytes(-1, frame(packet(null, 1, new Message.MemberRecord(member(99))))), 3, effects);
        assertThat(effects.list()).isEmpty();
        assertThat(node.membership().members()).doesNotContain(member(99));
        assertThat(node.transport().badPackets(Reason.BAD_CHECKSUM)).isOne();
    }

    @Test
    @Tag("slow")
    void randomBytesOnStreamsChangeNothing() {
        RandomGenerator random = random(8);
        NodeMachine node = nodeWithMembers(null);
        List<Member> before = node.membership().members();
        for (long stream = -1; stream > -20_000; stream--) {
            if (random.nextBoolean()) accept(node, stream);
            else handle(node, new Input.StreamAccepted(stream, address(7)));
            for (int i = random.nextInt(4); i >= 0; i--) {
                byte[] noise = corrupt(samplePacket(null, random), random);
                handle(
                        node,
                        new Input.StreamBytes(stream, random.nextBoolean() ? frame(noise) : ByteBuffer.wrap(noise)));
            }
            handle(node, new Input.StreamClosed(stream, CloseReason.REMOTE));
        }
        assertThat(badPackets(node)).isPositive();
        assertThat(node.membership().members()).isEqualTo(before);
    }

    @Test
    @Tag("slow")
    void incompletePacketsCannotExhaustMemory() {
        NodeMachine node = nodeWithMembers(null);
        ByteBuffer firstChunk = ByteBuffer.allocate(1 << 20).putInt(0, 16 << 20);
        ByteBuffer chunk = ByteBuffer.allocate(1 << 20);
        int closed = 0;
        for (long stream = -1; stream >= -64; stream--) {
            accept(node, stream);
            handle(node, new Input.StreamBytes(stream, frame(packet(null, 1)))); // authenticates the stream
            for (int i = 0; i < 8; i++) {
                node.handle(new Input.StreamBytes(stream, (i == 0 ? firstChunk : chunk).duplicate()), 2, effects);
                closed += effects.list().size();
                effects.clear();
            }
        }
        // 64 streams offered 8 MiB each; the budget for all is 64 MiB.
        assertThat(closed).isBetween(56, 63);
        assertThat(node.transport().badPackets(Reason.TOO_LARGE)).isEqualTo(closed);
        // Closing frees the memory.
        for (long stream = -1; stream >= -64; stream--) handle(node, new Input.StreamClosed(stream, CloseReason.LOCAL));
        accept(node, -100);
        handle(node, new Input.StreamBytes(-100, frame(packet(null, 1, new Message.MemberRecord(member(99))))));
        assertThat(node.membership().members()).contains(member(99));
    }
}
