package dev.grapevine.sim.scenario;

import dev.grapevine.sim.Host;
import dev.grapevine.sim.Simulation;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.function.ToLongFunction;

/** Samples traffic and memory on each day of a long run, to detect leaks. */
final class DailyUsage {
    static final long DAY_NANOS = 86_400_000_000_000L;

    /**
     * One day's sample.
     *
     * @param starts process starts so far
     * @param bytesPerSecond sent per node, including headers
     * @param meanMemoryBytes mean memory per node at the end of the day
     * @param maxMemoryBytes maximum memory of any node at the end of the day
     */
    private record Day(int number, int starts, long bytesPerSecond, long meanMemoryBytes, long maxMemoryBytes) {}

    private final Simulation sim;
    private final List<Day> days = new ArrayList<>();
    private long sentBefore;

    DailyUsage(Simulation sim) {
        this.sim = sim;
    }

    /** Takes the sample at the end of a day. */
    void sample(long totalSentBytes) {
        List<Host> hosts = sim.hosts().stream().filter(Host::isUp).toList();
        LongSummaryStatistics memory =
                hosts.stream().mapToLong(host -> Footprint.of(host.machine())).summaryStatistics();
        int count = Math.max(1, hosts.size());
        days.add(new Day(
                days.size() + 1,
                sim.hosts().stream().mapToInt(Host::boots).sum(),
                (totalSentBytes - sentBefore) / count / (DAY_NANOS / 1_000_000_000L),
                memory.getSum() / count,
                Math.max(0, memory.getMax())));
        sentBefore = totalSentBytes;
    }

    /** Returns the rows of a table. */
    List<List<Object>> rows() {
        return days.stream()
                .map(day -> List.<Object>of(
                        day.number, day.starts, day.bytesPerSecond, day.meanMemoryBytes, day.maxMemoryBytes))
                .toList();
    }

    /**
     * Returns the factor by which traffic or memory grew from the middle third of the run to the last third; 0 for a
     * short run.
     */
    double growth() {
        int third = days.size() / 3;
        if (third == 0) return 0;
        return Math.max(growth(third, Day::bytesPerSecond), growth(third, Day::meanMemoryBytes));
    }

    private double growth(int third, ToLongFunction<Day> value) {
        int size = days.size();
        double before = days.subList(size - 2 * third, size - third).stream()
                .mapToLong(value)
                .sum();
        return days.subList(size - third, size).stream().mapToLong(value).sum() / Math.max(1, before);
    }
}
