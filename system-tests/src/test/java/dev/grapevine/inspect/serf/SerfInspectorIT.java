package dev.grapevine.inspect.serf;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.agent.http.MemberView;
import dev.grapevine.inspect.InspectionSnapshot;
import dev.grapevine.inspect.consul.ConsulPool;
import dev.grapevine.serf.memberlist.Encryptor;
import dev.grapevine.serf.memberlist.Keyring;
import dev.grapevine.serf.memberlist.PushPull;
import dev.grapevine.serf.memberlist.PushPull.NodeState;
import dev.grapevine.serf.memberlist.StreamCodec;
import dev.grapevine.serf.memberlist.WireSettings;
import dev.grapevine.serf.types.Bytes;
import dev.grapevine.serf.wire.PushPullState;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests views that real agents hold only briefly, using stub servers with fixed responses. */
@Timeout(60)
class SerfInspectorIT {
    private final WireSettings wire = new WireSettings(Bytes.EMPTY, false, 1);
    private final Keyring keys = new Keyring(List.of(Bytes.of(new byte[16])));

    @TempDir
    private Path folder;

    private SerfInspector inspector(ServerSocket contact) throws IOException {
        Path key = Files.writeString(folder.resolve("key"), Base64.getEncoder().encodeToString(new byte[16]));
        return new SerfInspector(
                new SerfClient(wire, key),
                new ConsulPool("", null, null, List.of(), false),
                (InetSocketAddress) contact.getLocalSocketAddress(),
                false,
                false);
    }

    @Test
    void aMemberMissingFromOneViewIsShownAsUnknown() throws Exception {
        InetAddress loopback = InetAddress.getByName("127.0.0.1");
        try (ServerSocket shared = new ServerSocket(0, 100, loopback);
                ServerSocket divergent = new ServerSocket(0, 100, loopback)) {
            List<NodeState> all = new ArrayList<>();
            for (int i = 0; i < 40; i++) all.add(alive("m" + i, shared));
            all.add(alive("odd", divergent));
            respond(shared, all);
            respond(divergent, all.subList(1, all.size()));
            SerfInspector inspector = inspector(shared);
            for (int attempt = 0; attempt < 5; attempt++)
                assertThat(inspector.snapshot().views())
                        .filteredOn(view ->
                                !view.suspicions().isEmpty() || !view.error().isEmpty())
                        .containsExactly(MemberView.of("odd", Map.of("m0", "unknown")));
        }
    }

    @Test
    void anInvalidAddressDoesNotHideOtherMembers() throws Exception {
        InetAddress loopback = InetAddress.getByName("127.0.0.1");
        try (ServerSocket port = new ServerSocket(0, 100, loopback)) {
            respond(port, List.of(alive("a", port), new NodeState("odd", Bytes.of(new byte[5]), 1, null, 1, 0, null)));
            InspectionSnapshot view = inspector(port).snapshot();
            assertThat(view.members())
                    .extracting(InspectionSnapshot.MemberInfo::name)
                    .containsExactly("a");
        }
    }

    @Test
    void aNodeThatIsCutOffDoesNotMakeSuspectsOfThoseThatTheInspectorCannotAsk() throws Exception {
        InetAddress loopback = InetAddress.getByName("127.0.0.1");
        try (ServerSocket healthy = new ServerSocket(0, 100, loopback);
                ServerSocket cutOff = new ServerSocket(0, 100, loopback)) {
            NodeState hidden = new NodeState("hidden", Bytes.of(loopback.getAddress()), 1, null, 1, 0, null);
            NodeState odd = alive("odd", cutOff);
            List<NodeState> others = List.of(alive("a", healthy), alive("b", healthy), hidden);
            respond(
                    healthy,
                    Stream.concat(others.stream(), Stream.of(suspect(odd))).toList());
            respond(
                    cutOff,
                    Stream.concat(others.stream().map(SerfInspectorIT::suspect), Stream.of(odd))
                            .toList());

            assertThat(inspector(cutOff).snapshot().members())
                    .extracting(member -> member.name() + " " + member.status())
                    .containsExactly("a alive", "b alive", "hidden unknown", "odd alive");
        }
    }

    /** The test of TCP gives each member a clock of its own, so the highest depends on who is asked. */
    @ParameterizedTest
    @CsvSource({"100, a b", "1, a b gone"})
    void aMemberThatNobodyListsIsKeptOnlyAfterARestart(long laterClock, String expected) throws Exception {
        InetAddress loopback = InetAddress.getByName("127.0.0.1");
        try (ServerSocket a = new ServerSocket(0, 100, loopback);
                ServerSocket b = new ServerSocket(0, 100, loopback)) {
            List<NodeState> members = List.of(alive("a", a), alive("b", b));
            Map<String, Long> beforeReaping = Map.of("a", 1L, "b", 1L, "gone", 1L);
            AtomicReference<PushPull> ofA = new AtomicReference<>(state(members, 100, beforeReaping));
            AtomicReference<PushPull> ofB = new AtomicReference<>(state(members, 200, beforeReaping));
            respond(a, ofA::get);
            respond(b, ofB::get);
            SerfInspector inspector = inspector(a);
            assertThat(inspector.snapshot().members()).hasSize(3);

            ofA.set(state(members, laterClock, Map.of("a", 1L, "b", 1L)));
            ofB.set(new PushPull(false, List.of(), Bytes.EMPTY)); // as if it were not in the sample
            assertThat(inspector.snapshot().members())
                    .extracting(InspectionSnapshot.MemberInfo::name)
                    .containsExactly(expected.split(" "));
        }
    }

    private static PushPull state(List<NodeState> members, long clock, Map<String, Long> listedBySerf) {
        Bytes serf = new PushPullState(clock, 0, 0, listedBySerf, List.of(), List.of()).encode();
        return new PushPull(false, members, serf);
    }

    private static NodeState suspect(NodeState node) {
        return new NodeState(node.name(), node.addr(), node.port(), null, 1, 1, null);
    }

    private static NodeState alive(String name, ServerSocket server) {
        return new NodeState(
                name, Bytes.of(server.getInetAddress().getAddress()), server.getLocalPort(), null, 1, 0, null);
    }

    private void respond(ServerSocket port, List<NodeState> members) {
        respond(port, () -> new PushPull(false, members, Bytes.EMPTY));
    }

    private void respond(ServerSocket port, Supplier<PushPull> state) {
        StreamCodec codec = new StreamCodec(wire, new Encryptor(keys, new SecureRandom()));
        Thread.ofPlatform().daemon().start(() -> {
            while (!port.isClosed())
                try (Socket client = port.accept()) {
                    Bytes response = codec.encode(state.get(), false);
                    client.getOutputStream().write(response.array());
                    client.getInputStream().readAllBytes(); // closing earlier would reset the connection
                } catch (IOException e) {
                    // Either the test is over, or the inspector reports the error.
                }
        });
    }
}
