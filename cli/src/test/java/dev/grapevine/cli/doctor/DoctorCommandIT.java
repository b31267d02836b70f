package dev.grapevine.cli.doctor;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.grapevine.Grapevine;
import dev.grapevine.cli.Main;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.runtime.EventLoop;
import dev.grapevine.runtime.SocketEnvironment;
import dev.grapevine.transport.EncryptionMode;
import dev.grapevine.transport.TransportMode;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

@Timeout(120)
class DoctorCommandIT {
    private static final String KEY = "ab".repeat(32);

    private record Result(int exit, String out, String err) {
        JsonNode json() {
            return JsonMapper.shared().readTree(out);
        }

        /** Returns "check cause" for each problem, with the peer's name in place of "peer". */
        List<String> problems() {
            return json().get("checks")
                    .valueStream()
                    .filter(check -> !check.get("cause").isNull())
                    .map(check -> check.get(check.get("peer").isNull() ? "check" : "peer")
                                    .asString() + " " + check.get("cause").asString())
                    .toList();
        }

        List<String> checksThatAre(String status) {
            return json().get("checks")
                    .valueStream()
                    .filter(check -> check.get("status").asString().equals(status))
                    .map(check -> check.get("check").asString())
                    .toList();
        }

        Result hasProblems(String... expected) {
            assertThat(problems()).describedAs(out).containsExactly(expected);
            assertThat(exit).isEqualTo(expected.length == 0 ? 0 : 1);
            return this;
        }
    }

    private final List<Grapevine> nodes = new ArrayList<>();

    @TempDir
    private Path directory;

    @AfterEach
    void stopNodes() {
        nodes.forEach(Grapevine::kill);
    }

    private static Result run(String... args) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        int exit = Main.run(new PrintWriter(out, true), new PrintWriter(err, true), args);
        return new Result(exit, out.toString(), err.toString());
    }

    private static Result doctor(Object target, String... options) {
        return run(Stream.concat(Stream.of("doctor", target.toString(), "--json"), Stream.of(options))
                .toArray(String[]::new));
    }

    /** Starts a node that joins the first one. */
    private Grapevine start(Grapevine.Builder builder) {
        if (!nodes.isEmpty()) builder.seeds(nodes.getFirst().address().toString());
        nodes.add(builder.start());
        nodes.getFirst().awaitMembers(nodes.size());
        return nodes.getLast();
    }

    private static Grapevine.Builder encrypted(String name) {
        return Grapevine.builder(name).encryptionKey(HexFormat.of().parseHex(KEY));
    }

    private String keyFile(String keys) throws IOException {
        return "--key-file=" + Files.writeString(directory.resolve("key"), keys);
    }

    @Test
    void aHealthyClusterPassesEveryCheckAndGainsNoMember() throws IOException {
        Grapevine a = start(encrypted("a"));
        start(encrypted("b"));
        Result result = doctor("localhost:" + a.address().port(), keyFile("cd".repeat(32) + "\n" + KEY))
                .hasProblems();
        assertThat(result.checksThatAre("ok")).hasSize(1 + Examination.CHECKS.size());
        assertThat(result.json().at("/peers/0/maxPacketBytes").asInt()).isEqualTo(1400);
        assertThat(a.members()).extracting(Member::name).containsExactlyInAnyOrder("a", "b");
    }

    @Test
    void theTextHasOneLinePerCheckWithItsRemedy() {
        Grapevine a = start(Grapevine.builder("a").cluster("orders"));
        Result result = run("doctor", a.address().toString());
        assertThat(result.exit()).isOne();
        assertThat(result.out().lines().filter(line -> line.matches("(ok|failed|unknown|skipped) .*")))
                .hasSize(1 + Examination.CHECKS.size())
                .anyMatch(line -> line.matches("failed +cluster .*\"default\".*--cluster.*"));
    }

    @ParameterizedTest(name = "{0}: member has key {1}, doctor has {2} and cluster {3}")
    @CsvSource({
        "udp, true, cd, default, key wrong-key",
        "tcp, true, cd, default, key wrong-key",
        "udp, true, '', default, key key-missing",
        "tcp, true, '', default, key key-missing",
        "udp, false, ab, default, key key-unexpected",
        "tcp, false, ab, default, key key-unexpected",
        "udp, true, ab, other, cluster other-cluster",
        "tcp, false, '', other, cluster other-cluster"
    })
    void aMismatchIsNamedOverEitherProtocolAlone(
            String protocol, boolean hasKey, String keyByte, String cluster, String problem) throws IOException {
        boolean isTcp = protocol.equals("tcp");
        Grapevine a = start((hasKey ? encrypted("a") : Grapevine.builder("a"))
                .transport(isTcp ? TransportMode.TCP : TransportMode.AUTO));
        List<String> options = new ArrayList<>(List.of("--cluster=" + cluster));
        if (!keyByte.isEmpty()) options.add(keyFile(keyByte.repeat(32)));
        try (Middlebox udpOnly = new Middlebox(a.address(), 1500)) {
            Result result = doctor(isTcp ? a.address() : udpOnly.address(), options.toArray(String[]::new));
            if (isTcp) result.hasProblems(problem);
            else result.hasProblems("tcp tcp-blocked", problem);
            assertThat(result.checksThatAre("unknown")).contains("clock", "peers");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"ACCEPT", "PREFER"})
    void aMemberThatIsSwitchingToEncryptionAnswersWithAndWithoutTheKey(EncryptionMode mode) throws IOException {
        Grapevine a = start(encrypted("a").encryptionMode(mode));
        assertThat(doctor(a.address()).hasProblems().checksThatAre("unknown")).contains("key");
        assertThat(doctor(a.address(), keyFile(KEY)).hasProblems().checksThatAre("unknown"))
                .isEmpty();
    }

    @Test
    void aClusterWithoutUdpIsHealthy() {
        Grapevine a = start(Grapevine.builder("a").transport(TransportMode.TCP));
        start(Grapevine.builder("b").transport(TransportMode.TCP));
        Result result = doctor(a.address()).hasProblems();
        assertThat(result.checksThatAre("skipped")).containsExactly("name", "udp", "mtu", "udp-back", "mtu-back");
        assertThat(result.checksThatAre("ok")).contains("tcp-back", "clock", "peers");
    }

    @Test
    void blockedUdpIsNamedInBothDirectionsAndForEachPeer() throws IOException {
        Grapevine a = start(Grapevine.builder("a"));
        AtomicBoolean passes = new AtomicBoolean(true);
        try (EventLoop loop = EventLoop.start("filtered")) {
            Grapevine b = SocketEnvironment.on(loop)
                    .withFilter((peer, outgoing) -> passes.get())
                    .start(() -> start(Grapevine.builder("b")));
            b.awaitMembers(2);
            passes.set(false);
            doctor(b.address())
                    .hasProblems("udp udp-blocked", "udp-back udp-blocked", "peers peers-degraded", "a udp-blocked");
            doctor(a.address()).hasProblems("peers peers-degraded", "b udp-blocked");
        }
    }

    @Test
    void narrowUdpAloneCarriesAllChecksOfManyPeers() throws IOException {
        Grapevine a = start(encrypted("a"));
        for (int i = 0; i < 20; i++) start(encrypted("peer-" + i + "-" + "x".repeat(i * 6)));
        try (Middlebox narrow = new Middlebox(a.address(), 1252)) {
            Result result = doctor(narrow.address(), keyFile(KEY)).hasProblems("tcp tcp-blocked", "mtu reduced-mtu");
            assertThat(result.out()).contains("max-packet-bytes=1252", "checked 20 of 20");
        }
    }

    @Test
    void aSampleIsStatedAndStartsWithFailedPeers() {
        Grapevine a = start(Grapevine.builder("a"));
        for (int i = 0; i < 5; i++) start(Grapevine.builder("b" + i));
        nodes.get(3).kill();
        a.awaitMembers(
                members -> members.stream().anyMatch(member -> member.status() == Status.FAILED),
                Duration.ofSeconds(30));
        Result result = doctor(a.address(), "--peers=2").hasProblems("peers peers-degraded", "b2 member-failed");
        assertThat(result.out()).contains("checked 2 of 5 (see --peers)");
    }

    @Test
    void aFailedPeerThatWasReplacedIsNoFaultAndTakesNoPlaceInTheSample() {
        Grapevine a = start(Grapevine.builder("a"));
        start(Grapevine.builder("db"));
        start(Grapevine.builder("web-1")).kill();
        a.awaitMembers(
                members -> members.stream().anyMatch(member -> member.status() == Status.FAILED),
                Duration.ofSeconds(30));
        nodes.removeLast();
        start(Grapevine.builder("web-2"));

        assertThat(doctor(a.address(), "--peers=2").hasProblems().out()).contains("checked 2 of 2");
    }

    @Test
    void aWrongAdvertisedAddressIsNamed() throws IOException {
        try (Grapevine other = Grapevine.builder("other").start()) {
            Grapevine a = start(Grapevine.builder("a").advertise(other.address().toString()));
            String bound = "127.0.0.1:" + a.address().port();
            doctor(bound).hasProblems("advertised-address advertised-other-process");
            other.kill();
            doctor(bound).hasProblems("advertised-address advertised-unreachable");
        }
    }

    @Test
    void aMemberWhoseSeedsAreSilentIsNamed() {
        doctor(start(Grapevine.builder("a").seeds("127.0.0.1:9")).address()).hasProblems("peers not-joined");
    }

    @Test
    void aMemberWithoutInspectionRevealsAndProbesNothing() {
        Result result = doctor(
                        start(Grapevine.builder("secret").disableInspection()).address())
                .hasProblems();
        assertThat(result.out()).doesNotContain("secret").contains("inspection is disabled");
        assertThat(result.checksThatAre("unknown")).contains("udp-back", "tcp-back", "clock", "peers");
    }

    @Test
    void ipv6Works() throws IOException {
        assumeTrue(NetworkInterface.getByInetAddress(InetAddress.getByName("::1")) != null, "this host has no IPv6");
        Result result =
                doctor(start(Grapevine.builder("a").bind("[::1]:0")).address()).hasProblems();
        assertThat(result.checksThatAre("unknown")).isEmpty();
    }

    @Test
    void nothingListens() {
        Result result = doctor("127.0.0.1:9").hasProblems("udp unreachable", "tcp unreachable");
        assertThat(result.checksThatAre("ok")).isEmpty();
    }

    /** The doctor may get the port of a member that has just stopped, and with it the packets that were meant for that. */
    @Test
    void aStrayDatagramIsNoResponse() throws IOException {
        try (DatagramSocket silent = new DatagramSocket(0, InetAddress.getLoopbackAddress());
                DatagramSocket stranger = new DatagramSocket(0, InetAddress.getLoopbackAddress())) {
            Thread.startVirtualThread(() -> {
                try {
                    DatagramPacket request = new DatagramPacket(new byte[2048], 2048);
                    silent.receive(request);
                    stranger.send(new DatagramPacket(new byte[20], 20, request.getSocketAddress()));
                } catch (IOException closed) {
                    // by the test
                }
            });
            assertThat(doctor("127.0.0.1:" + silent.getLocalPort()).checksThatAre("ok"))
                    .doesNotContain("udp");
        }
    }

    @Test
    void anotherProgramListens() throws IOException {
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            Thread.startVirtualThread(() -> {
                try (Socket socket = server.accept()) {
                    socket.getOutputStream().write("HTTP/1.1 400 Bad Request\r\n\r\n".getBytes(US_ASCII));
                    socket.getInputStream().readAllBytes();
                } catch (IOException closed) {
                    // by the doctor
                }
            });
            doctor("127.0.0.1:" + server.getLocalPort()).hasProblems("version other-protocol");
        }
    }

    @Test
    void aNameDoesNotResolve() {
        assertThat(doctor("no-such-host.invalid").hasProblems("name unresolved").checksThatAre("unknown"))
                .isEqualTo(Examination.CHECKS);
    }

    @ParameterizedTest
    @ValueSource(strings = {"host:port", "host:70000", "host:0", ":7946"})
    void aMalformedAddressIsAUsageError(String target) {
        Result result = run("doctor", target);
        assertThat(result.exit()).isEqualTo(2);
        assertThat(result.err().lines()).singleElement().asString().contains(target);
    }
}
