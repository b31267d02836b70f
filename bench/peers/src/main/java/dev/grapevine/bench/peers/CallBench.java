package dev.grapevine.bench.peers;

import com.sun.management.OperatingSystemMXBean;
import java.lang.management.ManagementFactory;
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

/**
 * Questions from one member to another, side by side: all libraries have their members in this process and are measured
 * by turns. On a busy machine, compare the processor time of a question. Each member has some threads that ask random
 * others and wait for the answer.
 */
public final class CallBench {
    private static final int BYTES = 1024;
    private static final int ROUNDS = 21; // many short turns, so that all libraries meet the same noise
    private static final int WARM_UP_ROUNDS = 3;
    private static final double WARM_UP_SECONDS = 2;

    private record Figures(double perSecond, double medianMicros, double p99Micros, double cpuMicros) {}

    private CallBench() {}

    /** Arguments: seconds of a turn (0.5), threads of a member (4), numbers of members (2,5,10), then libraries (all). */
    public static void main(String[] arguments) throws Exception {
        double seconds = arguments.length > 0 ? Double.parseDouble(arguments[0]) : 0.5;
        int threads = arguments.length > 1 ? Integer.parseInt(arguments[1]) : 4;
        String[] sizes = (arguments.length > 2 ? arguments[2] : "2,5,10").split(",");
        List<String> libraries = List.of(arguments).subList(Math.min(3, arguments.length), arguments.length);
        System.out.println("questions of " + BYTES + " bytes with an answer of the same size, " + threads
                + " threads a member; medians of " + ROUNDS + " turns of " + seconds + " s");
        try {
            for (String size : sizes) compare(Integer.parseInt(size), threads, seconds, libraries);
            System.exit(0); // some libraries leave threads behind
        } catch (Exception failed) {
            failed.printStackTrace();
            System.exit(1);
        }
    }

    private static void compare(int members, int threads, double seconds, List<String> libraries) throws Exception {
        Map<String, Callable<Caller>> makers = new LinkedHashMap<>();
        makers.put("Grapevine", () -> new GrapevineCaller(members));
        makers.put("JGroups-TCP", () -> new JGroupsCaller(members, "tcp.xml"));
        makers.put("JGroups-UDP", () -> new JGroupsCaller(members, "udp.xml"));
        makers.put("Hazelcast", () -> new HazelcastCaller(members));
        if (!libraries.isEmpty()) makers.keySet().retainAll(libraries);
        Map<String, Caller> callers = new LinkedHashMap<>();
        Map<String, List<Figures>> figures = new LinkedHashMap<>();
        for (Map.Entry<String, Callable<Caller>> maker : makers.entrySet()) {
            callers.put(maker.getKey(), maker.getValue().call());
            figures.put(maker.getKey(), new ArrayList<>());
        }
        for (int round = -WARM_UP_ROUNDS; round < ROUNDS; round++) {
            for (Map.Entry<String, Caller> caller : callers.entrySet()) {
                Figures now = measure(caller.getValue(), members, threads, round < 0 ? WARM_UP_SECONDS : seconds);
                if (round >= 0) figures.get(caller.getKey()).add(now);
            }
        }
        callers.values().forEach(Caller::close);
        print(members, figures);
    }

    private static Figures measure(Caller caller, int members, int threads, double seconds) throws Exception {
        byte[] question = new byte[BYTES];
        ThreadLocalRandom.current().nextBytes(question);
        long begin = System.nanoTime();
        long cpu = cpuNanos();
        long end = begin + (long) (seconds * 1e9);
        List<Future<long[]>> parts = new ArrayList<>();
        try (ExecutorService asking = Executors.newFixedThreadPool(members * threads)) {
            for (int i = 0; i < members * threads; i++) {
                int from = i % members;
                parts.add(asking.submit(() -> ask(caller, from, members, question, end)));
            }
        }
        long[] all = {};
        for (Future<long[]> part : parts) {
            long[] some = part.get();
            int before = all.length;
            all = Arrays.copyOf(all, before + some.length);
            System.arraycopy(some, 0, all, before, some.length);
        }
        Arrays.sort(all);
        return new Figures(
                all.length / ((System.nanoTime() - begin) / 1e9),
                all[all.length / 2] / 1e3,
                all[all.length * 99 / 100] / 1e3,
                (cpuNanos() - cpu) / 1e3 / all.length);
    }

    private static long cpuNanos() {
        return ((OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean()).getProcessCpuTime();
    }

    /** Returns how long each answer took, nanoseconds. */
    private static long[] ask(Caller caller, int from, int members, byte[] question, long endNanos) throws Exception {
        long[] took = new long[1024];
        int count = 0;
        for (long now = System.nanoTime(); now < endNanos; count++) {
            int to = (from + 1 + ThreadLocalRandom.current().nextInt(members - 1)) % members;
            if (caller.ask(from, to, question).length != BYTES) throw new IllegalStateException("a wrong answer");
            long then = System.nanoTime();
            if (count == took.length) took = Arrays.copyOf(took, 2 * count);
            took[count] = then - now;
            now = then;
        }
        return Arrays.copyOf(took, count);
    }

    private static void print(int members, Map<String, List<Figures>> figures) {
        System.out.printf("%n%d members  | questions/s | median, us | p99, us | processor time, us |%n", members);
        for (Map.Entry<String, List<Figures>> each : figures.entrySet())
            System.out.printf(
                    Locale.ROOT,
                    "%-12s|%12.0f |%11.0f |%8.0f |%19.0f |%n",
                    each.getKey(),
                    median(each.getValue().stream()
                            .mapToDouble(Figures::perSecond)
                            .toArray()),
                    median(each.getValue().stream()
                            .mapToDouble(Figures::medianMicros)
                            .toArray()),
                    median(each.getValue().stream()
                            .mapToDouble(Figures::p99Micros)
                            .toArray()),
                    median(each.getValue().stream()
                            .mapToDouble(Figures::cpuMicros)
                            .toArray()));
    }

    private static double median(double[] values) {
        Arrays.sort(values);
        return values[values.length / 2];
    }
}
