package dev.grapevine.bench;

import com.sun.management.OperatingSystemMXBean;
import dev.grapevine.Grapevine;
import dev.grapevine.membership.MembershipEvent.Kind;
import dev.grapevine.runtime.EventLoop;
import dev.grapevine.runtime.SocketEnvironment;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Measures a cluster on real sockets in one process, with the LAN profile: join time, detection of a killed process,
 * and idle cost. Prints each result with its goal and a reference value from another library.
 *
 * <p>Arguments: nodes (100), killed processes (5), idle seconds to measure (20).
 */
public final class ClusterBench {
    private static final int IP_UDP_BYTES = 28;

    private ClusterBench() {}

    /** Runs the benchmark. */
    public static void main(String[] args) throws IOException, InterruptedException {
        int nodes = args.length > 0 ? Integer.parseInt(args[0]) : 100;
        int kills = args.length > 1 ? Integer.parseInt(args[1]) : 5;
        int seconds = args.length > 2 ? Integer.parseInt(args[2]) : 20;
        try (EventLoop warm = EventLoop.start("warm")) {
            join(warm, 20, true, new ArrayList<>()); // JIT warm-up
        }
        double emptyKib = residentKib();
        System.out.printf(Locale.ROOT, "%-46s %12s %10s %10s %8s%n", "", "measured", "goal", "peer", "ratio");
        try (EventLoop loop = EventLoop.start("after-another")) {
            row("joined, started one after another, s", join(loop, nodes, false, new ArrayList<>()), 0.5, 2.1);
        }
        List<Grapevine> cluster = new ArrayList<>();
        try (EventLoop loop = EventLoop.start("at-once")) {
            row("joined, started at once, s", join(loop, nodes, true, cluster), 0.5, 2.1);
            TimeUnit.SECONDS.sleep(10); // until the gossip about joining is over
            idle(cluster, seconds);
            double fullKib = residentKib();
            row("resident, growth per node, KiB", (fullKib - emptyKib) / nodes, 300, 440);
            row("resident, whole process per node, KiB", fullKib / nodes, 300, 440);
            if (kills > 0) detection(cluster, kills);
        }
    }

    static double join(EventLoop loop, int count, boolean atOnce, List<Grapevine> nodes) {
        long began = System.nanoTime();
        String seed = "";
        for (int i = 0; i < count; i++) {
            Grapevine.Builder builder = Grapevine.builder("n" + i);
            if (i > 0) builder.seeds(seed);
            Grapevine node = SocketEnvironment.on(loop).start(builder::start);
            if (i == 0) seed = node.address().toString();
            nodes.add(node);
            if (!atOnce && i > 0) node.awaitMembers(2, Duration.ofSeconds(60));
        }
        for (Grapevine node : nodes) node.awaitMembers(count, Duration.ofSeconds(120));
        return (System.nanoTime() - began) / 1e9;
    }

    private static void idle(List<Grapevine> nodes, int seconds) throws InterruptedException {
        OperatingSystemMXBean system = ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);
        long cpu = system.getProcessCpuTime();
        long datagrams = sum(nodes, "udp_packets_out");
        long bytes = sum(nodes, "udp_bytes_out");
        long began = System.nanoTime();
        TimeUnit.SECONDS.sleep(seconds);
        double took = (System.nanoTime() - began) / 1e9;
        double cpuMillis = (system.getProcessCpuTime() - cpu) / 1e6;
        double sent = sum(nodes, "udp_bytes_out") - bytes;
        sent += (double) IP_UDP_BYTES * (sum(nodes, "udp_packets_out") - datagrams);
        row("idle CPU per node and second, ms", cpuMillis / took / nodes.size(), 0.3, 0.44);
        row("idle bytes sent per node and second", sent / took / nodes.size(), 100, Double.NaN);
    }

    private static void detection(List<Grapevine> nodes, int kills) throws IOException, InterruptedException {
        List<Double> medians = new ArrayList<>();
        List<Double> lasts = new ArrayList<>();
        for (int i = 0; i < kills; i++) {
            String name = "victim-" + i;
            Process child = new ProcessBuilder(
                            Path.of(System.getProperty("java.home"), "bin", "java")
                                    .toString(),
                            "-XX:+UseSerialGC",
                            "-cp",
                            System.getProperty("java.class.path"),
                            IdleNode.class.getName(),
                            name,
                            nodes.get(0).address().toString())
                    .redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .start();
            try {
                for (Grapevine node : nodes) node.awaitMembers(nodes.size() + 1, Duration.ofSeconds(60));
                TimeUnit.SECONDS.sleep(3);
                ConcurrentLinkedQueue<Double> seen = new ConcurrentLinkedQueue<>();
                CountDownLatch all = new CountDownLatch(nodes.size());
                long[] killed = {System.nanoTime()};
                List<AutoCloseable> subscriptions = new ArrayList<>();
                for (Grapevine node : nodes) {
                    subscriptions.add(node.onMember(change -> {
                        if (change.kind() != Kind.FAILED
                                || !change.member().name().equals(name)) return;
                        seen.add((System.nanoTime() - killed[0]) / 1e9);
                        all.countDown();
                    }));
                }
                killed[0] = System.nanoTime();
                child.destroyForcibly();
                if (!all.await(120, TimeUnit.SECONDS)) {
                    System.out.println(name + " was declared failed by only " + seen.size() + " of " + nodes.size());
                }
                for (AutoCloseable subscription : subscriptions) close(subscription);
                List<Double> times = new ArrayList<>(seen);
                Collections.sort(times);
                if (times.isEmpty()) continue;
                medians.add(times.get(times.size() / 2));
                lasts.add(times.get(times.size() - 1));
            } finally {
                child.destroyForcibly();
            }
        }
        Collections.sort(medians);
        Collections.sort(lasts);
        if (medians.isEmpty()) return;
        row("killed process seen by half the nodes, s", medians.get(medians.size() / 2), 3, 12);
        row("killed process seen by all, median, s", lasts.get(lasts.size() / 2), 3, 12);
        row("killed process seen by all, worst, s", lasts.get(lasts.size() - 1), 3, 12);
    }

    private static void close(AutoCloseable subscription) {
        try {
            subscription.close();
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }

    private static long sum(List<Grapevine> nodes, String counter) {
        return nodes.stream()
                .mapToLong(node -> node.metrics().getOrDefault(counter, 0L))
                .sum();
    }

    private static double residentKib() throws IOException {
        System.gc();
        for (String line : Files.readAllLines(Path.of("/proc/self/status"))) {
            if (line.startsWith("VmRSS:")) return Double.parseDouble(line.replaceAll("[^0-9]", ""));
        }
        throw new IOException("cannot read the resident set size on this system");
    }

    private static void row(String label, double measured, double goal, double peer) {
        System.out.printf(
                Locale.ROOT,
                "%-46s %12.3f %10.2f %10s %8s%n",
                label,
                measured,
                goal,
                Double.isNaN(peer) ? "-" : String.format(Locale.ROOT, "%.2f", peer),
                Double.isNaN(peer) ? "-" : String.format(Locale.ROOT, "%.2f", measured / peer));
    }
}
