package dev.grapevine.stack;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Input;
import dev.grapevine.core.TestRuns;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Profile;
import dev.grapevine.membership.Status;
import dev.grapevine.membership.Tags;
import dev.grapevine.swim.HyParView;
import dev.grapevine.swim.MembershipSettings;
import dev.grapevine.swim.Message;
import dev.grapevine.wire.Envelope;
import dev.grapevine.wire.MalformedPacketException;
import dev.grapevine.wire.MalformedPacketException.Reason;
import dev.grapevine.wire.ProcessSecret;
import dev.grapevine.wire.Wire;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.random.RandomGenerator.SplittableGenerator;
import java.util.random.RandomGeneratorFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a single node in partial-view (HyParView) mode by feeding it packets. */
class PartialViewTest {
    private static final int OVERLAY = 18; // message type, see docs/reference/wire-format.md

    private static final List<HyParView.Message> SAMPLES = List.of(
            new HyParView.Message.Join(),
            new HyParView.Message.ForwardJoin(address(1), 6),
            new HyParView.Message.Neighbor(true),
            new HyParView.Message.NeighborReply(false),
            new HyParView.Message.Disconnect(),
            new HyParView.Message.Shuffle(new Address(1, 2, 7946, true), List.of(address(1), address(2)), 6),
            new HyParView.Message.ShuffleReply(List.of()));

    private final Effects effects = new Effects();
    private final NodeMachine node = new NodeMachine(settings(), random(1));

    private static SplittableGenerator random(long seed) {
        return RandomGeneratorFactory.<SplittableGenerator>of("L64X128MixRandom")
                .create(seed);
    }

    private static Address address(int id) {
        return Address.ipv4(0x0A00_0000 + id, 7946);
    }

    private static NodeSettings settings() {
        MembershipSettings lan = MembershipSettings.of(Profile.LAN).withPartialView();
        return NodeNet.settings("c", "n", 1, address(1), null, 1, lan);
    }

    private static byte[] bytes(HyParView.Message message) {
        Message wrapped = new Message.Overlay(member(1), message);
        ByteBuffer bytes = ByteBuffer.allocate(TestPackets.typed(wrapped).sizeBytes());
        TestPackets.typed(wrapped).encode(bytes);
        assertThat(bytes.hasRemaining()).isFalse();
        return Arrays.copyOfRange(bytes.array(), 2, bytes.capacity());
    }

    private static Member member(int id) {
        return new Member("m" + id, 1, 0, Status.ALIVE, address(id), Tags.NONE, 1, 1);
    }

    /** Passes a peer's message to the node and returns the node's HyParView messages to that peer. */
    private List<HyParView.Message> receive(int from, Message message) {
        Envelope envelope = new Envelope("c", null, ProcessSecret.simulated(1));
        if (message instanceof Message.Join) TestHandshake.validate(node, envelope, address(from), effects);
        ByteBuffer packet = ByteBuffer.allocate(2048);
        envelope.beginPacket(packet);
        TestPackets.typed(message).encode(packet);
        envelope.finishPacket(packet, 0);
        node.handle(new Input.Datagram(address(from), packet.flip()), 1, effects);
        List<HyParView.Message> replies = new ArrayList<>();
        for (Effect effect : effects.list()) {
            if (!(effect instanceof Effect.SendDatagram(Address to, ByteBuffer sent)) || !to.equals(address(from)))
                continue;
            ByteBuffer body = envelope.body(sent);
            while (body.hasRemaining()) {
                int type = Wire.u8(body);
                int length = (int) Wire.varint(body);
                ByteBuffer fields = body.slice(body.position(), length);
                if (type < 32 && Message.decode(type, fields, member -> member) instanceof Message.Overlay overlay)
                    replies.add(overlay.message());
                body.position(body.position() + length);
            }
        }
        effects.clear();
        return replies;
    }

    private List<Address> neighbors() {
        return node.membership().members().stream().skip(1).map(Member::address).toList();
    }

    @Test
    void aNodeLinksToAJoinerAndDisconnectsAOneSidedLink() {
        assertThat(receive(2, new Message.Join(member(2), address(1), 0)))
                .contains(new HyParView.Message.NeighborReply(true));
        assertThat(neighbors()).containsExactly(address(2));
        assertThat(receive(2, new Message.Ping(1, 0, 5))).isEmpty();
        assertThat(receive(3, new Message.Ping(1, 0, 5))).containsExactly(new HyParView.Message.Disconnect());
        assertThat(receive(3, new Message.Ping(1, 0, 0))).isEmpty();
    }

    @Test
    void aNodeWithoutNeighborsSendsANeighborRequestToAnySender() {
        assertThat(receive(2, new Message.Ping(1, 0, 0))).contains(new HyParView.Message.Neighbor(true));
    }

    @Test
    @Tag("slow")
    void viewsStayBoundedUnderManyJoins() {
        for (int i = 2; i < 5000; i++) receive(i, new Message.Join(member(i), address(1), 0));
        assertThat(neighbors()).hasSize(5);
        assertThat(node.membership().passiveView()).hasSize(30);
    }

    @Test
    void anotherProcessAtANeighborsAddressIsNotThatNeighbor() {
        receive(2, new Message.Join(member(2), address(1), 0));
        Member successor = new Member("successor", 9, 0, Status.ALIVE, address(2), Tags.NONE, 1, 1);
        receive(2, new Message.MemberRecord(successor));
        assertThat(node.membership().member("m2")).isNull();
        receive(2, new Message.Join(successor, address(1), 0));
        assertThat(node.membership().member("successor")).isEqualTo(successor);
    }

    @ParameterizedTest(name = "-Dgrapevine.seed={0}")
    @ValueSource(longs = {1, 2, 3})
    void hostileBytesAreRejectedOrFormAValidMessage(long seed) {
        RandomGenerator random = random(Long.getLong("grapevine.seed", seed));
        int runs = TestRuns.size(10_000, 50_000);
        int valid = 0;
        for (int i = 0; i < runs; i++) {
            byte[] bytes = bytes(SAMPLES.get(random.nextInt(SAMPLES.size())));
            for (int flips = random.nextInt(4); flips > 0; flips--)
                bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
            if (random.nextInt(4) == 0) bytes = Arrays.copyOf(bytes, random.nextInt(bytes.length));
            try {
                Message message = Message.decode(OVERLAY, ByteBuffer.wrap(bytes), member -> member);
                ByteBuffer reencoded = ByteBuffer.allocate(1_000);
                TestPackets.typed(message).encode(reencoded);
                Wire.varint(reencoded.flip().position(1));
                assertThat(Message.decode(OVERLAY, reencoded, member -> member)).isEqualTo(message);
                valid++;
            } catch (MalformedPacketException malformed) {
                assertThat(malformed.getStackTrace()).isEmpty();
            }
        }
        assertThat(valid).isBetween(100, runs * 49 / 50);
    }

    @Test
    void aBadPacketIsCountedAndChangesNothing() {
        receive(2, new Message.Join(member(2), address(1), 0));
        node.handle(new Input.Datagram(address(9), ByteBuffer.wrap(new byte[] {1, 2, 3})), 2, effects);
        assertThat(effects.list()).isEmpty();
        long bad = 0;
        for (Reason reason : Reason.values()) bad += node.transport().badPackets(reason);
        assertThat(bad).isEqualTo(1);
        assertThat(neighbors()).containsExactly(address(2));
    }
}
