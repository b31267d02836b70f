package dev.grapevine.cassandra.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.cassandra.ApplicationState;
import dev.grapevine.cassandra.EndpointState;
import dev.grapevine.cassandra.VersionedValue;
import dev.grapevine.core.Address;
import dev.grapevine.wire.MalformedPacketException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Decodes every captured vector, compares it with its description, and encodes it again. */
class VectorsTest {
    private static final int LIMIT = 1 << 20;

    private record Decoded(String name, List<Message> messages, long corrupt) {}

    private static Decoded read(String name, ByteBuffer bytes, int step) {
        FrameReader reader = new FrameReader(name.contains("lz4") ? Framing.LZ4 : Framing.CRC, LIMIT);
        List<Message> messages = new ArrayList<>();
        while (bytes.hasRemaining()) {
            ByteBuffer piece = bytes.slice(bytes.position(), Math.min(step, bytes.remaining()));
            bytes.position(bytes.position() + piece.remaining());
            reader.read(
                    piece,
                    message -> messages.add(new Message(
                            message.id(),
                            message.createdMillis(),
                            message.expiresMillis(),
                            message.verb(),
                            message.flags(),
                            message.respondTo(),
                            ByteBuffer.allocate(message.payload().remaining())
                                    .put(message.payload())
                                    .flip())));
        }
        return new Decoded(name, messages, reader.corruptFrames());
    }

    static Stream<String[]> handshakes() {
        return Vectors.described().filter(row -> row[0].matches("v.*(initiate|accept).*"));
    }

    static Stream<String[]> frames() {
        return Vectors.described().filter(row -> row[0].matches("v.*") && !row[0].matches("v.*(initiate|accept).*"));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("handshakes")
    void handshakesAreReadAndWritten(String name, String description) {
        ByteBuffer bytes = Vectors.bytes(name);
        if (name.contains("accept")) {
            Accept accept = Accept.decode(bytes.duplicate());
            assertThat("max=" + accept.max() + " use=" + accept.use()).isEqualTo(Vectors.find("(max=.*)", description));
            assertThat(accept.encode()).isEqualTo(bytes);
            return;
        }
        for (int size = 0; size < bytes.limit(); size++)
            assertThat(Initiate.decode(bytes.slice(0, size))).isNull();
        Initiate initiate = Initiate.decode(bytes.duplicate());
        assertThat(String.format(
                        "type=%d stream=%d framing=%d request=%d min=%d max=%d from=%s",
                        initiate.kind().ordinal(),
                        initiate.kind() == ConnectionType.STREAMING ? 1 : 0,
                        initiate.framing().ordinal(),
                        initiate.requested(),
                        initiate.min(),
                        initiate.max(),
                        initiate.from()))
                .isEqualTo(Vectors.find("(type=.*)", description));
        assertThat(initiate.encode()).isEqualTo(bytes);
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("frames")
    void messagesAreReadAndWritten(String name, String description) {
        ByteBuffer bytes = Vectors.bytes(name);
        Decoded decoded = read(name, bytes.duplicate(), 7);
        assertThat(decoded.messages).hasSize(1);
        assertThat(read(name, bytes.duplicate(), LIMIT).messages).isEqualTo(decoded.messages);
        Message message = decoded.messages.getFirst();
        assertThat(String.format(
                        "id=%d created=%08x exp=%d flags=%d no params len=%d",
                        message.id(),
                        message.createdMillis(),
                        message.expiresMillis(),
                        message.flags(),
                        message.payload().remaining()))
                .isEqualTo(Vectors.find("(id=.* len=\\d+)", description));
        if (!name.contains("lz4")) assertThat(message.encode()).isEqualTo(bytes);
        ByteBuffer payload = message.payload().duplicate();
        Gossip gossip = switch (message.verb()) {
            case Verb.GOSSIP_DIGEST_SYN -> Gossip.syn(payload);
            case Verb.GOSSIP_DIGEST_ACK -> Gossip.ack(payload);
            case Verb.GOSSIP_DIGEST_ACK2 -> Gossip.ack2(payload);
            default -> null;
        };
        if (gossip == null) return;
        assertThat(payload.hasRemaining()).isFalse();
        assertThat(described(gossip)).isEqualTo(Vectors.find("len=\\d+ (.*)", description));
        assertThat(gossip.verb()).isEqualTo(message.verb());
        // Real nodes write values in any order, so compare the decoded forms.
        byte[] written = gossip.encode();
        assertThat(written).hasSize(message.payload().remaining());
        assertThat(
                        switch (gossip) {
                            case Gossip.Syn syn -> Gossip.syn(ByteBuffer.wrap(written));
                            case Gossip.Ack ack -> Gossip.ack(ByteBuffer.wrap(written));
                            case Gossip.Ack2 ack2 -> Gossip.ack2(ByteBuffer.wrap(written));
                        })
                .isEqualTo(gossip);
    }

    /** Formats a payload as in the vectors' README. */
    private static String described(Gossip gossip) {
        return switch (gossip) {
            case Gossip.Syn syn ->
                "cluster='" + syn.cluster() + "' part='" + syn.partitioner() + "' digests=" + digests(syn.digests());
            case Gossip.Ack ack -> "digests=" + digests(ack.digests()) + " states=" + states(ack.states());
            case Gossip.Ack2 ack2 -> "states=" + states(ack2.states());
        };
    }

    private static String digests(List<Digest> digests) {
        return digests.stream()
                .map(digest -> "(" + address(digest.endpoint()) + ", " + digest.generation() + ", "
                        + digest.maxVersion() + ")")
                .collect(Collectors.joining(", ", "[", "]"));
    }

    private static String states(Map<Address, EndpointState> states) {
        return states.entrySet().stream()
                .map(entry -> address(entry.getKey()) + ": '" + state(entry.getValue()) + "'")
                .collect(Collectors.joining(", ", "{", "}"));
    }

    private static String address(Address address) {
        return "('" + address.host() + "', " + address.port() + ")";
    }

    private static String state(EndpointState state) {
        return "gen=" + state.generation() + " hb=" + state.heartbeat() + " "
                + state.values().entrySet().stream()
                        .map(entry -> ApplicationState.name(entry.getKey()) + ":"
                                + entry.getValue().version() + ":" + value(entry.getKey(), entry.getValue()))
                        .collect(Collectors.joining(", ", "{", "}"));
    }

    private static String value(int number, VersionedValue value) {
        if (number != ApplicationState.TOKENS.ordinal()) return value.value();
        ByteBuffer tokens = ByteBuffer.wrap(value.value().getBytes(StandardCharsets.ISO_8859_1));
        List<Long> all = new ArrayList<>();
        while (tokens.getInt() == 8) all.add(tokens.getLong());
        return all.size() + " tokens " + all.subList(0, 2);
    }

    @Test
    void aCorruptPayloadIsSkippedAndACorruptHeaderIsFatal() {
        assertThat(read("", Vectors.bytes("frame-good-echo"), LIMIT).messages).hasSize(1);
        Decoded corrupt = read("", Vectors.bytes("frame-bad-crc32"), LIMIT);
        assertThat(corrupt.messages).isEmpty();
        assertThat(corrupt.corrupt).isEqualTo(1);
        assertThatThrownBy(() -> read("", Vectors.bytes("frame-bad-crc24"), LIMIT))
                .isInstanceOf(MalformedPacketException.class);
        assertThat(read("", Vectors.bytes("frame-unknown-verb"), LIMIT).messages)
                .extracting(Message::verb)
                .containsExactly(999);
        assertThatThrownBy(() -> Initiate.decode(Vectors.bytes("initiate-bad-crc")))
                .isInstanceOf(MalformedPacketException.class);
        assertThatThrownBy(() -> Initiate.decode(ByteBuffer.wrap(new byte[] {0x16, 3})))
                .as("TLS is rejected at its first byte")
                .isInstanceOf(MalformedPacketException.class);
    }

    /** A truncated frame, or one with a corrupt byte, never yields a message. */
    @ParameterizedTest(name = "{0}")
    @MethodSource("frames")
    void detectsEveryCorruptByte(String name, String description) {
        ByteBuffer bytes = Vectors.bytes(name);
        for (int offset = 0; offset < bytes.limit(); offset++) {
            assertThat(read(name, bytes.slice(0, offset), LIMIT).messages).isEmpty();
            ByteBuffer corrupt =
                    ByteBuffer.allocate(bytes.limit()).put(bytes.duplicate()).flip();
            corrupt.put(offset, (byte) (corrupt.get(offset) ^ 1 << offset % 8));
            try {
                Decoded decoded = read(name, corrupt, LIMIT);
                assertThat(decoded.messages).isEmpty();
                assertThat(decoded.corrupt).isEqualTo(1);
            } catch (MalformedPacketException e) {
                assertThat(offset).as("only a damaged header ends the link").isLessThan(name.contains("lz4") ? 8 : 6);
            }
        }
    }

    @Test
    void largeMessagesAreFragmentedAndLimited() {
        byte[] payload = new byte[400_000];
        new SplittableRandom(1).nextBytes(payload);
        ByteBuffer bytes = Message.of(1, 2, 3, 15, payload).encode();
        Message message = read("", bytes.duplicate(), 65_000).messages.getFirst();
        assertThat(message.payload()).isEqualTo(ByteBuffer.wrap(payload));
        bytes.put(200_000, (byte) ~bytes.get(200_000)); // in the second fragment
        Decoded corrupt = read("", bytes.duplicate(), 65_000);
        assertThat(corrupt.messages).isEmpty();
        assertThat(corrupt.corrupt).isEqualTo(1);
        ByteBuffer tooLarge = Message.of(1, 2, 3, 15, new byte[LIMIT]).encode();
        assertThatThrownBy(() -> read("", tooLarge, LIMIT)).isInstanceOf(MalformedPacketException.class);
    }

    @Test
    void numbersAndChecksumsAreThoseOfCassandra() {
        for (List<String> row : Vectors.rows("Unsigned vint")) {
            byte[] bytes = HexFormat.of().parseHex(row.get(1));
            long value = Long.parseUnsignedLong(row.get(0));
            assertThat(Fields.vint(ByteBuffer.wrap(bytes))).isEqualTo(value);
            ByteBuffer written = ByteBuffer.allocate(Fields.vintSize(value));
            Fields.putVint(written, value);
            assertThat(written.array()).isEqualTo(bytes);
        }
        for (List<String> row : Vectors.rows("CRC24")) {
            byte[] bytes = HexFormat.of().parseHex(row.get(0));
            long value = 0;
            for (int i = bytes.length - 1; i >= 0; i--) value = value << 8 | bytes[i] & 0xFF;
            assertThat(Checksums.crc24(value, bytes.length)).isEqualTo(HexFormat.fromHexDigits(row.get(1)));
        }
        for (List<String> row : Vectors.rows("CRC32 with")) {
            ByteBuffer bytes = StandardCharsets.US_ASCII.encode(row.get(0).replace("(empty)", ""));
            assertThat(Checksums.crc32(bytes, 0, bytes.limit())).isEqualTo(HexFormat.fromHexDigits(row.get(1)));
        }
        for (List<String> row : Vectors.rows("Endpoint addresses")) {
            byte[] bytes = HexFormat.of().parseHex(row.get(1));
            Address address = Address.parse(row.get(0).replaceFirst(" .*", ""), 0);
            assertThat(Fields.address(ByteBuffer.wrap(bytes))).isEqualTo(address);
            assertThat(Fields.bytes(address)).isEqualTo(bytes);
        }
    }

    @Test
    void rejectsCorruptPayloads() {
        List<String> names = frames().map(vector -> vector[0]).toList();
        List<Message> messages = names.stream()
                .map(vector ->
                        read(vector, Vectors.bytes(vector), LIMIT).messages.getFirst())
                .toList();
        SplittableRandom random = new SplittableRandom(7);
        int rejected = 0;
        for (int round = 0; round < 20_000; round++) {
            int chosen = random.nextInt(names.size());
            String name = names.get(chosen);
            ByteBuffer good = messages.get(chosen).payload().duplicate();
            ByteBuffer payload = ByteBuffer.allocate(good.remaining()).put(good).flip();
            for (int flips = 1 + random.nextInt(4); flips > 0 && payload.limit() > 0; flips--)
                payload.put(random.nextInt(payload.limit()), (byte) random.nextInt());
            if (random.nextInt(3) == 0) payload.limit(random.nextInt(payload.limit() + 1));
            try {
                if (name.contains("syn")) Gossip.syn(payload);
                else if (name.contains("ack2")) Gossip.ack2(payload);
                else Gossip.ack(payload);
            } catch (MalformedPacketException e) {
                rejected++;
            }
        }
        assertThat(rejected).isPositive();
    }
}
