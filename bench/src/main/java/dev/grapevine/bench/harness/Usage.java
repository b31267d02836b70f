package dev.grapevine.bench.harness;

import com.sun.management.OperatingSystemMXBean;
import com.sun.management.ThreadMXBean;
import dev.grapevine.bench.results.Figure;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/**
 * What all members of a cluster have used.
 *
 * @param cpuNanos with the kernel and the collector, but without the JIT compilers and without taking these samples
 * @param sleeps voluntary context switches
 * @param packets on the loopback interface, like {@code wireBytes}; NaN unless the run has its own network namespace
 */
public record Usage(
        double cpuNanos,
        double compilerNanos,
        double collectorNanos,
        double allocatedBytes,
        double sleeps,
        double packets,
        double wireBytes) {
    private static final String SWITCHES = "\nvoluntary_ctxt_switches:\t";
    private static final Map<Path, Long> SLEEPS_BY_THREAD = new HashMap<>(); // also of threads that have ended
    private static final AtomicLong SAMPLING_NANOS = new AtomicLong();

    /** Returns the options for JVMs whose usage is compared, followed by those for their heap. */
    public static List<String> jvmOptions(String... heap) {
        // The CPU time of a compiler thread that ends would count as the library's.
        return Stream.concat(
                        Stream.of(
                                "-XX:+UseG1GC",
                                "-XX:+UseTransparentHugePages",
                                "-XX:-UseDynamicNumberOfCompilerThreads"),
                        Stream.of(heap))
                .toList();
    }

    /** Returns the CPU time, the compilers' and the collector's part of it, the bytes allocated, and the sleeps. */
    record OfProcess() implements Request<long[]> {
        @Override
        public long[] run(Worker worker) throws IOException {
            ThreadMXBean jvm = (ThreadMXBean) ManagementFactory.getThreadMXBean();
            long startNanos = jvm.getCurrentThreadCpuTime();
            long compilerNanos = 0;
            long collectorNanos = 0;
            try (Stream<Path> threads = Files.list(Path.of("/proc/self/task"))) {
                for (Path thread : threads.toList()) {
                    try {
                        String status = Files.readString(thread.resolve("status"));
                        long nanos = Long.parseLong(
                                Files.readString(thread.resolve("schedstat")).split(" ", -1)[0]);
                        if (status.startsWith("Name:\tC1 Comp") || status.startsWith("Name:\tC2 Comp"))
                            compilerNanos += nanos;
                        if (status.startsWith("Name:\tG1 ") || status.startsWith("Name:\tGC Thread"))
                            collectorNanos += nanos;
                        int at = status.indexOf(SWITCHES) + SWITCHES.length();
                        SLEEPS_BY_THREAD.put(thread, Long.parseLong(status.substring(at, status.indexOf('\n', at))));
                    } catch (IOException ended) {
                        // Its CPU time stays in that of the process.
                    }
                }
            }
            // A sample costs more for a library with many threads, which could then look busy while it is idle.
            long samplingNanos = SAMPLING_NANOS.addAndGet(jvm.getCurrentThreadCpuTime() - startNanos);
            return new long[] {
                processCpuNanos() - samplingNanos,
                compilerNanos,
                collectorNanos,
                jvm.getTotalThreadAllocatedBytes(),
                SLEEPS_BY_THREAD.values().stream().mapToLong(Long::longValue).sum()
            };
        }
    }

    /** Returns the bytes of the heap that are in use after a full collection. */
    public record LiveHeapBytes() implements Request<Long> {
        @Override
        public Long run(Worker worker) {
            System.gc();
            return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
        }
    }

    /** Adds up the results of {@link OfProcess}, and reads the packet counters. */
    static Usage of(List<long[]> processes) throws IOException {
        double[] sum = new double[5];
        for (long[] process : processes) for (int i = 0; i < sum.length; i++) sum[i] += process[i];
        return new Usage(sum[0] - sum[1], sum[1], sum[2], sum[3], sum[4], loopback(2), loopbackBytes());
    }

    /** Returns whether the run has a network namespace of its own. {@code bench/run} makes one as root. */
    public static boolean hasOwnNetwork() {
        return Boolean.getBoolean("bench.ownNetwork");
    }

    /** Returns the bytes sent on the loopback interface; NaN if they are not all this run's. */
    public static double loopbackBytes() throws IOException {
        return loopback(1);
    }

    private static double loopback(int column) throws IOException {
        for (String line : Files.readAllLines(Path.of("/proc/net/dev"))) {
            String[] fields = line.trim().split("[: ]+", -1);
            if (fields[0].equals("lo") && hasOwnNetwork()) return Double.parseDouble(fields[column]);
        }
        return Double.NaN;
    }

    /** Returns the CPU time of this process, with its compilers. */
    public static long processCpuNanos() {
        return ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getProcessCpuTime();
    }

    public static double residentKib() throws IOException {
        return memoryKib(ProcessHandle.current(), "VmRSS");
    }

    /** Returns a field of a process's status, such as {@code VmHWM} for the peak of its resident memory. */
    public static double memoryKib(ProcessHandle process, String field) throws IOException {
        String status = Files.readString(Path.of("/proc/" + process.pid() + "/status"));
        return Double.parseDouble(status.replaceFirst("(?s).*" + field + ":\\s*(\\d+).*", "$1"));
    }

    public Usage since(Usage before) {
        return new Usage(
                cpuNanos - before.cpuNanos,
                compilerNanos - before.compilerNanos,
                collectorNanos - before.collectorNanos,
                allocatedBytes - before.allocatedBytes,
                sleeps - before.sleeps,
                packets - before.packets,
                wireBytes - before.wireBytes);
    }

    /** Returns the figures for so many operations. */
    public Map<Figure, Double> per(double operations) {
        Map<Figure, Double> figures = new EnumMap<>(Figure.class);
        figures.put(Figure.CPU_MICROS, cpuNanos / 1e3 / operations);
        figures.put(Figure.COLLECTOR_SHARE, collectorNanos / cpuNanos);
        figures.put(Figure.COMPILER_SHARE, compilerNanos / cpuNanos);
        figures.put(Figure.ALLOCATED_BYTES, allocatedBytes / operations);
        figures.put(Figure.PACKETS, packets / operations);
        figures.put(Figure.SLEEPS, sleeps / operations);
        return figures;
    }
}
