package dev.grapevine.serf.agent;

import static dev.grapevine.serf.agent.SerfProcess.Kind.OURS;
import static dev.grapevine.serf.agent.SerfProcess.Kind.REAL;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.serf.rpc.RpcBody;
import dev.grapevine.serf.rpc.RpcMember;
import dev.grapevine.serf.rpc.RpcRequest;
import dev.grapevine.serf.types.Bytes;
import dev.grapevine.system.Ports;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs our agent and Serf side by side with various profiles, protocol versions, flags and secrets. */
@Tag("serf")
class AgentParityIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Duration FAILURE_TIMEOUT = Duration.ofSeconds(120);
    private static final String KEY1 = "AAECAwQFBgcICQoLDA0ODw==";
    private static final String KEY2 = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=";

    @AutoClose
    private final LoopbackAgents fixture = new LoopbackAgents();

    private static SerfProcess.Kind other(SerfProcess.Kind kind) {
        return kind == REAL ? OURS : REAL;
    }

    private static RpcMember member(SerfProcess viewer, String name) {
        return viewer.members().stream()
                .filter(member -> member.name().equals(name))
                .findFirst()
                .orElseThrow();
    }

    @ParameterizedTest(name = "protocol {1}, old one {0}")
    @CsvSource({"OURS, 2", "OURS, 3", "OURS, 4", "REAL, 2", "REAL, 3", "REAL, 4"})
    @Execution(ExecutionMode.CONCURRENT)
    void olderProtocolsMixWithTheNewest(SerfProcess.Kind old, int protocol) throws Exception {
        SerfProcess newest = fixture.start(other(old), "newest", "-tag=role=db");
        SerfProcess oldest = fixture.start(
                old, "oldest", "-protocol=" + protocol, "-tag=role=web", "-tag=dc=1", "-join=" + fixture.ip(1));
        newest.awaitAlive(2);
        oldest.awaitAlive(2);
        // Protocol 2 only supports the role tag.
        Map<String, String> tags = protocol == 2 ? Map.of("role", "web") : Map.of("role", "web", "dc", "1");
        SerfProcess.await("tags", TIMEOUT, () -> newest.tagsOf("oldest").equals(tags));
        assertThat(member(newest, "oldest").delegateCur()).isEqualTo(protocol);
        assertThat(oldest.tagsOf("newest")).isEqualTo(Map.of("role", "db"));
        SerfProcess.Result query = oldest.run(REAL, "query", "-timeout=3s", "load");
        if (protocol < 4) assertThat(query.out()).contains("Feature not supported");
        else assertThat(query.out()).contains("Ack from 'newest'").contains("Ack from 'oldest'");
        assertThat(newest.run(REAL, "query", "-timeout=3s", "load").out()).contains("Ack from 'oldest'");
        assertThat(oldest.run(REAL, "event", "hello").status()).isZero();
    }

    @ParameterizedTest(name = "profile {0}")
    @ValueSource(strings = {"wan", "local"})
    @Execution(ExecutionMode.CONCURRENT)
    void otherProfilesJoinAndSendEvents(String profile) throws Exception {
        SerfProcess real = fixture.start(REAL, "real", "-profile=" + profile);
        SerfProcess ours = fixture.start(OURS, "ours", "-profile=" + profile, "-join=" + fixture.ip(1));
        real.awaitAlive(2);
        ours.awaitAlive(2);
        try (RpcClient stream = real.client();
                RpcClient sender = ours.client()) {
            SerfProcess.subscribe(stream, "user");
            sender.call(new RpcRequest.Event("hello", Bytes.utf8("x"), false));
            SerfProcess.awaitRecord(stream, body -> body instanceof RpcBody.UserEvent);
        }
        assertThat(ours.output()).contains("Profile: " + profile);
    }

    @ParameterizedTest(name = "{0}")
    @EnumSource
    @Execution(ExecutionMode.CONCURRENT)
    void signalSettingsAreHonored(SerfProcess.Kind kind) throws Exception {
        fixture.fork("agent");
        SerfProcess watcher = fixture.start(other(kind), "watcher", "-profile=local");
        Path leaveConfig = Files.writeString(fixture.folder.resolve("polite.json"), "{\"leave_on_terminate\": true}");
        SerfProcess agent = fixture.joinLocal(kind, "agent", "-config-file=" + leaveConfig);
        watcher.awaitAlive(2);
        agent.awaitAlive(2);
        agent.signal("TERM");
        assertThat(agent.awaitExit()).isZero();
        watcher.awaitStatus("agent", "left", TIMEOUT);
        Path skipLeaveConfig =
                Files.writeString(fixture.folder.resolve("rude.json"), "{\"skip_leave_on_interrupt\": true}");
        SerfProcess again = fixture.joinLocalAt(2, kind, "agent", "-config-file=" + skipLeaveConfig);
        watcher.awaitStatus("agent", "alive", TIMEOUT);
        again.signal("INT");
        assertThat(again.awaitExit()).isEqualTo(1);
        watcher.awaitStatus("agent", "failed", FAILURE_TIMEOUT);
    }

    @Test
    @Execution(ExecutionMode.CONCURRENT)
    void anInterruptDoesNotWaitForARunningJoin() throws Exception {
        fixture.fork("agent");
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getByName(fixture.ip(2)))) {
            SerfProcess agent = fixture.launch(OURS, "agent", "-join=" + fixture.ip(2) + ":" + silent.getLocalPort());
            agent.awaitOutput("Joining cluster", TIMEOUT);
            agent.signalNow("INT");
            assertThat(agent.awaitExit()).isZero();
            assertThat(agent.output()).doesNotContain("i/o timeout");
        }
    }

    @Test
    @Execution(ExecutionMode.CONCURRENT)
    void sigusr1LogsStatistics() throws Exception {
        fixture.fork("agent");
        SerfProcess agent = fixture.start(OURS, "agent");
        agent.signal("USR1");
        agent.awaitOutput("agent: serf.members = 1", TIMEOUT);
        agent.signal("TERM");
        assertThat(agent.awaitExit()).isEqualTo(1);
    }

    @Test
    @Execution(ExecutionMode.CONCURRENT)
    void anEventTooLargeForAPacketReachesRealAgentsToo() throws Exception {
        String limit =
                "-config-file=" + Files.writeString(fixture.folder.resolve("c"), "{\"user_event_size_limit\": 9216}");
        SerfProcess ours = fixture.start(OURS, "ours", limit);
        SerfProcess real = fixture.start(REAL, "real", limit, "-join=" + fixture.ip(1));
        ours.awaitAlive(2);
        try (RpcClient stream = real.client();
                RpcClient sender = ours.client()) {
            SerfProcess.subscribe(stream, "user");
            Bytes large = Bytes.utf8("x".repeat(9_000));
            sender.call(new RpcRequest.Event("large", large, false));
            RpcBody received = SerfProcess.awaitRecord(stream, body -> body instanceof RpcBody.UserEvent);
            assertThat(((RpcBody.UserEvent) received).payload()).isEqualTo(large);
        }
    }

    @ParameterizedTest(name = "{0}")
    @EnumSource
    @Execution(ExecutionMode.CONCURRENT)
    void afterALeaveOnlyRejoinBringsItBack(SerfProcess.Kind kind) throws Exception {
        SerfProcess stays = fixture.start(other(kind), "stays");
        Path snapshot = fixture.folder.resolve("snapshot");
        SerfProcess goes = fixture.start(kind, "goes", "-snapshot=" + snapshot, "-join=" + fixture.ip(1));
        stays.awaitAlive(2);
        goes.awaitAlive(2);
        assertThat(goes.run(REAL, "leave").status()).isZero();
        assertThat(goes.awaitExit()).isZero();
        stays.awaitStatus("goes", "left", TIMEOUT);
        SerfProcess alone = fixture.startAt(2, kind, "goes", "-snapshot=" + snapshot);
        assertThat(alone.statuses()).containsOnlyKeys("goes");
        alone.close();
        SerfProcess first = fixture.startAt(2, kind, "goes", "-snapshot=" + snapshot, "-join=" + fixture.ip(1));
        first.awaitAlive(2);
        assertThat(first.run(REAL, "leave").status()).isZero();
        first.awaitExit();
        // The file has the line "leave", which -rejoin ignores.
        SerfProcess back = fixture.startAt(2, kind, "goes", "-snapshot=" + snapshot, "-rejoin");
        back.awaitAlive(2);
        stays.awaitStatus("goes", "alive", TIMEOUT);
    }

    @Test
    @Execution(ExecutionMode.CONCURRENT)
    void bothRequireTheSecretOfTheRpcPort() throws Exception {
        Path config = Files.writeString(fixture.folder.resolve("auth.json"), "{\"rpc_auth\": \"sesame\"}");
        for (SerfProcess.Kind kind : SerfProcess.Kind.values()) {
            String name = "locked-" + kind;
            String ip = fixture.ip(10 + kind.ordinal());
            SerfProcess agent = SerfProcess.start(
                    kind, name, ip, Ports.free(), fixture.folder.resolve(name), "-config-file=" + config);
            try (agent) {
                agent.awaitOutput("Log data will now stream in", TIMEOUT);
                for (SerfProcess.Kind client : SerfProcess.Kind.values()) {
                    assertThat(agent.run(client, "members").out()).contains("Authentication required");
                    assertThat(agent.run(client, "members", "-rpc-auth=wrong").out())
                            .contains("Invalid authentication token");
                    assertThat(agent.run(client, "members", "-rpc-auth=sesame").out())
                            .contains(name);
                }
            }
        }
    }

    @Test
    @Execution(ExecutionMode.CONCURRENT)
    void bothClientsCanMonitorBothAgents() throws Exception {
        for (SerfProcess.Kind kind : SerfProcess.Kind.values()) {
            SerfProcess agent = fixture.start(kind, "watched-" + kind);
            for (SerfProcess.Kind client : SerfProcess.Kind.values()) {
                Path out = fixture.folder.resolve(kind + "-" + client);
                Process monitor = agent.startClient(client, out, "monitor", "-log-level=debug");
                try {
                    SerfProcess.await("old lines", TIMEOUT, () -> read(out).contains("agent: Serf agent starting"));
                    agent.run(REAL, "event", "-coalesce=false", "deploy", "v1");
                    SerfProcess.await(
                            "an event",
                            TIMEOUT,
                            () -> read(out).contains("Event Info:")
                                    && read(out).contains("Name: \"deploy\"")
                                    && read(out).contains("Payload: []byte{0x76, 0x31}"), // the last line
                            () -> read(out));
                } finally {
                    monitor.destroy();
                    assertThat(monitor.waitFor(30, TimeUnit.SECONDS)).isTrue();
                }
            }
        }
    }

    /** Both agents must log the same lines. Each has a single seed, since gossip may miss one of several. */
    @ParameterizedTest(name = "log of {0}")
    @EnumSource
    @Execution(ExecutionMode.CONCURRENT)
    void theDebugLogShowsEachMessage(SerfProcess.Kind kind) throws Exception {
        SerfProcess seed = fixture.start(REAL, "seed");
        SerfProcess agent = fixture.start(kind, "looked-at", "-log-level=debug", "-join=" + fixture.ip(1));
        seed.awaitAlive(2);
        agent.awaitAlive(2);
        seed.run(REAL, "event", "deploy");
        seed.run(REAL, "query", "-timeout=1s", "load");
        agent.run(REAL, "query", "-timeout=1s", "mine");
        SerfProcess joiner = fixture.start(REAL, "joiner", "-join=" + fixture.ip(2));
        joiner.signal("INT");
        for (String line : List.of(
                "serf: messageUserEventType: deploy",
                "serf: messageQueryType: load",
                "serf: messageQueryResponseType: seed",
                "serf: messageJoinType: joiner",
                "serf: messageLeaveType: joiner",
                "memberlist: Initiating push/pull sync with: ",
                "memberlist: Stream connection from=127.")) agent.awaitOutput("[DEBUG] " + line, TIMEOUT);
    }

    @ParameterizedTest(name = "keyring of {0}")
    @EnumSource
    @Execution(ExecutionMode.CONCURRENT)
    void aRotatedKeyringFileIsReadByTheOther(SerfProcess.Kind kind) throws Exception {
        fixture.fork("first");
        Path ring = Files.writeString(fixture.folder.resolve("ring"), "[\"" + KEY1 + "\"]");
        SerfProcess first = fixture.start(kind, "first", "-keyring-file=" + ring);
        assertThat(first.run(REAL, "keys", "-install=" + KEY2).status()).isZero();
        assertThat(first.run(REAL, "keys", "-use=" + KEY2).status()).isZero();
        assertThat(first.run(REAL, "keys", "-remove=" + KEY1).status()).isZero();
        first.signal("INT");
        assertThat(first.awaitExit()).isZero();
        SerfProcess second = fixture.startAt(1, other(kind), "second", "-keyring-file=" + ring);
        assertThat(second.run(REAL, "keys", "-list").out()).endsWith("\n" + KEY2 + "  [1/1]\n");
        // Serf keeps the permissions of a file that it did not create.
        if (kind == OURS)
            assertThat(Files.getPosixFilePermissions(ring))
                    .isEqualTo(java.nio.file.attribute.PosixFilePermissions.fromString("rw-------"));
    }

    @ParameterizedTest(name = "tags file of {0}")
    @EnumSource
    @Execution(ExecutionMode.CONCURRENT)
    void aTagsFileIsKeptAndReadByTheOther(SerfProcess.Kind kind) throws Exception {
        fixture.fork("first");
        Path file = fixture.folder.resolve("tags.json");
        SerfProcess first = fixture.start(kind, "first", "-tags-file=" + file);
        assertThat(first.run(REAL, "tags", "-set", "role=web", "-set", "a=b").status())
                .isZero();
        first.signal("INT");
        assertThat(first.awaitExit()).isZero();
        SerfProcess second = fixture.startAt(1, other(kind), "first", "-tags-file=" + file);
        assertThat(second.tagsOf("first")).isEqualTo(Map.of("role", "web", "a", "b"));
        second.awaitOutput("Restored 2 tag(s) from", TIMEOUT);
    }

    @Test
    @Execution(ExecutionMode.CONCURRENT)
    void pruningALiveMemberNeitherBlocksOurRpcNorRemovesTheMember() throws Exception {
        SerfProcess ours = fixture.start(OURS, "ours");
        SerfProcess other = fixture.start(OURS, "other", "-join=" + fixture.ip(1));
        ours.awaitAlive(2);
        other.awaitAlive(2);
        Path out = fixture.folder.resolve("prune");
        Process prune = ours.startClient(REAL, out, "force-leave", "-prune", "other");
        // Serf blocks all requests for six seconds here.
        for (int i = 0; i < 5; i++) {
            long begin = System.nanoTime();
            assertThat(ours.statuses()).containsKey("other");
            assertThat(Duration.ofNanos(System.nanoTime() - begin)).isLessThan(Duration.ofSeconds(4));
        }
        assertThat(prune.waitFor(60, TimeUnit.SECONDS)).isTrue();
        ours.awaitStatus("other", "alive", TIMEOUT);
        for (SerfProcess member : List.of(ours, other)) member.awaitAlive(2);
    }

    @Test
    @Execution(ExecutionMode.CONCURRENT)
    void anInterfaceGivesTheSameAddressToBothAndAnAdvertisedOneIsShown() throws Exception {
        for (SerfProcess.Kind kind : SerfProcess.Kind.values()) {
            int port = Ports.free();
            SerfProcess agent = fixture.startAt(
                    1, kind, "agent-" + kind, "-bind=0.0.0.0:" + port, "-iface=lo", "-advertise=127.0.0.77:7000");
            agent.awaitOutput("Using interface 'lo' address '127.0.0.1'", TIMEOUT);
            assertThat(agent.output()).contains("Bind addr: '127.0.0.1:" + port + "'");
            assertThat(agent.run(REAL, "members").out()).contains("127.0.0.77:7000");
            agent.close();
        }
    }

    private static String read(Path path) {
        try {
            return Files.readString(path);
        } catch (IOException e) {
            return "";
        }
    }
}
