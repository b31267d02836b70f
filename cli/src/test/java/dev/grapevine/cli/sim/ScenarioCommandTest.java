package dev.grapevine.cli.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.cli.ExitCode;
import dev.grapevine.cli.Main;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

class ScenarioCommandTest {
    private static final String SMALL = """
            nodes = 12
            duration = 25s
            faults = [
              { kind = gossip, at = 4s }
              { kind = power-off, at = 8s, hosts = 2 }
            ]
            expect { joined-within = 5s, converged-within = 15s }
            """;

    @TempDir
    Path directory;

    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();

    private int run(String... args) {
        List<String> commandLine = new ArrayList<>(List.of("sim"));
        commandLine.addAll(List.of(args));
        return Main.run(new PrintWriter(out), new PrintWriter(err), commandLine.toArray(String[]::new));
    }

    private String file(String text) throws IOException {
        return Files.writeString(directory.resolve("mine.conf"), text).toString();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "run nonesuch",
                "run crash-ten --nodes 0",
                "run crash-ten --set network.loss=2",
                "run crash-ten --set nods=5",
                "run crash-ten --set network.latency.model=teleport",
                "run crash-ten --set protocol=carrier-pigeon",
                "run crash-ten --set protocol=serf --set settings.probe-interval=1s",
                "run state-writers --set protocol=serf",
                "run plan --nodes 6 --set protocol=serf --set faults=[{kind=publish,for=1s}]",
                "run plan --nodes 6 --set faults=[{kind=partition,over=5s}]",
                "run plan --nodes 6 --set faults=[{kind=churn,for=5s,on=1s,off=1s}]",
                "run crash-ten --seed seven",
                "run crash-ten --report /nowhere/at/all.html",
                "sweep nonesuch",
                "sweep lan --max-runs 20",
                "sweep lan --threads 0 --table target/none.csv",
                "what-if nonesuch",
                "trace failover --until soon",
                "trace failover --set rumors.interval=0s",
                "trace failover --seed 1 --node 99",
                "trace failover --seed 1 --until 0"
            })
    void badInputPrintsOneLineAndExitsWith2(String options) {
        assertThat(run(options.split(" "))).isEqualTo(ExitCode.USAGE);
        assertThat(out.toString()).isEmpty();
        assertThat(err.toString().lines().findFirst()).isPresent();
        assertThat(err.toString()).doesNotContain("Exception", "\tat ");
    }

    @Test
    void aScenarioRunsTheSerfMachineToo() throws IOException {
        String scenario = """
                protocol = serf
                nodes = 8
                ramp-up = 1s
                duration = 60s
                faults = [
                  { kind = restart, at = 10s, hosts = 1, down = 500ms }
                  { kind = power-off, at = 25s, hosts = 1 }
                  { kind = leave, at = 50s, hosts = 1 }
                ]
                expect { joined-within = 5s, converged-within = 8s, false-positives = 0 }
                """;
        assertThat(run("run", file(scenario), "--json")).as(out.toString()).isEqualTo(ExitCode.OK);
        JsonNode document = JsonMapper.builder().build().readTree(out.toString());
        assertThat(document.get("detectionPairsSeconds").get("count").asInt()).isEqualTo(7);
        assertThat(document.get("memberEvents").get("left").asInt()).isPositive();
        String hash = document.get("hash").asString();
        out.getBuffer().setLength(0);
        run("run", file(scenario), "--json");
        assertThat(JsonMapper.builder()
                        .build()
                        .readTree(out.toString())
                        .get("hash")
                        .asString())
                .isEqualTo(hash);
    }

    @Test
    void aRunIsOneJsonDocument() throws IOException {
        assertThat(run("run", file(SMALL), "--seed", "4", "--json")).isEqualTo(ExitCode.OK);
        JsonNode document = JsonMapper.builder().build().readTree(out.toString());
        assertThat(document.get("seed").asLong()).isEqualTo(4);
        assertThat(document.get("nodes").asInt()).isEqualTo(12);
        assertThat(document.get("hash").asString()).matches("[0-9a-f]+");
        assertThat(document.get("finished").asBoolean()).isTrue();
        assertThat(document.get("violations").size()).isZero();
        assertThat(document.get("detectionPairsSeconds").get("count").asInt()).isEqualTo(20);
        for (String quantile : List.of("median", "p99", "p999"))
            assertThat(document.get("detectionAllSeconds").get(quantile).asDouble())
                    .isPositive();
        for (String statistic : List.of("mean", "p99", "max"))
            assertThat(document.get("bytesPerNodePerSecond").get(statistic).asDouble())
                    .isPositive();
    }

    @Test
    void aReportChangesNothingInTheRun() throws IOException {
        String source = file(SMALL);
        run("run", source, "--json");
        String hashWithoutReport = hash();
        out.getBuffer().setLength(0);
        run("run", source, "--json", "--report", directory.resolve("out.html").toString());
        assertThat(hash()).isEqualTo(hashWithoutReport);
        assertThat(directory.resolve("out.html")).content().contains("Infection curve", "Load per node", "Spread");
    }

    private String hash() {
        return JsonMapper.builder().build().readTree(out.toString()).get("hash").asString();
    }

    @Test
    void aViolationFailsTheRunAndIsNamed() throws IOException {
        assertThat(run("run", file(SMALL), "--set", "expect.converged-within=1ms"))
                .isEqualTo(ExitCode.FAILED);
        assertThat(out.toString()).contains("VIOLATED converged-within", "To reproduce: grapevine sim run");
    }

    @ParameterizedTest
    @ValueSource(strings = {"fuzz", "fuzz years --seeds 100"})
    void fuzzPointsToTheChecker(String options) {
        assertThat(run(options.split(" "))).isEqualTo(ExitCode.USAGE);
        assertThat(out.toString()).isEmpty();
        assertThat(err.toString().lines()).singleElement().asString().contains("replaced by 'grapevine sim check'");
    }

    @Test
    void traceFiltersByNodeAndTime() throws IOException {
        assertThat(run("trace", file(SMALL), "--seed", "1", "--until", "3", "--node", "2"))
                .isEqualTo(ExitCode.OK);
        assertThat(out.toString().lines())
                .isNotEmpty()
                .allMatch(line -> line.substring(13).startsWith("n2 "))
                .allMatch(line -> Double.parseDouble(line.substring(0, 12).trim()) <= 3);
    }

    @ParameterizedTest
    @CsvSource({
        "run FILE, All invariants held",
        "run FILE --set expect.converged-within=1ms, VIOLATED converged-within",
        "epidemic --nodes 100 --runs 2, Every run reached all",
        "epidemic --nodes 1000 --runs 2 --exchange push --rumor feedback-counter:1, The update missed"
    })
    void aReportOpensWithTheOutcome(String options, String outcome) throws IOException {
        Path report = directory.resolve("out.html");
        run((options.replace("FILE", file(SMALL)) + " --report " + report).split(" "));

        assertThat(out.toString().lines().toList().get(1)).startsWith(outcome);
        assertThat(report).content().containsPattern("</h1>\n<p class=.outcome \\w+.>" + outcome);
    }

    private String ringThatLoses(int hosts) throws IOException {
        return file(
                "nodes = 3, ring-expected-members = 3, duration = 50s, faults = [{ kind = power-off, at = 30s, hosts = %d }]"
                        .formatted(hosts));
    }

    @Test
    void aScenarioWithARingShowsItsOwnersAndTheFailoverTime() throws IOException {
        run("run", ringThatLoses(1));

        assertThat(out.toString())
                .containsPattern("Failover time: median [1-9][ .].* in 1 failover")
                .containsPattern("30.0\\d +n\\d +stopped +33")
                .contains("Owners at the end")
                .doesNotContain("Membership events");
    }

    @Test
    void aFailoverThatNeverEndsIsReported() throws IOException {
        run("run", ringThatLoses(2));

        assertThat(out.toString())
                .contains("3 failovers did not finish", "lease ended")
                .doesNotContain("Owners at the end");
    }

    private String sweepFile(String vary) throws IOException {
        return file("set { nodes = 6, faults = [] }, seeds = 1, " + vary);
    }

    @Test
    void aSweepWithoutCrashesHasNoDetectionTimeAndRecommendsNothing() throws IOException {
        String sweep = sweepFile("set.duration = 8s, vary { settings.probe-interval = [500ms] }");
        Path report = directory.resolve("report.html");

        assertThat(run("sweep", sweep, "--report", report.toString())).isZero();
        assertThat(out.toString()).contains("not measured").doesNotContain("never", "Set ", "Keep ");
        assertThat(report).content().contains(">not measured<").doesNotContain(">never<");
        assertThat(directory.resolve("mine.csv")).content().contains(",500ms,1,,");

        out.getBuffer().setLength(0);
        run("sweep", sweep, "--json");
        assertThat(JsonMapper.shared()
                        .readTree(out.toString())
                        .at("/points/0/values")
                        .propertyNames())
                .containsExactly("liveMembersFailed", "settledBytesPerNodePerSecond");
    }

    @Test
    void neverMeansThatSomethingWasAwaitedInVain() throws IOException {
        String sweep = sweepFile("""
                set { duration = 4s, faults = [{ kind = power-off, at = 3900ms, hosts = 1 }] }
                metrics = [detectionAllSeconds.max, convergedSeconds, settledBytesPerNodePerSecond,
                           detectionAllSeconds.count, memberEvents.failed]
                """);

        assertThat(run("sweep", sweep)).isZero();
        assertThat(out.toString()).containsPattern("never +never +not measured +0 +0");
        assertThat(directory.resolve("mine.csv")).content().contains(",never,never,,0,0,");
    }

    @Test
    void oneCrashThatIsDetectedDoesNotHideAnotherThatIsNot() throws IOException {
        String sweep = sweepFile("""
                set { duration = 20s, faults = [{ kind = crash, at = 5s, hosts = 1 }, { kind = power-off, at = 19900ms, hosts = 1 }] }
                metrics = [detectionAllSeconds.max, detectionAllSeconds.count]
                """);

        assertThat(run("sweep", sweep)).isZero();
        assertThat(out.toString()).containsPattern("never +1");
    }

    @Test
    void aRunThatEndsBeforeTheTrafficHasSettledDoesNotMeasureIt() throws IOException {
        run("run", file("nodes = 3, duration = 3s"), "--seed", "1");
        assertThat(out.toString()).containsPattern("after the last start +not measured");
    }
}
