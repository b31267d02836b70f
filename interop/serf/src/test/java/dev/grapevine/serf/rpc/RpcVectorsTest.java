package dev.grapevine.serf.rpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.serf.msgpack.Encoding;
import dev.grapevine.serf.msgpack.MalformedMessageException;
import dev.grapevine.serf.msgpack.MsgPackReader;
import dev.grapevine.serf.msgpack.MsgPackWriter;
import dev.grapevine.serf.msgpack.RecordCodec;
import dev.grapevine.serf.types.Bytes;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGeneratorFactory;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Tests RPC sessions captured from serf 0.9.4 on loopback. Every frame must decode to its JSON description and encode
 * to the same bytes, since Serf sorts its keys too.
 */
class RpcVectorsTest {
    private static final Path VECTORS = Path.of("src/test/resources/vectors/serf");

    static List<String> sessions() throws IOException {
        try (Stream<Path> files = Files.list(VECTORS)) {
            return files.map(file -> file.getFileName().toString())
                    .filter(name -> name.startsWith("rpc-") && name.endsWith(".hex"))
                    .map(name -> name.substring(0, name.length() - 4))
                    .sorted()
                    .toList();
        }
    }

    @ParameterizedTest
    @MethodSource("sessions")
    @Tag("slow")
    void aCapturedSessionDecodesAndEncodesAgain(String session) throws IOException {
        JsonNode described = JsonMapper.shared().readTree(Files.readString(VECTORS.resolve(session + ".json")));
        List<JsonNode> messages = new ArrayList<>();
        described.get("messages").forEach(messages::add);
        // The JSON lists all requests first, then all responses; the hex file has the same order within each direction.
        Map<Long, RpcCommand> commands = new LinkedHashMap<>();
        int frame = 0;
        for (String line : byDirection(Files.readAllLines(VECTORS.resolve(session + ".hex")))) {
            JsonNode message = messages.get(frame++);
            Bytes bytes = Bytes.hex(line.substring(2).strip());
            MsgPackReader in = new MsgPackReader(bytes);
            MsgPackWriter out = new MsgPackWriter(Encoding.MODERN);
            if (line.startsWith(">")) {
                assertThat(message.get("dir").asString()).isEqualTo("request");
                RpcFrames.Request header = RecordCodec.read(RpcFrames.Request.class, in);
                assertThat(header.command())
                        .isEqualTo(message.get("header").get("Command").asString());
                assertThat(header.seq())
                        .isEqualTo(message.get("header").get("Seq").asLong());
                RpcCommand command = RpcCommand.fromWireName(header.command());
                assertThat(command).isNotNull();
                commands.put(header.seq(), command);
                RpcRequest request = command.readRequest(in);
                RpcFrames.write(request, header.seq(), out);
                assertThat(command.hasRequestBody()).isEqualTo(message.has("body"));
            } else {
                RpcFrames.Response header = RecordCodec.read(RpcFrames.Response.class, in);
                assertThat(header.error())
                        .isEqualTo(message.get("header").get("Error").asString());
                RpcCommand command = commands.get(header.seq());
                RpcBody body = null;
                if (message.has("body")) body = bodyOf(command, in);
                RpcFrames.write(header.error(), header.seq(), body, out);
            }
            assertThat(in.remaining()).isZero();
            assertThat(out.toBytes()).isEqualTo(bytes);
        }
        assertThat(frame).isEqualTo(messages.size());
    }

    private static RpcBody bodyOf(RpcCommand command, MsgPackReader in) {
        return switch (command) {
            case STREAM -> RpcFrames.event(in);
            case MONITOR -> RecordCodec.read(RpcBody.Log.class, in);
            case QUERY -> RecordCodec.read(RpcBody.QueryRecord.class, in);
            default -> command.readResponse(in);
        };
    }

    private static List<String> byDirection(List<String> lines) {
        List<String> ordered = new ArrayList<>(
                lines.stream().filter(line -> line.startsWith(">")).toList());
        lines.stream().filter(line -> line.startsWith("<")).forEach(ordered::add);
        return ordered;
    }

    @ParameterizedTest
    @MethodSource("sessions")
    void everyIncompleteRequestNeedsMoreBytes(String session) throws IOException {
        for (String line : Files.readAllLines(VECTORS.resolve(session + ".hex"))) {
            if (!line.startsWith(">")) continue;
            byte[] bytes = Bytes.hex(line.substring(2).strip()).array();
            for (int length = 0; length < bytes.length; length++) {
                MsgPackReader in = new MsgPackReader(Bytes.of(bytes, 0, length));
                int have = length;
                assertThatThrownBy(() -> {
                            RpcCommand command = RpcCommand.fromWireName(RecordCodec.read(RpcFrames.Request.class, in)
                                    .command());
                            command.readRequest(in);
                        })
                        .isInstanceOfSatisfying(MalformedMessageException.class, thrown -> {
                            assertThat(thrown.isTruncated()).isTrue();
                            assertThat(thrown.neededBytes()).isBetween(have + 1, bytes.length);
                        });
            }
        }
    }

    @ParameterizedTest(name = "-Dgrapevine.seed={0}")
    @ValueSource(longs = {1, 2, 3, 4})
    @Tag("slow")
    void mutatedBytesAreDecodedOrRejected(long seed) throws IOException {
        var random = RandomGeneratorFactory.of("L64X128MixRandom").create(seed);
        List<byte[]> frames = new ArrayList<>();
        for (String session : sessions())
            for (String line : Files.readAllLines(VECTORS.resolve(session + ".hex")))
                frames.add(Bytes.hex(line.substring(2).strip()).array());
        int rejected = 0;
        for (int round = 0; round < 20_000; round++) {
            byte[] bytes = frames.get(random.nextInt(frames.size())).clone();
            for (int flips = 1 + random.nextInt(4); flips > 0; flips--)
                bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
            if (random.nextInt(8) == 0) bytes = Arrays.copyOf(bytes, random.nextInt(bytes.length));
            try {
                MsgPackReader in = new MsgPackReader(Bytes.of(bytes));
                RpcCommand command = RpcCommand.fromWireName(
                        RecordCodec.read(RpcFrames.Request.class, in).command());
                if (command != null) command.readRequest(in);
            } catch (MalformedMessageException e) {
                rejected++;
            } catch (RuntimeException e) {
                throw new AssertionError(Bytes.of(bytes).toHex(), e);
            }
        }
        assertThat(rejected).isGreaterThan(1_000);
    }

    static {
        if (!Files.isDirectory(VECTORS)) throw new UncheckedIOException(new IOException("run in the module's folder"));
    }
}
