package dev.grapevine.bench.service;

import dev.grapevine.bench.harness.AwaitWrites;
import dev.grapevine.bench.harness.Cluster;
import dev.grapevine.bench.harness.Usage;
import dev.grapevine.bench.results.Figure;
import dev.grapevine.bench.results.Numbers;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;

/**
 * Measures one workload on a running cluster.
 *
 * @param entries of the collections that are read or weighed
 */
record Trial(Cluster cluster, Workload workload, int entries) {
    private static final long QUIET_NANOS = 2_000_000_000L;
    private static final long MAX_SETTLE_NANOS = 60_000_000_000L;
    private static final int SAMPLE_MILLIS = 250;
    private static final double BUSY_CORES = 0.25; // of all members together

    void prepare() throws IOException {
        switch (workload.kind) {
            case READ -> cluster.askAll(new Reads.Fill(workload, entries));
            case CALLS, CRASH -> cluster.askAll(new Calls.Prepare(workload));
            case SPREAD -> {
                cluster.askAll(new Calls.Prepare(workload));
                cluster.askAll(new Audience.Listen(true));
            }
            case BURST -> cluster.askAll(new Audience.Listen(false));
            case HEAP -> {
                cluster.askAll(new Writes.Open());
                cluster.askAll(new AwaitWrites(0));
            }
        }
    }

    Map<Figure, Double> run(int millis) throws IOException, InterruptedException {
        return switch (workload.kind) {
            case READ -> Map.of(Figure.OPERATIONS_PER_SECOND, cluster.ask(0, new Reads.Run(workload, entries, millis)));
            case CALLS, SPREAD -> calls(millis);
            case BURST -> burst(millis);
            case HEAP -> Map.of(Figure.HEAP_BYTES_PER_ENTRY, heapBytesPerEntry());
            case CRASH -> Map.of(Figure.LOCK_FREE_SECONDS, secondsUntilLockIsFree());
        };
    }

    private Map<Figure, Double> calls(int millis) throws IOException, InterruptedException {
        Usage before = cluster.usage();
        long[] latencies = sorted(cluster.ask(0, workload.actors, new Calls.Run(workload, millis)));
        long count = latencies.length;
        Map<Figure, Double> figures = costs(before, count);
        figures.put(Figure.OPERATIONS_PER_SECOND, count * 1e3 / millis);
        if (workload.kind == Workload.Kind.SPREAD) {
            // A write that nobody waited for would be missing from the slowest percent.
            long end = System.nanoTime() + MAX_SETTLE_NANOS;
            while (heard() < count) {
                if (System.nanoTime() > end) throw new IOException("listeners have missed writes");
                Thread.sleep(SAMPLE_MILLIS);
            }
            latencies = sorted(cluster.askAll(new Audience.Drain()));
        }
        figures.put(Figure.MEDIAN_LATENCY_MICROS, Numbers.quantile(latencies, 0.5) / 1e3);
        figures.put(Figure.P99_LATENCY_MICROS, Numbers.quantile(latencies, 0.99) / 1e3);
        return figures;
    }

    /** A key counts only as far as the listeners of the other members have heard of it. */
    private Map<Figure, Double> burst(int millis) throws IOException, InterruptedException {
        Usage before = cluster.usage();
        long start = System.nanoTime();
        long written = Cluster.sum(cluster.askAll(new Writes.Burst(workload, millis)));
        long stopped = System.nanoTime();
        cluster.askAll(new AwaitWrites(0));
        long arrived = System.nanoTime();
        long expired = workload == Workload.EXPIRING ? stopped + Writes.TIME_TO_LIVE.toNanos() : stopped;
        long settled = awaitRest(Math.max(arrived, expired));
        double heard = heard();
        Map<Figure, Double> figures = costs(before, written);
        figures.put(Figure.OPERATIONS_PER_SECOND, heard * 1e9 / (arrived - start));
        figures.put(Figure.SETTLE_SECONDS, (settled - stopped) / 1e9);
        figures.put(Figure.MISSED_PERCENT, 100 * (1 - heard / written));
        return figures;
    }

    /** Returns when the members were last busy, or {@code earliest} if that is later. */
    private long awaitRest(long earliest) throws IOException, InterruptedException {
        long settled = earliest;
        long sampled = System.nanoTime();
        for (Usage last = cluster.usage(); sampled < settled + QUIET_NANOS; ) {
            if (sampled > earliest + MAX_SETTLE_NANOS) throw new IOException("the members have not come to rest");
            Thread.sleep(SAMPLE_MILLIS);
            Usage usage = cluster.usage();
            long now = System.nanoTime();
            if (usage.since(last).cpuNanos() > BUSY_CORES * (now - sampled)) settled = Math.max(settled, now);
            last = usage;
            sampled = now;
        }
        return settled;
    }

    private double heapBytesPerEntry() throws IOException, InterruptedException {
        long before = Cluster.sum(cluster.askAll(new Usage.LiveHeapBytes()));
        cluster.askAll(new Writes.Fill(entries));
        awaitRest(System.nanoTime()); // what waits for an acknowledgement is not part of an entry
        return (double) (Cluster.sum(cluster.askAll(new Usage.LiveHeapBytes())) - before) / cluster.size() / entries;
    }

    private double secondsUntilLockIsFree() throws IOException, InterruptedException {
        cluster.ask(cluster.size() - 1, new Calls.HoldLock());
        cluster.ask(0, new Calls.RequestLock());
        Thread.sleep(1000); // until the request waits
        long killed = System.nanoTime();
        cluster.killLast();
        long acquired = cluster.ask(0, new Calls.AwaitLock());
        if (acquired < killed) throw new IOException("the lock had two holders");
        return (acquired - killed) / 1e9;
    }

    /** Returns how many writes a member other than the writer has heard of, on average. */
    private double heard() throws IOException {
        return Cluster.sum(cluster.askAll(new Audience.Count())) / (cluster.size() - 1.0);
    }

    private Map<Figure, Double> costs(Usage before, long operations) throws IOException {
        Usage used = cluster.usage().since(before);
        Map<Figure, Double> figures = used.per((double) operations);
        figures.put(Figure.COMPILER_MICROS, used.compilerNanos() / 1e3 / operations);
        figures.put(Figure.TOTAL_CPU_MICROS, (used.cpuNanos() + used.compilerNanos()) / 1e3 / operations);
        return figures;
    }

    private static long[] sorted(List<long[]> parts) {
        return parts.stream().flatMapToLong(LongStream::of).sorted().toArray();
    }
}
