package dev.grapevine.bench.service;

import dev.grapevine.bench.harness.Cluster;
import dev.grapevine.bench.harness.Comparison;
import dev.grapevine.bench.harness.Usage;
import dev.grapevine.bench.library.Library;
import dev.grapevine.bench.results.Measurement;
import dev.grapevine.bench.results.Results;
import dev.grapevine.bench.results.Scenario;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code bench/run service}. */
@Command(
        name = "service",
        description = {
            "A service's real life: large collections, expiring keys, low rates, flushes and locks, cold and warm.",
            "Prints the median ratio to the best other library, and its goal. A row takes about 15 s for each library."
        },
        footer = {
            "  bench/run service --runs 3 --cold-ms 25000 --warm-up-ms 20000 --measure-ms 20000",
            "  bench/run service rpc-p99 flush-1 --libraries grapevine,jgroups,redis"
        })
public final class ServiceSuite extends Comparison {
    /** The scenario of the row {@code crashed-holder}, which the README shows too. */
    public static final Scenario CRASHED_HOLDER = Workload.CRASHED_HOLDER.scenario(Phase.COLD);

    private static final List<Library> LIBRARIES = List.of(
            Library.GRAPEVINE, Library.JGROUPS, Library.INFINISPAN, Library.HAZELCAST, Library.REDIS, Library.REDISSON);

    @Parameters(
            paramLabel = "ROW",
            completionCandidates = Row.Names.class,
            description = "By default all: ${COMPLETION-CANDIDATES}.",
            showDefaultValue = CommandLine.Help.Visibility.NEVER)
    private List<String> names = Row.ALL.stream().map(Row::name).toList();

    @Option(names = "--cold-ms", paramLabel = "MILLIS", description = "How long to measure new JVMs.")
    private int coldMillis = 5000;

    @Option(
            names = "--warm-up-ms",
            paramLabel = "MILLIS",
            description = "How long to go on before the warm measurement.")
    private int warmUpMillis = 3000;

    @Option(
            names = "--measure-ms",
            paramLabel = "MILLIS",
            description = "How long to measure warm JVMs; 0 for not at all.")
    private int measureMillis = 5000;

    @Option(
            names = "--burst-ms",
            paramLabel = "MILLIS",
            description = "How long to write expiring keys, or to put and delete.")
    private int burstMillis = 10_000;

    @Option(
            names = "--entries",
            paramLabel = "N",
            description = "The size of the collections that are read or weighed.")
    private int entries = 100_000;

    public ServiceSuite() {
        super(1, LIBRARIES);
    }

    private List<Workload> workloads(Library library) {
        return Row.ALL.stream()
                .filter(row -> names.contains(row.name()))
                .map(Row::workload)
                .filter(workload ->
                        workload.runsOn(library) && !phases(workload).isEmpty())
                .distinct()
                .toList();
    }

    private List<Phase> phases(Workload workload) {
        return workload.kind.phases.stream()
                .filter(phase -> phase == Phase.COLD || measureMillis > 0)
                .toList();
    }

    @Override
    protected void validate() {
        for (String name : names)
            require(Row.ALL.stream().map(Row::name).anyMatch(name::equals), "there is no row " + name);
        requireAtLeast("--cold-ms", coldMillis, 1);
        requireAtLeast("--warm-up-ms", warmUpMillis, 0);
        requireAtLeast("--measure-ms", measureMillis, 0);
        requireAtLeast("--burst-ms", burstMillis, 1);
        requireAtLeast("--entries", entries, 1);
        require(
                libraries().stream().anyMatch(library -> !workloads(library).isEmpty()),
                "these options leave nothing to measure");
        boolean isWhole = Row.ALL.stream().map(Row::name).allMatch(names::contains)
                && libraries().containsAll(LIBRARIES);
        require(isWhole || !publishes(), "--publish needs all rows and libraries");
    }

    /** Each workload gets new JVMs. Only the reads share theirs, since they are never cold. */
    @Override
    protected void measure(Library library) throws InterruptedException {
        Duration timeout =
                Duration.ofMinutes(1).plusMillis((long) coldMillis + warmUpMillis + measureMillis + burstMillis);
        Queue<Workload> remaining = new ArrayDeque<>(workloads(library));
        while (!remaining.isEmpty()) {
            Workload workload = remaining.remove();
            try (Cluster cluster = new Cluster(
                    this, workload.variantOf(library), workload.members(), Usage.jvmOptions("-Xmx2g"), timeout)) {
                measure(cluster, workload);
                while (!remaining.isEmpty() && remaining.element().kind == Workload.Kind.READ) {
                    workload = remaining.remove();
                    measure(cluster, workload);
                }
            } catch (IOException e) {
                // A phase that was recorded before the failure keeps its figures.
                for (Phase phase : phases(workload))
                    record(Measurement.failed(workload.scenario(phase), String.valueOf(e.getMessage())));
            }
        }
    }

    private void measure(Cluster cluster, Workload workload) throws IOException, InterruptedException {
        Trial trial = new Trial(cluster, workload, entries);
        trial.prepare();
        for (Phase phase : phases(workload)) {
            if (phase == Phase.WARM) trial.run(warmUpMillis);
            int millis = phase == Phase.WARM
                    ? measureMillis
                    : workload.kind == Workload.Kind.BURST ? burstMillis : coldMillis;
            record(Measurement.of(workload.scenario(phase), trial.run(millis)));
        }
    }

    @Override
    protected boolean finish(Results results) {
        return new ServiceTable(results).missedGoals() == 0;
    }

    @Override
    public String tables(Results results) {
        return new ServiceTable(results).text();
    }
}
