package dev.grapevine.spring.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

/** Compiles and runs the code of the tutorial, from its text. */
@Tag("nightly")
class TutorialTest {
    private static final Path PAGE = Path.of("../../docs/tutorial-spring.md");

    @TempDir
    Path directory;

    @Test
    void theLockAloneLosesADepositAndTheReportIsThatOfThePage() throws Exception {
        List<String> failures = Launches.failures(run(blocks("java").get(1)));
        assertThat(failures).hasSize(1);
        assertThat(withoutTimes(failures.getFirst()))
                .containsSubsequence(withoutTimes(blocks("text").getFirst()).split("\\s*(\\.\\.\\.|\n)[\\s]*"));
    }

    /** They depend on how far shrinking has come in its time. */
    private static String withoutTimes(String report) {
        return report.replaceAll("(#\\d+ )?at [\\d.]+ s: ", "");
    }

    @Test
    void theFencingTokenLosesNone() throws Exception {
        TestExecutionSummary summary = run(blocks("java").get(3));
        assertThat(Launches.failures(summary)).isEmpty();
        assertThat(summary.getTestsSucceededCount()).isEqualTo(3);
    }

    private static List<String> blocks(String language) throws IOException {
        return Pattern.compile("(?s)```" + language + "\n(.*?)```")
                .matcher(Files.readString(PAGE))
                .results()
                .map(block -> block.group(1))
                .toList();
    }

    private TestExecutionSummary run(String account) throws Exception {
        write("application.properties", blocks("properties").getFirst());
        write("schema.sql", blocks("sql").getFirst());
        List<String> arguments = new ArrayList<>(List.of("-parameters", "-proc:none", "-d", directory.toString()));
        arguments.add(write("Bank.java", blocks("java").get(0)));
        arguments.add(write("Account.java", account));
        arguments.add(write("AccountTest.java", blocks("java").get(2)));
        assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments.toArray(String[]::new)))
                .isZero();
        Thread thread = Thread.currentThread();
        ClassLoader original = thread.getContextClassLoader();
        try (URLClassLoader loader =
                new URLClassLoader(new URL[] {directory.toUri().toURL()}, original)) {
            thread.setContextClassLoader(loader);
            // This module has Spring Cloud on its class path, which the tutorial's project does not.
            return Launches.run(
                    selectClass(loader.loadClass("bank.AccountTest")), "-Dgrapevine.discovery.enabled=false");
        } finally {
            thread.setContextClassLoader(original);
        }
    }

    private String write(String name, String content) throws IOException {
        return Files.writeString(directory.resolve(name), content).toString();
    }
}
