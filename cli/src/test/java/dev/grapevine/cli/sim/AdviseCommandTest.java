package dev.grapevine.cli.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.cli.Main;
import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AdviseCommandTest {
    @ParameterizedTest(name = "{0}")
    @CsvSource(
            delimiter = '|',
            value = {
                "--nodes 2000 --loss 1% --pauses 1s --budget 2KB/s | 0 | Use the profile lan, the default",
                "--nodes 80 --budget 0.22KB/s                      | 0 | Use the profile wan",
                "--nodes 3                                         | 0 | at 100 nodes (the next larger size",
                "--nodes 50000                                     | 1 | Profiles at 2,000 nodes",
                "--nodes 300 --pauses 5s                           | 0 | Use the profile wan",
                "--nodes 2000 --budget 1B/s                        | 1 | No profile fits the budget",
                "--nodes 50000                                     | 1 | Simulate yours: grapevine sim run plan --seed 1"
            })
    void theAnswerComesFromTheTable(String options, int exitCode, String expected) {
        StringWriter out = new StringWriter();
        String[] args = ("advise " + options).split(" ");
        assertThat(Main.run(new PrintWriter(out), new PrintWriter(out), args)).isEqualTo(exitCode);
        assertThat(out.toString()).contains(expected);
    }
}
