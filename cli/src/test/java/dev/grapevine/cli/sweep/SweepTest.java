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
import org.apache.spark.SparkEnv;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SweepTest {
    private static final String SMALL = """
        scenario = plan
        set { duration = 12s }
        vary { nodes = [7, 12], settings.probe-interval = [500ms, 1s] }
        seeds = 1
        """;

    @TempDir
    Path folder;

    private Sweep sweep(String text) throws IOException {
        return Sweep.read(Files.writeString(folder.resolve("mine.conf"), text).toString());
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(
            delimiter = '|',
            value = {
                "[1s, 2s]                                  | 1s 2s",
                "{ from = 500ms, to = 4s, times = 2 }      | 500ms 1s 2s 4s",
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
                "vary { nodes = [5, 5] }                            | nodes has a value twice",
                "vary { nodes = { from = 9, to = 5 } }              | nodes is an empty range",
                "vary { nodes = { from = 5, to = 9, step = 0 } }    | a range without end",
                "vary { nodes = { from = 5, to = 9s } }             | the same kind of unit",
                "vary { settings.prob = [1s] }                      | unknown key settings.prob",
                "vary { let.pauses = [1s] }                         | no value let.pauses",
                "vary { let.pause = [1s, 1000ms] }                  | let.pause has a value twice",
                "vary { nodes = { from = 5 } }                      | the range lacks to",
                "vary { nodes = [9, 3] }                            | only 3 nodes (with nodes 3)",
                "measures = []                                      | measures is empty",
                "measures = [speed]                                 | unknown measure speed: known are detectionFirst",
                "measures = [detectionAllSeconds]                   | unknown measure detectionAllSeconds: known",
                "measures = [memberEvents.joined, seedShare.max]    | unknown measure seedShare.max",
                "seeds = 1.5                                        | a whole number, at least 1",
                "vary { network.loss = [2] }                        | network.loss is 2",
                "vary = [{ nodes = 5 }, { network.loss = 0 }]       | the same keys",
                "varies { nodes = [5] }                             | unknown key varies",
                "seeds = 0                                          | a whole number, at least 1",
                "scenario = nonesuch                                | no such scenario"
            })
    void aWrongSweepIsRefusedBeforeAnythingRuns(String text, String why) {
        assertThatThrownBy(() -> sweep(text).check())
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(why);
    }

    @Test
    void aHugeSweepIsCountedAndTimedWithoutListingIt() throws IOException {
        Sweep sweep =
                sweep("vary { let.pause = { from = 1us, to = 1s, step = 1us }, settings.gossip-fanout = [1, 2] }");
        assertThat(sweep.size()).isEqualTo(1_000_000L * 3 * 3); // two choices and the default, three seeds
        assertThat(sweep.seconds()).isGreaterThan(86_400);
    }

    /** Threads that stop after some results, and note the order in which runs begin. */
    private record Watched(int most, List<Run> begun) implements Engine {
        @Override
        public void run(List<Run> runs, BooleanSupplier stop, Taker taker) {
            begun.addAll(runs);
            new Threads(1).run(runs.subList(0, Math.min(most, runs.size())), stop, taker);
        }

        @Override
        public int width() {
            return 1;
        }

        @Override
        public void close() {}
    }

    @Test
    void aStoppedSweepGoesOnAndEndsWithTheSameTableAsOneOnSpark() throws IOException {
        Sweep sweep = sweep(SMALL);
        Path stopped = folder.resolve("stopped.csv");
        List<Run> begun = new ArrayList<>();
        new Table(sweep, stopped).fill(new Watched(2, begun), () -> false, seconds -> {});
        assertThat(begun)
                .extracting(run -> run.settings().get("nodes"))
                .isSortedAccordingTo((a, b) -> b.length() - a.length());
        Files.writeString(stopped, Files.readString(stopped) + "a line that was cut o");

        Table again = new Table(sweep, stopped);
        assertThat(again.missing()).hasSize(6 - 2);
        begun.clear();
        again.fill(new Watched(99, begun), () -> false, seconds -> {});
        assertThat(begun).hasSize(6 - 2);

        Path spark = folder.resolve("spark.csv");
        try (Engine engine = new Spark("local[2]")) {
            assertThat(SparkEnv.get().rpcEnv().address().host())
                    .as("no other computer reaches it")
                    .isEqualTo("127.0.0.1");
            new Table(sweep, spark).fill(engine, () -> false, seconds -> {});
            assertThat(Seeds.firstBroken(
                            engine,
                            "plan",
                            Map.of("nodes", "6", "duration", "9s", "expect.detect-p999", "1s"),
                            3,
                            2,
                            () -> false,
                            () -> {}))
                    .hasValue(3);
        }
        assertThat(spark).hasSameTextualContentAs(stopped);
    }

    @Test
    void aRunThatFailsIsKeptWithItsSeed() throws IOException {
        Sweep sweep = sweep("set { nodes = 8, duration = 9s }, vary { expect.detect-median = [1ns, 30s] }, seeds = 2");
        Table table = new Table(sweep, folder.resolve("t.csv"));
        table.fill(new Threads(2), () -> false, seconds -> {});
        List<Point> points = table.points();
        assertThat(points.getFirst().broken())
                .containsOnlyKeys(1L, 2L)
                .allSatisfy((seed, why) -> assertThat(why).startsWith("detect-median"));
        assertThat(points.getLast().broken()).isEmpty();
    }

    @Test
    void theRowsOfAnotherSweepAreRefused() throws IOException {
        Path table = folder.resolve("t.csv");
        new Table(sweep("set { nodes = 6, duration = 7s }, seeds = 1"), table)
                .fill(new Threads(1), () -> false, seconds -> {});
        assertThatThrownBy(() -> new Table(sweep("set { nodes = 7, duration = 7s }, seeds = 1"), table))
                .hasMessageContaining("another sweep");
    }

    @ParameterizedTest(name = "{0}")
    @ValueSource(strings = {"my notes", "my notes\n", "sweep,seed\n"})
    void aFileThatHoldsNoTableStaysAsItIs(String text) throws IOException {
        Path notes = Files.writeString(folder.resolve("notes.txt"), text);
        assertThatThrownBy(() -> new Table(sweep("seeds = 1"), notes)).hasMessageContaining("another sweep, or none");
        assertThat(notes).hasContent(text);
    }

    private static Point point(String probe, double seconds, double bytes, double mistakes) {
        Map<String, Point.Spread> values = new LinkedHashMap<>();
        values.put("speed", new Point.Spread(seconds, seconds, seconds));
        values.put("cost", new Point.Spread(bytes, bytes, bytes));
        values.put("mistakes", new Point.Spread(mistakes, mistakes, mistakes));
        return new Point(Map.of("settings.probe-interval", probe), values, 1, Map.of());
    }

    @Test
    void theFrontierHasWhatNothingBeatsAndAdviceNeverBuysSpeedWithMistakes() {
        Point usual = point(Sweep.DEFAULT, 4, 200, 0);
        Point hasty = point("1", 1, 200, 3);
        Point good = point("2", 3, 190, 0);
        Point cheap = point("3", 9, 100, 0);
        Point bad = point("4", 9, 300, 0);
        List<Point> all = List.of(usual, hasty, good, cheap, bad);
        assertThat(Point.frontier(all)).containsExactly(hasty, good, cheap);
        assertThat(Point.fastest(all, 200, usual)).hasValue(good);
        assertThat(Point.cheapest(all, 4, usual)).hasValue(good);
    }
}
