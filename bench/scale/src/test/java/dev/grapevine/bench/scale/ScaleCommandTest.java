package dev.grapevine.bench.scale;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.cli.Main;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

class ScaleCommandTest {
    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();

    private int run(String options, String... more) {
        List<String> args = new ArrayList<>(List.of(options.split(" ")));
        args.addAll(List.of(more));
        return Main.runCommand(
                new ScaleCommand(), new PrintWriter(out), new PrintWriter(err), args.toArray(String[]::new));
    }

    @Test
    @Tag("slow")
    void measuresEveryPhaseWithAFullAndWithAPartialView(@TempDir Path directory) throws IOException {
        String options = " --partial-view-from 24 --duration 10s --partition 20s --json --append --out";
        run("--members 24" + options, directory.toString());
        assertThat(run("--seed 2" + options, directory.toString())).isEqualTo(2);
        out.getBuffer().setLength(0);
        int exitCode = run("--members 20" + options, directory.toString());

        JsonNode report = JsonMapper.shared().readTree(out.toString());
        assertThat(report.get("problems")).isEmpty();
        for (JsonNode size : report.get("sizes")) {
            for (String phase : List.of("start", "restart", "partition")) {
                if (phase.equals("partition") && size.get("partialView").asBoolean()) continue;
                assertThat(size.get(phase).get("seconds").asDouble()).as(phase).isBetween(0.25, 60.0);
                assertThat(size.get(phase).get("falseFailures").asInt())
                        .as(phase)
                        .isZero();
            }
            assertThat(size.at("/steady/topic/updates").asInt()).isEqualTo(20);
            assertThat(size.at("/steady/load/crossZoneShare").asDouble()).isBetween(0.05, 0.9);
            assertThat(size.at("/steady/load/payloadCrossings").asDouble()).isGreaterThanOrEqualTo(2);
        }
        JsonNode full = report.at("/sizes/0/steady");
        assertThat(full.at("/health/maxSeconds").asDouble()).isStrictlyBetween(0.0, 2.0);
        assertThat(full.at("/heap/byPackage/state").asLong()).isPositive();
        assertThat(report.at("/sizes/1/partialView").asBoolean()).isTrue();
        // Twenty members have too few services to outweigh what a node needs in any case.
        assertThat(exitCode).isEqualTo(1);
        assertThat(Files.readString(directory.resolve("README.md")))
                .containsPattern("300 bytes of heap .* at 20 \\| not met")
                .contains("| nodes | 20 | 24 (partial view) |");
    }

    @Tag("nightly")
    @Test
    void measuresEachFeatureAndAddsToEarlierResults(@TempDir Path directory) throws IOException {
        String options = " --duration 10s --restarts 0 --json --append --out";
        run("--features quorum-ring --members 24" + options, directory.toString());
        out.getBuffer().setLength(0);
        assertThat(run("--features --members 20" + options, directory.toString()))
                .as("%s", out)
                .isZero();

        List<FeatureLoad> results =
                JsonMapper.shared().readValue(out.toString(), ScaleReport.class).features();
        assertThat(results).hasSize(Feature.values().length + 1);
        assertThat(results)
                .filteredOn(result -> result.operations() > 0)
                .hasSize(6)
                .allMatch(result -> result.succeeded() == result.operations());
        assertThat(Files.readString(directory.resolve("README.md")))
                .containsPattern("quorum-ring: the busiest .* at 24 \\| met");
    }

    @Test
    void theRawResultsCanBeKeptApartFromThePage(@TempDir Path pages, @TempDir Path results) {
        String options = "--members 20 --duration 1s --without services,ring,map,restart,partition --append --out "
                + pages + " --results";
        run(options, results.toString());

        assertThat(pages.resolve("README.md")).exists();
        assertThat(pages.resolve("results.json")).doesNotExist();
        assertThat(run("--seed 2 " + options, results.toString())).isEqualTo(2);
        assertThat(err.toString()).contains(results.resolve("results.json") + " has another workload or seed");
    }

    @Test
    void aForeignReadmeIsLeftAlone(@TempDir Path directory) throws IOException {
        Path readme = Files.writeString(directory.resolve("README.md"), "mine");

        assertThat(run("--members 20 --duration 1s --without partition --out", directory.toString()))
                .isEqualTo(2);
        assertThat(readme).hasContent("mine");
    }

    @Test
    void anIncompleteSizeStaysMarkedUntilItIsRunAgain(@TempDir Path directory) throws IOException {
        report(30, Map.of(30, "Interrupted at 30 members.")).write(directory, directory);

        assertThat(report(40, Map.of()).withEarlier(directory).problems()).containsOnlyKeys(30);
        assertThat(report(30, Map.of()).withEarlier(directory).problems()).isEmpty();
    }

    private static ScaleReport report(int members, Map<Integer, String> problems) {
        Measurement.Recovery start = new Measurement.Recovery(1.0, Map.of(), 0);
        List<Measurement> sizes = List.of(new Measurement(members, false, start, null, null, null, 1, 1));
        Workload workload = new Workload(Set.of(), false, 0, 0, 0, 0, 1, 1);
        return new ScaleReport("bench/run scale", 1, workload, problems, sizes, List.of());
    }

    @Test
    void aTimeoutMissesItsTargetAndIsNoNumber() {
        Measurement.Recovery quick = new Measurement.Recovery(1.0, Map.of(), 0);
        Measurement.Recovery never = new Measurement.Recovery(null, Map.of(), 2);

        List<Target> targets = Target.all(List.of(
                new Measurement(100, false, quick, null, never, null, 1, 1),
                new Measurement(300, false, quick, null, quick, null, 1, 1)));

        assertThat(targets)
                .contains(
                        new Target("a tenth restarts: converged within 60 s", "not within 180 s at 100", false),
                        new Target("a tenth restarts: no reachable node is declared failed", "2 at 100", false),
                        new Target("a third is partitioned: converged within 60 s", "–", null));
    }

    @Test
    void theHeapIncludesSpareCapacityAndCountsAnObjectOnce() {
        List<long[]> list = new ArrayList<>(100);
        list.add(new long[10]);
        list.add(list.getFirst());

        assertThat(ObjectGraph.bytesByPackage(list)).containsExactly(Map.entry("api", 24L + 416 + 96));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "--members 100,5          | --members must be within 20 to 60000, not 5",
                "--duration 1500ms        | --duration must be whole seconds",
                "--features --without map | --without does not apply to --features",
                "--restarts -1            | --restarts must be within"
            })
    void badOptionsAreNamed(String options, String message) {
        assertThat(run(options)).isEqualTo(2);
        assertThat(err.toString()).contains(message);
    }
}
