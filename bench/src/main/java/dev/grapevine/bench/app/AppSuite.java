package dev.grapevine.bench.app;

import dev.grapevine.bench.harness.AwaitWrites;
import dev.grapevine.bench.harness.Cluster;
import dev.grapevine.bench.harness.Comparison;
import dev.grapevine.bench.harness.Usage;
import dev.grapevine.bench.library.Library;
import dev.grapevine.bench.results.Figure;
import dev.grapevine.bench.results.Measurement;
import dev.grapevine.bench.results.Results;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code bench/run app}. */
@Command(
        name = "app",
        description = {
            "What applications do: requests, writes, counters, topics and locks.",
            "Prints the median ratio to the fastest other library. One run of all takes about a quarter of an hour."
        },
        footer = {"  bench/run app --runs 3", "  bench/run app lock rate-limit --libraries grapevine,hazelcast,redisson"
        })
public final class AppSuite extends Comparison {
    private static final List<Library> LIBRARIES = List.of(
            Library.GRAPEVINE,
            Library.ENCRYPTED,
            Library.JGROUPS,
            Library.INFINISPAN,
            Library.HAZELCAST,
            Library.REDISSON);

    @Parameters(
            paramLabel = "WORKLOAD",
            completionCandidates = Workload.Names.class,
            description = "By default all but the locks and rate limits: ${COMPLETION-CANDIDATES}.",
            showDefaultValue = CommandLine.Help.Visibility.NEVER)
    private List<String> names = Workload.DEFAULT.stream().map(Workload::name).toList();

    @Option(
            names = "--cold-ms",
            paramLabel = "MILLIS",
            description = "How long to measure each workload on new JVMs; 0 for not at all.")
    private int coldMillis = 5000;

    @Option(names = "--warm-up-ms", paramLabel = "MILLIS", description = "The warm-up for each workload.")
    private int warmUpMillis = 5000;

    @Option(names = "--measure-ms", paramLabel = "MILLIS", description = "How long to measure each workload.")
    private int measureMillis = 3000;

    private long marks;

    public AppSuite() {
        super(1, LIBRARIES);
    }

    private List<Workload> workloads() {
        return Workload.ALL.stream()
                .filter(workload -> names.contains(workload.name()))
                .toList();
    }

    @Override
    protected void validate() {
        for (String name : names)
            require(workloads().stream().map(Workload::name).anyMatch(name::equals), "there is no workload " + name);
        require(
                workloads().stream().anyMatch(workload -> libraries().stream().anyMatch(workload::runsOn)),
                "these libraries offer none of these workloads");
        requireAtLeast("--cold-ms", coldMillis, 0);
        requireAtLeast("--warm-up-ms", warmUpMillis, 0);
        requireAtLeast("--measure-ms", measureMillis, 1);
        boolean isWhole = workloads().equals(Workload.DEFAULT) && libraries().containsAll(LIBRARIES);
        require(isWhole || !publishes(), "--publish needs the default workloads and libraries");
    }

    @Override
    protected void measure(Library library) {
        List<Workload> offered = workloads().stream()
                .filter(workload -> workload.runsOn(library))
                .toList();
        if (coldMillis > 0 && library != Library.ENCRYPTED)
            for (Workload workload : offered) measureCold(library, workload);
        measureWarm(library, offered);
    }

    private void measureCold(Library library, Workload workload) {
        try (Cluster cluster = start(library)) {
            record(Measurement.of(workload.coldScenario(), measure(cluster, workload, 0, coldMillis)));
        } catch (IOException e) {
            record(Measurement.failed(workload.coldScenario(), String.valueOf(e.getMessage())));
        }
    }

    /** The workloads share one cluster. After one that fails, the others get a new one. */
    private void measureWarm(Library library, List<Workload> workloads) {
        Queue<Workload> remaining = new ArrayDeque<>(workloads);
        while (!remaining.isEmpty()) {
            try (Cluster cluster = start(library)) {
                for (; !remaining.isEmpty(); remaining.remove()) {
                    Workload workload = remaining.element();
                    record(Measurement.of(
                            workload.scenario(), measure(cluster, workload, warmUpMillis, measureMillis)));
                }
            } catch (IOException e) {
                if (remaining.isEmpty()) throw new UncheckedIOException(e);
                record(Measurement.failed(remaining.remove().scenario(), String.valueOf(e.getMessage())));
            }
        }
    }

    private Cluster start(Library library) throws IOException {
        Duration timeout =
                Duration.ofMinutes(1).plusMillis(Math.max(coldMillis, Math.max(warmUpMillis, measureMillis)));
        return new Cluster(this, library, Workload.MEMBERS, List.of("-Xmx2g"), timeout);
    }

    private Map<Figure, Double> measure(Cluster cluster, Workload workload, int unmeasuredMillis, int millis)
            throws IOException {
        cluster.askAll(new AppMember.Prepare(workload));
        long unmeasured = unmeasuredMillis == 0 ? 0 : run(cluster, workload, unmeasuredMillis);
        double bytes = Usage.loopbackBytes();
        long start = System.nanoTime();
        long count = run(cluster, workload, millis);
        Map<Figure, Double> figures = Map.of(
                Figure.OPERATIONS_PER_SECOND, count * 1e9 / (System.nanoTime() - start),
                Figure.WIRE_BYTES, (Usage.loopbackBytes() - bytes) / count);
        if (workload.operation() == Workload.Operation.INCREMENT)
            cluster.askAll(new AppMember.AwaitSum(unmeasured + count));
        return figures;
    }

    /** Asynchronous writes count once a later write of each member has reached all. */
    private long run(Cluster cluster, Workload workload, int millis) throws IOException {
        long count = Cluster.sum(cluster.ask(0, workload.actors(), new AppMember.Run(workload, millis)));
        if (workload.operation() == Workload.Operation.PUT || workload.operation() == Workload.Operation.PUT_AWAITED)
            cluster.askAll(new AwaitWrites(++marks));
        return count;
    }

    @Override
    public String tables(Results results) {
        return new AppTable(results).all();
    }
}
