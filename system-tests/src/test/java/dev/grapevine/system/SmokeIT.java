package dev.grapevine.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the commands that the README shows through the start script, and checks their exit codes and output. */
@Timeout(300)
class SmokeIT {
    private static void expect(int exitCode, String regex, String... args) throws Exception {
        assertThat(ChildProcess.run(exitCode, Distribution.process(args)))
                .containsPattern(Pattern.compile(regex, Pattern.MULTILINE));
    }

    @ParameterizedTest(name = "grapevine {0}")
    @CsvSource(delimiter = '|', textBlock = """
            --version                                               | 0 | ^grapevine [0-9.]+.* on Java [0-9]+
            --no-such-option                                        | 2 | ^grapevine: .*--help
            demo --nodes 10                                         | 0 | ^All nodes received the gossip!
            demo --nodes 20 --exchange pull --fanout 2 --json       | 0 | "informed" : 20
            demo --nodes 12 --kill 1                                | 0 | ^Detected crashes
            demo --nodes 0                                          | 2 | ^grapevine.*nodes
            keygen                                                  | 0 | ^[A-Za-z0-9+/]{43}=$
            advise --nodes 2000 --loss 1% --pauses 1s --budget 2KB/s | 0 | ^Use the profile lan
            sim sweep lan --max-runs 50                             | 2 | has 51 runs, which would take about
            sim run crash-ten --nodes 60 --seed 1                   | 0 | ^All invariants held
            sim run no-such-scenario                                | 2 | ^grapevine
            agent --print-config --json                             | 0 | "http.address"
            agent --http 0.0.0.0:0                                  | 2 | ^grapevine agent: .*http.token
            """)
    void aCommandPrintsWhatIsDocumented(String commandLine, int exitCode, String regex) throws Exception {
        expect(exitCode, regex, commandLine.split(" "));
    }

    @Test
    void aRecordedDemoReplays(@TempDir Path recordings) throws Exception {
        expect(0, "All live nodes", "demo", "--nodes=6", "--kill=1", "--record=" + recordings);
        expect(0, "byte for byte", "replay", recordings.toString());
        try (Stream<Path> nodes = Files.list(recordings)) {
            Path first = nodes.filter(node -> node.getFileName().toString().startsWith("node-0-"))
                    .findFirst()
                    .orElseThrow();
            expect(0, "byte for byte", "replay", first.toString(), "--break", "failed");
        }
        expect(
                2,
                "^grapevine replay: .*does not exist",
                "replay",
                recordings.resolve("none").toString());
    }

    @Test
    @Tag("smoke")
    void anAgentRegistersAndFindsAService() throws Exception {
        try (AgentProcess agent = new AgentProcess("a")) {
            agent.register("{\"Name\": \"web\", \"Port\": 8080}");
            agent.awaitBody("/v1/health/service/web?passing", "\"Port\":8080");
        }
    }

    @Test
    void anAgentLogsThatItCannotJoin() throws Exception {
        try (AgentProcess agent = new AgentProcess("a", "127.0.0.1:9")) {
            agent.process.awaitOutput("^\\S+Z INFO dev.grapevine.Grapevine .*alone.*no seed has responded");
        }
    }

    @Test
    void anAgentLogsUntilItHasStopped() throws Exception {
        try (AgentProcess agent = new AgentProcess("a")) {
            agent.put("/v1/kv/color", "red");
            signal("TERM", agent.process);
            assertThat(agent.process.awaitExit(Duration.ofMinutes(1))).isEqualTo(143);
            assertThat(agent.process.output()).contains("a stops as the last live member and has no data directory");
        }
    }

    @Test
    void anAgentPrintsItsAddressesAsJson() throws Exception {
        try (ChildProcess agent = new ChildProcess(Distribution.process(
                "agent", "--bind=127.0.0.1:0", "--http=127.0.0.1:0", "--dns=127.0.0.1:0", "--json"))) {
            agent.awaitOutput("\"http\" : \"http://127.0.0.1:[1-9]");
        }
    }

    /** Needs a JVM of its own for the hosts file. The target rejects the request and echoes its Host header. */
    @Test
    void anHttpCheckReachesAHostWithAnUnderscore(@TempDir Path directory) throws Exception {
        ProcessBuilder launcher = Distribution.process();
        Path hosts = Files.writeString(directory.resolve("hosts"), "127.0.0.1 shop_web_1\n");
        launcher.environment().put("GRAPEVINE_OPTS", "-Djdk.net.hosts.file=" + hosts);
        try (AgentProcess agent = new AgentProcess(launcher, "a")) {
            agent.register("""
                    {"Name": "web", "Check": {"HTTP": "http://shop_web_1:%d/v1/status/leader", "Interval": "1s"}}""".formatted(agent.httpAddress.getPort()));
            agent.awaitBody("/v1/agent/checks", "HTTP 403 unknown host 'shop_web_1'");
        }
    }

    /** A script's background jobs, and programs under nohup, inherit these signals as ignored. */
    private static ProcessBuilder withSignalsIgnored(String... args) {
        ProcessBuilder builder = Distribution.process(args);
        builder.command().addAll(0, List.of("sh", "-c", "trap '' INT HUP; exec \"$@\"", "sh"));
        return builder;
    }

    private static void signal(String name, ChildProcess target) throws Exception {
        ChildProcess.run(
                0,
                new ProcessBuilder(
                        "sh", "-c", "kill -" + name + " " + target.handle().pid()));
    }

    @Test
    void anAgentStartedInTheBackgroundReceivesSignals() throws Exception {
        try (AgentProcess agent = new AgentProcess(withSignalsIgnored(), "a")) {
            signal("HUP", agent.process);
            agent.process.awaitOutput("configuration reloaded");
            signal("INT", agent.process);
            assertThat(agent.process.awaitExit(Duration.ofMinutes(1))).isEqualTo(130);
        }
    }

    @Test
    void aSerfAgentStartedInTheBackgroundLeavesOnSigint() throws Exception {
        String rpc = "-rpc-addr=127.0.0.97:7373";
        try (ChildProcess agent =
                new ChildProcess(withSignalsIgnored("serf", "agent", "-node=smoke", "-bind=127.0.0.97", rpc))) {
            await().atMost(Duration.ofMinutes(1))
                    .untilAsserted(() -> ChildProcess.run(0, Distribution.process("serf", "event", rpc, "hello")));
            signal("INT", agent);
            agent.awaitOutput("Gracefully shutting down agent");
            assertThat(agent.awaitExit(Duration.ofMinutes(1))).isZero();
        }
    }
}
