package dev.grapevine.system.tls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.NodeHealth;
import dev.grapevine.TlsOptions;
import dev.grapevine.TlsProvider;
import dev.grapevine.agent.Agent;
import dev.grapevine.agent.Settings;
import dev.grapevine.cli.Main;
import dev.grapevine.system.Conditions;
import dev.grapevine.system.NodeLog;
import dev.grapevine.tls.PemTlsProvider;
import dev.grapevine.tls.internal.PemFiles;
import dev.grapevine.transport.EncryptionMode;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import jdk.jfr.consumer.RecordingStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.event.Level;

@Timeout(180)
class MutualTlsIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    @TempDir
    Path directory;

    private final List<Grapevine> nodes = new ArrayList<>();
    private OpenSsl ca;

    @BeforeEach
    void issue() throws IOException {
        ca = OpenSsl.create(directory, "root");
        ca.issue("a");
        ca.issue("b");
    }

    @AfterEach
    void stop() {
        nodes.parallelStream().forEach(Grapevine::close);
    }

    private TlsOptions tls(String name) {
        return tls(name, ca.certificate());
    }

    private TlsOptions tls(String name, Path trusted) {
        return TlsOptions.of(
                new PemTlsProvider(trusted, directory.resolve(name + ".pem"), directory.resolve(name + ".key")));
    }

    private Grapevine start(Grapevine.Builder builder) {
        if (!nodes.isEmpty()) builder.seeds(nodes.getFirst().address().toString());
        nodes.add(builder.start());
        return nodes.getLast();
    }

    private static void awaitReason(Grapevine node, String... parts) {
        Conditions.within(TIMEOUT)
                .untilAsserted(() -> assertThat(
                                node.health().reason(NodeHealth.Kind.NOT_JOINED).toString())
                        .contains(parts));
    }

    private static String cli(int exitCode, String line) {
        StringWriter text = new StringWriter();
        PrintWriter writer = new PrintWriter(text, true);
        assertThat(Main.run(writer, writer, line.split(" "))).as(text::toString).isEqualTo(exitCode);
        return text.toString();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            other CA    | no certificate from a trusted CA | check that it trusts the CA CN=other
            expired     | an expired certificate           | an expired certificate
            server only | clientAuth                       | clientAuth
            other name  | for another member name          | for another member name
            not allowed | on the allowlist                 | on the allowlist
            shared key  | without TLS                      | without TLS
            """)
    void bothSidesSayWhatIsWrong(String fault, String here, String there) throws IOException {
        Path trusted = Files.copy(ca.certificate(), directory.resolve("trusted"));
        switch (fault) {
            case "expired" -> ca.issue("b", Instant.now().minusSeconds(60), "serverAuth,clientAuth");
            case "server only" -> ca.issue("b", Instant.now().plusSeconds(86_400), "serverAuth");
            case "other CA" -> {
                OpenSsl other = OpenSsl.create(directory, "other");
                other.issue("b");
                Files.write(trusted, Files.readAllBytes(other.certificate()), StandardOpenOption.APPEND);
            }
            default -> {}
        }
        TlsOptions rules = tls("a").memberName("spiffe://test/{name}")
                .allow(fault.equals("not allowed") ? "spiffe://test/a" : "spiffe://test/*");
        Grapevine.Builder other = Grapevine.builder(fault.equals("other name") ? "c" : "b");
        try (NodeLog log = new NodeLog(Level.WARN)) {
            Grapevine a = start(Grapevine.builder("a").tls(rules));
            Grapevine b = start(
                    fault.equals("shared key") ? other.encryptionKey(new byte[32]) : other.tls(tls("b", trusted)));
            awaitReason(b, a.address().toString(), "refused this node", there);
            Conditions.within(TIMEOUT)
                    .untilAsserted(() -> assertThat(log.text()).containsPattern("a: refused .*127.0.0.1.*" + here));
            assertThat(a.members()).hasSize(1);
        }
    }

    @Test
    void aNodeThatPrefersTlsDoesNotFallBack() {
        start(Grapevine.builder("a").encryptionKey(new byte[32]));
        awaitReason(
                start(Grapevine.builder("b")
                        .encryptionKey(new byte[32])
                        .tls(tls("b"))
                        .encryptionMode(EncryptionMode.PREFER)),
                "does not speak TLS");
    }

    @ParameterizedTest
    @EnumSource(names = {"ACCEPT", "PREFER"})
    void noStageOfAMigrationAcceptsPlaintext(EncryptionMode stage) {
        Grapevine a = start(
                Grapevine.builder("a").encryptionKey(new byte[32]).tls(tls("a")).encryptionMode(stage));
        assertThat(cli(1, "members --addr " + a.address())).contains("requires the cluster's key");
        start(Grapevine.builder("b"));
        Conditions.within(TIMEOUT).until(() -> a.metrics().get("bad_packets_encryption_mismatch") > 1);
        assertThat(a.members()).hasSize(1);
    }

    @Test
    void removingACaEvictsItsMembers() throws IOException {
        OpenSsl other = OpenSsl.create(directory, "other");
        other.issue("b");
        String both = Files.readString(ca.certificate()) + Files.readString(other.certificate());
        Path trusted = Files.writeString(directory.resolve("trusted"), both);
        Grapevine a = start(Grapevine.builder("a").tls(tls("a", trusted)));
        start(Grapevine.builder("b").tls(tls("b", Files.writeString(directory.resolve("both"), both))))
                .awaitMembers(2);
        Conditions.within(TIMEOUT).until(() -> a.metrics().get("udp_packets_in") > 0);
        Files.write(trusted, Files.readAllBytes(ca.certificate()));
        Conditions.within(TIMEOUT).until(() -> a.health().has(NodeHealth.Kind.ISOLATED));
    }

    @Test
    void messagesOfAnySizeArriveAndTheRecordingReplays() throws IOException {
        Path recording = directory.resolve("recording");
        Grapevine a = start(Grapevine.builder("a").tls(tls("a")).record(recording));
        a.rpc().method("echo", Codec.BYTES, Codec.BYTES).onRequest(request -> request.respond(request.value()));
        Grapevine b = start(Grapevine.builder("b").tls(tls("b")));
        b.awaitMembers(2);
        for (int size : List.of(0, 1_000, 16_384, 600_000)) {
            byte[] payload = new byte[size];
            new Random(size).nextBytes(payload);
            assertThat(b.rpc()
                            .method("echo", Codec.BYTES, Codec.BYTES)
                            .request("a", payload, TIMEOUT)
                            .join()
                            .value())
                    .isEqualTo(payload);
        }
        a.close();
        cli(0, "replay " + recording);
    }

    @Test
    void theToolsWorkWithAnAgentAndCertificatesOfTheirOwnMaking() {
        Path pki = directory.resolve("pki");
        assertThat(cli(2, "tls issue a --dir " + pki)).contains("grapevine tls ca");
        for (String step : List.of("ca", "issue a", "issue operator", "issue former"))
            cli(0, "tls " + step + " --dir " + pki);
        assertThat(cli(2, "tls ca --dir " + pki)).contains("has a CA already");
        Settings settings = Settings.of(
                Map.of(
                        "name",
                        "a",
                        "bind",
                        "127.0.0.1:0",
                        "http.address",
                        "",
                        "dns.address",
                        "",
                        "tls.ca",
                        pki + "/ca.pem",
                        "tls.certificate",
                        pki + "/a.pem",
                        "tls.private-key",
                        pki + "/a.key",
                        "tls.member-name",
                        "{name}"),
                null,
                Map.of("GRAPEVINE_TLS_DENY", "former,other"));
        try (Agent agent = Agent.start(settings, () -> settings)) {
            String address = agent.addresses().address();
            String files = " --tls-ca %1$s/ca.pem --tls-cert %1$s/%2$s.pem --tls-key %1$s/%2$s.key";
            assertThat(cli(0, "members --addr " + address + files.formatted(pki, "operator")))
                    .contains("alive");
            assertThat(cli(0, "doctor " + address + files.formatted(pki, "operator")))
                    .contains("the member is [a]");
            for (String tool : List.of("members --addr ", "doctor ")) {
                assertThat(cli(1, tool + address)).contains("requires TLS", "--tls-ca");
                assertThat(cli(1, tool + address + files.formatted(pki, "former")))
                        .contains("denylist");
            }
        }
    }

    @Test
    void anIpv6AddressIsDeniedHoweverItIsWritten() {
        for (String step : List.of("ca", "issue a --san fd00::5")) cli(0, "tls " + step + " --dir " + directory);
        Grapevine a = start(
                Grapevine.builder("a").tls(tls("a", directory.resolve("ca.pem")).deny("FD00:0::5")));
        assertThat(a.health().reasons().toString()).contains("denylist");
    }

    @Test
    void aServerWithoutTheClientUsageIsNoMember() throws IOException {
        ca.issue("a", Instant.now().plusSeconds(86_400), "serverAuth");
        Grapevine a = start(Grapevine.builder("a").tls(tls("a")));
        Grapevine b = start(Grapevine.builder("b").tls(tls("b")));
        awaitReason(b, a.address().toString(), "clientAuth");
        assertThat(a.health().reasons().toString()).contains("clientAuth");
        assertThat(b.members()).hasSize(1);
    }

    @Test
    void aProviderThatFailsOrHangsIsReportedAndStopsNoEviction() throws IOException {
        TlsProvider files =
                new PemTlsProvider(ca.certificate(), directory.resolve("a.pem"), directory.resolve("a.key"));
        AtomicReference<Runnable> fault = new AtomicReference<>(() -> {});
        Path denied = Files.createFile(directory.resolve("denied"));
        Grapevine a = start(Grapevine.builder("a")
                .tls(TlsOptions.of(() -> {
                            fault.get().run();
                            return files.context();
                        })
                        .denyFile(denied)));
        Consumer<String> awaitReport = text -> Conditions.within(TIMEOUT)
                .untilAsserted(() -> assertThat(a.health().reasons().toString()).contains(text));

        fault.set(() -> {
            throw new NoClassDefFoundError("Vault");
        });
        awaitReport.accept("NoClassDefFoundError: Vault");

        CompletableFuture<Void> released = new CompletableFuture<>();
        fault.set(released::join);
        awaitReport.accept("has not responded");
        Files.writeString(denied, "spiffe://test/a");
        awaitReport.accept("denylist");

        released.complete(null);
        Conditions.within(TIMEOUT).until(() -> !a.health().has(NodeHealth.Kind.TLS_RELOAD_FAILED));
    }

    @Test
    void consecutiveStagesFromPlaintextReachEachOther() throws IOException {
        ca.issue("c");
        List<Supplier<Grapevine.Builder>> stages = List.of(
                () -> Grapevine.builder("plain"),
                () -> Grapevine.builder("a").allowPlaintext().tls(tls("a")).encryptionMode(EncryptionMode.ACCEPT),
                () -> Grapevine.builder("b").allowPlaintext().tls(tls("b")).encryptionMode(EncryptionMode.PREFER),
                () -> Grapevine.builder("c").tls(tls("c")));
        for (Supplier<Grapevine.Builder> stage : stages) {
            start(stage.get())
                    .rpc()
                    .method("echo", Codec.STRING, Codec.STRING)
                    .onRequest(request -> request.respond(request.value()));
            for (Grapevine from : nodes) {
                from.awaitMembers(nodes.size());
                for (Grapevine to : nodes)
                    assertThat(from.rpc()
                                    .method("echo", Codec.STRING, Codec.STRING)
                                    .request(to.name(), "hello", TIMEOUT)
                                    .join()
                                    .value())
                            .isEqualTo("hello");
            }
            if (nodes.size() == 2) nodes.removeFirst().close();
            Conditions.within(TIMEOUT).until(() -> nodes.getFirst().liveMembers() == 1);
        }
    }

    @Test
    void noHandshakeRunsOnTheEventLoop() {
        Set<String> threads = ConcurrentHashMap.newKeySet();
        try (RecordingStream events = new RecordingStream()) {
            events.enable("jdk.TLSHandshake");
            events.onEvent(
                    "jdk.TLSHandshake", event -> threads.add(event.getThread().getJavaName()));
            events.startAsync();
            start(Grapevine.builder("a").tls(tls("a")));
            start(Grapevine.builder("b").tls(tls("b"))).awaitMembers(2);
            events.stop();
        }
        assertThat(threads)
                .anyMatch(name -> name.startsWith("grapevine-tls-"))
                .noneMatch(name -> name.contains("loop"));
    }

    @Test
    void aWriteIsLoggedWithTheCallersCertificateOnEachMember() throws IOException {
        ca.issue("operator");
        Grapevine a = start(Grapevine.builder("a").tls(tls("a")).allowManagementWrites());
        Grapevine b = start(Grapevine.builder("b").tls(tls("b")).allowManagementWrites());
        b.awaitMembers(2, TIMEOUT);
        b.state().nodeState(Codec.STRING).put("k", "v").join().replicatedToAll().join();
        String options = " --addr " + a.address() + " --tls-ca " + ca.certificate()
                + " --tls-cert %1$s.pem --tls-key %1$s.key".formatted(directory.resolve("operator"));
        try (NodeLog log = new NodeLog(Level.INFO)) {
            cli(1, "state quota two\nlines 1MB" + options);
            cli(0, "state quota two\nlines 1MB --force" + options);
            cli(0, "state delete b k --type node-state --force" + options);
            assertThat(log.text())
                    .containsPattern("a: audit: 127.0.0.1:.*CN=operator.* was refused: set the quota of 'two.lines'")
                    .containsPattern("a: audit: .*CN=operator.* forced: ")
                    .containsPattern("b: audit: .*CN=operator.* through a ");
        }
    }

    /** Halfway through a change of CAs, the member that trusts both relays for the others. */
    @Test
    void aRefusalBetweenTwoMembersIsNotReportedAsAFirewall() throws IOException {
        OpenSsl other = OpenSsl.create(directory, "other");
        other.issue("c");
        Path both = Files.writeString(
                directory.resolve("both"), Files.readString(ca.certificate()) + Files.readString(other.certificate()));
        try (NodeLog log = new NodeLog(Level.INFO)) {
            Grapevine a = start(Grapevine.builder("a").tls(tls("a", both)));
            Grapevine b = start(Grapevine.builder("b").tls(tls("b")));
            start(Grapevine.builder("c").tls(tls("c", both)));

            Conditions.within(TIMEOUT)
                    .untilAsserted(() -> assertThat(b.health().reasons().toString())
                            .contains("CERTIFICATE_INVALID", "no certificate from a trusted CA")
                            .doesNotContain("open the port"));
            a.close(); // b logs that after all that it has to say about the path
            Conditions.within(TIMEOUT)
                    .untilAsserted(() -> assertThat(log.text()).contains("b: a left"));
            assertThat(log.text()).doesNotContain("open the port", "firewalls");
        }
    }

    @Test
    void aFreshCertificateDoesNotHideThatItsIntermediateExpires() throws IOException {
        OpenSsl intermediate = ca.intermediate("issuing", 1);
        intermediate.issue("a");
        Files.write(
                directory.resolve("a.pem"), Files.readAllBytes(intermediate.certificate()), StandardOpenOption.APPEND);

        assertThat(start(Grapevine.builder("a").tls(tls("a")))
                        .health()
                        .reasons()
                        .toString())
                .contains("CERTIFICATE_EXPIRING", "intermediate CA CN=issuing");
    }

    @Test
    void aRenewalKeepsTheAlternativeNames() throws Exception {
        Path pki = directory.resolve("pki");
        for (String step : List.of("ca", "issue a --san spiffe://test/a --san fd00::1", "issue a"))
            cli(0, "tls " + step + " --dir " + pki);

        assertThat(((X509Certificate) PemFiles.certificates(pki.resolve("a.pem"))[0])
                        .getSubjectAlternativeNames()
                        .toString())
                .contains("spiffe://test/a", "fd00:");
    }

    @Test
    void anAgentReportsAnExpiredHttpsCertificate() throws IOException {
        ca.issue("a", Instant.now().minusSeconds(60), "serverAuth");
        Settings settings = Settings.of(
                Map.of(
                        "name",
                        "a",
                        "bind",
                        "127.0.0.1:0",
                        "dns.address",
                        "",
                        "http.address",
                        "127.0.0.1:0",
                        "http.certificate",
                        directory.resolve("a.pem").toString(),
                        "http.private-key",
                        directory.resolve("a.key").toString()),
                null,
                Map.of());
        try (Agent agent = Agent.start(settings, () -> settings)) {
            Conditions.within(TIMEOUT)
                    .untilAsserted(() -> assertThat(
                                    cli(1, "health --addr " + agent.addresses().address()))
                            .contains("http.certificate expired at"));

            // The agent goes on serving the expired one if the new one does not fit the key.
            Files.write(directory.resolve("a.pem"), Files.readAllBytes(directory.resolve("b.pem")));
            Conditions.within(TIMEOUT)
                    .untilAsserted(() -> assertThat(
                                    cli(1, "health --addr " + agent.addresses().address()))
                            .contains("TLS_RELOAD_FAILED"));
        }
    }
}
