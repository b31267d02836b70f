package dev.grapevine.cli.replay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.cli.Main;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Profile;
import dev.grapevine.membership.Status;
import dev.grapevine.recording.KeyFinder;
import dev.grapevine.recording.RecordingException;
import dev.grapevine.rumor.Rumor;
import dev.grapevine.sim.replay.ClusterReplay;
import dev.grapevine.sim.replay.Replay;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Records one cluster on real sockets and replays it. Its nodes share a clock, so the test can check the clock
 * alignment against the true times.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ClusterReplayIT {
    private static final int NODES = 6;

    private Path directory;
    private final List<Long> startNanos = new ArrayList<>();
    private final Map<String, Rumor> received = new ConcurrentHashMap<>();
    private ClusterReplay replay;

    @BeforeAll
    void record(@TempDir Path directory) throws Exception {
        this.directory = directory;
        Duration timeout = Duration.ofSeconds(30);
        List<Grapevine> nodes = new ArrayList<>();
        CountDownLatch allReceived = new CountDownLatch(NODES);
        try {
            for (int i = 0; i < NODES; i++) {
                String name = "node-" + i;
                // With this interval, two of three runs end within 250 ms of the crash.
                var builder = Grapevine.builder(name)
                        .profile(Profile.LOCAL)
                        .probeInterval(Duration.ofMillis(160))
                        .record(directory);
                if (i > 0) builder.seeds("127.0.0.1:" + nodes.getFirst().port());
                nodes.add(builder.start(node -> node.onEvent(event -> {
                    if (!(event instanceof Rumor rumor)) return;
                    received.put(name, rumor);
                    allReceived.countDown();
                })));
                startNanos.add(nodes.getLast().startNanos());
            }
            for (Grapevine node : nodes) node.awaitMembers(NODES, timeout);
            nodes.get(2).gossip(Codec.STRING, "a rumor").join();
            assertThat(allReceived.await(30, TimeUnit.SECONDS)).isTrue();
            nodes.get(5).kill();
            for (Grapevine node : nodes.subList(0, 5))
                node.awaitMembers(
                        members -> members.stream()
                                .anyMatch(member -> member.name().equals("node-5") && member.status() == Status.FAILED),
                        timeout);
        } finally {
            for (Grapevine node : nodes) node.kill();
        }
        replay = ClusterReplay.of(directory, KeyFinder.NONE);
    }

    @Test
    void everyNodeIsReplayedWithoutDifferences() {
        assertThat(replay.nodes()).hasSize(NODES).allSatisfy(node -> {
            assertThat(node.state()).isEqualTo(Replay.State.SAME);
            assertThat(node.closedCleanly()).isTrue();
        });
        assertThat(replay.nodes())
                .as("nodes that ran to the end, regardless of their last input")
                .filteredOn(node -> node.endNanos() == replay.endNanos())
                .isEqualTo(replay.nodes().subList(0, 5));
        assertThat(replay.matched()).isBetween(replay.sent() / 2, replay.sent());
    }

    @Test
    void whatIfExitsWith1IfTheRunFailsAndWith2ForABadNumberOfNodes() {
        PrintWriter out = new PrintWriter(new StringWriter());
        assertThat(Main.run(out, out, "sim", "what-if", directory.toString(), "--set", "expect.max-packet=1"))
                .isEqualTo(1);
        assertThat(Main.run(out, out, "sim", "what-if", directory.toString(), "--nodes", "ten"))
                .isEqualTo(2);
    }

    @Test
    void whatIfSimulatesTheRecordingWithMoreNodes() {
        StringWriter out = new StringWriter();
        String[] args = {"sim", "what-if", directory.toString(), "--nodes", "x3", "--set", "probe.interval=1s", "--json"
        };
        assertThat(Main.run(new PrintWriter(out), new PrintWriter(out), args)).isZero();
        JsonNode result = JsonMapper.builder().build().readTree(out.toString());
        assertThat(result.get("nodes").asInt()).isEqualTo(NODES);
        assertThat(result.get("simulatedNodes").asInt()).isEqualTo(3 * NODES);
        assertThat(result.get("scenario").asString())
                .containsOnlyOnce("kind = crash")
                .contains("hosts = 3");
        assertThat(result.get("variants"))
                .hasSize(3)
                .allSatisfy(variant ->
                        assertThat(variant.get("detectionSeconds").asDouble()).isPositive());
    }

    @Test
    void clocksAreAlignedWithinTheStatedUncertainty() {
        for (int i = 0; i < NODES; i++) {
            ClusterReplay.Node node = replay.nodes().get(i);
            ClusterReplay.Node first = replay.nodes().getFirst();
            long actualOffset = startNanos.get(i) - startNanos.getFirst();
            long estimatedOffset = node.startNanos() - first.startNanos();
            assertThat(node.uncertaintyNanos()).isLessThan(1_000_000_000L);
            assertThat(Math.abs(estimatedOffset - actualOffset)).isLessThanOrEqualTo(node.uncertaintyNanos() + 1);
        }
        assertThat(replay.minLatencyNanos()).isGreaterThan(-1_000_000_000L);
    }

    @Test
    void theRumorTraceMatchesTheNodesEvents() {
        List<ClusterReplay.RumorTrace> traces = replay.rumorTraces();
        assertThat(traces).hasSize(1);
        ClusterReplay.RumorTrace trace = traces.getFirst();
        assertThat(trace.origin()).isEqualTo("node-2");
        assertThat(trace.deliveries()).hasSize(NODES);
        for (ClusterReplay.Delivery delivery : trace.deliveries()) {
            Rumor delivered = received.get(replay.nodes().get(delivery.node()).name());
            assertThat(delivery.hops()).isEqualTo(delivered.hops());
            if (delivered.hops() > 0)
                assertThat(replay.nodes().get(delivery.from()).address()).isEqualTo(delivered.from());
        }
    }

    @Test
    void theMatrixMatchesTheNodesViewsAtEveryTime() throws Exception {
        List<ClusterReplay.Change> changes = replay.changes();
        for (int step = 0; step <= 10; step++) {
            long at = replay.endNanos() * step / 10;
            List<Map<String, Member>> views = new ArrayList<>(replay.membersAt(at));
            for (int i = 0; i < NODES; i++) {
                if (views.get(i) == null) continue;
                Map<String, Status> reported = new HashMap<>(); // rebuilt from the events
                for (ClusterReplay.Change change : changes) {
                    if (change.observer() != i || change.atNanos() > at) continue;
                    if (change.status() == null) reported.remove(change.member());
                    else reported.put(change.member(), change.status());
                }
                Map<String, Status> replayed = new HashMap<>();
                views.get(i).forEach((name, member) -> replayed.put(name, member.status()));
                assertThat(replayed).isEqualTo(reported);
            }
        }
    }

    private static int run(StringWriter output, String... arguments) {
        PrintWriter out = new PrintWriter(output);
        return Main.run(out, out, arguments);
    }

    @Test
    void theCommandPrintsTheClusterAsTextAndJson() throws Exception {
        StringWriter text = new StringWriter();
        assertThat(run(text, "replay", directory.toString())).isZero();
        assertThat(text.toString())
                .contains("Cluster default at ")
                .contains("Every node's replay matches its recording byte for byte")
                .containsPattern("(  node-[0-4] A A A A A F\\R){5}")
                .contains("  node-5 stopped at ")
                .contains("of node-2, 7 bytes: reached 6 of 6 nodes");
        StringWriter json = new StringWriter();
        assertThat(run(json, "replay", directory.toString(), "--until", "0", "--json"))
                .isZero();
        assertThat(json.toString())
                .contains("\"seconds\" : 0.0")
                .contains("\"not started\"")
                .contains("\"rumors\" : [ ]");
    }

    @Test
    void aRumorIsMeasuredAgainstTheNodesThatRanAtItsTime(@TempDir Path recordings) {
        try (Grapevine node = Grapevine.builder("restarted").record(recordings).start()) {
            node.gossip(Codec.STRING, "a rumor").join();
        }
        for (String name : List.of("restarted", "successor"))
            Grapevine.builder(name).record(recordings).start().close();
        StringWriter text = new StringWriter();
        assertThat(run(text, "replay", recordings.toString())).isZero();
        assertThat(text.toString()).contains("from 3 recordings", "reached 1 of 1 nodes");
    }

    @Test
    void theReportIsSelfContained() throws Exception {
        Path page = directory.resolve("page.html");
        StringWriter output = new StringWriter();
        assertThat(run(output, "replay", directory.toString(), "--report", page.toString()))
                .isZero();
        String html = Files.readString(page);
        Files.delete(page);
        int start = html.indexOf("application/json\">") + "application/json\">".length();
        String data = html.substring(start, html.indexOf("</script>", start));
        JsonNode parsed = JsonMapper.builder().build().readTree(data).get(0);
        assertThat(parsed.get("nodes")).hasSize(NODES);
        assertThat(parsed.get("rumors").get(0).get("deliveries")).hasSize(NODES);
        assertThat(parsed.get("changes").size()).isGreaterThanOrEqualTo(NODES * NODES);
        assertThat(html).doesNotContain("<link", "src=", "@import", "import(", "fetch(");
    }

    @Test
    void theCommandStopsAtAnEventAndPrintsTheEvidence() throws Exception {
        Path folder = replay.nodes().getFirst().folder();
        StringWriter text = new StringWriter();
        assertThat(run(text, "replay", folder.toString(), "--break", "failed:node-5"))
                .isZero();
        assertThat(text.toString())
                .contains("Matches byte for byte up to here")
                .containsPattern("stopped +at input #")
                .contains("node-5 failed")
                .contains("reported by node-");
        StringWriter unmatched = new StringWriter();
        assertThat(run(unmatched, "replay", folder.toString(), "--break", "failed:node-9"))
                .isEqualTo(1);
        assertThat(unmatched.toString()).contains("no event matches failed:node-9; recorded events: [failed, joined");
        StringWriter listed = new StringWriter();
        assertThat(run(listed, "replay", folder.toString(), "--list", "--break", "failed:node-5"))
                .isZero();
        assertThat(listed.toString()).containsPattern("#\\d+ +<- tick");
    }

    @Test
    void badInputPrintsOneClearLine() throws Exception {
        StringWriter output = new StringWriter();
        assertThat(run(output, "replay")).isEqualTo(2);
        assertThat(run(output, "replay", directory.resolve("none").toString())).isEqualTo(2);
        assertThat(run(output, "replay", directory.toString(), "--until", "-1")).isEqualTo(2);
        assertThat(run(output, "replay", directory.toString(), "--list")).isEqualTo(2);
        Path text = Files.writeString(directory.resolve("words.gvr"), "these are words");
        assertThat(run(output, "replay", text.toString())).isEqualTo(2);
        Files.delete(text);
        assertThat(output.toString().lines().toList())
                .hasSize(5)
                .anyMatch(line -> line.contains("need a single recording, such as"))
                .anyMatch(line -> line.contains("none does not exist"))
                .anyMatch(line -> line.contains("words.gvr is not a recording"));
        assertThatThrownBy(() -> ClusterReplay.of(Files.createDirectory(directory.resolve("empty")), KeyFinder.NONE))
                .isInstanceOf(RecordingException.class)
                .hasMessageContaining("contains no recording");
    }
}
