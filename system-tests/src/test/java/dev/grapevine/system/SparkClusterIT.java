package dev.grapevine.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs a sweep on a standalone Spark cluster on loopback, kills one of its two workers midway, and compares the result
 * table with that of local threads. Spark is downloaded by {@code scripts/spark}.
 *
 * <pre>
 * scripts/maven -Plong verify -pl system-tests -am -Dit.test=SparkClusterIT -Dfailsafe.failIfNoSpecifiedTests=false
 * </pre>
 */
@Tag("long")
@Timeout(900)
class SparkClusterIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(5);
    private static final String SPARK_HOME =
            Path.of("../cli/target/spark").toAbsolutePath().normalize().toString();
    private static final int RUNS = 16;
    private static final String SWEEP = """
            set { duration = 30s }
            vary { nodes = [30, 90], network.loss = [0, 5%], settings.probe-interval = 500ms }
            seeds = 2
            """;

    @TempDir
    Path directory;

    @BeforeEach
    void downloadSpark() throws Exception {
        ChildProcess.run(0, new ProcessBuilder("../scripts/spark"), TIMEOUT);
    }

    @Test
    void losingAWorkerDoesNotChangeTheTable() throws Exception {
        Files.writeString(directory.resolve("sweep.conf"), SWEEP);
        Path onThreads = directory.resolve("threads.csv");
        Path onSpark = directory.resolve("spark.csv");
        ChildProcess.run(0, sweep(onThreads, "--threads", "2"), TIMEOUT);
        assertThat(rowCount(onThreads)).isEqualTo(RUNS);

        try (ChildProcess master = startDaemon("master.Master")) {
            String url = master.awaitOutput("Starting Spark master at (spark://[0-9.:]+)")
                    .group(1);
            try (ChildProcess victim = startWorker("victim", url);
                    ChildProcess survivor = startWorker("survivor", url)) {
                victim.awaitOutput("Successfully registered with master");
                survivor.awaitOutput("Successfully registered with master");
                try (ChildProcess driver = new ChildProcess(sweep(onSpark, "--spark", url))) {
                    await().atMost(TIMEOUT)
                            .until(() ->
                                    rowCount(onSpark) > 0 || !driver.handle().isAlive());
                    kill(victim);
                    assertThat(rowCount(onSpark))
                            .as("runs finished when the worker was killed:%n%s", driver.output())
                            .isBetween(1L, RUNS - 1L);
                    assertThat(driver.awaitExit(TIMEOUT))
                            .as("exit code:%n%s", driver.output())
                            .isZero();
                }
            }
        }
        assertThat(onSpark).hasSameBinaryContentAs(onThreads);
    }

    private ProcessBuilder sweep(Path table, String option, String value) {
        return withSpark(
                Distribution.process("sim", "sweep", "sweep.conf", "--table", table.toString(), option, value));
    }

    private ChildProcess startWorker(String name, String masterUrl) throws IOException {
        String workDirectory = directory.resolve(name).toString();
        return startDaemon("worker.Worker", "--cores", "1", "--memory", "1g", "--work-dir", workDirectory, masterUrl);
    }

    private ChildProcess startDaemon(String mainClass, String... args) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "@" + Distribution.home().resolve("conf/spark.options"),
                "-Xmx256m",
                "-cp",
                SPARK_HOME + "/jars/*",
                "org.apache.spark.deploy." + mainClass);
        Collections.addAll(builder.command(), "--host", "127.0.0.1", "--port", "0", "--webui-port", "0");
        Collections.addAll(builder.command(), args);
        return new ChildProcess(withSpark(builder));
    }

    private ProcessBuilder withSpark(ProcessBuilder builder) {
        Map<String, String> environment = builder.environment();
        environment.put("JAVA_HOME", System.getProperty("java.home"));
        environment.put("SPARK_HOME", SPARK_HOME);
        environment.put("SPARK_SCALA_VERSION", "2.13");
        environment.put("SPARK_LOCAL_IP", "127.0.0.1");
        environment.put("SPARK_LOCAL_DIRS", directory.toString()); // a killed worker does not clean up
        return builder.directory(directory.toFile());
    }

    /** Kills a worker and its executors. The worker goes first, so that it cannot launch a replacement executor. */
    private static void kill(ChildProcess worker) {
        var executors = worker.handle().descendants().toList();
        assertThat(executors)
                .as("executors of the worker:%n%s", worker.output())
                .isNotEmpty();
        worker.handle().destroyForcibly();
        executors.forEach(ProcessHandle::destroyForcibly);
    }

    private static long rowCount(Path table) throws IOException {
        return Files.exists(table) ? Files.readString(table).lines().skip(1).count() : 0;
    }
}
