package dev.grapevine.bench.state;

import dev.grapevine.bench.harness.Cluster;
import dev.grapevine.bench.harness.Comparison;
import dev.grapevine.bench.harness.Usage;
import dev.grapevine.bench.library.Library;
import dev.grapevine.bench.results.Figure;
import dev.grapevine.bench.results.Measurement;
import dev.grapevine.bench.results.RatioTable;
import dev.grapevine.bench.results.Results;
import dev.grapevine.bench.results.Scenario;
import java.io.IOException;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Three members fill a replicated map. Then one writes alone, one reads, and a fourth member joins. */
@Command(
        name = "state",
        description = "Writes, reads, memory and the sync of a replicated map, with one node per process.",
        footer = {"  bench/run state --runs 3", "  bench/run state --entries 100000 --libraries grapevine,encrypted"})
public final class StateSuite extends Comparison {
    private static final int MEMBERS = 3;
    private static final Scenario SCENARIO = Scenario.of(MEMBERS, StateMember.VALUE_BYTES);
    private static final List<String> JVM_OPTIONS = Usage.jvmOptions("-Xms1g", "-Xmx1g");
    private static final int FILL_SECONDS = 24; // at most
    private static final int READ_MILLIS = 700;
    private static final int SYNC_SECONDS = 10;

    @Option(names = "--entries", paramLabel = "N", description = "The size of the map, up to 10 million.")
    private long entries = 1_000_000;

    public StateSuite() {
        super(1, List.of(Library.GRAPEVINE, Library.INFINISPAN, Library.HAZELCAST), Library.ENCRYPTED, Library.TLS);
    }

    @Override
    protected void validate() {
        requireRange("--entries", entries, 100, 10_000_000);
    }

    @Override
    protected void measure(Library library) throws IOException, InterruptedException {
        try (Cluster cluster =
                new Cluster(this, library, MEMBERS, JVM_OPTIONS, Duration.ofSeconds(60 + FILL_SECONDS))) {
            measure(cluster);
            recordSuspicions(cluster);
        }
    }

    private void measure(Cluster cluster) throws IOException, InterruptedException {
        cluster.askAll(new StateMember.CountEntries());
        Thread.sleep(500);
        long emptyHeap = cluster.ask(1, new Usage.LiveHeapBytes());
        Map<Figure, Double> figures = new EnumMap<>(Figure.class);
        try {
            long present = writeAlone(cluster, writeTogether(cluster, figures), figures);
            figures.put(Figure.ENTRIES, (double) present);
            double heap = cluster.ask(1, new Usage.LiveHeapBytes()) - emptyHeap;
            figures.put(Figure.HEAP_BYTES_PER_ENTRY, heap / cluster.ask(1, new StateMember.CountEntries()));
            read(cluster, Math.max(1, present / MEMBERS / 2), figures);
            sync(cluster, present, figures);
        } finally {
            record(Measurement.of(SCENARIO, figures));
        }
    }

    /** Writes nine tenths of the entries, of which the first two are the warm-up. Returns how many were written. */
    private long writeTogether(Cluster cluster, Map<Figure, Double> figures) throws IOException, InterruptedException {
        long warmUp = Cluster.sum(cluster.askAll(new StateMember.Write(entries / MEMBERS / 5, FILL_SECONDS * 250L)));
        await(cluster, 0, warmUp, 5);
        Usage before = cluster.usage();
        long start = System.nanoTime();
        long more = Cluster.sum(
                cluster.askAll(new StateMember.Write((entries * 9 / 10 - warmUp) / MEMBERS, FILL_SECONDS * 750L)));
        double arrived = await(cluster, 0, warmUp + more, 5) - warmUp;
        figures.put(Figure.WRITES_PER_SECOND, arrived * 1e9 / (System.nanoTime() - start));
        Usage used = cluster.usage().since(before);
        figures.putAll(used.per(arrived * MEMBERS));
        figures.put(Figure.WIRE_BYTES, used.wireBytes() / arrived / (MEMBERS - 1));
        return warmUp + more;
    }

    /** Writes the remaining entries. Returns how many all members have. */
    private long writeAlone(Cluster cluster, long written, Map<Figure, Double> figures)
            throws IOException, InterruptedException {
        long before = await(cluster, 0, written, 0);
        long start = System.nanoTime();
        long more = cluster.ask(0, new StateMember.Write(entries - written, 3000));
        long present = await(cluster, 0, written + more, 3);
        figures.put(Figure.SINGLE_WRITER_PER_SECOND, (present - before) * 1e9 / (System.nanoTime() - start));
        return present;
    }

    private static void read(Cluster cluster, long keys, Map<Figure, Double> figures) throws IOException {
        cluster.ask(1, new StateMember.Read(keys, READ_MILLIS)); // warm-up
        Usage before = cluster.usage();
        StateMember.Reads reads = cluster.ask(1, new StateMember.Read(keys, READ_MILLIS));
        figures.put(Figure.READS_PER_SECOND, reads.count() * 1e9 / reads.nanos());
        figures.put(Figure.READ_MISSES, (double) reads.misses());
        figures.put(Figure.READ_CPU_MICROS, cluster.usage().since(before).cpuNanos() / 1e3 / reads.count());
    }

    /** The time counts from when the new member has started, so the start of its JVM and its library does not. */
    private static void sync(Cluster cluster, long present, Map<Figure, Double> figures)
            throws IOException, InterruptedException {
        cluster.add();
        long start = System.nanoTime();
        Usage before = cluster.usage();
        cluster.ask(MEMBERS, new StateMember.CountEntries());
        double synced = await(cluster, MEMBERS, present, SYNC_SECONDS);
        figures.put(Figure.SYNC_SECONDS, (System.nanoTime() - start) / 1e9 * 1_000_000 / synced);
        figures.put(Figure.SYNCED_SHARE, Math.min(1, synced / present));
        figures.put(Figure.SYNC_CPU_MICROS, cluster.usage().since(before).cpuNanos() / 1e3 / synced);
    }

    /** Waits until the members from {@code first} on have so many entries. Returns the fewest that one of them has. */
    private static long await(Cluster cluster, int first, long wanted, int seconds)
            throws IOException, InterruptedException {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
        while (true) {
            long least = Long.MAX_VALUE;
            for (int i = first; i < cluster.size(); i++)
                least = Math.min(least, cluster.ask(i, new StateMember.CountEntries()));
            if (least >= wanted || System.nanoTime() >= end) return least;
            Thread.sleep(25);
        }
    }

    @Override
    public String tables(Results results) {
        RatioTable table = new RatioTable(results, MEMBERS + " nodes", Library.INFINISPAN, Library.HAZELCAST);
        for (Figure figure : List.of(
                Figure.READS_PER_SECOND,
                Figure.WRITES_PER_SECOND,
                Figure.SINGLE_WRITER_PER_SECOND,
                Figure.CPU_MICROS,
                Figure.HEAP_BYTES_PER_ENTRY,
                Figure.SYNC_SECONDS,
                Figure.ENTRIES)) {
            String label = figure == Figure.CPU_MICROS ? "CPU time per write and node, µs" : figure.label();
            table.row(label, Library.GRAPEVINE, SCENARIO, figure);
        }
        return table + "\n" + RatioTable.suspicions(results) + results.footnote();
    }
}
