package dev.grapevine.bench;

import com.sun.management.OperatingSystemMXBean;
import dev.grapevine.Grapevine;
import dev.grapevine.runtime.EventLoop;
import dev.grapevine.runtime.SocketEnvironment;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Measures a join storm: all nodes start at once in one process with one seed, until each knows all others. Prints one
 * line per round; the first rounds include JIT compilation.
 *
 * <p>Arguments: nodes (100), rounds (5), event loops (1).
 */
public final class JoinBench {
    private JoinBench() {}

    /** Runs the benchmark. */
    public static void main(String[] args) throws IOException {
        int nodes = args.length > 0 ? Integer.parseInt(args[0]) : 100;
        int rounds = args.length > 1 ? Integer.parseInt(args[1]) : 5;
        int loops = args.length > 2 ? Integer.parseInt(args[2]) : 1;
        System.out.printf(
                "%8s %8s %12s %12s %10s %10s%n", "joined s", "CPU s", "datagrams", "KiB", "per node", "paused s");
        for (int i = 0; i < rounds; i++) round(nodes, loops);
    }

    private static void round(int count, int loopCount) throws IOException {
        OperatingSystemMXBean system = ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);
        List<EventLoop> loops = new ArrayList<>();
        List<Grapevine> nodes = new ArrayList<>();
        try {
            for (int i = 0; i < loopCount; i++) loops.add(EventLoop.start("join-" + i));
            long cpu = system.getProcessCpuTime();
            long began = System.nanoTime();
            String seed = "";
            for (int i = 0; i < count; i++) {
                Grapevine.Builder builder = Grapevine.builder("n" + i);
                if (i > 0) builder.seeds(seed);
                nodes.add(SocketEnvironment.on(loops.get(i % loopCount)).start(builder::start));
                if (i == 0) seed = nodes.get(0).address().toString();
            }
            for (Grapevine node : nodes) node.awaitMembers(count, Duration.ofSeconds(240));
            double took = (System.nanoTime() - began) / 1e9;
            double kib = (sum(nodes, "udp_bytes_out") + sum(nodes, "tcp_bytes_out")) / 1024.0;
            System.out.printf(
                    Locale.ROOT,
                    "%8.3f %8.2f %12d %12.0f %10.1f %10.2f%n",
                    took,
                    (system.getProcessCpuTime() - cpu) / 1e9,
                    sum(nodes, "udp_packets_out"),
                    kib,
                    kib / count,
                    sum(nodes, "paused_nanos") / 1e9 / count);
        } finally {
            for (EventLoop loop : loops) loop.close();
        }
    }

    private static long sum(List<Grapevine> nodes, String counter) {
        return nodes.stream()
                .mapToLong(node -> node.metrics().getOrDefault(counter, 0L))
                .sum();
    }
}
