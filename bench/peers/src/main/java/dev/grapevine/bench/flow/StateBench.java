package dev.grapevine.bench.flow;

import java.io.IOException;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Three members fill a replicated map. Then one writes alone, one reads, and a fourth member joins. */
final class StateBench implements Bench {
    static final int MEMBERS = 3;
    static final Scenario SCENARIO = Scenario.flood(MEMBERS, StateWorkload.VALUE_BYTES);

    private static final int READ_MILLIS = 700;
    private static final int SYNC_SECONDS = 10;

    private final long entries;
    private final long fillMillis;

    /** @param fillSeconds after which the members stop writing even if there are fewer entries */
    StateBench(long entries, int fillSeconds) {
        this.entries = entries;
        fillMillis = TimeUnit.SECONDS.toMillis(fillSeconds);
    }

    @Override
    public List<String> jvmOptions() {
        return List.of("-Xms1g", "-Xmx1g");
    }

    @Override
    public long timeoutSeconds() {
        return 70 + fillMillis / 1000;
    }

    @Override
    public void measure(Cluster cluster, List<Measurement> results) throws IOException, InterruptedException {
        cluster.start(MEMBERS);
        cluster.askAll(Request.OPEN_MAP);
        Thread.sleep(500);
        long emptyHeap = cluster.ask(1, Request.HEAP)[0];
        Map<Figure, Double> figures = new EnumMap<>(Figure.class);
        try {
            long present = writeAlone(cluster, writeTogether(cluster, figures), figures);
            figures.put(Figure.ENTRIES, (double) present);
            double heap = cluster.ask(1, Request.HEAP)[0] - emptyHeap;
            figures.put(Figure.HEAP_BYTES_PER_ENTRY, heap / cluster.ask(1, Request.ENTRIES)[0]);
            read(cluster, Math.max(1, present / MEMBERS / 2), figures);
            sync(cluster, present, figures);
        } finally {
            results.add(new Measurement(SCENARIO, figures));
        }
    }

    /** Writes nine tenths of the entries, of which the first two are the warm-up. Returns how many were written. */
    private long writeTogether(Cluster cluster, Map<Figure, Double> figures) throws IOException, InterruptedException {
        long warmUp = Cluster.sum(cluster.askAll(Request.WRITE, entries / MEMBERS / 5, fillMillis / 4));
        await(cluster, 0, warmUp, 5);
        Usage before = cluster.usage();
        long start = System.nanoTime();
        long more =
                Cluster.sum(cluster.askAll(Request.WRITE, (entries * 9 / 10 - warmUp) / MEMBERS, fillMillis * 3 / 4));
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
        long more = cluster.ask(0, Request.WRITE, entries - written, 3000)[0];
        long present = await(cluster, 0, written + more, 3);
        figures.put(Figure.SINGLE_WRITER_PER_SECOND, (present - before) * 1e9 / (System.nanoTime() - start));
        return present;
    }

    private static void read(Cluster cluster, long keys, Map<Figure, Double> figures)
            throws IOException, InterruptedException {
        cluster.ask(1, Request.READ, keys, READ_MILLIS); // warm-up
        Usage before = cluster.usage();
        long[] response = cluster.ask(1, Request.READ, keys, READ_MILLIS);
        figures.put(Figure.READS_PER_SECOND, response[0] * 1e9 / response[2]);
        figures.put(Figure.READ_MISSES, (double) response[1]);
        figures.put(Figure.READ_CPU_MICROS, cluster.usage().since(before).cpuNanos() / 1e3 / response[0]);
    }

    /** The time counts from when the new member has started, so the start of its JVM and its library does not. */
    private static void sync(Cluster cluster, long present, Map<Figure, Double> figures)
            throws IOException, InterruptedException {
        cluster.add();
        long start = System.nanoTime();
        Usage before = cluster.usage();
        cluster.ask(MEMBERS, Request.OPEN_MAP);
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
            for (int i = first; i < cluster.size(); i++) least = Math.min(least, cluster.ask(i, Request.ENTRIES)[0]);
            if (least >= wanted || System.nanoTime() >= end) return least;
            Thread.sleep(25);
        }
    }
}
