package dev.grapevine.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.coordination.engine.Frame;
import dev.grapevine.coordination.engine.Register;
import dev.grapevine.core.Address;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Input;
import dev.grapevine.management.ManagementCodec;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.rpc.RpcMessage;
import dev.grapevine.rpc.Session;
import dev.grapevine.stack.NodeMachine;
import dev.grapevine.testkit.SimulatedCluster;
import dev.grapevine.wire.Encodable;
import java.io.IOException;
import java.lang.module.ModuleFinder;
import java.lang.module.ModuleReader;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MessageSamplesTest {
    /** These are read as other types or never sent, except for the handshake, which {@link RecordedPacketsTest} has. */
    private static final Set<String> WITHOUT_SAMPLE = Set.of(
            "dev.grapevine.state.StateMessage$Encoded",
            "dev.grapevine.transport.engine.Encoded",
            "dev.grapevine.transport.engine.TypedMessage",
            "dev.grapevine.transport.engine.TypedMessage$Measured",
            "dev.grapevine.wire.Handshake");

    private record Sample(String format, String hex, List<String> values) {
        Object decode(String suffix) {
            return Formats.decode(format, HexFormat.of().parseHex(hex + suffix));
        }
    }

    private static List<Sample> samples() throws IOException {
        List<Sample> samples = new ArrayList<>();
        for (Path release : Releases.all())
            for (String line : Files.readAllLines(release.resolve("messages.txt"))) {
                List<String> words = List.of(line.split(" "));
                samples.add(new Sample(words.get(0), words.get(1), words.subList(2, words.size())));
            }
        return samples;
    }

    /** After renaming a field or a class, rename it in the samples too. Their bytes never change. */
    @Test
    void everySampleMeansWhatItDidAndEncodesAsItDid() throws IOException {
        assertThat(samples()).allSatisfy(sample -> {
            Object message = sample.decode("");
            assertThat(new Decoded(message).values).containsAll(sample.values());
            if (message instanceof Encodable encodable)
                assertThat(HexFormat.of().formatHex(Register.encode(encodable))).startsWith(sample.hex());
        });
    }

    @Test
    void everyTypeOfMessageHasASample() throws Exception {
        Set<Class<?>> types = new HashSet<>();
        for (Class<?> module : List.of(Encodable.class, Grapevine.class, Frame.class))
            for (Class<?> type : classesBeside(module))
                if (Encodable.class.isAssignableFrom(type)) addWithCases(type, types);
        for (Class<?> requests : Formats.REQUESTS) addWithCases(requests, types);
        for (Sample sample : samples()) types.removeAll(new Decoded(sample.decode("")).coverage);

        assertThat(types.stream().map(Class::getName))
                .as("types without a sample: run scripts/record-samples")
                .containsExactlyInAnyOrderElementsOf(WITHOUT_SAMPLE);
    }

    /** Adds a type, its cases, and the records inside them. */
    private static void addWithCases(Type type, Set<Class<?>> types) {
        if (type instanceof ParameterizedType generic)
            for (var argument : generic.getActualTypeArguments()) addWithCases(argument, types);
        if (!(type instanceof Class<?> plain) || !plain.getName().startsWith("dev.grapevine.")) return;
        for (Class<?> each : Formats.cases(plain).toList())
            if (!each.isInterface() && types.add(each) && each.isRecord())
                for (RecordComponent component : each.getRecordComponents())
                    addWithCases(component.getGenericType(), types);
    }

    private static List<Class<?>> classesBeside(Class<?> member) throws Exception {
        Path location = Path.of(
                member.getProtectionDomain().getCodeSource().getLocation().toURI());
        try (ModuleReader module =
                ModuleFinder.of(location).findAll().iterator().next().open()) {
            return module.list()
                    .filter(name -> name.endsWith(".class") && !name.contains("-"))
                    .<Class<?>>map(
                            name -> Formats.load(name.replace(".class", "").replace('/', '.')))
                    .toList();
        }
    }

    /** The zeros stand for the optional fields of this release, which a later one must write before its own. */
    @Test
    void everyMessageMayGainAField() throws IOException {
        assertThat(samples())
                .allSatisfy(sample ->
                        assertThat(sample.decode("00".repeat(8) + "ff")).hasSameClassAs(sample.decode("")));
    }

    @ParameterizedTest
    @CsvSource({
        "19, 00",
        "22, 7f",
        "32, 7f",
        "33, 7f",
        "33, 077f",
        "39, 7f",
        "40, 7f",
        "41, 7f",
        "42, 7f",
        "44, 0000000000007f",
        "47, 7f",
        "200, 00"
    })
    void everyProtocolMayGainAMessage(int type, String hex) {
        try (SimulatedCluster cluster = SimulatedCluster.of(1, 1)) {
            cluster.settings(index -> Grapevine.builder("reader").cluster(Releases.CLUSTER));
            cluster.restart(0);
            NodeMachine node = (NodeMachine) cluster.host(0).machine();
            ByteBuffer packet = Formats.packet(type, HexFormat.of().parseHex(hex));

            node.handle(new Input.Datagram(Address.loopback(1), packet), node.nowNanos(), new Effects());

            assertThat(node.transport().goodPackets()).isOne();
        }
    }

    @Test
    void aFrameKeepsThePositionsOfItsMessagesPastNewOnesAndNewFields() {
        Object frame = Formats.decode("frame", HexFormat.of().parseHex("01000003" + "027fff" + "030805ff" + "020806"));

        assertThat(new Decoded(frame).values).contains("messages[0]=Unknown", "messages[1].id=5", "messages[2].id=6");
    }

    @Test
    void anRpcOfANewKindKeepsItsSequenceNumber() {
        Session session = new Session(1, 1);
        RpcMessage empty = new RpcMessage("a", session, session, true, 7, 0, new RpcMessage.Body.Empty());
        byte[] bytes = Register.encode(empty);
        bytes[bytes.length - 1] = 0x7f;

        assertThat(Formats.decode("45", bytes)).isEqualTo(empty);
    }

    @Test
    void aManagementRequestOfAnEarlierReleaseMayLackAField() {
        record Rings(String ring) {}

        assertThat(Formats.decode("ManagementRequest", ManagementCodec.encodeRequest(new Rings("a"))))
                .isEqualTo(new ManagementRequest.Rings("a", ""));
    }
}
