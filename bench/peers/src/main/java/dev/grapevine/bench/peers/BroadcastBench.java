package dev.grapevine.bench.peers;

import com.sun.management.OperatingSystemMXBean;
import dev.grapevine.bench.peers.BroadcastCluster.Deliveries;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * Compares libraries with many members in one process, from a cold start: join time, broadcast latency and throughput,
 * and their cost. Each library runs in its own JVM and network namespace, which needs root.
 */
public final class BroadcastBench {
    private static final int BYTES = 128;
    private static final int SINGLE = 20;
    private static final int WRITES = SINGLE; // first message number of each phase
    private static final int BURST = 2 * SINGLE;
    private static final int BURST_MESSAGES = 500;
    private static final int FLOOD = BURST + BURST_MESSAGES;
    private static final int FLOOD_MESSAGES = 5_000;
    private static final int WARM = FLOOD + FLOOD_MESSAGES;
    private static final int WARM_PUBLISHERS = 10;
    private static final int WARM_BURST = WARM + 2 * WARM_PUBLISHERS;
    private static final int FAULTY_BURST = WARM_BURST + BURST_MESSAGES;
    private static final int ALL = FAULTY_BURST + BURST_MESSAGES;
    private static final int KILLED = 3; // the last members, during the burst with faults
    private static final int SLOW = 3; // the members before them
    private static final double LOSS = 0.05;
    private static final List<String> LIBRARIES =
            List.of("Grapevine", "JGroups-UDP", "JGroups-TCP", "scalecube", "Pekko", "memberlist");
    private static final Path MEMBERLIST = Path.of("bench/peers/target/memberlist"); // a program in Go

    private final int members;
    private final AtomicIntegerArray arrived = new AtomicIntegerArray(ALL);
    private final AtomicLongArray lastNanos = new AtomicLongArray(ALL);
    private final AtomicInteger atHealthy = new AtomicInteger(); // deliveries during the burst with faults
    private final AtomicInteger atSlow = new AtomicInteger();
    private final BitSet publishers = new BitSet(); // that have sent a message

    private BroadcastBench(int members) {
        this.members = members;
    }

    /** Arguments: number of members (50), then libraries (all). */
    public static void main(String[] arguments) throws Exception {
        int members = arguments.length > 0 ? Integer.parseInt(arguments[0]) : 50;
        if (arguments.length > 1 && arguments[1].equals("alone")) {
            new BroadcastBench(members).measure(arguments[2]);
            System.exit(0); // some libraries leave threads behind
        }
        List<String> libraries = arguments.length > 1 ? List.of(arguments).subList(1, arguments.length) : LIBRARIES;
        Map<String, Map<String, Double>> results = new LinkedHashMap<>();
        for (String library : libraries) results.put(library, run(members, library));
        print(members, results);
    }

    private static Map<String, Double> run(int members, String library) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of(
                "unshare",
                "-n",
                "sh",
                "-c",
                "ip link set lo multicast on up && ip route add 224.0.0.0/4 dev lo && exec \"$@\"",
                "sh"));
        if (library.equals("memberlist")) {
            if (!Files.exists(MEMBERLIST)) return Map.of();
            command.addAll(List.of(MEMBERLIST.toString(), "" + members));
        } else {
            command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
            command.addAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
            command.addAll(List.of("-cp", System.getProperty("java.class.path"), BroadcastBench.class.getName()));
            command.addAll(List.of("" + members, "alone", library));
        }
        Process process = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        Map<String, Double> result = new LinkedHashMap<>();
        for (String line : process.inputReader().lines().toList()) {
            int equals = line.indexOf(" = ");
            if (equals > 0) result.put(line.substring(0, equals), Double.valueOf(line.substring(equals + 3)));
        }
        process.waitFor();
        return result;
    }

    private static void print(int members, Map<String, Map<String, Double>> results) {
        System.out.println(
                members + " members in one process, messages of " + BYTES + " bytes; in brackets: times ours");
        Set<String> rows = new LinkedHashSet<>();
        results.values().forEach(values -> rows.addAll(values.keySet()));
        System.out.printf("%-60s", "");
        results.keySet().forEach(library -> System.out.printf("| %-17s", library));
        System.out.println();
        for (String row : rows) {
            System.out.printf("%-60s", row);
            Double ours = results.values().iterator().next().get(row);
            for (Map<String, Double> values : results.values()) {
                Double value = values.get(row);
                String ratio = value == null || ours == null || ours == 0
                        ? ""
                        : String.format(Locale.ROOT, " (%.1f)", value / ours);
                System.out.printf(
                        Locale.ROOT,
                        "| %-17s",
                        value == null ? "-" : String.format(Locale.ROOT, "%.2f", value) + ratio);
            }
            System.out.println();
        }
    }

    private static BroadcastCluster create(String library, Deliveries arrivals) {
        return switch (library) {
            case "Grapevine" -> new GrapevineBroadcast(arrivals);
            case "JGroups-UDP" -> new JGroupsBroadcast(arrivals, "udp.xml");
            case "JGroups-TCP" -> new JGroupsBroadcast(arrivals, "tcp.xml");
            case "scalecube" -> new ScalecubeBroadcast(arrivals);
            case "Pekko" -> new PekkoBroadcast(arrivals);
            default ->
                throw new IllegalArgumentException("unknown library " + library + "; expected one of " + LIBRARIES);
        };
    }

    private void measure(String library) throws Exception {
        cpuNanos(); // loads its classes
        double emptyKiB = residentKiB();
        BroadcastCluster cluster = create(library, this::arrived);
        long begin = phase("joins");
        for (int i = 0; i < members; i++) cluster.add();
        if (!await(120, () -> all(cluster, members, -1))) return;
        report("joined one after another, s", seconds(begin));
        phase("");
        cluster.settle();
        idle();
        report("resident memory, growth, KiB per member", (residentKiB() - emptyKiB) / members);

        if (!singles(0, "message", (member, bytes) -> {
            cluster.publish(member, bytes);
            return true;
        })) return;
        if (!singles(WRITES, "write", cluster::write)) return;

        long bytes = bytes();
        long cpu = cpuNanos();
        begin = phase("burst");
        for (int i = 0; i < BURST_MESSAGES; i++) cluster.publish(0, message(BURST + i, 0));
        boolean complete = await(60, () -> delivered(BURST, FLOOD) >= 0.99);
        double burst = seconds(begin);
        phase("");
        report("share of the burst delivered", delivered(BURST, FLOOD));
        if (complete) report("500 messages of one sender, 99 % delivered, s", burst);
        Thread.sleep(500);
        report("CPU time for these 500, ms per member", (cpuNanos() - cpu) / 1e6 / members);
        report("bytes per message and member", (bytes() - bytes) / (double) BURST_MESSAGES / members);

        report("whole process after them, KiB per member", residentKiB() / members);

        begin = System.nanoTime();
        for (int i = 0; i < FLOOD_MESSAGES; i++) cluster.publishAsync(0, message(FLOOD + i, 0));
        complete = await(25, () -> delivered(FLOOD, WARM) == 1);
        if (complete) report("5,000 messages at once, all delivered, s", seconds(begin));
        else report("5,000 messages at once, share delivered in 25 s", delivered(FLOOD, WARM));

        Thread.sleep(2_000);
        phase("warm");
        warm(cluster);
        begin = phase("warm burst");
        for (int i = 0; i < BURST_MESSAGES; i++) cluster.publish(0, message(WARM_BURST + i, 0));
        if (await(60, () -> delivered(WARM_BURST, FAULTY_BURST) >= 0.99))
            report("warm: 500 messages, 99 % delivered, s", seconds(begin));
        phase("");
        Thread.sleep(1_000);

        begin = System.nanoTime();
        int victim = members / 2;
        if (!cluster.kill(victim) || !await(60, () -> all(cluster, members - 1, victim))) return;
        report("killed member seen by all, s", seconds(begin));
        if (victim < members - KILLED - SLOW) burstWithFaults(cluster);
    }

    private void idle() throws IOException, InterruptedException {
        Thread.sleep(5_000);
        long bytes = bytes();
        long cpu = cpuNanos();
        long begin = phase("idle");
        Thread.sleep(10_000);
        phase("");
        report("idle, bytes per second and member", (bytes() - bytes) / seconds(begin) / members);
        report("idle, CPU ms per second and member", (cpuNanos() - cpu) / 1e6 / seconds(begin) / members);
    }

    /** A burst with packet loss, killed members, and slow members that take a millisecond per message. */
    private void burstWithFaults(BroadcastCluster cluster) throws Exception {
        if (!cluster.setLoss(LOSS)) return;
        long begin = System.nanoTime();
        for (int i = 0; i < BURST_MESSAGES; i++) {
            if (i == BURST_MESSAGES / 2) for (int k = 1; k <= KILLED; k++) cluster.kill(members - k);
            cluster.publish(0, message(FAULTY_BURST + i, 0));
        }
        int healthy = (members - 2 - KILLED - SLOW) * BURST_MESSAGES; // without the sender and the first victim
        if (await(60, () -> atHealthy.get() >= 0.99 * healthy))
            report("500 with 5 % loss, 3 killed, 3 slow: 99 % delivered, s", seconds(begin));
        int due = healthy + SLOW * BURST_MESSAGES;
        await(60, () -> atHealthy.get() + atSlow.get() >= due);
        report("of these, deliveries missing in the end", due - atHealthy.get() - atSlow.get());
    }

    private void arrived(int member, byte[] message) {
        long now = System.nanoTime();
        ByteBuffer text = ByteBuffer.wrap(message);
        int number = text.getInt();
        if (text.getInt() == member) return; // some libraries also deliver a message to its sender
        lastNanos.accumulateAndGet(number, now, Math::max);
        arrived.incrementAndGet(number);
        if (number < FAULTY_BURST || member >= members - KILLED) return;
        boolean isSlow = member >= members - KILLED - SLOW;
        if (isSlow) LockSupport.parkNanos(1_000_000);
        (isSlow ? atSlow : atHealthy).incrementAndGet();
    }

    private interface Sender {
        boolean send(int member, byte[] bytes) throws Exception;
    }

    /** Sends messages one at a time. Returns false if one does not reach all other members. */
    private boolean singles(int first, String label, Sender sender) throws Exception {
        phase(label + "s");
        double[] millis = new double[SINGLE];
        for (int i = 0; i < SINGLE; i++) {
            int number = first + i;
            int from = ThreadLocalRandom.current().nextInt(members);
            publishers.set(from);
            long sent = System.nanoTime();
            if (!sender.send(from, message(number, from))) return true; // not supported by this library
            if (!await(20, () -> arrived.get(number) >= members - 1)) return false;
            millis[i] = (lastNanos.get(number) - sent) / 1e6;
            Thread.sleep(50);
        }
        report("first " + label + " at all others, ms", millis[0]);
        Arrays.sort(millis);
        report("one " + label + " at all others, median, ms", millis[SINGLE / 2]);
        return true;
    }

    /** Measures the first two messages of some publishers, after JIT warm-up. */
    private void warm(BroadcastCluster cluster) throws Exception {
        double[][] millis = new double[2][WARM_PUBLISHERS];
        int from = 0;
        for (int i = 0; i < WARM_PUBLISHERS; i++) {
            from = publishers.nextClearBit(from + 1) % members;
            for (int attempt = 0; attempt < 2; attempt++) {
                int number = WARM + 2 * i + attempt;
                long sent = System.nanoTime();
                cluster.publish(from, message(number, from));
                if (!await(20, () -> arrived.get(number) >= members - 1)) return;
                millis[attempt][i] = (lastNanos.get(number) - sent) / 1e6;
                Thread.sleep(50);
            }
        }
        for (double[] values : millis) Arrays.sort(values);
        report("warm: a member's first message at all others, median, ms", millis[0][WARM_PUBLISHERS / 2]);
        report("warm: its second one, median, ms", millis[1][WARM_PUBLISHERS / 2]);
    }

    /** Returns the delivered fraction of messages {@code first..end - 1}. */
    private double delivered(int first, int end) {
        long sum = 0;
        for (int i = first; i < end; i++) sum += Math.min(members - 1, arrived.get(i));
        return sum / (double) ((end - first) * (members - 1L));
    }

    private boolean all(BroadcastCluster cluster, int count, int except) {
        for (int i = 0; i < members; i++) if (i != except && cluster.liveMembers(i) != count) return false;
        return true;
    }

    private static byte[] message(int number, int from) {
        return ByteBuffer.allocate(BYTES).putInt(number).putInt(from).array();
    }

    private static boolean await(int seconds, BooleanSupplier condition) throws InterruptedException {
        long end = System.nanoTime() + seconds * 1_000_000_000L;
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() > end) return false;
            Thread.sleep(1);
        }
        return true;
    }

    /** Prints a phase marker for the profiler and returns the time. Unnamed phases are not profiled. */
    private static long phase(String name) {
        long now = System.nanoTime();
        System.out.println(String.join(":", "phase", Long.toString(now), name));
        return now;
    }

    private static void report(String label, double value) {
        System.out.println(label + " = " + value);
    }

    private static double seconds(long beginNanos) {
        return (System.nanoTime() - beginNanos) / 1e9;
    }

    private static long cpuNanos() {
        return ((OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean()).getProcessCpuTime();
    }

    private static double residentKiB() throws IOException {
        for (String line : Files.readAllLines(Path.of("/proc/self/status")))
            if (line.startsWith("VmRSS:")) return Double.parseDouble(line.replaceAll("\\D", ""));
        return 0;
    }

    /** Returns the bytes sent on the namespace's loopback interface. */
    private static long bytes() throws IOException {
        for (String line : Files.readAllLines(Path.of("/proc/self/net/dev")))
            if (line.strip().startsWith("lo:"))
                return Long.parseLong(line.strip().split("\\s+")[9]);
        return 0;
    }
}
