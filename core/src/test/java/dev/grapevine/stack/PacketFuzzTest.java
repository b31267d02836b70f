package dev.grapevine.stack;

import com.code_intelligence.jazzer.junit.FuzzTest;
import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Input;
import dev.grapevine.membership.Profile;
import dev.grapevine.state.StateMessageTest;
import dev.grapevine.swim.MembershipSettings;
import dev.grapevine.topic.TopicMessageTest;
import dev.grapevine.transport.engine.FrameDecoder;
import dev.grapevine.transport.engine.TypedMessage;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Envelope;
import dev.grapevine.wire.MalformedPacketException.Reason;
import dev.grapevine.wire.ProcessSecret;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.random.RandomGenerator.SplittableGenerator;
import java.util.random.RandomGeneratorFactory;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Sends a node an arbitrary body in a valid envelope, over UDP and TCP. The node must keep working. */
@Tag("slow")
class PacketFuzzTest {
    private static final Address PEER = Address.ipv4(0x0A00_0002, 7946);
    private static final long SECOND = 1_000_000_000L;
    private static final int STATE_TYPE = 33;
    private static final int TOPIC_TYPE = 40;

    /** The fuzzer seldom finds the longer messages by itself. All of a protocol in one body also act on each other. */
    static Stream<Arguments> seeds() {
        return Stream.concat(
                        bodies(STATE_TYPE, StateMessageTest.messages()), bodies(TOPIC_TYPE, TopicMessageTest.SAMPLES))
                .map(body -> Arguments.of(body));
    }

    private static Stream<byte[]> bodies(int type, List<? extends Encodable> messages) {
        return Stream.concat(messages.stream().map(one -> body(type, List.of(one))), Stream.of(body(type, messages)));
    }

    private static byte[] body(int type, List<? extends Encodable> messages) {
        List<TypedMessage> typed =
                messages.stream().map(one -> new TypedMessage(type, one)).toList();
        ByteBuffer body = ByteBuffer.allocate(
                typed.stream().mapToInt(TypedMessage::sizeBytes).sum());
        for (TypedMessage message : typed) message.encode(body);
        return body.array();
    }

    @MethodSource("seeds")
    @FuzzTest(maxDuration = "1m")
    void nodeSurvivesAnyPacketBody(byte[] body) {
        if (body.length > 60_000) return;
        MembershipSettings settings = MembershipSettings.of(Profile.LAN);
        NodeMachine node = new NodeMachine(
                NodeNet.settings("fuzz", "node", 1000, Address.ipv4(0x0A00_0001, 7946), null, 1, settings),
                RandomGeneratorFactory.<SplittableGenerator>of("L64X128MixRandom")
                        .create(1));
        handle(node, new Input.Tick(), 0);
        Envelope envelope = new Envelope("fuzz", null, ProcessSecret.simulated(2));
        ByteBuffer packet = ByteBuffer.allocate(FrameDecoder.HEADER_BYTES + envelope.overheadBytes() + body.length);
        packet.putInt(envelope.overheadBytes() + body.length);
        envelope.beginPacket(packet);
        packet.put(body);
        envelope.finishPacket(packet, FrameDecoder.HEADER_BYTES);
        packet.flip();

        handle(node, new Input.Datagram(PEER, packet.duplicate().position(FrameDecoder.HEADER_BYTES)), 1);
        long bad = badPackets(node);
        // A packet may contain relayed ones, which count too.
        if (bad + node.transport().goodPackets() < 1)
            throw new AssertionError("counted " + bad + "+" + node.transport().goodPackets());
        if (node.transport().goodPackets() == 0 && node.membership().liveMembers() != 1)
            throw new AssertionError("a bad packet changed the member table");
        handle(node, new Input.StreamAccepted(-1, PEER), 2);
        handle(node, new Input.StreamBytes(-1, TestPackets.clientHello("fuzz")), 2);
        ByteBuffer firstFrame = ByteBuffer.allocate(FrameDecoder.HEADER_BYTES + envelope.overheadBytes());
        firstFrame.putInt(envelope.overheadBytes());
        envelope.beginPacket(firstFrame);
        envelope.finishPacket(firstFrame, FrameDecoder.HEADER_BYTES);
        handle(node, new Input.StreamBytes(-1, firstFrame.flip()), 3); // authenticates the stream
        handle(node, new Input.StreamBytes(-1, packet), 3);
        if (badPackets(node) != 2 * bad) throw new AssertionError("TCP and UDP validation differ");
        for (int i = 1; i <= 20; i++) handle(node, new Input.Tick(), i * SECOND);
    }

    private static void handle(NodeMachine node, Input input, long nowNanos) {
        Effects effects = new Effects();
        node.handle(input, nowNanos, effects);
        for (Effect effect : effects.list()) {
            if (effect instanceof Effect.SendDatagram(Address to, ByteBuffer sent)
                    && (!sent.hasRemaining() || to.port() == 0)) throw new AssertionError("cannot be sent: " + effect);
        }
    }

    private static long badPackets(NodeMachine node) {
        long sum = 0;
        for (Reason reason : Reason.values()) sum += node.transport().badPackets(reason);
        return sum;
    }
}
