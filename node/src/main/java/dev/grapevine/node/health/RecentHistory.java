package dev.grapevine.node.health;

import dev.grapevine.management.HistoryReport;
import dev.grapevine.management.HistoryReport.Sample;
import dev.grapevine.runtime.Counter;
import dev.grapevine.runtime.Driver;
import dev.grapevine.swim.ProbeTotals;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;

/**
 * A node's staleness, traffic and probe times of the last ten minutes. The node keeps them itself, so that a tool that is started
 * during an outage can show how it began. That takes 6 KiB, no message, and nothing from the event loop. Thread-safe.
 */
final class RecentHistory {
    private static final int SECONDS_PER_SAMPLE = 5;
    private static final int MAX_SAMPLES = 120;

    private record Totals(long atNanos, long sentBytes, long receivedBytes, ProbeTotals probes) {}

    private final Driver driver;
    private final MachineHealth machine;
    private final ArrayDeque<Sample> samples = new ArrayDeque<>();
    private Totals previous;
    private int seconds;
    private long maxStalenessMillis;

    RecentHistory(Driver driver, MachineHealth machine) {
        this.driver = driver;
        this.machine = machine;
        previous = new Totals(driver.nowNanos(), 0, 0, ProbeTotals.NONE);
    }

    synchronized void onSecond(Duration staleness) {
        maxStalenessMillis = Math.max(maxStalenessMillis, staleness.toMillis());
        if (++seconds < SECONDS_PER_SAMPLE) return;
        Totals now = new Totals(
                driver.nowNanos(),
                driver.count(Counter.UDP_BYTES_OUT) + driver.count(Counter.TCP_BYTES_OUT),
                driver.count(Counter.UDP_BYTES_IN) + driver.count(Counter.TCP_BYTES_IN),
                machine.probes());
        double elapsedSeconds = (now.atNanos - previous.atNanos) / 1e9;
        long probes = now.probes.count() - previous.probes.count();
        if (samples.size() == MAX_SAMPLES) samples.remove();
        samples.add(new Sample(
                driver.epochMillis(),
                maxStalenessMillis,
                Math.round((now.sentBytes - previous.sentBytes) / elapsedSeconds),
                Math.round((now.receivedBytes - previous.receivedBytes) / elapsedSeconds),
                probes == 0 ? -1 : (now.probes.nanos() - previous.probes.nanos()) / probes / 1_000));
        previous = now;
        seconds = 0;
        maxStalenessMillis = 0;
    }

    synchronized HistoryReport report(String node) {
        return new HistoryReport(node, SECONDS_PER_SAMPLE * 1_000L, List.copyOf(samples));
    }
}
