package dev.grapevine.bench.rpc;

import dev.grapevine.bench.harness.Callers;
import dev.grapevine.bench.harness.Comparison;
import dev.grapevine.bench.harness.LocalCluster;
import dev.grapevine.bench.harness.Request;
import dev.grapevine.bench.harness.Usage;
import dev.grapevine.bench.harness.Worker;
import dev.grapevine.bench.library.Library;
import dev.grapevine.bench.library.Peer;
import dev.grapevine.bench.results.Figure;
import dev.grapevine.bench.results.Measurement;
import dev.grapevine.bench.results.Numbers;
import dev.grapevine.bench.results.Scenario;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Each member has several threads that send requests to random members in a closed loop. All libraries run in one
 * process and take many short turns, so that all see the same noise. On a busy host, compare the CPU time per request.
 */
@Command(
        name = "rpc",
        description = "Throughput and latency of requests between all members, with all libraries in one process.",
        footer = {"  bench/run rpc --members 10", "  bench/run rpc --libraries tls,tls_tcp,jgroups_tls"})
public final class RpcSuite extends Comparison {
    private static final int BYTES = 1024;
    private static final int WARM_UP_TURNS = 3;

    @Option(names = "--members", paramLabel = "N", description = "The size of the cluster, from 2 to 64.")
    private int members = 5;

    @Option(names = "--callers", paramLabel = "N", description = "Calling threads on each member.")
    private int callers = 4;

    @Option(names = "--warm-up-ms", paramLabel = "MILLIS", description = "The warm-up for each library.")
    private int warmUpMillis = 6000;

    @Option(names = "--measure-ms", paramLabel = "MILLIS", description = "How long each run takes.")
    private int measureMillis = 500;

    private boolean isFirstRun = true;

    /** A library's first turn starts its cluster. */
    private record Turn(Library library, int members, int callers, int millis) implements Request<Map<Figure, Double>> {
        @Override
        public Map<Figure, Double> run(Worker worker) throws Exception {
            List<Peer.Rpc> cluster = worker.once(library, this::start);
            AtomicInteger threads = new AtomicInteger();
            long start = System.nanoTime();
            long cpu = Usage.processCpuNanos();
            long end = start + TimeUnit.MILLISECONDS.toNanos(millis);
            List<LongStream> parts =
                    Callers.inThreads(members * callers, () -> call(cluster, threads.getAndIncrement() % members, end));
            long nanos = System.nanoTime() - start;
            double cpuMicros = (Usage.processCpuNanos() - cpu) / 1e3;
            long[] latencies =
                    parts.stream().flatMapToLong(part -> part).sorted().toArray();
            return Map.of(
                    Figure.OPERATIONS_PER_SECOND, latencies.length * 1e9 / nanos,
                    Figure.MEDIAN_LATENCY_MICROS, Numbers.quantile(latencies, 0.5) / 1e3,
                    Figure.P99_LATENCY_MICROS, Numbers.quantile(latencies, 0.99) / 1e3,
                    Figure.CPU_MICROS, cpuMicros / latencies.length);
        }

        private List<Peer.Rpc> start() throws Exception {
            List<Peer.Rpc> cluster = new ArrayList<>();
            for (Peer member : new LocalCluster(library, members).members()) cluster.add(member.rpc());
            return cluster;
        }

        /** Returns the latency of each request in nanoseconds. */
        private LongStream call(List<Peer.Rpc> cluster, int from, long endNanos) throws Exception {
            byte[] payload = new byte[BYTES];
            ThreadLocalRandom.current().nextBytes(payload);
            LongStream.Builder latencies = LongStream.builder();
            Callers.repeat(endNanos, () -> {
                int to = (from + 1 + Callers.random(members - 1)) % members;
                long sent = System.nanoTime();
                if (cluster.get(from).call(to, payload).length != BYTES) throw new IllegalStateException("wrong echo");
                latencies.add(System.nanoTime() - sent);
            });
            return latencies.build();
        }
    }

    public RpcSuite() {
        super(
                21,
                List.of(Library.GRAPEVINE, Library.JGROUPS, Library.JGROUPS_UDP, Library.HAZELCAST),
                Library.ENCRYPTED,
                Library.TLS,
                Library.TLS_TCP,
                Library.JGROUPS_TLS);
    }

    @Override
    protected void validate() {
        requireRange("--members", members, 2, 64);
        requireRange("--callers", callers, 1, 256);
        requireAtLeast("--warm-up-ms", warmUpMillis, 0);
        requireAtLeast("--measure-ms", measureMillis, 1);
    }

    @Override
    protected void measure(Library library) throws IOException {
        if (isFirstRun) {
            isFirstRun = false;
            for (int i = 0; i < WARM_UP_TURNS; i++)
                for (Library each : libraries()) turn(each, warmUpMillis / WARM_UP_TURNS);
        }
        record(Measurement.of(Scenario.of(members, BYTES), turn(library, measureMillis)));
    }

    private Map<Figure, Double> turn(Library library, int millis) throws IOException {
        return sharedJvm(libraries(), List.of("-Xmx2g"))
                .ask(
                        new Turn(library, members, callers, millis),
                        Duration.ofMinutes(5).plusMillis(millis));
    }
}
