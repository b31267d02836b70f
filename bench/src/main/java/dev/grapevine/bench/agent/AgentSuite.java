package dev.grapevine.bench.agent;

import dev.grapevine.bench.harness.Comparison;
import dev.grapevine.bench.library.Library;
import dev.grapevine.bench.results.Figure;
import dev.grapevine.bench.results.Measurement;
import dev.grapevine.bench.results.Numbers;
import dev.grapevine.bench.results.Results;
import dev.grapevine.bench.results.Scenario;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** What one change costs the agent and a real Consul, while many clients hold a blocking query on a large service. */
@Command(
        name = "agent",
        description = {
            "The cost of blocking queries, in the agent and in a real Consul.",
            "Fails if the agent needs more than half of Consul's CPU time or a third of its memory."
        },
        footer = "  bench/run agent --waiters 150 --instances 300")
public final class AgentSuite extends Comparison {
    private static final Map<Figure, Double> MAX_RATIOS =
            Map.of(Figure.CHANGE_CPU_MILLIS, 1 / 2.0, Figure.PEAK_MIB, 1 / 3.0);
    private static final Scenario SCENARIO = Scenario.of(1, 0);

    @Option(
            names = "--waiters",
            paramLabel = "N",
            description = "Blocking queries, at most 190: both allow 200 connections from one address.")
    private int waiters = 100;

    @Option(names = "--instances", paramLabel = "N", description = "Instances of the service.")
    private int instances = 1_000;

    @Option(names = "--changes", paramLabel = "N", description = "Changes to measure.")
    private int changes = 10;

    @Option(names = "--gzip", description = "Accept gzip, as Go's client does.")
    private boolean acceptsGzip;

    public AgentSuite() {
        super(1, List.of(Library.CONSUL, Library.GRAPEVINE));
    }

    @Override
    protected void validate() {
        requireRange("--waiters", waiters, 1, 190);
        requireAtLeast("--instances", instances, 1);
        requireAtLeast("--changes", changes, 1);
    }

    @Override
    protected void measure(Library library) throws IOException, InterruptedException {
        try (Trial trial = new Trial(command(library), acceptsGzip)) {
            record(Measurement.of(SCENARIO, trial.run(instances, waiters, changes)));
        } catch (ExecutionException e) {
            throw new IOException("a blocking query has failed: " + e.getCause(), e);
        }
    }

    private static List<String> command(Library library) throws IOException {
        if (library == Library.GRAPEVINE)
            return List.of("cli/target/grapevine/bin/grapevine", "agent", "--name", "bench");
        return List.of(
                System.getenv().getOrDefault("CONSUL", "consul"),
                "agent",
                "-server",
                "-bootstrap",
                "-bind=127.0.0.1",
                "-data-dir=" + Files.createTempDirectory("consul"),
                "-hcl=disable_update_check=true");
    }

    @Override
    protected boolean finish(Results results) {
        return MAX_RATIOS.entrySet().stream()
                .noneMatch(goal -> Numbers.median(
                                results.ratios(Library.GRAPEVINE, List.of(Library.CONSUL), SCENARIO, goal.getKey()))
                        > goal.getValue());
    }
}
