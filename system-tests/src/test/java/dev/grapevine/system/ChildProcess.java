package dev.grapevine.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.awaitility.core.ConditionTimeoutException;

/** A program started by a test, with stdout and stderr captured together. Closing kills it and its descendants. */
final class ChildProcess implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final Process process;
    private final StringBuffer output = new StringBuffer();
    private final Thread reader;

    ChildProcess(ProcessBuilder builder) throws IOException {
        process = builder.redirectErrorStream(true).start();
        process.getOutputStream().close();
        reader = Thread.ofPlatform().daemon().start(() -> {
            try (var lines = process.inputReader(StandardCharsets.UTF_8)) {
                for (String line; (line = lines.readLine()) != null; ) output.append(line + "\n");
            } catch (IOException killed) {
                // Killing the process closes the stream.
            }
        });
    }

    /** Runs a program to its end, checks its exit code and returns its output. */
    static String run(int expectedExitCode, ProcessBuilder builder) throws IOException, InterruptedException {
        return run(expectedExitCode, builder, TIMEOUT);
    }

    static String run(int expectedExitCode, ProcessBuilder builder, Duration timeout)
            throws IOException, InterruptedException {
        try (ChildProcess child = new ChildProcess(builder)) {
            assertThat(child.awaitExit(timeout))
                    .as("exit code of %s:%n%s", builder.command(), child.output)
                    .isEqualTo(expectedExitCode);
            return child.output();
        }
    }

    static void signal(String name, long pid) throws IOException, InterruptedException {
        run(0, new ProcessBuilder("sh", "-c", "kill -" + name + " " + pid));
    }

    ProcessHandle handle() {
        return process.toHandle();
    }

    String output() {
        return output.toString();
    }

    /** Waits until the output matches a regular expression, and returns the match. */
    Matcher awaitOutput(String regex) {
        Pattern pattern = Pattern.compile(regex, Pattern.MULTILINE);
        try {
            await().atMost(TIMEOUT)
                    .pollInterval(Duration.ofMillis(10))
                    .until(() -> pattern.matcher(output()).find() || !reader.isAlive());
        } catch (ConditionTimeoutException e) {
            // reported below, with the output
        }
        Matcher matcher = pattern.matcher(output());
        assertThat(matcher.find()).as("%s in:%n%s", regex, output).isTrue();
        return matcher;
    }

    int awaitExit(Duration timeout) throws InterruptedException {
        assertThat(process.waitFor(timeout.toMillis(), TimeUnit.MILLISECONDS))
                .as("exited in time:%n%s", output)
                .isTrue();
        reader.join(Duration.ofSeconds(5));
        return process.exitValue();
    }

    @Override
    public void close() {
        process.descendants().forEach(ProcessHandle::destroyForcibly);
        process.destroyForcibly().onExit().join();
    }
}
