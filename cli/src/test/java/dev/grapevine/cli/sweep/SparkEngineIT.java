package dev.grapevine.cli.sweep;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.spark.SparkEnv;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Runs Spark in local mode, which opens sockets. {@code SparkClusterIT} covers a real cluster. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class SparkEngineIT {
    @AutoClose
    private final Engine spark = new SparkEngine("local[2]");

    @Test
    void localModeBindsToLoopback() {
        assertThat(SparkEnv.get().rpcEnv().address().host()).isEqualTo("127.0.0.1");
    }

    @Test
    void aSweepWritesTheSameTableAsOnThreads(@TempDir Path directory) throws IOException {
        Sweep sweep = Sweep.read(Files.writeString(directory.resolve("sweep.conf"), SweepTest.SMALL)
                .toString());
        Path onThreads = directory.resolve("threads.csv");
        Path onSpark = directory.resolve("spark.csv");
        new ResultTable(sweep, onThreads).fill(new ThreadEngine(1), () -> false, seconds -> {});
        new ResultTable(sweep, onSpark).fill(spark, () -> false, seconds -> {});
        assertThat(onSpark).hasSameBinaryContentAs(onThreads);
    }
}
