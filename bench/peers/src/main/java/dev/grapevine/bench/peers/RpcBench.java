package dev.grapevine.bench.peers;

import com.sun.management.OperatingSystemMXBean;
import dev.grapevine.TlsOptions;
import dev.grapevine.transport.TransportMode;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import javax.net.ssl.SSLContext;

/**
 * Compares RPC throughput and latency across libraries. All libraries run in this process and are measured in
 * alternating rounds. Each member has several threads that send requests to random members in a closed loop. On a busy
 * host, compare the CPU time per request.
 */
public final class RpcBench {
    private static final int BYTES = 1024;
    private static final int ROUNDS = 21; // many short rounds, so that all libraries see the same noise
    private static final int WARM_UP_ROUNDS = 3;
    private static final double WARM_UP_SECONDS = 2;

    private record Result(double perSecond, double medianMicros, double p99Micros, double cpuMicros) {}

    private RpcBench() {}

    /** Arguments: seconds per round (0.5), threads per member (4), cluster sizes (2,5,10), then libraries (the unencrypted ones). */
    public static void main(String[] arguments) throws Exception {
        double seconds = arguments.length > 0 ? Double.parseDouble(arguments[0]) : 0.5;
        int threads = arguments.length > 1 ? Integer.parseInt(arguments[1]) : 4;
        String[] sizes = (arguments.length > 2 ? arguments[2] : "2,5,10").split(",");
        List<String> libraries = List.of(arguments).subList(Math.min(3, arguments.length), arguments.length);
        System.out.println("requests and responses of " + BYTES + " bytes, " + threads
                + " threads per member; medians of " + ROUNDS + " rounds of " + seconds + " s");
        try {
            for (String size : sizes) compare(Integer.parseInt(size), threads, seconds, libraries);
            System.exit(0); // some libraries leave non-daemon threads
        } catch (Exception e) {
            e.printStackTrace();
            System.exit(1);
        }
    }

    private static void compare(int members, int threads, double seconds, List<String> libraries) throws Exception {
        Map<String, Callable<RpcCluster>> factories = new LinkedHashMap<>();
        factories.put("Grapevine", () -> new GrapevineRpc(members, builder -> builder));
        factories.put("JGroups-TCP", () -> new JGroupsRpc(members, "tcp.xml", null));
        factories.put("JGroups-UDP", () -> new JGroupsRpc(members, "udp.xml", null));
        factories.put("Hazelcast", () -> new HazelcastRpc(members));
        if (!libraries.isEmpty()) {
            SSLContext tls = BenchTls.context(Files.createTempDirectory("rpc-bench"));
            factories.put(
                    "shared-key", () -> new GrapevineRpc(members, builder -> builder.encryptionKey(new byte[32])));
            factories.put("TLS", () -> new GrapevineRpc(members, builder -> builder.tls(TlsOptions.of(tls))));
            factories.put(
                    "TLS-TCP",
                    () -> new GrapevineRpc(
                            members, builder -> builder.tls(TlsOptions.of(tls)).transport(TransportMode.TCP)));
            factories.put("JGroups-TLS", () -> new JGroupsRpc(members, "tcp.xml", tls)); // on the ports of JGroups-TCP
            factories.keySet().retainAll(libraries);
        }
        Map<String, RpcCluster> callers = new LinkedHashMap<>();
        Map<String, List<Result>> results = new LinkedHashMap<>();
        for (Map.Entry<String, Callable<RpcCluster>> factory : factories.entrySet()) {
            callers.put(factory.getKey(), factory.getValue().call());
        }
        for (int round = -WARM_UP_ROUNDS; round < ROUNDS; round++) {
            for (Map.Entry<String, RpcCluster> caller : callers.entrySet()) {
                Result now = measure(caller.getValue(), members, threads, round < 0 ? WARM_UP_SECONDS : seconds);
                if (round >= 0)
                    results.computeIfAbsent(caller.getKey(), name -> new ArrayList<>())
                            .add(now);
            }
        }
        callers.values().forEach(RpcCluster::close);
        print(members, results);
    }

    private static Result measure(RpcCluster caller, int members, int threads, double seconds) throws Exception {
        byte[] payload = new byte[BYTES];
        ThreadLocalRandom.current().nextBytes(payload);
        long begin = System.nanoTime();
        long cpu = cpuNanos();
        long end = begin + (long) (seconds * 1e9);
        List<Future<long[]>> parts = new ArrayList<>();
        try (ExecutorService pool = Executors.newFixedThreadPool(members * threads)) {
            for (int i = 0; i < members * threads; i++) {
                int from = i % members;
                parts.add(pool.submit(() -> sendRequests(caller, from, members, payload, end)));
            }
        }
        long[] latencies = {};
        for (Future<long[]> part : parts) {
            long[] partial = part.get();
            int before = latencies.length;
            latencies = Arrays.copyOf(latencies, before + partial.length);
            System.arraycopy(partial, 0, latencies, before, partial.length);
        }
        Arrays.sort(latencies);
        return new Result(
                latencies.length / ((System.nanoTime() - begin) / 1e9),
                latencies[latencies.length / 2] / 1e3,
                latencies[latencies.length * 99 / 100] / 1e3,
                (cpuNanos() - cpu) / 1e3 / latencies.length);
    }

    private static long cpuNanos() {
        return ((OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean()).getProcessCpuTime();
    }

    /** Returns the latency of each request in nanoseconds. */
    private static long[] sendRequests(RpcCluster caller, int from, int members, byte[] payload, long endNanos)
            throws Exception {
        long[] latencies = new long[1024];
        int count = 0;
        for (long now = System.nanoTime(); now < endNanos; count++) {
            int to = (from + 1 + ThreadLocalRandom.current().nextInt(members - 1)) % members;
            if (caller.request(from, to, payload).length != BYTES) throw new IllegalStateException("wrong response");
            long then = System.nanoTime();
            if (count == latencies.length) latencies = Arrays.copyOf(latencies, 2 * count);
            latencies[count] = then - now;
            now = then;
        }
        return Arrays.copyOf(latencies, count);
    }

    private static void print(int members, Map<String, List<Result>> results) {
        System.out.printf("%n%d members  |  requests/s | median, us | p99, us |   CPU time, us |%n", members);
        for (Map.Entry<String, List<Result>> entry : results.entrySet())
            System.out.printf(
                    Locale.ROOT,
                    "%-12s|%12.0f |%11.0f |%8.0f |%15.0f |%n",
                    entry.getKey(),
                    median(entry.getValue().stream()
                            .mapToDouble(Result::perSecond)
                            .toArray()),
                    median(entry.getValue().stream()
                            .mapToDouble(Result::medianMicros)
                            .toArray()),
                    median(entry.getValue().stream()
                            .mapToDouble(Result::p99Micros)
                            .toArray()),
                    median(entry.getValue().stream()
                            .mapToDouble(Result::cpuMicros)
                            .toArray()));
    }

    private static double median(double[] values) {
        Arrays.sort(values);
        return values[values.length / 2];
    }
}
