package dev.grapevine.serf;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.coordinates.Coordinate;
import dev.grapevine.coordinates.engine.Vivaldi;
import dev.grapevine.serf.memberlist.Encryptor;
import dev.grapevine.serf.memberlist.Keyring;
import dev.grapevine.serf.memberlist.Lzw;
import dev.grapevine.serf.memberlist.Message;
import dev.grapevine.serf.memberlist.PacketCodec;
import dev.grapevine.serf.memberlist.PushPull;
import dev.grapevine.serf.memberlist.StreamCodec;
import dev.grapevine.serf.memberlist.StreamDecoder;
import dev.grapevine.serf.memberlist.WireSettings;
import dev.grapevine.serf.msgpack.Encoding;
import dev.grapevine.serf.msgpack.MsgPackWriter;
import dev.grapevine.serf.types.Bytes;
import dev.grapevine.serf.wire.PushPullState;
import dev.grapevine.serf.wire.SerfMessage;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Decodes bytes captured from Serf (see the vectors' README) and encodes them again, byte for byte. */
class VectorsTest {
    static Stream<String> packets() throws IOException {
        return names("| udp-");
    }

    static Stream<String> streams() throws IOException {
        return names("| tcp-");
    }

    private static Stream<String> names(String prefix) throws IOException {
        return text("README.md")
                .lines()
                .filter(line -> line.startsWith(prefix))
                .map(line -> line.substring(2, line.indexOf(' ', 2)));
    }

    static String text(String name) throws IOException {
        try (InputStream in = VectorsTest.class.getResourceAsStream("/vectors/serf/" + name)) {
            assertThat(in).as(name).isNotNull();
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    static byte[] hex(String name) throws IOException {
        return HexFormat.of().parseHex(text(name).replaceAll("\\s", ""));
    }

    static JsonNode json(String name) throws IOException {
        return VectorTrees.JSON.readTree(text(name));
    }

    private static @org.jspecify.annotations.Nullable JsonNode layer(JsonNode vector, String name) {
        return vector.get("layers")
                .valueStream()
                .filter(layer -> layer.get("layer").asString().equals(name))
                .findFirst()
                .orElse(null);
    }

    /** Returns the settings of the vector's sender. */
    private static WireSettings wire(JsonNode vector, String name) {
        JsonNode encrypt = layer(vector, "encrypt");
        return new WireSettings(
                Bytes.utf8(name.contains("label") ? "blue" : ""),
                layer(vector, "compress") != null,
                encrypt == null ? 1 : encrypt.get("version").asInt());
    }

    private static Encryptor encryptor(JsonNode vector) {
        JsonNode encrypt = layer(vector, "encrypt");
        if (encrypt == null) return new Encryptor(new Keyring(List.of()), RandomGenerator.of("L64X128MixRandom"));
        byte[] nonce = HexFormat.of().parseHex(encrypt.get("nonce").asString());
        RandomGenerator knownNonce = new RandomGenerator() {
            @Override
            public long nextLong() {
                throw new AssertionError("only nonces are drawn");
            }

            @Override
            public void nextBytes(byte[] bytes) {
                System.arraycopy(nonce, 0, bytes, 0, bytes.length);
            }
        };
        Keyring ring = new Keyring(List.of(Bytes.hex(encrypt.get("key_hex").asString())));
        return new Encryptor(ring, knownNonce);
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("packets")
    void packetsRoundTrip(String name) throws IOException {
        byte[] bytes = hex(name + ".hex");
        JsonNode vector = json(name + ".json");
        PacketCodec codec = new PacketCodec(wire(vector, name), encryptor(vector));
        List<Message> messages = new ArrayList<>();
        codec.decode(ByteBuffer.wrap(bytes), messages);
        JsonNode expected = vector.get("message");
        boolean compound = expected.get("type").asString().equals("compound");
        List<JsonNode> parts = compound ? expected.get("parts").valueStream().toList() : List.of(expected);
        assertThat(messages).hasSameSizeAs(parts);
        for (int i = 0; i < parts.size(); i++)
            assertThat(VectorTrees.normalize(VectorTrees.of(messages.get(i))))
                    .isEqualTo(VectorTrees.normalize(parts.get(i)));

        Encoding encoding = name.contains("newcodec") ? Encoding.GOSSIP_SIGNED : Encoding.GOSSIP;
        List<Bytes> written = new ArrayList<>();
        for (Message message : messages) written.add(reencode(message, encoding));
        MsgPackWriter whole = new MsgPackWriter(encoding);
        if (compound) PacketCodec.compound(written, whole);
        else whole.raw(written.get(0));
        ByteBuffer out = ByteBuffer.allocate(2048);
        codec.encode(whole.view(), layer(vector, "crc32") != null, out);
        assertThat(Bytes.of(out.flip())).isEqualTo(Bytes.of(bytes));
    }

    /** Encodes from the decoded values, including any nested Serf message. */
    private static Bytes reencode(Message message, Encoding encoding) {
        MsgPackWriter to = new MsgPackWriter(encoding);
        if (message instanceof Message.User(Bytes payload) && payload.at(0) < SerfMessage.TYPES.size()) {
            to.octet(Message.USER);
            to.raw(SerfMessage.decode(payload).encode(encoding));
        } else Message.write(message, to);
        return to.toBytes();
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("streams")
    void streamsRoundTrip(String name) throws IOException {
        byte[] bytes = hex(name + ".hex");
        JsonNode vector = json(name + ".json");
        boolean initiator = vector.get("direction").asString().equals("initiator");
        StreamCodec codec = new StreamCodec(wire(vector, name), encryptor(vector));
        StreamDecoder.Outcome atOnce = new StreamDecoder(codec, !initiator).feed(ByteBuffer.wrap(bytes));
        StreamDecoder byteByByte = new StreamDecoder(codec, !initiator);
        for (int i = 0; i < bytes.length - 1; i++)
            assertThat(byteByByte.feed(ByteBuffer.wrap(bytes, i, 1)))
                    .as("byte %d", i)
                    .isInstanceOf(StreamDecoder.Outcome.More.class);
        assertThat(byteByByte.feed(ByteBuffer.wrap(bytes, bytes.length - 1, 1))).isEqualTo(atOnce);
        Message message = ((StreamDecoder.Outcome.Complete) atOnce).message();
        assertThat(VectorTrees.normalize(VectorTrees.ofStream(message)))
                .isEqualTo(VectorTrees.normalize(vector.get("message")));

        // These two have signed lengths from the newer codec; the README only mentions the first.
        boolean newCodec = name.contains("newcodec") || name.equals("tcp-pushpull-enc1-request");
        Encoding encoding = newCodec ? Encoding.GOSSIP_SIGNED : Encoding.GOSSIP;
        if (message instanceof PushPull pushPull) {
            MsgPackWriter to = new MsgPackWriter(encoding);
            reencode(pushPull, encoding).write(to);
            assertThat(codec.encode(to, initiator).toHex())
                    .isEqualTo(Bytes.of(bytes).toHex());
            return;
        }
        // memberlist compresses even if the result is longer, and we do not. CompressedErrorTest covers that vector.
        if (name.equals("tcp-err-enc1")) return;
        assertThat(codec.encode(message, initiator).toHex())
                .isEqualTo(Bytes.of(bytes).toHex());
    }

    private static PushPull reencode(PushPull pushPull, Encoding encoding) {
        Bytes state = pushPull.userState();
        if (SerfMessage.hasType(PushPullState.class, state))
            state = SerfMessage.decode(state).encode(encoding);
        return new PushPull(pushPull.join(), pushPull.nodes(), state);
    }

    @ParameterizedTest
    @ValueSource(strings = {"lzw-empty", "lzw-one", "lzw-text", "lzw-run"})
    void lzwMatchesGo(String name) throws Exception {
        byte[] compressed = hex(name + ".hex");
        JsonNode vector = json(name + ".json");
        byte[] plain = vector.has("input_hex")
                ? HexFormat.of().parseHex(vector.get("input_hex").asString())
                : new byte[0];
        assertThat(new Lzw().compress(plain, 0, plain.length)).isEqualTo(compressed);
        assertThat(Lzw.decompress(compressed, 0, compressed.length, plain.length))
                .isEqualTo(plain);
    }

    @Test
    @Tag("slow")
    void lzwMatchesGoAroundEveryCodeWidthChange() throws Exception {
        JsonNode cases = json("lzw-boundaries.json").get("cases");
        Lzw lzw = new Lzw();
        for (JsonNode testCase : cases) {
            byte[] plain = new byte[testCase.get("input_bytes").asInt()];
            long x = 1;
            for (int i = 0; i < plain.length; i++) {
                x = (x * 1103515245 + 12345) & 0x7FFF_FFFF;
                plain[i] = (byte) (x >>> 16);
            }
            byte[] compressed = lzw.compress(plain, 0, plain.length);
            assertThat(compressed).hasSize(testCase.get("output_bytes").asInt());
            assertThat(HexFormat.of()
                            .formatHex(MessageDigest.getInstance("SHA-256").digest(compressed)))
                    .isEqualTo(testCase.get("output_sha256").asString());
            assertThat(Lzw.decompress(compressed, 0, compressed.length, plain.length))
                    .isEqualTo(plain);
        }
    }

    @Test
    void vivaldiMatchesSerf() throws IOException {
        Vivaldi vivaldi = new Vivaldi(RandomGenerator.of("L64X128MixRandom"));
        for (JsonNode step : json("vivaldi.json").get("steps")) {
            Coordinate other = coordinate(step.get("Other"));
            boolean taken = vivaldi.update(
                    step.get("Node").asString(), other, step.get("RttNs").asLong());
            assertThat(taken).isEqualTo(step.get("Error").asString().isEmpty());
            assertThat(vivaldi.coordinate()).isEqualTo(coordinate(step.get("Result")));
            assertThat(vivaldi.coordinate().distanceNanos(other))
                    .isEqualTo(step.get("DistNs").asLong());
        }
    }

    private static Coordinate coordinate(JsonNode tree) {
        double[] vec =
                tree.get("Vec").valueStream().mapToDouble(JsonNode::asDouble).toArray();
        return new Coordinate(
                vec,
                tree.get("Error").asDouble(),
                tree.get("Adjustment").asDouble(),
                tree.get("Height").asDouble());
    }

    @Test
    void replaysASerfSnapshot() throws IOException {
        List<String> lines = text("snapshot-sample.txt").lines().toList();
        List<String> skipped = new ArrayList<>();
        Snapshot left = Snapshot.replay(lines, false, skipped);
        assertThat(left.alive()).isEmpty();
        assertThat(left.clock()).isEqualTo(2);
        Snapshot rejoining = Snapshot.replay(lines, true, skipped);
        assertThat(rejoining.alive().keySet()).containsExactly("bravo", "alpha");
        assertThat(rejoining.eventClock()).isEqualTo(3);
        assertThat(rejoining.queryClock()).isEqualTo(1);
        assertThat(skipped).isEmpty();
        for (String line : lines) {
            Snapshot single = new Snapshot();
            assertThat(single.apply(line, false)).as(line).isTrue();
            if (!line.startsWith("not-alive: ") && !line.equals("leave"))
                assertThat(single.compacted()).contains(line);
        }
    }
}
