package dev.grapevine.system.soak;

import dev.grapevine.testkit.history.Event;
import dev.grapevine.testkit.history.History;
import dev.grapevine.testkit.history.Instance;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The live heap, threads and file descriptors of the long-lived processes, sampled from outside. */
final class ResourceUse {
    /** Allows for the connections and retained data that differ from one sample to the next. */
    private static final double MAX_GROWTH = 1.1;

    private final Path directory;
    private final Map<String, List<Long>> samples = new TreeMap<>();
    private int rounds;

    ResourceUse(Path directory) {
        this.directory = directory;
    }

    /** Also keeps a class histogram, to tell what has leaked. */
    void sample(SoakCluster cluster) throws IOException, InterruptedException {
        rounds++;
        for (String name : SoakCluster.LONG_LIVED) {
            String pid = String.valueOf(cluster.pid(name));
            Path histogram = directory.resolve(name + "." + rounds + ".histogram");
            new ProcessBuilder(Path.of(SoakCluster.JAVA).resolveSibling("jcmd").toString(), pid, "GC.class_histogram")
                    .redirectOutput(histogram.toFile())
                    .start()
                    .waitFor();
            add(
                    name + " heap, KiB",
                    Long.parseLong(Files.readAllLines(histogram).getLast().replaceAll(".* ", "")) >> 10);
            add(name + " threads", count(Path.of("/proc", pid, "task")));
            add(name + " descriptors", count(Path.of("/proc", pid, "fd")));
        }
    }

    private static long count(Path directory) throws IOException {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.count();
        }
    }

    /** Adds the mean traffic of all members, because a member's share changes with its place in the trees. */
    void addTraffic(History history, double until) {
        Map<Instance, Event<Journal.Sent>> lastReport = new HashMap<>();
        Map<Long, DoubleSummaryStatistics> byMinute = new TreeMap<>();
        for (Event<Journal.Sent> report : history.events(Journal.Sent.class)) {
            Event<Journal.Sent> previous = lastReport.put(report.instance(), report);
            if (previous != null
                    && report.at() <= until
                    && SoakInvariants.isSteady(history, previous.at(), report.at()))
                byMinute.computeIfAbsent((long) report.at() / 60, minute -> new DoubleSummaryStatistics())
                        .accept((report.fact().bytes() - previous.fact().bytes()) / (report.at() - previous.at()));
        }
        byMinute.values().forEach(rates -> add("sent by a member, B/s", (long) rates.getAverage()));
    }

    private void add(String series, long value) {
        samples.computeIfAbsent(series, key -> new ArrayList<>()).add(value);
    }

    /** Compares the medians of the second and the last quarter. Retained messages fill the heap during the first. */
    void check(SoakLog log, boolean isLongEnough) {
        samples.forEach((series, values) -> {
            int n = values.size();
            List<Long> medians = IntStream.range(0, 4)
                    .mapToObj(quarter -> values.subList(quarter * n / 4, Math.ceilDiv((quarter + 1) * n, 4)))
                    .map(quarter -> quarter.stream().sorted().toList().get(quarter.size() / 2))
                    .toList();
            log.print(series + " by quarter: " + medians);
            if (isLongEnough && medians.get(3) > MAX_GROWTH * medians.get(1)) log.violation(series + " grew");
        });
    }
}
