package dev.grapevine.cli.replay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Grapevine;
import dev.grapevine.cli.Main;
import dev.grapevine.membership.MembershipSettings.Profile;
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
 * One cluster on real sockets. All its nodes use one clock, so the test knows the true times and can compare the
 * alignment with them.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ClusterReplayTest {
    private static final int NODES = 6;

    private Path directory;
    private final List<Long> startNanos = new ArrayList<>();
    private final Map<String, Rumor> received = new ConcurrentHashMap<>();
    private ClusterReplay replay;

    @BeforeAll
    void record(@TempDir Path directory) throws Exception {
        this.directory = directory;
        Duration patience = Duration.ofSeconds(30);
        List<Grapevine> nodes = new ArrayList<>();
        CountDownLatch all = new CountDownLatch(NODES);
        try {
            for (int i = 0; i < NODES; i++) {
                String name = "node-" + i;
                // With these probes, two of three runs end within a quarter of a second after the crash.
                var builder = Grapevine.builder(name)
                        .profile(Profile.LOCAL)
                        .probeInterval(Duration.ofMillis(160))
                        .record(directory);
                if (i > 0) builder.seeds("127.0.0.1:" + nodes.getFirst().port());
                nodes.add(builder.start(node -> node.listen(event -> {
                    if (!(event instanceof Rumor rumor)) return;
                    received.put(name, rumor);
                    all.countDown();
                })));
                startNanos.add(nodes.getLast().startNanos());
            }
            for (Grapevine node : nodes) node.awaitMembers(NODES, patience);
            nodes.get(2).gossip("a rumor").join();
            assertThat(all.await(30, TimeUnit.SECONDS)).isTrue();
            nodes.get(5).kill();
            for (Grapevine node : nodes.subList(0, 5))
                node.awaitMembers(
                        members -> members.stream()
                                .anyMatch(each -> each.name().equals("node-5") && each.status() == Status.FAILED),
                        patience);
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
                .as("the nodes that ran to the end, whenever each had its last input")
                .filteredOn(node -> node.endNanos() == replay.endNanos())
                .isEqualTo(replay.nodes().subList(0, 5));
        assertThat(replay.matched()).isBetween(replay.sent() / 2, replay.sent());
    }

    @Test
    void theSameDayCanBeSimulatedWithMoreNodes() {
        StringWriter out = new StringWriter();
        String[] words = {
            "sim", "what-if", directory.toString(), "--nodes", "x3", "--set", "probe.interval=1s", "--json"
        };
        assertThat(Main.run(new PrintWriter(out), new PrintWriter(out), words)).isZero();
        JsonNode result = JsonMapper.builder().build().readTree(out.toString());
        assertThat(result.get("nodes").asInt()).isEqualTo(NODES);
        assertThat(result.get("simulatedNodes").asInt()).isEqualTo(3 * NODES);
        assertThat(result.get("scenario").asString())
                .containsOnlyOnce("kind = crash")
                .contains("hosts = 3");
        assertThat(result.get("days"))
                .hasSize(3)
                .allSatisfy(
                        day -> assertThat(day.get("secondsUntilAllKnewOfACrash").asDouble())
                                .isPositive());
    }

    @Test
    void timesAreRightWithinTheStatedUncertainty() {
        for (int i = 0; i < NODES; i++) {
            ClusterReplay.Node node = replay.nodes().get(i);
            ClusterReplay.Node first = replay.nodes().getFirst();
            long truth = startNanos.get(i) - startNanos.getFirst();
            long found = node.startNanos() - first.startNanos();
            assertThat(node.uncertaintyNanos()).isLessThan(1_000_000_000L);
            assertThat(Math.abs(found - truth)).isLessThanOrEqualTo(node.uncertaintyNanos() + 1);
        }
        assertThat(replay.minLatencyNanos()).isGreaterThan(-1_000_000_000L);
    }

    @Test
    void theRouteOfTheRumorMatchesTheNodesEvents() {
        List<ClusterReplay.RumorTrace> routes = replay.rumorTraces();
        assertThat(routes).hasSize(1);
        ClusterReplay.RumorTrace route = routes.getFirst();
        assertThat(route.origin()).isEqualTo("node-2");
        assertThat(route.deliveries()).hasSize(NODES);
        for (ClusterReplay.Delivery each : route.deliveries()) {
            Rumor delivered = received.get(replay.nodes().get(each.node()).name());
            assertThat(each.hops()).isEqualTo(delivered.hops());
            if (delivered.hops() > 0)
                assertThat(replay.nodes().get(each.from()).address()).isEqualTo(delivered.from());
        }
    }

    @Test
    void theMatrixMatchesTheNodesViewsAtEveryTime() throws Exception {
        List<ClusterReplay.Change> changes = replay.changes();
        for (int step = 0; step <= 10; step++) {
            long at = replay.endNanos() * step / 10;
            List<Map<String, dev.grapevine.membership.Member>> views = new ArrayList<>(replay.membersAt(at));
            for (int i = 0; i < NODES; i++) {
                if (views.get(i) == null) continue;
                Map<String, Status> reported = new HashMap<>(); // from the events alone
                for (ClusterReplay.Change change : changes) {
                    if (change.observer() != i || change.atNanos() > at) continue;
                    if (change.status() == null) reported.remove(change.member());
                    else reported.put(change.member(), change.status());
                }
                Map<String, Status> held = new HashMap<>();
                views.get(i).forEach((name, member) -> held.put(name, member.status()));
                assertThat(held).isEqualTo(reported);
            }
        }
    }

    private static int run(StringWriter said, String... arguments) {
        PrintWriter out = new PrintWriter(said);
        return Main.run(out, out, arguments);
    }

    @Test
    void theCommandShowsTheClusterToPeopleAndToPrograms() throws Exception {
        StringWriter text = new StringWriter();
        assertThat(run(text, "replay", directory.toString())).isZero();
        assertThat(text.toString())
                .contains("Cluster default at ")
                .contains("Every node did the same again, byte for byte")
                .containsPattern("(  node-[0-4] A A A A A F\\R){5}")
                .contains("  node-5 stopped at ")
                .contains("of node-2, 7 bytes: at 6 of 6 nodes");
        StringWriter json = new StringWriter();
        assertThat(run(json, "replay", directory.toString(), "--until", "0", "--json"))
                .isZero();
        assertThat(json.toString())
                .contains("\"seconds\" : 0.0")
                .contains("\"not started\"")
                .contains("\"rumors\" : [ ]");
    }

    @Test
    void thePageHoldsItsDataAndNeedsNothingElse() throws Exception {
        Path page = directory.resolve("page.html");
        StringWriter said = new StringWriter();
        assertThat(run(said, "replay", directory.toString(), "--report", page.toString()))
                .isZero();
        String html = Files.readString(page);
        Files.delete(page);
        int start = html.indexOf("application/json\">") + "application/json\">".length();
        String data = html.substring(start, html.indexOf("</script>", start));
        JsonNode read = JsonMapper.builder().build().readTree(data).get(0);
        assertThat(read.get("nodes")).hasSize(NODES);
        assertThat(read.get("rumors").get(0).get("heard")).hasSize(NODES);
        assertThat(read.get("changes").size()).isGreaterThanOrEqualTo(NODES * NODES);
        assertThat(html).doesNotContain("<link", "src=", "@import", "import(", "fetch(");
    }

    @Test
    void theCommandStopsAtAnEventAndSaysWhy() throws Exception {
        Path folder = replay.nodes().getFirst().folder();
        StringWriter text = new StringWriter();
        assertThat(run(text, "replay", folder.toString(), "--break", "failed:node-5"))
                .isZero();
        assertThat(text.toString())
                .contains("The same, byte for byte, up to here")
                .containsPattern("stopped +at input #")
                .contains("node-5 failed")
                .contains("reported by node-");
        StringWriter never = new StringWriter();
        assertThat(run(never, "replay", folder.toString(), "--break", "failed:node-9"))
                .isEqualTo(1);
        assertThat(never.toString()).contains("no event called failed:node-9 happened; these did: [failed, joined");
        StringWriter listed = new StringWriter();
        assertThat(run(listed, "replay", folder.toString(), "--list", "--until", "0.2"))
                .isZero();
        assertThat(listed.toString()).contains("#1      <- tick");
    }

    @Test
    void badInputPrintsOneClearLine() throws Exception {
        StringWriter said = new StringWriter();
        assertThat(run(said, "replay")).isEqualTo(2);
        assertThat(run(said, "replay", directory.resolve("none").toString())).isEqualTo(2);
        assertThat(run(said, "replay", directory.toString(), "--until", "-1")).isEqualTo(2);
        assertThat(run(said, "replay", directory.toString(), "--list")).isEqualTo(2);
        Path text = Files.writeString(directory.resolve("words.gvr"), "these are words");
        assertThat(run(said, "replay", text.toString())).isEqualTo(2);
        Files.delete(text);
        assertThat(said.toString().lines().toList())
                .hasSize(5)
                .anyMatch(line -> line.contains("are for one node, such as"))
                .anyMatch(line -> line.contains("none does not exist"))
                .anyMatch(line -> line.contains("words.gvr is not a recording"));
        assertThatThrownBy(() -> ClusterReplay.of(Files.createDirectory(directory.resolve("empty")), KeyFinder.NONE))
                .isInstanceOf(RecordingException.class)
                .hasMessageContaining("holds no recording");
    }
}
