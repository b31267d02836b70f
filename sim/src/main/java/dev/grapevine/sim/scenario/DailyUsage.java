package dev.grapevine.sim.scenario;

import dev.grapevine.sim.Host;
import dev.grapevine.sim.Simulation;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToLongFunction;

/** What the nodes send and hold on each day of a long run. */
final class DailyUsage {
    static final long DAY_NANOS = 86_400_000_000_000L;

    /**
     * One day.
     *
     * @param starts of processes until now
     * @param bytesPerSecond sent by each node, with headers
     * @param heldBytes memory of a node at the end of the day, on average
     * @param mostBytes the same for the node that holds most
     */
    private record Day(int number, int starts, long bytesPerSecond, long heldBytes, long mostBytes) {}

    private final Simulation sim;
    private final List<Day> days = new ArrayList<>();
    private long sentBefore;

    DailyUsage(Simulation sim) {
        this.sim = sim;
    }

    /** A day is over. */
    void sample() {
        List<Host> hosts = sim.hosts().stream().filter(Host::isUp).toList();
        long sent = sim.hosts().stream()
                .mapToLong(host -> host.traffic().bytesSent())
                .sum();
        long[] held = hosts.stream()
                .mapToLong(host -> Footprint.of(host.machine()))
                .sorted()
                .toArray();
        long all = java.util.Arrays.stream(held).sum();
        int count = Math.max(1, held.length);
        days.add(new Day(
                days.size() + 1,
                sim.hosts().stream().mapToInt(Host::boots).sum(),
                (sent - sentBefore) / count / (DAY_NANOS / 1_000_000_000L),
                all / count,
                held.length == 0 ? 0 : held[held.length - 1]));
        sentBefore = sent;
    }

    /** The rows of a table. */
    List<List<Object>> rows() {
        return days.stream()
                .map(day -> List.<Object>of(day.number, day.starts, day.bytesPerSecond, day.heldBytes, day.mostBytes))
                .toList();
    }

    /** By what factor traffic or memory grew from the second third of the days to the last one; 0 if the run was short. */
    double growth() {
        int third = days.size() / 3;
        if (third == 0) return 0;
        return Math.max(growth(third, Day::bytesPerSecond), growth(third, Day::heldBytes));
    }

    private double growth(int third, ToLongFunction<Day> value) {
        int size = days.size();
        double before = days.subList(size - 2 * third, size - third).stream()
                .mapToLong(value)
                .sum();
        return days.subList(size - third, size).stream().mapToLong(value).sum() / Math.max(1, before);
    }
}
