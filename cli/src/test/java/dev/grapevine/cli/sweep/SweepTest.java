package dev.grapevine.cli.sweep;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SweepTest {
    static final String SMALL = """
        scenario = plan
        set { duration = 12s }
        vary { nodes = [7, 12], settings.probe-interval = [500ms, 1s] }
        seeds = 1
        """;

    @TempDir
    Path directory;

    private Sweep sweep(String text) throws IOException {
        return Sweep.read(
                Files.writeString(directory.resolve("mine.conf"), text).toString());
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(
            delimiter = '|',
            value = {
                "[1s, 2s]                                  | 1s 2s",
                "{ from = 500ms, to = 4s, factor = 2 }     | 500ms 1s 2s 4s",
                "{ from = 0, to = 1s, step = 400ms }       | 0s 400ms 800ms",
                "{ from = 250us, to = 1ms, step = 250us }  | 250us 500us 750us 1ms",
                "1s                                        | 1s"
            })
    void valuesAreAListOrARange(String values, String expected) throws IOException {
        Sweep sweep = sweep("seeds = 1, vary { let.pause = " + values + " }");
        assertThat(LongStream.range(0, sweep.size())
                        .mapToObj(run -> sweep.point(run).get("let.pause")))
                .containsExactly(expected.split(" "));
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(
            delimiter = '|',
            value = {
                "vary { nodes = [] }                                | nodes has no values",
                "vary { nodes = [5, 5] }                            | nodes has a duplicate value",
                "vary { nodes = { from = 9, to = 5 } }              | nodes is an empty range",
                "vary { nodes = { from = 5, to = 9, step = 0 } }    | an endless range",
                "vary { nodes = { from = 5, to = 9s } }             | the same kind of unit",
                "vary { settings.prob = [1s] }                      | unknown key settings.prob",
                "vary { let.pauses = [1s] }                         | undefined variable let.pauses",
                "vary { let.pause = [1s, 1000ms] }                  | let.pause has a duplicate value",
                "vary { nodes = { from = 5 } }                      | the range is missing to",
                "vary { nodes = [9, 3] }                            | the 3 nodes: 5 (with nodes 3)",
                "metrics = []                                       | metrics must not be empty",
                "metrics = [speed]                                  | unknown metric speed: expected one of detectionFirst",
                "metrics = [detectionAllSeconds]                    | unknown metric detectionAllSeconds: expected",
                "metrics = [memberEvents.joined, seedShare.max]     | unknown metric seedShare.max",
                "metrics = [memberEvents.faild]                     | unknown metric memberEvents.faild",
                "set.zones = 2, metrics = [bytesByZone.z0-z1, bytesByZone.z0] | unknown metric bytesByZone.z0:",
                "metrics = [seedShare, seedShare]                   | metrics lists seedShare twice",
                "vary = []                                          | vary must not be an empty list",
                "seeds = 1.5                                        | a positive integer",
                "vary { network.loss = [2] }                        | network.loss must be between 0 and 1: 2",
                "vary = [{ nodes = 5 }, { network.loss = 0 }]       | the same keys",
                "varies { nodes = [5] }                             | unknown key varies",
                "seeds = 0                                          | a positive integer",
                "scenario = nonesuch                                | no such scenario"
            })
    void anInvalidSweepIsRejectedBeforeAnythingRuns(String text, String message) {
        assertThatThrownBy(() -> sweep(text).validate())
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(message);
    }

    @Test
    void aHugeSweepIsCountedAndEstimatedLazily() throws IOException {
        Sweep sweep =
                sweep("vary { let.pause = { from = 1us, to = 1s, step = 1us }, settings.gossip-fanout = [1, 2] }");
        assertThat(sweep.size()).isEqualTo(1_000_000L * 3 * 3); // two choices and the default, three seeds
        assertThat(sweep.estimatedSeconds()).isGreaterThan(86_400);
    }

    /** An engine that finishes only the first {@code limit} runs and records the order in which they were submitted. */
    private record LimitedEngine(int limit, List<Run> submitted) implements Engine {
        @Override
        public void run(List<Run> runs, BooleanSupplier cancelled, ResultListener listener) {
            submitted.addAll(runs);
            new ThreadEngine(1).run(runs.subList(0, Math.min(limit, runs.size())), cancelled, listener);
        }

        @Override
        public void close() {}
    }

    @Test
    void anInterruptedSweepResumesAndEndsWithTheSameTable() throws IOException {
        Sweep sweep = sweep(SMALL);
        Path interrupted = directory.resolve("stopped.csv");
        List<Run> submitted = new ArrayList<>();
        new ResultTable(sweep, interrupted).fill(new LimitedEngine(2, submitted), () -> false, seconds -> {});
        assertThat(submitted)
                .extracting(run -> run.settings().get("nodes"))
                .isSortedAccordingTo((a, b) -> b.length() - a.length());
        Files.writeString(interrupted, Files.readString(interrupted) + "a line that was cut o");

        ResultTable resumed = new ResultTable(sweep, interrupted);
        assertThat(resumed.missing()).hasSize(6 - 2);
        submitted.clear();
        resumed.fill(new LimitedEngine(99, submitted), () -> false, seconds -> {});
        assertThat(submitted).hasSize(6 - 2);

        Path uninterrupted = directory.resolve("uninterrupted.csv");
        new ResultTable(sweep, uninterrupted).fill(new ThreadEngine(2), () -> false, seconds -> {});
        assertThat(interrupted).hasSameBinaryContentAs(uninterrupted);
    }

    @Test
    void aNarrowerSweepKeepsTheOtherRowsAndReportsOnlyItsOwn() throws IOException {
        Path file = directory.resolve("t.csv");
        String wide = "set { duration = 7s }, vary { nodes = [6, 7] }, seeds = 1";
        new ResultTable(sweep(wide), file).fill(new ThreadEngine(1), () -> false, seconds -> {});

        ResultTable narrow = new ResultTable(sweep(wide.replace("6, 7", "7")), file);
        narrow.fill(new ThreadEngine(1), () -> false, seconds -> {});

        assertThat(narrow.points()).extracting(Point::settings).containsExactly(Map.of("nodes", "7"));
        assertThat(new ResultTable(sweep(wide), file).missing()).isEmpty();
    }

    @Test
    void aRunThatFailsIsKeptWithItsSeed() throws IOException {
        Sweep sweep = sweep("set { nodes = 8, duration = 9s }, vary { expect.detect-median = [1ns, 30s] }, seeds = 2");
        ResultTable table = new ResultTable(sweep, directory.resolve("t.csv"));
        table.fill(new ThreadEngine(2), () -> false, seconds -> {});
        List<Point> points = table.points();
        assertThat(points.getFirst().failures())
                .containsOnlyKeys(1L, 2L)
                .allSatisfy((seed, message) -> assertThat(message).startsWith("detect-median"));
        assertThat(points.getLast().failures()).isEmpty();
    }

    @Test
    void theTableOfAnotherSweepIsRejected() throws IOException {
        Path table = directory.resolve("t.csv");
        new ResultTable(sweep("set { nodes = 6, duration = 7s }, seeds = 1"), table)
                .fill(new ThreadEngine(1), () -> false, seconds -> {});
        assertThatThrownBy(() -> new ResultTable(sweep("set { nodes = 7, duration = 7s }, seeds = 1"), table))
                .hasMessageContaining("not a result table of this sweep");
    }

    @ParameterizedTest(name = "{0}")
    @ValueSource(strings = {"my notes", "my notes\n", "sweep,seed\n"})
    void anUnrelatedFileIsLeftUntouched(String text) throws IOException {
        Path notes = Files.writeString(directory.resolve("notes.txt"), text);
        assertThatThrownBy(() -> new ResultTable(sweep("seeds = 1"), notes))
                .hasMessageContaining("not a result table of this sweep");
        assertThat(notes).hasContent(text);
    }

    private static Point point(String probe, double seconds, double bytes, double errors) {
        Map<String, Point.Stats> values = new LinkedHashMap<>();
        values.put("speed", new Point.Stats(seconds, seconds, seconds));
        values.put("cost", new Point.Stats(bytes, bytes, bytes));
        values.put("errors", new Point.Stats(errors, errors, errors));
        return new Point(Map.of("settings.probe-interval", probe), values, 1, Map.of());
    }

    @Test
    void theFrontierIsParetoOptimalAndAdviceNeverAddsErrors() {
        Point baseline = point(Sweep.DEFAULT, 4, 200, 0);
        Point errorProne = point("1", 1, 200, 3);
        Point good = point("2", 3, 190, 0);
        Point cheap = point("3", 9, 100, 0);
        Point dominated = point("4", 9, 300, 0);
        List<Point> all = List.of(baseline, errorProne, good, cheap, dominated);
        assertThat(Point.frontier(all)).containsExactly(errorProne, good, cheap);
        assertThat(Point.fastest(all, 200, baseline)).hasValue(good);
        assertThat(Point.cheapest(all, 4, baseline)).hasValue(good);
    }
}
