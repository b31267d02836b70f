package dev.grapevine.stack;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Input;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipSettings;
import dev.grapevine.membership.Status;
import dev.grapevine.membership.Tags;
import dev.grapevine.swim.HyParView;
import dev.grapevine.swim.Message;
import dev.grapevine.wire.Envelope;
import dev.grapevine.wire.MalformedPacketException;
import dev.grapevine.wire.MalformedPacketException.Reason;
import dev.grapevine.wire.Wire;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.random.RandomGenerator.SplittableGenerator;
import java.util.random.RandomGeneratorFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A node with partial views, packet by packet. */
class PartialViewTest {
    private static final int VIEWS = 18; // the type in docs/protocols/native.md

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
        MembershipSettings lan =
                MembershipSettings.of(MembershipSettings.Profile.LAN).withPartialView();
        return NodeNet.settings("c", "n", 1, address(1), null, 1, lan);
    }

    private static byte[] bytes(HyParView.Message message) {
        Message around = new Message.Overlay(member(1), message);
        ByteBuffer bytes = ByteBuffer.allocate(TypedMessage.of(around).sizeBytes());
        TypedMessage.of(around).put(bytes);
        assertThat(bytes.hasRemaining()).isFalse();
        return Arrays.copyOfRange(bytes.array(), 2, bytes.capacity());
    }

    private static Member member(int id) {
        return new Member("m" + id, 1, 0, Status.ALIVE, address(id), Tags.NONE, 1, 1);
    }

    /** Passes a peer's message to the node and returns the node's HyParView messages to that peer. */
    private List<HyParView.Message> give(int from, Message message) {
        Envelope envelope = new Envelope("c", null, 1);
        if (message instanceof Message.Join) Newcomer.prove(node, envelope, address(from), effects);
        ByteBuffer packet = ByteBuffer.allocate(2048);
        envelope.beginPacket(packet);
        TypedMessage.of(message).put(packet);
        envelope.finishPacket(packet, 0);
        node.handle(new Input.Datagram(address(from), packet.flip()), 1, effects);
        List<HyParView.Message> answers = new ArrayList<>();
        for (Effect effect : effects.list()) {
            if (!(effect instanceof Effect.SendDatagram(Address to, ByteBuffer sent)) || !to.equals(address(from)))
                continue;
            ByteBuffer body = envelope.body(sent);
            while (body.hasRemaining()) {
                int type = Wire.u8(body);
                int length = (int) Wire.varint(body);
                ByteBuffer one = body.slice(body.position(), length);
                if (type < 32 && Message.decode(type, one, member -> member) instanceof Message.Overlay views)
                    answers.add(views.message());
                body.position(body.position() + length);
            }
        }
        effects.clear();
        return answers;
    }

    private List<Address> neighbors() {
        return node.membership().members().stream().skip(1).map(Member::address).toList();
    }

    @Test
    void aNodeLinksToAJoinerAndCutsAStrangersLink() {
        assertThat(give(2, new Message.Join(member(2), address(1))))
                .contains(new HyParView.Message.NeighborReply(true));
        assertThat(neighbors()).containsExactly(address(2));
        assertThat(give(2, new Message.Ping(1, 0, 5))).isEmpty();
        assertThat(give(3, new Message.Ping(1, 0, 5))).containsExactly(new HyParView.Message.Disconnect());
        assertThat(give(3, new Message.Ping(1, 0, 0))).isEmpty();
    }

    @Test
    void aNodeWithoutNeighboursTriesEverySender() {
        assertThat(give(2, new Message.Ping(1, 0, 0))).contains(new HyParView.Message.Neighbor(true));
    }

    @Test
    void endlessJoinsFillOnlyTheViews() {
        for (int i = 2; i < 5000; i++) give(i, new Message.Join(member(i), address(1)));
        assertThat(neighbors()).hasSize(5);
        assertThat(node.membership().passiveView()).hasSize(30);
    }

    @Test
    void anotherProcessAtANeighboursAddressIsNotThatNeighbour() {
        give(2, new Message.Join(member(2), address(1)));
        Member heir = new Member("heir", 9, 0, Status.ALIVE, address(2), Tags.NONE, 1, 1);
        give(2, new Message.MemberRecord(heir));
        assertThat(node.membership().member("m2")).isNull();
        give(2, new Message.Join(heir, address(1)));
        assertThat(node.membership().member("heir")).isEqualTo(heir);
    }

    @ParameterizedTest(name = "-Dgrapevine.seed={0}")
    @ValueSource(longs = {1, 2, 3})
    void hostileBytesAreRefusedOrFormAValidMessage(long seed) {
        RandomGenerator random = random(Long.getLong("grapevine.seed", seed));
        int good = 0;
        for (int i = 0; i < 50_000; i++) {
            byte[] bytes = bytes(SAMPLES.get(random.nextInt(SAMPLES.size())));
            for (int flips = random.nextInt(4); flips > 0; flips--)
                bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
            if (random.nextInt(4) == 0) bytes = Arrays.copyOf(bytes, random.nextInt(bytes.length));
            try {
                Message message = Message.decode(VIEWS, ByteBuffer.wrap(bytes), member -> member);
                ByteBuffer again = ByteBuffer.allocate(1_000);
                TypedMessage.of(message).put(again);
                Wire.varint(again.flip().position(1));
                assertThat(Message.decode(VIEWS, again, member -> member)).isEqualTo(message);
                good++;
            } catch (MalformedPacketException malformed) {
                assertThat(malformed.getStackTrace()).isEmpty();
            }
        }
        assertThat(good).isBetween(100, 49_000);
    }

    @Test
    void aBadPacketIsCountedAndChangesNothing() {
        give(2, new Message.Join(member(2), address(1)));
        node.handle(new Input.Datagram(address(9), ByteBuffer.wrap(new byte[] {1, 2, 3})), 2, effects);
        assertThat(effects.list()).isEmpty();
        long bad = 0;
        for (Reason reason : Reason.values()) bad += node.badPackets(reason);
        assertThat(bad).isEqualTo(1);
        assertThat(neighbors()).containsExactly(address(2));
    }
}
