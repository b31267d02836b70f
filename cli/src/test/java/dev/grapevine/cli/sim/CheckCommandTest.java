package dev.grapevine.cli.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.cli.Main;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CheckCommandTest {
    private static String check(int exitCode, String... options) {
        StringWriter out = new StringWriter();
        String[] args =
                Stream.concat(Stream.of("sim", "check"), Stream.of(options)).toArray(String[]::new);
        assertThat(Main.run(new PrintWriter(out), new PrintWriter(out), args))
                .as("%s", out)
                .isEqualTo(exitCode);
        return out.toString();
    }

    @Test
    void aSearchThatPassesSaysWhatItHasCovered() {
        assertThat(check(0, "--only", "sets,crash", "--nodes", "2", "--faults", "1", "--seeds", "2"))
                .contains("2 histories from seed 1", "The least applied", "It has not reached");
    }

    @Test
    void aFailureHasATimelineAndItsCommand(@TempDir Path folder) {
        Path report = folder.resolve("check.html");

        assertThat(check(1, "--replay", "seed=1 members=2 tickets partition(2,5,1)", "--report", report.toString()))
                .contains("sold-once is violated", "Sold", "--replay 'seed=1 members=2");
        assertThat(report).content().contains("sold-once");
    }

    /** One pod of three has lost power and stays listed, and a second restarts. The third may well be cut off from the first. */
    @Test
    void aCacheInAMinorityRaisesNoFalseAlarm() {
        String plan =
                "seed=21 members=3 caches kubernetes arbiter light-load settle(0,0,0) restart(1,300,2) restart(150,20,3)";

        assertThat(check(0, "--replay", plan, "--list")).contains("CACHE_UNRELIABLE");
    }

    @Test
    void aSearchThatKeepsGoingPrintsThePlanOfEveryFailure() {
        String printed = check(1, "--only tickets,partition --nodes 3 --seeds 6 --keep-going --no-shrink".split(" "));

        assertThat(printed.lines().filter(line -> line.contains("sold-once is violated by seed=")))
                .hasSizeGreaterThan(1);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(
            delimiter = '|',
            value = {
                "--only lcoks   | lcoks",
                "--find nothing | nothing",
                "--nodes 31     | --nodes",
                "--list         | needs --replay",
                "--replay rnigs | rnigs",
                "--replay rings --nodes 5 | edit the plan",
                "--only locks --without locks | both wanted and excluded",
                "--only tcp-only,tcp-dropped | does not go with"
            })
    void badInputGetsOneLine(String options, String expected) {
        assertThat(check(2, options.split(" "))).contains(expected).hasLineCount(1);
    }
}
