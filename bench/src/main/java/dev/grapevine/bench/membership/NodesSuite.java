package dev.grapevine.bench.membership;

import dev.grapevine.bench.harness.Comparison;
import dev.grapevine.bench.harness.Request;
import dev.grapevine.bench.library.Library;
import dev.grapevine.bench.results.Figure;
import dev.grapevine.bench.results.Measurement;
import dev.grapevine.bench.results.Scenario;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Option;

/** A suite that measures only Grapevine, as {@link Nodes} in one JVM. */
abstract class NodesSuite extends Comparison {
    /** The heap is small, since the JVM would otherwise grow far beyond what 100 nodes need. */
    private static final List<String> JVM_OPTIONS =
            List.of("-XX:+UseSerialGC", "-XX:-UsePerfData", "-Xms8m", "-Xmx64m");

    @Option(
            names = "--members",
            paramLabel = "N",
            description = "The size of the cluster. Above 100, add --jvm-option=-Xmx1g.")
    int members = 100;

    NodesSuite(int runs) {
        super(runs, List.of(Library.GRAPEVINE));
    }

    @Override
    protected void validate() {
        requireRange("--members", members, 2, 10_000);
    }

    /** Runs a trial in the shared JVM, and records its figures. */
    final void runTrial(Request<Map<Figure, Double>> trial, Duration timeout) throws IOException {
        record(Measurement.of(
                Scenario.of(members, 0), sharedJvm(libraries(), JVM_OPTIONS).ask(trial, timeout)));
    }
}
