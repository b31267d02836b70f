package dev.grapevine.serf.agent;

import static dev.grapevine.serf.agent.SerfProcess.Kind.OURS;
import static dev.grapevine.serf.agent.SerfProcess.Kind.REAL;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.serf.rpc.RpcBody;
import dev.grapevine.serf.rpc.RpcRequest;
import dev.grapevine.serf.types.Bytes;
import dev.grapevine.system.Conditions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs our agent and Serf in one cluster, in both roles. The tests mostly wait, so they run concurrently. */
@Tag("serf")
class SerfInteropIT {
    // Generous, for busy machines.
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Duration FAILURE_TIMEOUT = Duration.ofSeconds(120);
    /**
     * Serf's gossip may miss a node until a push/pull repairs it. The first one runs 30 to 60 s after startup, and may
     * pick a peer that missed the same message.
     */
    private static final Duration PUSH_PULL_TIMEOUT = Duration.ofSeconds(150);

    /**
     * Brings the cluster to ten agents, from which Serf sends each message eight times instead of four. With four, a
     * leave intent misses one of seven members about once in 200 times, and that member reports a failure.
     */
    private static final int WATCHERS = 4;

    private static final Duration PRUNE_RETRY_INTERVAL = Duration.ofSeconds(3);
    private static final String KEY1 = "AAECAwQFBgcICQoLDA0ODw==";
    private static final String KEY2 = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=";

    @AutoClose
    private final LoopbackAgents fixture = new LoopbackAgents();

    private static SerfProcess.Kind other(SerfProcess.Kind kind) {
        return kind == REAL ? OURS : REAL;
    }

    @ParameterizedTest(name = "seed {0}")
    @EnumSource
    @Execution(ExecutionMode.CONCURRENT)
    void joiningAndTagsAreSeenBothWays(SerfProcess.Kind kind) throws Exception {
        SerfProcess seed = fixture.start(kind, "seed", "-tag=role=web");
        SerfProcess joiner = fixture.start(other(kind), "joiner", "-tag=dc=1", "-join=" + fixture.ip(1));
        seed.awaitAlive(2);
        joiner.awaitAlive(2);
        assertThat(seed.tagsOf("joiner")).isEqualTo(Map.of("dc", "1"));
        assertThat(joiner.tagsOf("seed")).isEqualTo(Map.of("role", "web"));
        assertThat(joiner.run(REAL, "tags", "-set", "dc=2", "-set", "new=x y").status())
                .isZero();
        assertThat(seed.run(OURS, "tags", "-delete", "role").status()).isZero();
        SerfProcess.await("tags", TIMEOUT, () -> seed.tagsOf("joiner").equals(Map.of("dc", "2", "new", "x y")));
        SerfProcess.await("tags", TIMEOUT, () -> joiner.tagsOf("seed").isEmpty());
        SerfProcess.await("a first probe", TIMEOUT, () -> seed.hasCoordinateOf("joiner"));
        SerfProcess.Result rtt = seed.run(REAL, "rtt", "joiner");
        assertThat(rtt.out()).startsWith("Estimated joiner <-> seed rtt: ");
    }

    @ParameterizedTest(name = "sender {0}")
    @EnumSource
    @Execution(ExecutionMode.CONCURRENT)
    void eventsOfEverySizeUpToTheLimitArrive(SerfProcess.Kind kind) throws Exception {
        SerfProcess sender = fixture.start(kind, "sender");
        SerfProcess receiver = fixture.start(other(kind), "receiver", "-join=" + fixture.ip(1));
        sender.awaitAlive(2);
        try (RpcClient stream = receiver.client();
                RpcClient client = sender.client()) {
            SerfProcess.subscribe(stream, "user");
            // With a three-letter name and a one-byte Lamport time, 479 bytes is the largest payload within the limit
            // of 512.
            for (int size : new int[] {0, 1, 31, 32, 255, 256, 479}) {
                Bytes payload = Bytes.of("x".repeat(size).getBytes(java.nio.charset.StandardCharsets.UTF_8));
                client.call(new RpcRequest.Event("abc", payload, false));
                RpcBody received = SerfProcess.awaitRecord(stream, body -> body instanceof RpcBody.UserEvent);
                Bytes arrived = ((RpcBody.UserEvent) received).payload();
                assertThat(arrived == null ? 0 : arrived.size()).isEqualTo(size);
            }
        }
        for (SerfProcess agent : List.of(sender, receiver))
            assertThat(agent.run(REAL, "event", "abc", "x".repeat(480)).out())
                    .isEqualTo("Error sending event: encoded user event exceeds configured limit of 512 bytes after"
                            + " encoding\n");
    }

    @ParameterizedTest(name = "asker {0}")
    @EnumSource
    @Execution(ExecutionMode.CONCURRENT)
    void queriesReachTheMembersThatTheirFiltersSelect(SerfProcess.Kind kind) throws Exception {
        String handler = "-event-handler=query:load=echo load of $SERF_SELF_NAME";
        SerfProcess sender = fixture.start(kind, "asker", handler, "-tag=role=db");
        SerfProcess web = fixture.start(other(kind), "web1", handler, "-tag=role=web-eu", "-join=" + fixture.ip(1));
        fixture.start(kind, "web2", handler, "-tag=role=web-us", "-join=" + fixture.ip(1));
        sender.awaitAlive(3);
        web.awaitAlive(3);
        expectResponses(sender, List.of("asker", "web1", "web2"), "load");
        expectResponses(sender, List.of("web1", "web2"), "-tag", "role=^web", "load");
        expectResponses(web, List.of("web1"), "-tag", "role=web-[a-e]u", "load");
        expectResponses(web, List.of("asker"), "-node", "asker", "-node", "web2", "-tag", "role=d", "load");
        expectResponses(sender, List.of("asker", "web1", "web2"), "-relay-factor=2", "load");
        SerfProcess.Result reachable = web.run(REAL, "reachability");
        assertThat(reachable.out()).contains("Successfully contacted all live nodes");
        assertThat(reachable.status()).isZero();
    }

    @ParameterizedTest
    @EnumSource
    @Execution(ExecutionMode.CONCURRENT)
    void aResponseHasAllThatItsHandlerPrints(SerfProcess.Kind kind) throws Exception {
        // Opening /dev/stderr would truncate a file.
        String script = "printf 'load '; printf 'of ' >/dev/stderr; echo $SERF_SELF_NAME";
        SerfProcess agent = fixture.start(kind, "solo", "-event-handler=query:load=" + script);
        expectResponses(agent, List.of("solo"), "load");
    }

    @Test
    @Execution(ExecutionMode.CONCURRENT)
    void aProcessThatAHandlerLeavesBehindNeitherBlocksTheAgentNorLosesItsOutput(@TempDir Path folder) throws Exception {
        Path go = folder.resolve("go");
        Path done = folder.resolve("done");
        String daemon =
                "(while [ -d %s -a ! -e %s ]; do sleep 0.1; done; echo late && touch %s) &".formatted(folder, go, done);
        SerfProcess agent = fixture.start(
                SerfProcess.Kind.OURS, "solo", "-event-handler=query:load=" + daemon + " echo load of solo");
        assertThat(agent.run(REAL, "query", "-timeout=8s", "load").out()).contains("load of solo");
        Files.createFile(go);
        SerfProcess.await("the daemon's write", Duration.ofSeconds(30), () -> Files.exists(done));
    }

    /** Expects an ack and a response from exactly these nodes, doubling the query timeout if a handler is slow. */
    private static void expectResponses(SerfProcess agent, List<String> nodes, String... args) throws Exception {
        for (int seconds = 1; ; seconds *= 2) {
            List<String> command = new ArrayList<>(List.of("query", "-timeout=" + seconds + "s"));
            command.addAll(List.of(args));
            String out = agent.run(REAL, command.toArray(String[]::new)).out();
            List<String> expected = new ArrayList<>();
            for (String node : nodes) {
                expected.add("Ack from '" + node + "'");
                expected.add("Response from '" + node + "': load of " + node);
            }
            List<String> received =
                    out.lines().filter(line -> line.contains(" from '")).toList();
            assertThat(expected).as(out).containsAll(received);
            assertThat(received).doesNotHaveDuplicates();
            if (received.size() == expected.size()) return;
            assertThat(seconds).as(out).isLessThan(30);
        }
    }

    @ParameterizedTest(name = "victim {0}")
    @EnumSource
    @Execution(ExecutionMode.CONCURRENT)
    void aKilledAgentFailsReturnsAndLeaves(SerfProcess.Kind kind) throws Exception {
        fixture.fork("victim");
        SerfProcess watcher = fixture.start(other(kind), "watcher", "-profile=local");
        SerfProcess third = fixture.joinLocal(kind, "third");
        SerfProcess victim = fixture.joinLocal(kind, "victim");
        watcher.awaitAlive(3);
        third.awaitAlive(3);
        victim.kill();
        watcher.awaitStatus("victim", "failed", FAILURE_TIMEOUT);
        third.awaitStatus("victim", "failed", FAILURE_TIMEOUT);
        SerfProcess again = fixture.joinLocalAt(3, kind, "victim");
        watcher.awaitStatus("victim", "alive", TIMEOUT);
        third.awaitStatus("victim", "alive", TIMEOUT);
        again.awaitAlive(3);
        assertThat(again.run(REAL, "leave").out()).isEqualTo("Graceful leave complete\n");
        assertThat(again.awaitExit()).isZero();
        watcher.awaitStatus("victim", "left", TIMEOUT);
        third.awaitStatus("victim", "left", TIMEOUT);
    }

    @ParameterizedTest(name = "restarted {0}")
    @EnumSource
    @Execution(ExecutionMode.CONCURRENT)
    void anAgentThatLeftAndReturnsAtOnceIsAliveForAll(SerfProcess.Kind kind) throws Exception {
        SerfProcess watcher = fixture.start(other(kind), "watcher");
        SerfProcess leaver = fixture.start(kind, "leaver", "-join=" + fixture.ip(1));
        watcher.awaitAlive(2);
        assertThat(leaver.run(REAL, "leave").status()).isZero();
        assertThat(leaver.awaitExit()).isZero();
        watcher.awaitStatus("leaver", "left", TIMEOUT);
        SerfProcess again = fixture.startAt(2, kind, "leaver", "-join=" + fixture.ip(1));
        watcher.awaitStatus("leaver", "alive", TIMEOUT);
        again.awaitAlive(2);
    }

    @ParameterizedTest(name = "operator's agent {0}")
    @EnumSource
    @Execution(ExecutionMode.CONCURRENT)
    void aFailedMemberIsForcedToLeaveAndPruned(SerfProcess.Kind kind) throws Exception {
        SerfProcess agent = fixture.start(kind, "agent", "-profile=local");
        SerfProcess peer = fixture.joinLocal(other(kind), "peer");
        SerfProcess victim = fixture.joinLocal(REAL, "victim");
        agent.awaitAlive(3);
        peer.awaitAlive(3);
        victim.kill();
        agent.awaitStatus("victim", "failed", FAILURE_TIMEOUT);
        peer.awaitStatus("victim", "failed", FAILURE_TIMEOUT);
        assertThat(agent.run(REAL, "force-leave", "victim").status()).isZero();
        agent.awaitStatus("victim", "left", TIMEOUT);
        peer.awaitStatus("victim", "left", TIMEOUT);
        prune(agent, "victim");
        for (SerfProcess viewer : List.of(agent, peer))
            Conditions.within(TIMEOUT)
                    .pollInterval(PRUNE_RETRY_INTERVAL)
                    .alias(viewer.name + " pruned the member")
                    .until(() -> {
                        if (!viewer.statuses().containsKey("victim")) return true;
                        // Serf sends a prune only twice, once of them to the dead member, and no push/pull repairs a
                        // miss.
                        // Its operators have to repeat the command; ours do not.
                        if (kind == REAL) prune(agent, "victim");
                        return false;
                    });
    }

    private static void prune(SerfProcess agent, String member) throws Exception {
        assertThat(agent.run(OURS, "force-leave", "-prune", member).status()).isZero();
    }

    @Test
    @Execution(ExecutionMode.CONCURRENT)
    void keysAreRotatedWithoutLosingMembers() throws Exception {
        Path ring = Files.writeString(fixture.folder.resolve("ring"), "[\"" + KEY1 + "\"]");
        SerfProcess ours = fixture.start(OURS, "ours", "-keyring-file=" + ring);
        SerfProcess real = fixture.start(REAL, "real", "-encrypt=" + KEY1, "-join=" + fixture.ip(1));
        SerfProcess third = fixture.start(OURS, "third", "-encrypt=" + KEY1, "-join=" + fixture.ip(2));
        ours.awaitAlive(3);
        real.awaitAlive(3);
        third.awaitAlive(3);
        assertThat(ours.run(REAL, "keys", "-install=" + KEY2).out())
                .isEqualTo("==> Installing key on all members...\n==> Successfully installed key!\n");
        assertThat(real.run(OURS, "keys", "-use=" + KEY2).out())
                .isEqualTo("==> Changing primary key on all members...\n==> Successfully changed primary key!\n");
        assertThat(ours.run(REAL, "keys", "-remove=" + KEY2).out())
                .contains("failed:  real   Removing the primary key is not allowed")
                .contains("Error removing key: 3/3 nodes reported failure");
        assertThat(third.run(REAL, "keys", "-remove=" + KEY1).status()).isZero();
        for (SerfProcess member : List.of(ours, real, third)) {
            assertThat(member.run(REAL, "keys", "-list").out()).endsWith("\n" + KEY2 + "  [3/3]\n");
            assertThat(member.statuses().values()).containsOnly("alive");
        }
        assertThat(ring).hasContent("[\n  \"" + KEY2 + "\"\n]");
    }

    @ParameterizedTest(name = "restarted as {0}")
    @EnumSource
    @Execution(ExecutionMode.CONCURRENT)
    void aSnapshotOfEitherIsReadByTheOther(SerfProcess.Kind kind) throws Exception {
        fixture.fork("goes");
        Path snapshot = fixture.folder.resolve("snapshot");
        SerfProcess stays = fixture.start(REAL, "stays");
        SerfProcess first = fixture.start(other(kind), "goes", "-snapshot=" + snapshot, "-join=" + fixture.ip(1));
        stays.awaitAlive(2);
        first.awaitAlive(2);
        try (RpcClient client = stays.client();
                RpcClient stream = first.client()) {
            SerfProcess.subscribe(stream, "user");
            client.call(new RpcRequest.Event("old", null, false));
            SerfProcess.awaitRecord(stream, body -> body instanceof RpcBody.UserEvent);
        }
        // SIGTERM rather than SIGKILL: Serf only flushes its last lines on the next write or at shutdown.
        first.signal("TERM");
        assertThat(first.awaitExit()).isEqualTo(1);
        assertThat(read(snapshot)).contains("event-clock: 1\n");
        try (RpcClient client = stays.client()) {
            client.call(new RpcRequest.Event("missed", null, false));
        }
        Path events = fixture.folder.resolve("events");
        SerfProcess second = fixture.startAt(
                2, kind, "goes", "-snapshot=" + snapshot, "-event-handler=user=echo $SERF_USER_EVENT >> " + events);
        second.awaitAlive(2);
        SerfProcess.await(
                "the event that was missed", TIMEOUT, () -> read(events).equals("missed\n"), () -> read(events));
    }

    private static String read(Path path) {
        try {
            return Files.readString(path);
        } catch (IOException e) {
            return "";
        }
    }

    @ParameterizedTest(name = "restarted {0}")
    @EnumSource
    @Execution(ExecutionMode.CONCURRENT)
    void anAgentThatRestartsBeforeItIsReportedDeadHasItsNewTags(SerfProcess.Kind kind) throws Exception {
        fixture.fork("victim");
        SerfProcess watcher = fixture.start(other(kind), "watcher");
        SerfProcess third = fixture.start(kind, "third", "-join=" + fixture.ip(1));
        SerfProcess victim = fixture.start(kind, "victim", "-tag=run=1", "-join=" + fixture.ip(1));
        watcher.awaitAlive(3);
        third.awaitAlive(3);
        victim.kill();
        fixture.startAt(3, kind, "victim", "-tag=run=2", "-join=" + fixture.ip(1));
        for (SerfProcess member : List.of(watcher, third)) {
            SerfProcess.await(
                    "the new tags", TIMEOUT, () -> member.tagsOf("victim").equals(Map.of("run", "2")));
            member.awaitStatus("victim", "alive", TIMEOUT);
        }
    }

    @ParameterizedTest(name = "{0}")
    @EnumSource
    @Execution(ExecutionMode.CONCURRENT)
    void signalsEndAnAgentWithTheSameCodes(SerfProcess.Kind kind) throws Exception {
        fixture.fork("agent");
        SerfProcess watcher = fixture.start(other(kind), "watcher", "-profile=local");
        Path config = Files.writeString(fixture.folder.resolve("c.json"), "{\"tags\": {\"a\": \"1\"}}");
        SerfProcess agent = fixture.joinLocal(kind, "agent", "-config-file=" + config);
        watcher.awaitAlive(2);
        agent.awaitAlive(2);
        Files.writeString(config, "{\"tags\": {\"a\": \"2\"}, \"log_level\": \"debug\"}");
        agent.signal("HUP");
        agent.awaitOutput("==> Reloading configuration...", TIMEOUT);
        SerfProcess.await("new tags", TIMEOUT, () -> watcher.tagsOf("agent").equals(Map.of("a", "2")));
        agent.signal("TERM");
        assertThat(agent.awaitExit()).isEqualTo(1);
        agent.awaitOutput("==> Caught signal: terminated", TIMEOUT);
        watcher.awaitStatus("agent", "failed", FAILURE_TIMEOUT);
        SerfProcess again = fixture.joinLocalAt(2, kind, "agent");
        watcher.awaitStatus("agent", "alive", TIMEOUT);
        again.awaitAlive(2);
        again.signal("INT");
        assertThat(again.awaitExit()).isZero();
        again.awaitOutput("==> Caught signal: interrupt\n==> Gracefully shutting down agent...", TIMEOUT);
        watcher.awaitStatus("agent", "left", TIMEOUT);
    }

    @Test
    @Execution(ExecutionMode.CONCURRENT)
    void handlersGetTheSameEnvironmentAndInputFromBoth() throws Exception {
        fixture.fork(".*");
        List<String> outputs = new ArrayList<>();
        for (SerfProcess.Kind kind : SerfProcess.Kind.values()) {
            Path out = fixture.folder.resolve(kind + ".out");
            String script = "(env | grep ^SERF_ | grep -v RPC | sort; cat; echo --) >> " + out;
            SerfProcess agent = fixture.start(
                    kind, "node", "-tag=role=web", "-tag=a-b.c=1", "-event-handler=user,query,member-update=" + script);
            String ip = agent.members().getFirst().addr() == null
                    ? ""
                    : dev.grapevine.core.Address.of(
                                    Objects.requireNonNull(
                                                    agent.members().getFirst().addr())
                                            .array(),
                                    0)
                            .host();
            agent.run(REAL, "event", "-coalesce=false", "deploy", "v1");
            SerfProcess.await("event", TIMEOUT, () -> read(out).split("--\n", -1).length == 2);
            agent.run(REAL, "query", "-timeout=500ms", "load", "q\n");
            SerfProcess.await("query", TIMEOUT, () -> read(out).split("--\n", -1).length == 3);
            agent.run(REAL, "tags", "-delete", "a-b.c");
            SerfProcess.await("update", TIMEOUT, () -> read(out).split("--\n", -1).length == 4);
            outputs.add(read(out).replace(ip, "IP"));
        }
        assertThat(outputs.get(1))
                .isEqualTo(outputs.get(0))
                .contains("SERF_TAG_A_B_C=1", "SERF_USER_EVENT=deploy", "v1\n");
    }

    @Test
    @Execution(ExecutionMode.CONCURRENT)
    void aPausedAgentReturnsAfterItWasReportedDead() throws Exception {
        fixture.fork("ours");
        SerfProcess real = fixture.start(REAL, "real", "-profile=local");
        SerfProcess ours = fixture.joinLocal(OURS, "ours");
        SerfProcess other = fixture.joinLocal(OURS, "other");
        real.awaitAlive(3);
        other.awaitAlive(3);
        ours.awaitAlive(3);
        ours.signal("STOP");
        try {
            real.awaitStatus("ours", "failed", FAILURE_TIMEOUT);
            other.awaitStatus("ours", "failed", FAILURE_TIMEOUT);
        } finally {
            ours.signal("CONT");
        }
        for (SerfProcess member : List.of(real, ours, other)) member.awaitAlive(3);
    }

    @Test
    @Execution(ExecutionMode.CONCURRENT)
    void sixAgentsAreReplacedByOursAndBackWithoutFailures() throws Exception {
        SerfProcess watcher = fixture.start(REAL, "watcher");
        List<SerfProcess> watchers = new ArrayList<>(List.of(watcher));
        for (int i = 1; i < WATCHERS; i++) watchers.add(fixture.start(REAL, "watcher" + i, "-join=" + fixture.ip(1)));
        List<SerfProcess> six = new ArrayList<>();
        for (int i = 0; i < 6; i++) six.add(fixture.start(REAL, "node" + i, "-join=" + fixture.ip(1)));
        watcher.awaitAlive(6 + WATCHERS);
        for (SerfProcess.Kind kind : List.of(OURS, REAL)) {
            for (int i = 0; i < 6; i++) {
                // Serf may queue a leave intent behind the joins, so that it arrives after the failure detection.
                for (SerfProcess member : watchers) member.awaitQuiet();
                for (SerfProcess member : six) member.awaitQuiet();
                assertThat(six.get(i).run(REAL, "leave").status()).isZero();
                assertThat(six.get(i).awaitExit()).isZero();
                watcher.awaitStatus("node" + i, "left", PUSH_PULL_TIMEOUT);
                six.set(i, fixture.startAt(WATCHERS + 1 + i, kind, "node" + i, "-join=" + fixture.ip(1)));
                watcher.awaitStatus("node" + i, "alive", PUSH_PULL_TIMEOUT);
            }
            for (SerfProcess member : six) member.awaitAlive(6 + WATCHERS, PUSH_PULL_TIMEOUT);
        }
        for (SerfProcess member : watchers)
            assertThat(member.filteredOutput()).as(member.name).doesNotContain("EventMemberFailed");
    }

    @Test
    @Execution(ExecutionMode.CONCURRENT)
    void eventsAndQueriesGoOnWhileKeysAreRotated() throws Exception {
        SerfProcess ours = fixture.start(OURS, "ours", "-encrypt=" + KEY1);
        SerfProcess real = fixture.start(REAL, "real", "-encrypt=" + KEY1, "-join=" + fixture.ip(1));
        ours.awaitAlive(2);
        real.awaitAlive(2);
        int sent = 0;
        try (RpcClient sender = ours.client();
                RpcClient back = real.client();
                RpcClient atReal = real.client();
                RpcClient atOurs = ours.client()) {
            SerfProcess.subscribe(atReal, "user:from-ours");
            SerfProcess.subscribe(atOurs, "user:from-real");
            for (RpcRequest step : List.of(
                    new RpcRequest.InstallKey(KEY2), new RpcRequest.UseKey(KEY2), new RpcRequest.RemoveKey(KEY1))) {
                try (RpcClient rotating = real.client()) {
                    long seq = rotating.send(step);
                    for (int i = 0; i < 10; i++, sent++) {
                        sender.call(new RpcRequest.Event("from-ours", null, false));
                        back.call(new RpcRequest.Event("from-real", null, false));
                    }
                    RpcClient.Reply reply = rotating.next();
                    while (reply.seq() != seq) reply = rotating.next();
                    assertThat(reply.error()).isEmpty();
                }
            }
            for (int i = 0; i < sent; i++) {
                SerfProcess.awaitRecord(atReal, body -> body instanceof RpcBody.UserEvent);
                SerfProcess.awaitRecord(atOurs, body -> body instanceof RpcBody.UserEvent);
            }
        }
        assertThat(ours.run(REAL, "reachability").status()).isZero();
        assertThat(real.output()).doesNotContain("EventMemberFailed");
    }
}
