package dev.grapevine.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.internal.Version;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MainTest {
    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();

    @Test
    void theVersionNamesTheBuildAndTheJava() {
        assertThat(run("--version")).isEqualTo(ExitCode.OK);
        assertThat(out.toString())
                .startsWith("grapevine " + Version.current() + " on Java " + Runtime.version())
                .doesNotContain("${");
        assertThat(err.toString()).isEmpty();
    }

    @Test
    void theHelpShowsExamplesAndExitCodes() {
        assertThat(run("--help")).isEqualTo(ExitCode.OK);
        assertThat(out.toString()).contains("Usage: grapevine", "Examples:", "Exit codes:", "usage error");
        assertThat(err.toString()).isEmpty();
    }

    @Test
    void anUnknownOptionPrintsOneLineAndExitsWith2() {
        assertThat(run("--no-such-option")).isEqualTo(ExitCode.USAGE);
        assertOneLineOnErrOnly();
    }

    @Test
    void aMissingCommandIsAUsageError() {
        assertThat(run()).isEqualTo(ExitCode.USAGE);
        assertOneLineOnErrOnly();
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "inspect serf --version, 0, on Java",
        "agent --version, 0, on Java",
        "inspect --help, 0, Examples:",
        "members --help, 0, 127.0.0.1:7946",
        "inspect serf --addr 127.0.0.1:1 --count 1, 1, nothing listens at 127.0.0.1:1",
        "inspect serf 127.0.0.1:1 --interval 0s, 2, at least 1ms",
        "inspect redis 127.0.0.1:1 --password=secret more, 2, unknown option --password (",
        "inspect serf 127.0.0.1:0, 2, port",
        "inspect serf 127.0.0.1:1 --key-file none, 2, cannot read the key file",
        "inspect redis, 2, exactly one node",
        "inspect bitcoin 127.0.0.1 --addr 127.0.0.2, 2, exactly one node",
        "sim trace plan --nodes 10 --until 1500ms, 0, n0",
        "sim sweep lan --threads 0 --table target/none.csv, 2, --threads must be",
        "replay none --until 2s, 2, none does not exist",
        "demo --interval 1m30s, 2, --interval must be"
    })
    void theSameOptionMeansTheSameInEachCommand(String line, int exit, String expected) {
        assertThat(run(line.split(" "))).as("%s", err).isEqualTo(exit);
        assertThat((exit == ExitCode.OK ? out : err).toString()).contains(expected);
    }

    @Test
    void theAgentAcceptsTheSameClusterAndKeyOptionsAsItsClients(@TempDir Path folder) throws IOException {
        Path key = Files.writeString(folder.resolve("key"), "ab".repeat(32));
        assertThat(run("agent", "--cluster=shop", "--key-file=" + key, "--print-config"))
                .isZero();
        assertThat(out.toString()).containsPattern("cluster +shop").containsPattern("key +.set. +command line");
    }

    @Test
    void theAgentHasAnOptionForEachSettingOfItsNode() {
        assertThat(run("agent", "--fanout=3", "--gossip-mode=pull", "--disable-inspection", "--print-config"))
                .isZero();
        assertThat(out.toString())
                .containsPattern("fanout +3 +command line")
                .containsPattern("gossip-mode +pull +command line")
                .containsPattern("disable-inspection +true +command line")
                .containsPattern("allow-plaintext +false +default");
    }

    private int run(String... args) {
        return Main.run(new PrintWriter(out, true), new PrintWriter(err, true), args);
    }

    private void assertOneLineOnErrOnly() {
        assertThat(out.toString()).isEmpty();
        assertThat(err.toString().lines()).hasSize(1).allMatch(line -> line.startsWith("grapevine: "));
    }
}
