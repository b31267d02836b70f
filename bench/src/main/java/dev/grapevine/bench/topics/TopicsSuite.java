package dev.grapevine.bench.topics;

import dev.grapevine.bench.harness.Cluster;
import dev.grapevine.bench.harness.Comparison;
import dev.grapevine.bench.harness.Request;
import dev.grapevine.bench.harness.Usage;
import dev.grapevine.bench.library.Library;
import dev.grapevine.bench.results.Figure;
import dev.grapevine.bench.results.Measurement;
import dev.grapevine.bench.results.Numbers;
import dev.grapevine.bench.results.Results;
import dev.grapevine.bench.results.Scenario;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** One member publishes, and all listen. The largest cluster is measured first; then members leave, so the rest stay warm. */
@Command(
        name = "topics",
        description = "Throughput and latency of a topic, with one member per process.",
        footer = {
            "  bench/run topics --runs 3",
            "  bench/run topics --members 3 --libraries grapevine,tcp,aeron",
            "  bench/run topics --loss 1"
        })
public final class TopicsSuite extends Comparison {
    private static final double WARM_COMPILER_SHARE = 0.1;

    /** Without touching the heap first, the library that allocates less would pay for page faults later. */
    private static final List<String> JVM_OPTIONS = Usage.jvmOptions("-Xms512m", "-Xmx512m", "-XX:+AlwaysPreTouch");

    @Option(names = "--members", split = ",", paramLabel = "N", description = "Cluster sizes, from 2 to 64.")
    private List<Integer> members = List.of(5, 3);

    @Option(names = "--sizes", split = ",", paramLabel = "BYTES", description = "Message sizes, from 16 B to 1 MiB.")
    private List<Integer> sizes = List.of(128, 1024, 65_536);

    @Option(
            names = "--rates",
            split = ",",
            paramLabel = "N",
            description =
                    "Messages per second at which to measure latency. All but the smallest cluster get only the first.")
    private List<Integer> rates = List.of(1000, 10_000, 100_000);

    @Option(names = "--warm-up", paramLabel = "SECONDS", description = "The longest warm-up.")
    private int warmUpSeconds = 24;

    private long faultsBefore;

    public TopicsSuite() {
        super(
                1,
                List.of(Library.GRAPEVINE, Library.JGROUPS, Library.ENCRYPTED, Library.AWAITED),
                Library.TLS,
                Library.JGROUPS_TLS,
                Library.HAZELCAST,
                Library.TCP,
                Library.AERON);
    }

    @Override
    protected void validate() {
        for (int count : members) requireRange("--members", count, 2, 64);
        for (int size : sizes) requireRange("--sizes", size, 16, 1 << 20);
        for (int rate : rates) requireAtLeast("--rates", rate, 1);
        requireAtLeast("--warm-up", warmUpSeconds, 0);
    }

    @Override
    protected void measure(Library library) throws IOException {
        List<Integer> counts = members.stream().distinct().sorted().toList().reversed();
        try (Cluster cluster = new Cluster(this, library, counts.getFirst(), JVM_OPTIONS, Duration.ofMinutes(1))) {
            cluster.askAll(new TopicMember.Subscribe());
            record(warmUp(cluster));
            for (int count : counts) {
                if (count < cluster.size()) {
                    cluster.shrink(count);
                    cluster.ask(0, new TopicMember.Flood(count, 128, 500));
                }
                for (int size : sizes)
                    record(measure(
                            cluster,
                            Scenario.of(count, size),
                            new TopicMember.Flood(count, size, size <= 128 ? 2000 : 1250)));
                for (int rate : count == counts.getLast() ? rates : rates.subList(0, 1))
                    record(measure(
                            cluster,
                            new Scenario(null, count, TopicMember.PACED_BYTES, rate),
                            new TopicMember.Pace(count, rate, 2500)));
            }
            recordSuspicions(cluster);
        }
    }

    /** Runs everything briefly, until the compilers are nearly idle or the time is over. */
    private Measurement warmUp(Cluster cluster) throws IOException {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(warmUpSeconds);
        for (double share = 1; share > WARM_COMPILER_SHARE && System.nanoTime() < end; ) {
            Usage before = cluster.usage();
            for (int size : sizes) cluster.ask(0, new TopicMember.Flood(cluster.size(), size, size <= 128 ? 400 : 150));
            cluster.ask(0, new TopicMember.Pace(cluster.size(), 5000, 600));
            Usage used = cluster.usage().since(before);
            share = used.compilerNanos() / (used.compilerNanos() + used.cpuNanos());
        }
        faultsBefore = 0;
        List<TopicMember.Received> received = cluster.askAll(new TopicMember.TakeReceived());
        return Measurement.of(
                Scenario.of(cluster.size(), 0), Map.of(Figure.FAULTS, (double) newFaults(received, sent(received))));
    }

    private Measurement measure(Cluster cluster, Scenario scenario, Request<TopicMember.Sent> publishing)
            throws IOException {
        List<TopicMember.Received> earlier = cluster.askAll(new TopicMember.TakeReceived());
        long faults = newFaults(earlier, sent(earlier));
        Usage before = cluster.usage();
        TopicMember.Sent sent = cluster.ask(0, publishing);
        Map<Figure, Double> figures = cluster.usage().since(before).per(sent.messages() * (cluster.size() - 1.0));
        figures.put(Figure.MESSAGES_PER_SECOND, sent.messages() * 1e9 / sent.nanos());
        List<TopicMember.Received> received = cluster.askAll(new TopicMember.TakeReceived());
        long[] latencies = received.stream()
                .skip(1)
                .flatMapToLong(member -> Arrays.stream(member.latencyNanos()))
                .sorted()
                .toArray();
        figures.put(Figure.MEDIAN_LATENCY_MICROS, Numbers.quantile(latencies, 0.5) / 1e3);
        figures.put(Figure.P99_LATENCY_MICROS, Numbers.quantile(latencies, 0.99) / 1e3);
        figures.put(Figure.FAULTS, (double) (faults + newFaults(received, sent(earlier) + sent.messages())));
        return Measurement.of(scenario, figures);
    }

    /** Takes the highest sequence number that any member has for the number sent. */
    private static long sent(List<TopicMember.Received> received) {
        return received.stream()
                .mapToLong(TopicMember.Received::highestSequence)
                .max()
                .orElseThrow();
    }

    /** Returns the deliveries since the last call that were missing, duplicate or out of order. */
    private long newFaults(List<TopicMember.Received> received, long sent) {
        long total = 0;
        for (TopicMember.Received member : received.subList(1, received.size()))
            total += Math.abs(sent - member.messages()) + member.outOfOrder();
        long faults = Math.max(0, total - faultsBefore);
        faultsBefore = total;
        return faults;
    }

    @Override
    protected boolean finish(Results results) throws IOException {
        new TopicsReport(results).writeCharts(charts());
        return true;
    }

    @Override
    public String tables(Results results) {
        return new TopicsReport(results).tables();
    }
}
