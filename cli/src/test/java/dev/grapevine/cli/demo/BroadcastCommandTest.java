package dev.grapevine.cli.demo;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.cli.Main;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BroadcastCommandTest {
    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();

    private int run(String... arguments) {
        String[] all = Stream.concat(Stream.of("demo", "broadcast"), Stream.of(arguments))
                .toArray(String[]::new);
        return Main.run(new PrintWriter(out), new PrintWriter(err), all);
    }

    @Test
    void theGuaranteeHoldsAndThePageShowsTheTree(@TempDir Path folder) throws Exception {
        Path page = folder.resolve("tree.html");
        int code = run("--nodes=6", "--guarantee=ordered", "--messages=60", "--json", "--seed=3", "--report=" + page);
        assertThat(code).isZero();
        assertThat(out.toString()).contains("\"held\" : true", "\"coverage\" : 1.0", "\"twice\" : 0");
        assertThat(Files.readString(page)).contains("\"kind\":\"spread\"", "\"nodes\":6", "The tree", "among 6 nodes");
    }

    @Test
    void nodesThatKnowOnlyNeighboursKeepTheGuarantee() {
        int code = run("--nodes=12", "--partial", "--messages=60", "--json", "--seed=3", "--kill=2");
        assertThat(code).isZero();
        assertThat(out.toString()).contains("\"held\" : true", "\"partial\" : true", "\"everywhere\" : null");
    }

    @Test
    void coverageAndBudgetAreKeptOrReportedAsContradictory() {
        int code = run(
                "--nodes=8",
                "--guarantee=best-effort",
                "--messages=200",
                "--json",
                "--seed=3",
                "--coverage=0.99",
                "--budget=200000");
        assertThat(code).isZero();
        assertThat(out.toString()).contains("\"held\" : true", "\"contradicted\" : 0");
    }

    @ParameterizedTest
    @CsvSource({
        "--guarantee=loud, but was 'loud'",
        "--size=much, is not a size such as 128B",
        "--size=65MiB, must be within 1 to 67108864",
        "--nodes=1, must be within 2 to 1000",
        "--kill=30, must be within 0 to 18",
        "--senders=0, must be within 1 to 20",
        "--loss=2, must be within 0 to 0.9",
        "--messages=9000000, must be within 1 to 2500000",
        "--coverage=0.3, coverage must be 0 or in 0.5",
        "--coverage=0.9, is for --guarantee best-effort",
        "--report=/no/such/folder/page.html, cannot be written",
        "--budget=100, must be at least 1024"
    })
    void errorsNameTheBadOptionAndGoodValues(String option, String sentence) {
        assertThat(run(option)).isEqualTo(2);
        assertThat(err.toString()).contains(sentence);
    }
}
