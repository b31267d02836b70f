package dev.grapevine.serf.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.serf.Seeds;
import dev.grapevine.serf.types.Bytes;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs each fuzz target on bytes captured from Serf and on thousands of seeded mutations of them. */
class MutatedVectorsTest {
    private static final Path VECTORS = Path.of("src/test/resources/vectors/serf");
    private static final int MUTATIONS = 4_000;

    static LongStream seeds() {
        return Seeds.of(2, 20);
    }

    private static List<byte[]> captured(String prefix) throws IOException {
        List<byte[]> all = new ArrayList<>();
        try (Stream<Path> files = Files.list(VECTORS)) {
            for (Path file : files.sorted().toList()) {
                String name = file.getFileName().toString();
                if (!name.startsWith(prefix) || !name.endsWith(".hex")) continue;
                if (prefix.equals("rpc-")) {
                    for (String line : Files.readAllLines(file))
                        if (line.startsWith(">"))
                            all.add(Bytes.hex(line.substring(2).strip()).array());
                } else
                    all.add(Bytes.hex(Files.readString(file).replaceAll("\\s", ""))
                            .array());
            }
        }
        return all;
    }

    /** Wraps the captured packets and streams as inputs for {@link MachineFuzzTest}. */
    private static List<byte[]> conversations() throws IOException {
        List<byte[]> all = new ArrayList<>();
        for (byte[] packet : captured("udp-")) all.add(asSteps(0, packet));
        for (byte[] stream : captured("tcp-")) all.add(asSteps(1, stream));
        ByteArrayOutputStream together = new ByteArrayOutputStream();
        for (byte[] input : all) together.writeBytes(input);
        all.add(together.toByteArray());
        return all;
    }

    private static byte[] asSteps(int stepType, byte[] bytes) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.write(stepType);
        out.write(bytes.length >> 8);
        out.write(bytes.length);
        out.writeBytes(bytes);
        for (int ticks = 0; ticks < 3; ticks++) out.writeBytes(new byte[] {2, 0, 0});
        return out.toByteArray();
    }

    private static List<byte[]> messages() throws IOException {
        List<byte[]> all = new ArrayList<>();
        // Extract the payload of every memberlist user message in a captured packet.
        for (byte[] packet : captured("udp-"))
            for (int i = 0; i + 2 < packet.length; i++)
                if (packet[i] == 8 && packet[i + 1] < 10 && (packet[i + 2] & 0xF0) == 0x80)
                    all.add(Arrays.copyOfRange(packet, i + 1, packet.length));
        return all;
    }

    private static List<byte[]> filters() {
        return Stream.of("^web-[a-e]u$\0web-eu", "(a*)*b\0aaaaaaaaaaaa", "[[:alpha:]]+|\\d{2,5}\0ab12", "(?i)x.y\0X\ny")
                .map(text -> text.getBytes(StandardCharsets.UTF_8))
                .toList();
    }

    private record Target(String name, Consumer<byte[]> run, List<byte[]> corpus) {}

    private static List<Target> targets() throws IOException {
        return List.of(
                new Target("MachineFuzzTest", new MachineFuzzTest()::localNodeStaysAlive, conversations()),
                new Target("MessageFuzzTest", new MessageFuzzTest()::decodedMessagesRoundTrip, messages()),
                new Target("RpcFuzzTest", new RpcFuzzTest()::decodedRequestsRoundTrip, captured("rpc-")),
                new Target("FilterFuzzTest", new FilterFuzzTest()::matchImpliesFind, filters()));
    }

    @ParameterizedTest(name = "-Dgrapevine.seed={0}")
    @MethodSource("seeds")
    @Tag("slow")
    void everyTargetHandlesCapturedAndMutatedBytes(long seed) throws IOException {
        RandomGenerator random = RandomGeneratorFactory.of("L64X128MixRandom").create(seed);
        for (Target target : targets()) {
            assertThat(target.corpus()).as(target.name()).isNotEmpty();
            for (byte[] bytes : target.corpus()) target.run().accept(bytes);
            for (int i = 0; i < MUTATIONS; i++) {
                byte[] bytes =
                        target.corpus().get(random.nextInt(target.corpus().size()));
                target.run().accept(mutate(bytes, random));
            }
        }
    }

    private static byte[] mutate(byte[] bytes, RandomGenerator random) {
        byte[] mutated =
                random.nextInt(3) == 0 ? Arrays.copyOf(bytes, random.nextInt(bytes.length + 1)) : bytes.clone();
        for (int i = random.nextInt(4); i > 0 && mutated.length > 0; i--)
            mutated[random.nextInt(mutated.length)] = (byte) random.nextInt(256);
        return mutated;
    }
}
