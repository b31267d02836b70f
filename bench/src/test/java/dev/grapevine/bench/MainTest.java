package dev.grapevine.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

class MainTest {
    @Test
    void thePagesShowTheRecordedResults() throws IOException {
        for (TablesCommand.Section section : TablesCommand.sections(Path.of("..")))
            assertThat(Files.readString(section.page()))
                    .as("%s is out of date: run bench/run tables", section.page())
                    .isEqualTo(section.updatedPage());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            flow                          | name one of the suites app, service
            app rpc                       | there is no workload rpc
            service rpc                   | there is no row rpc
            app --runs 0                  | --runs must be at least 1
            topics --libraries infinispan | cannot measure infinispan
            topics --members 65           | --members must be from 2 to 64
            sweep topics --operations put | leaves nothing to measure
            rpc --publish                 | no page shows this suite
            """)
    void wrongUsageIsOneLine(String line, String reason) {
        StringWriter errors = new StringWriter();

        int exitCode = Main.program().setErr(new PrintWriter(errors, true)).execute(line.split(" ", -1));

        assertThat(exitCode).isEqualTo(2);
        assertThat(errors.toString()).hasLineCount(1).contains(reason);
    }

    @Test
    void theExamplesInTheHelpCanBeCopied() {
        for (CommandLine suite : Main.program().getSubcommands().values())
            for (String example : suite.getCommandSpec().usageMessage().footer())
                assertThatCode(() -> Main.program()
                                .parseArgs(example.replace("  bench/run ", "").split(" ", -1)))
                        .as(example)
                        .doesNotThrowAnyException();
    }
}
