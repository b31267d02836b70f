package dev.grapevine.stack;

import dev.grapevine.bench.Microbenchmark;
import dev.grapevine.core.Address;
import dev.grapevine.core.Effects;
import dev.grapevine.core.GossipMode;
import dev.grapevine.core.Input;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Profile;
import dev.grapevine.membership.Status;
import dev.grapevine.membership.Tags;
import dev.grapevine.protocol.MemberHashes;
import dev.grapevine.rumor.RumorSettings;
import dev.grapevine.swim.MembershipSettings;
import dev.grapevine.swim.Message;
import dev.grapevine.swim.Message.Update;
import dev.grapevine.transport.engine.TransportSettings;
import dev.grapevine.transport.engine.TypedMessage;
import dev.grapevine.wire.EncryptionKeys;
import dev.grapevine.wire.Envelope;
import dev.grapevine.wire.ProcessSecret;
import dev.grapevine.wire.Wire;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.random.RandomGenerator.SplittableGenerator;
import java.util.random.RandomGeneratorFactory;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Setup;

/**
 * Measures encoding and decoding of messages. Decoding allocates the returned message with its contents, and nothing
 * else; encoding and packing allocate nothing.
 */
public class CodecBenchmark extends Microbenchmark {
    private static final int PACKET_BYTES = 1400;

    private final Message ping = new Message.Ping(300, 77, 99);
    private final Message alive = new Update.Alive(member(7), 3);
    private final Update[] updates = new Update[64];
    private final ByteBuffer outgoing = ByteBuffer.allocate(PACKET_BYTES);
    private final ByteBuffer encodedPing = encoded(ping);
    private final ByteBuffer encodedAlive = encoded(alive);
    private final Envelope plaintext = new Envelope("bench", null, ProcessSecret.simulated(1));
    private final Envelope encrypted =
            new Envelope("bench", EncryptionKeys.of(new byte[32]), ProcessSecret.simulated(1));
    private final Effects effects = new Effects();
    private NodeMachine node = node();
    private ByteBuffer pingPacket = ByteBuffer.allocate(0);
    private long nowNanos;

    private static Member member(int id) {
        Address address = Address.ipv4(0x0A00_0000 + id, 7946);
        return new Member("node-" + id, 1_700_000_000_000L + id, 0, Status.ALIVE, address, Tags.NONE, 1, 1);
    }

    private static NodeMachine node() {
        MembershipSettings membership = MembershipSettings.of(Profile.LAN);
        Member self = member(0);
        return new NodeMachine(
                new NodeSettings(
                        "bench",
                        self.name(),
                        self.generation(),
                        self.address(),
                        Tags.NONE,
                        null,
                        ProcessSecret.simulated(1),
                        membership,
                        new RumorSettings(membership.gossipIntervalNanos(), 1, GossipMode.PUSH_PULL, false),
                        List.of(),
                        ProtocolSettings.DEFAULT,
                        TransportSettings.DEFAULT),
                RandomGeneratorFactory.<SplittableGenerator>of("L64X128MixRandom")
                        .create(1));
    }

    private static TypedMessage typed(Message message) {
        return new TypedMessage(message.type(), message);
    }

    private static ByteBuffer encoded(Message message) {
        ByteBuffer bytes = ByteBuffer.allocate(typed(message).sizeBytes());
        typed(message).encode(bytes);
        return bytes.flip();
    }

    @Setup
    public void prepare() {
        for (int i = 0; i < updates.length; i++) updates[i] = new Update.Alive(member(100 + i), 2);
        node = node();
        node.handle(new Input.Tick(), 0, effects);
        effects.clear();
        Message toNode = new Message.Ping(300, MemberHashes.identityTag(member(0)), 1);
        ByteBuffer packet = ByteBuffer.allocate(PACKET_BYTES);
        plaintext.beginPacket(packet);
        typed(toNode).encode(packet);
        plaintext.finishPacket(packet, 0);
        pingPacket = ByteBuffer.wrap(Arrays.copyOf(packet.array(), packet.position()));
    }

    @Benchmark
    public ByteBuffer encodePing() {
        typed(ping).encode(outgoing.clear());
        return outgoing;
    }

    @Benchmark
    public ByteBuffer encodeUpdate() {
        typed(alive).encode(outgoing.clear());
        return outgoing;
    }

    @Benchmark
    public Message decodePing() {
        return decode(encodedPing);
    }

    @Benchmark
    public Message decodeUpdate() {
        return decode(encodedAlive);
    }

    private static Message decode(ByteBuffer bytes) {
        bytes.position(0);
        int type = Wire.u8(bytes);
        Wire.varint(bytes);
        Message message = Message.decode(type, bytes, member -> member);
        if (message == null) throw new IllegalStateException("type " + type);
        return message;
    }

    /** Fills a plaintext packet with updates. */
    @Benchmark
    public int pack() {
        return pack(plaintext, Envelope.PLAINTEXT_OVERHEAD_BYTES);
    }

    /** Fills a packet with updates and encrypts it. */
    @Benchmark
    public int packAndEncrypt() {
        return pack(encrypted, Envelope.ENCRYPTED_OVERHEAD_BYTES);
    }

    private int pack(Envelope envelope, int overheadBytes) {
        envelope.beginPacket(outgoing.clear());
        int end = PACKET_BYTES - (overheadBytes == Envelope.ENCRYPTED_OVERHEAD_BYTES ? Envelope.TAG_BYTES : 0);
        int packed = 0;
        while (outgoing.position() + typed(updates[packed]).sizeBytes() <= end) {
            typed(updates[packed]).encode(outgoing);
            packed++;
        }
        envelope.finishPacket(outgoing, 0);
        return packed;
    }

    /** A whole node handles a ping and sends the ack, including allocating inputs, effects and messages. */
    @Benchmark
    public int handlePing() {
        node.handle(new Input.Datagram(member0, pingPacket), nowNanos += 1000, effects);
        int count = effects.list().size();
        effects.clear();
        return count;
    }

    private final Address member0 = member(1).address();
}
