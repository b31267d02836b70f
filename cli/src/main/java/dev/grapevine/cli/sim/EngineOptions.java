package dev.grapevine.cli.sim;

import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Output;
import dev.grapevine.cli.sweep.Engine;
import dev.grapevine.cli.sweep.SparkEngine;
import dev.grapevine.cli.sweep.ThreadEngine;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Options that choose where simulations run: on local threads or on Spark. */
final class EngineOptions {
    @Option(names = "--threads", paramLabel = "N", description = "Threads; results are unaffected (default: all CPUs).")
    int threads = Runtime.getRuntime().availableProcessors();

    @Option(
            names = "--spark",
            paramLabel = "MASTER",
            description = "Run on an Apache Spark cluster, such as spark://host:7077. Requires SPARK_HOME.")
    @Nullable
    String sparkMaster;

    /** Describes how long {@code seconds} of CPU time take on this engine. */
    String describeDuration(double seconds) {
        return sparkMaster == null
                ? humanize(seconds / threads) + " on " + Numbers.count(threads, "thread")
                : humanize(seconds) + " of CPU time";
    }

    private static String humanize(double seconds) {
        if (seconds < 1.5) return "a second";
        if (seconds < 90) return Math.round(seconds) + " seconds";
        if (seconds < 90 * 60) return Math.round(seconds / 60) + " minutes";
        if (seconds < 48 * 3600) return Math.round(seconds / 3600) + " hours";
        return Numbers.format(Math.round(seconds / 86_400)) + " days";
    }

    Engine open(Output output) {
        output.checkRange("--threads", threads, 1, 1024);
        if (sparkMaster == null) return new ThreadEngine(threads);
        try {
            return new SparkEngine(sparkMaster);
        } catch (NoClassDefFoundError e) {
            throw output.usageError("--spark requires a local installation of Spark 4.3: set SPARK_HOME");
        }
    }
}
