package dev.grapevine.cli.sim;

import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Output;
import dev.grapevine.cli.sweep.Engine;
import dev.grapevine.cli.sweep.Spark;
import dev.grapevine.cli.sweep.Threads;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Where many simulations run. */
final class EngineOptions {
    @Option(names = "--threads", paramLabel = "N", description = "Threads; they change no result (default: all).")
    int threads = Runtime.getRuntime().availableProcessors();

    @Option(
            names = "--spark",
            paramLabel = "MASTER",
            description = "Run on a cluster of Apache Spark, such as spark://host:7077. Needs SPARK_HOME.")
    @Nullable
    String spark;

    /** How long the runs take if they need so much processor time. */
    String time(double seconds) {
        return spark == null
                ? words(seconds / threads) + " on " + Numbers.count(threads, "thread")
                : words(seconds) + " of processor time";
    }

    private static String words(double seconds) {
        if (seconds < 1.5) return "a second";
        if (seconds < 90) return Math.round(seconds) + " seconds";
        if (seconds < 90 * 60) return Math.round(seconds / 60) + " minutes";
        if (seconds < 48 * 3600) return Math.round(seconds / 3600) + " hours";
        return Numbers.format(Math.round(seconds / 86_400)) + " days";
    }

    Engine open(Output output) {
        output.checkRange("--threads", threads, 1, 1024);
        if (spark == null) return new Threads(threads);
        try {
            return new Spark(spark);
        } catch (NoClassDefFoundError absent) {
            throw output.usageError(
                    "--spark needs Spark 4.3 here too: set SPARK_HOME, or run scripts/spark for a trial");
        }
    }
}
