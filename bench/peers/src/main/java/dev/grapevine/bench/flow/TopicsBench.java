package dev.grapevine.bench.flow;

import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** One member publishes, and all listen. The largest cluster is measured first; then members leave, so the rest stay warm. */
final class TopicsBench implements Bench {
    private static final double WARM_COMPILER_SHARE = 0.1;

    private final List<Integer> memberCounts;
    private final List<Integer> sizes;
    private final List<Integer> rates;
    private final int warmUpSeconds;
    private long faultsBefore;
    private long sent;

    /**
     * @param memberCounts in descending order
     * @param rates of which only the first is measured in any but the smallest cluster
     */
    TopicsBench(List<Integer> memberCounts, List<Integer> sizes, List<Integer> rates, int warmUpSeconds) {
        this.memberCounts = memberCounts;
        this.sizes = sizes;
        this.rates = rates;
        this.warmUpSeconds = warmUpSeconds;
    }

    @Override
    public List<String> jvmOptions() {
        // Without touching the heap first, the library that allocates less would pay for page faults later.
        return List.of("-Xms512m", "-Xmx512m", "-XX:+AlwaysPreTouch");
    }

    @Override
    public long timeoutSeconds() {
        return 65L + warmUpSeconds + 3L * memberCounts.size() * (sizes.size() + rates.size());
    }

    @Override
    public void measure(Cluster cluster, List<Measurement> results) throws IOException, InterruptedException {
        cluster.start(memberCounts.getFirst());
        cluster.askAll(Request.SUBSCRIBE);
        results.add(warmUp(cluster));
        for (int count : memberCounts) {
            if (count < cluster.size()) {
                cluster.shrink(count);
                cluster.ask(0, Request.FLOOD, count, 128, 500);
            }
            for (int size : sizes) results.add(measure(cluster, Scenario.flood(count, size)));
            for (int rate : count == memberCounts.getLast() ? rates : rates.subList(0, 1))
                results.add(measure(cluster, Scenario.paced(count, rate)));
        }
    }

    /** Runs everything briefly, until the compilers are nearly idle or the time is over. */
    private Measurement warmUp(Cluster cluster) throws IOException, InterruptedException {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(warmUpSeconds);
        for (double share = 1; share > WARM_COMPILER_SHARE && System.nanoTime() < end; ) {
            Usage before = cluster.usage();
            for (int size : sizes) cluster.ask(0, Request.FLOOD, cluster.size(), size, size <= 128 ? 400 : 150);
            cluster.ask(0, Request.PACE, cluster.size(), 5000, 600);
            Usage used = cluster.usage().since(before);
            share = used.compilerNanos() / (used.compilerNanos() + used.cpuNanos());
        }
        faultsBefore = 0;
        return new Measurement(Scenario.flood(cluster.size(), 0), Map.of(Figure.FAULTS, (double) resetFaults(cluster)));
    }

    private Measurement measure(Cluster cluster, Scenario scenario) throws IOException, InterruptedException {
        long faults = resetFaults(cluster);
        cluster.askAll(Request.TAKE_LATENCIES);
        Usage before = cluster.usage();
        long[] response = scenario.perSecond() == 0
                ? cluster.ask(
                        0,
                        Request.FLOOD,
                        cluster.size(),
                        scenario.sizeBytes(),
                        scenario.sizeBytes() <= 128 ? 2000 : 1250)
                : cluster.ask(0, Request.PACE, cluster.size(), scenario.perSecond(), 2500);
        long messages = response[0];
        Map<Figure, Double> figures = cluster.usage().since(before).per(messages * (cluster.size() - 1.0));
        figures.put(Figure.MESSAGES_PER_SECOND, messages * 1e9 / response[1]);
        long[] latencies = cluster.askAll(Request.TAKE_LATENCIES).stream()
                .skip(1)
                .flatMapToLong(Arrays::stream)
                .sorted()
                .toArray();
        figures.put(Figure.MEDIAN_LATENCY_MICROS, quantileMicros(latencies, 0.5));
        figures.put(Figure.P99_LATENCY_MICROS, quantileMicros(latencies, 0.99));
        sent += messages;
        figures.put(Figure.FAULTS, (double) (faults + newFaults(cluster.askAll(Request.RECEIVED))));
        return new Measurement(scenario, figures);
    }

    private static double quantileMicros(long[] sortedNanos, double quantile) {
        return sortedNanos.length == 0 ? Double.NaN : sortedNanos[(int) (quantile * sortedNanos.length)] / 1e3;
    }

    /** Takes the highest sequence number that any member has for the number sent, and returns the faults up to it. */
    private long resetFaults(Cluster cluster) throws IOException, InterruptedException {
        List<long[]> received = cluster.askAll(Request.RECEIVED);
        sent = received.stream().mapToLong(member -> member[0]).max().orElseThrow();
        return newFaults(received);
    }

    /** Returns the deliveries since the last call that were missing, duplicate or out of order. */
    private long newFaults(List<long[]> received) {
        long total = 0;
        for (long[] member : received.subList(1, received.size())) total += Math.abs(sent - member[1]) + member[2];
        long faults = Math.max(0, total - faultsBefore);
        faultsBefore = total;
        return faults;
    }
}
