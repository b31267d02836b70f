package dev.grapevine.bench.peers;

import com.sun.management.OperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Compares libraries with many members in one process, from a cold start: join time, idle cost and failure detection.
 * Each library runs in its own JVM and network namespace, which needs root.
 */
public final class MembershipBench {
    private static final List<String> LIBRARIES = List.of(
            "Grapevine", "Grapevine-encrypted", "JGroups-UDP", "JGroups-TCP", "scalecube", "Pekko", "memberlist");
    private static final Path MEMBERLIST = Path.of("bench/peers/target/memberlist"); // a program in Go

    private final int members;

    private MembershipBench(int members) {
        this.members = members;
    }

    /** Arguments: number of members (50), then libraries (all); {@code --publish} records the result for the docs. */
    public static void main(String[] all) throws Exception {
        boolean publish = List.of(all).contains("--publish");
        String[] arguments = Stream.of(all).filter(a -> !a.equals("--publish")).toArray(String[]::new);
        int members = arguments.length > 0 ? Integer.parseInt(arguments[0]) : 50;
        if (arguments.length > 1 && arguments[1].equals("alone")) {
            new MembershipBench(members).measure(arguments[2]);
            System.exit(0); // some libraries leave threads behind
        }
        List<String> libraries = arguments.length > 1 ? List.of(arguments).subList(1, arguments.length) : LIBRARIES;
        Map<String, Map<String, Double>> results = new LinkedHashMap<>();
        for (String library : libraries) results.put(library, run(members, library));
        print(members, results);
        if (publish) MembershipResults.of(List.of(all), members, results).publish();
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
            command.addAll(List.of("-cp", System.getProperty("java.class.path"), MembershipBench.class.getName()));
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

    /** Prints a Markdown table. */
    private static void print(int members, Map<String, Map<String, Double>> results) {
        Set<String> rows = new LinkedHashSet<>();
        results.values().forEach(values -> rows.addAll(values.keySet()));
        System.out.println("| " + members + " members | " + String.join(" | ", results.keySet()) + " |");
        System.out.println("|---|" + "---:|".repeat(results.size()));
        for (String row : rows) {
            StringBuilder line = new StringBuilder("| " + row + " |");
            for (Map<String, Double> values : results.values()) {
                Double value = values.get(row);
                line.append(
                        value == null ? " |" : String.format(Locale.ROOT, value < 10 ? " %.2f |" : " %,.0f |", value));
            }
            System.out.println(line);
        }
    }

    private static MembershipCluster create(String library) {
        return switch (library) {
            case "Grapevine" -> new GrapevineMembership(builder -> builder);
            case "Grapevine-encrypted" -> new GrapevineMembership(builder -> builder.encryptionKey(new byte[32]));
            case "JGroups-UDP" -> new JGroupsMembership("udp.xml");
            case "JGroups-TCP" -> new JGroupsMembership("tcp.xml");
            case "scalecube" -> new ScalecubeMembership();
            case "Pekko" -> new PekkoMembership();
            default ->
                throw new IllegalArgumentException("unknown library " + library + "; expected one of " + LIBRARIES);
        };
    }

    private void measure(String library) throws Exception {
        cpuNanos(); // loads its classes
        double emptyKiB = residentKiB();
        MembershipCluster cluster = create(library);
        long begin = System.nanoTime();
        for (int i = 0; i < members; i++) cluster.add();
        if (!await(120, () -> all(cluster, members, -1))) return;
        report("joined one after another, s", seconds(begin));
        idle();
        report("resident memory, growth, KiB per member", (residentKiB() - emptyKiB) / members);

        begin = System.nanoTime();
        int victim = members / 2;
        if (cluster.kill(victim) && await(60, () -> all(cluster, members - 1, victim)))
            report("killed member seen by all, s", seconds(begin));
    }

    private void idle() throws IOException, InterruptedException {
        Thread.sleep(5_000);
        long bytes = bytes();
        long cpu = cpuNanos();
        long begin = System.nanoTime();
        Thread.sleep(10_000);
        report("idle, bytes per second and member", (bytes() - bytes) / seconds(begin) / members);
        report("idle, CPU ms per second and member", (cpuNanos() - cpu) / 1e6 / seconds(begin) / members);
    }

    private boolean all(MembershipCluster cluster, int count, int except) {
        for (int i = 0; i < members; i++) if (i != except && cluster.liveMembers(i) != count) return false;
        return true;
    }

    private static boolean await(int seconds, BooleanSupplier condition) throws InterruptedException {
        long end = System.nanoTime() + seconds * 1_000_000_000L;
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() > end) return false;
            Thread.sleep(1);
        }
        return true;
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
