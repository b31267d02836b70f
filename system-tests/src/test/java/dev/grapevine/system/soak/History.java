package dev.grapevine.system.soak;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.DoubleSummaryStatistics;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/** Checks the histories that the members recorded against the injected faults. All times are in seconds. */
final class History {
    /** How long after a fault everything must work again. */
    static final int RECOVERY = 30;

    /** How long health may go on reporting what has ended: see {@code NodeHealth.Kind}. */
    static final int ALARM = 40;

    /** What has not arrived after this time counts as lost. */
    static final int LOSS_TIMEOUT = 60;

    private static final Set<Fault.Kind> UNGRACEFUL = EnumSet.complementOf(EnumSet.of(Fault.Kind.GRACEFUL_RESTART));
    private static final int JOB_PERIOD = CoordinationLoad.JOB_PERIOD;
    private static final int FAILOVER = 6; // the guarantee crash-failover

    /** One line of a member's history. */
    private record Entry(Generation process, double time, String kind, String text) {}

    /** One process of a member. */
    private static final class Generation {
        final String member;
        final double start;
        final Map<String, Integer> received = new HashMap<>();
        double ready = Double.POSITIVE_INFINITY;
        double end;

        Generation(String member, double start) {
            this.member = member;
            this.start = start;
        }
    }

    private final double origin = now();
    private final List<Fault> faults = new ArrayList<>();
    private List<Entry> entries = List.of();
    private int violations;

    /** Returns the clock that the members' histories use. */
    static double now() {
        return System.nanoTime() / 1e9;
    }

    void add(Fault fault) {
        faults.add(fault);
    }

    void log(String message) {
        System.out.printf("%6.0f s  %s%n", now() - origin, message);
    }

    void violation(String message) {
        violations++;
        log("VIOLATION: " + message);
    }

    private void violation(Entry entry) {
        violation("%s at %.0f s: %s %s".formatted(entry.process.member, entry.time - origin, entry.kind, entry.text));
    }

    int violations() {
        return violations;
    }

    /** Returns whether the cluster had recovered from all faults at this time. */
    boolean isSteady(double time) {
        return isFreeOf(EnumSet.allOf(Fault.Kind.class), time, RECOVERY);
    }

    private boolean isFreeOf(Set<Fault.Kind> kinds, double time, double recovery) {
        return faults.stream()
                .noneMatch(fault ->
                        kinds.contains(fault.kind()) && fault.start() - 2 < time && time < fault.end() + recovery);
    }

    /** Returns the distinct replica states that the members recorded last. */
    static Set<String> finalStates(SoakCluster cluster) throws IOException {
        Map<String, String> states = new HashMap<>();
        for (Entry entry : read(cluster)) if (entry.kind.equals("state")) states.put(entry.process.member, entry.text);
        return new TreeSet<>(states.values());
    }

    private static List<Entry> read(SoakCluster cluster) throws IOException {
        List<Entry> entries = new ArrayList<>();
        for (String member : cluster.members()) {
            Generation process = null;
            for (String line : Files.readAllLines(cluster.historyFile(member))) {
                String[] fields = (line + " ").split(" ", 3);
                double time = Long.parseLong(fields[0]) / 1e9;
                String text = fields[2].strip();
                if (fields[1].equals("started")) process = new Generation(member, time);
                if (fields[1].equals("ready")) process.ready = time;
                if (fields[1].equals("received")) process.received.merge(text, 1, Integer::sum);
                process.end = time;
                entries.add(new Entry(process, time, fields[1], text));
            }
        }
        return entries;
    }

    private List<Entry> entries(String kind) {
        return entries.stream().filter(entry -> entry.kind.equals(kind)).toList();
    }

    /** Checks all invariants for a workload that ran from {@code start} to {@code stop}. */
    void check(SoakCluster cluster, ResourceUse resources, double start, double stop) throws IOException {
        entries = read(cluster);
        detectCpuStarvation();
        log(faults.stream().collect(Collectors.groupingBy(Fault::kind, TreeMap::new, Collectors.counting()))
                + " faults");
        long steady = LongStream.range((long) start, (long) stop)
                .filter(this::isSteady)
                .count();
        log(steady + " of " + (long) (stop - start) + " s were steady");
        checkErrors();
        checkTopic();
        checkJobs(start, stop);
        checkLeases(start, stop);
        checkState(cluster.members(), finalStates(cluster).iterator().next());
        checkRateLimit(start, stop);
        addTraffic(resources);
        resources.check(this, stop - start > 2400); // the retention is ten minutes
    }

    /** Members report every ten seconds, so a later report means that the host could not run them. */
    private void detectCpuStarvation() {
        Map<Generation, Double> lastReport = new HashMap<>();
        for (Entry report : entries("sent")) {
            Double previous = lastReport.put(report.process, report.time);
            if (previous != null && report.time - previous > 12)
                add(new Fault(Fault.Kind.CPU_STARVATION, previous, report.time));
        }
    }

    private void checkErrors() {
        for (Entry entry : entries) {
            boolean violated = switch (entry.kind) {
                case "lost", "wrong" -> true;
                case "unhealthy" -> isFreeOf(EnumSet.allOf(Fault.Kind.class), entry.time, RECOVERY + ALARM);
                case "no-response", "failed" -> isSteady(entry.time);
                case "query" -> !entry.text.matches("(\\d+) \\1") && isSteady(entry.time); // targets and responses
                case "failure" -> isFreeOf(UNGRACEFUL, entry.time, LOSS_TIMEOUT);
                default -> false;
            };
            if (violated) violation(entry);
        }
        entries.stream()
                .filter(entry -> Set.of("failed", "no-response").contains(entry.kind))
                .collect(Collectors.groupingBy(entry -> lastFault(entry.time), TreeMap::new, Collectors.counting()))
                .forEach((kind, count) -> log(count + " calls failed in or after " + kind));
    }

    private Fault.Kind lastFault(double time) {
        return faults.stream()
                .filter(fault -> fault.start() <= time)
                .max(Comparator.comparingDouble(Fault::start))
                .orElseThrow()
                .kind();
    }

    /** Every process gets each message once, even if it starts within the retention window of ten minutes. */
    private void checkTopic() {
        List<Generation> processes =
                entries("started").stream().map(Entry::process).toList();
        int expected = 0;
        for (Entry message : entries("publishing")) {
            // A message may be lost if its publisher stops before any other member has it.
            boolean escaped = processes.stream()
                    .anyMatch(other -> !other.equals(message.process) && other.received.containsKey(message.text));
            if (!escaped && message.process.end < message.time + 10) continue;
            for (Generation process : processes) {
                if (process.end <= Math.max(message.time, process.ready) + LOSS_TIMEOUT
                        || message.time <= process.start - 500) continue;
                expected++;
                if (!process.received.containsKey(message.text))
                    violation(process.member + " never received " + message.text);
            }
        }
        for (Generation process : processes)
            process.received.forEach((text, count) -> {
                if (count > 1) violation(process.member + " received " + text + " " + count + " times");
            });
        log(expected + " deliveries checked");
    }

    /** No occurrence of a job runs twice, and apart from ungraceful faults each runs. */
    private void checkJobs(double start, double stop) {
        double wallOffset = System.currentTimeMillis() / 1e3 - now();
        Map<String, List<Entry>> runs = entries("job").stream().collect(Collectors.groupingBy(Entry::text));
        int expected = 0;
        long first = (long) (start + wallOffset) / JOB_PERIOD * JOB_PERIOD + 2 * JOB_PERIOD;
        for (long epochSecond = first; epochSecond < stop + wallOffset - JOB_PERIOD; epochSecond += JOB_PERIOD) {
            double due = epochSecond - wallOffset;
            if (!isFreeOf(UNGRACEFUL, due, RECOVERY) || !isFreeOf(UNGRACEFUL, due + JOB_PERIOD, RECOVERY)) continue;
            for (int job = 0; job < CoordinationLoad.JOBS; job++, expected++) {
                String name = "job-" + job + " " + Instant.ofEpochSecond(epochSecond);
                if (!runs.containsKey(name)) violation(name + " did not run");
            }
        }
        runs.forEach((name, starts) -> {
            if (starts.size() > 1) violation(name + " ran " + starts.size() + " times");
        });
        if (expected == 0) violation("no steady period to check: the run was too short, or the host too busy");
        log(expected + " job runs checked");
    }

    /** No key ever has two owners, and in a steady state each has one. */
    private void checkLeases(double start, double stop) {
        List<LeaseSample> all = new ArrayList<>();
        for (Entry entry : entries("lease")) {
            String[] fields = entry.text.split(" ");
            all.add(new LeaseSample(
                    fields[0], fields[1], Long.parseLong(fields[2]), Long.parseLong(fields[3]) / 1e9, entry.time));
        }
        for (String key : CoordinationLoad.LEASED_KEYS) {
            List<LeaseSample> samples =
                    all.stream().filter(sample -> sample.key().equals(key)).toList();
            LeaseSample.violations(samples).forEach(this::violation);
            TreeSet<Double> owned =
                    samples.stream().map(LeaseSample::to).collect(Collectors.toCollection(TreeSet::new));
            for (double time = start; time < stop; time += FAILOVER)
                if (isSteady(time)
                        && isSteady(time + FAILOVER)
                        && owned.subSet(time, time + FAILOVER).isEmpty())
                    violation("key %s had no owner at %.0f s".formatted(key, time - origin));
        }
        long tenures = all.stream()
                .map(sample -> sample.key() + sample.token())
                .distinct()
                .count();
        log(all.size() + " lease samples checked, with " + tenures + " fencing tokens");
    }

    /** Every flushed write is in the converged state. */
    private void checkState(List<String> members, String state) {
        long counter = Long.parseLong(state.replaceFirst(".* counter=(\\d+) .*", "$1"));
        int flushed = entries("added").size();
        int attempted = entries("adding").size();
        String summary =
                "counter is " + counter + " after " + flushed + " flushed and " + attempted + " attempted increments";
        if (counter < flushed || counter > attempted) violation(summary);
        else log(summary);

        Map<String, Double> writeTimes = entries("adding").stream().collect(Collectors.toMap(Entry::text, Entry::time));
        for (String member : members) {
            Matcher value = Pattern.compile("\\b" + member + "=(\\S+ \\d+)").matcher(state);
            double visible = value.find() ? writeTimes.get(value.group(1)) : Double.NEGATIVE_INFINITY;
            entries("added").stream()
                    .filter(write -> write.process.member.equals(member) && writeTimes.get(write.text) > visible)
                    .max(Comparator.comparingDouble(Entry::time))
                    .ifPresent(
                            write -> violation("the flushed write " + write.text + " is missing from the final state"));
        }
    }

    /** Demand exceeds the limit. Either end of a window is off by the burst, or by a decision's timeout of a second. */
    private void checkRateLimit(double start, double stop) {
        TreeSet<Double> permits =
                entries("permit").stream().map(Entry::time).collect(Collectors.toCollection(TreeSet::new));
        int window = 20;
        for (double time = start; time + window < stop; time += window) {
            if (!isSteady(time) || !isSteady(time + window)) continue;
            int count = permits.subSet(time, time + window).size();
            if (Math.abs((double) count / CoordinationLoad.PERMITS_PER_SECOND - window) > 2)
                violation("%d permits in the %d s after %.0f s".formatted(count, window, time - origin));
        }
        log(permits.size() + " permits");
    }

    /** Adds the mean of all members, because a member's share changes with its place in the trees. */
    private void addTraffic(ResourceUse resources) {
        Map<Generation, Entry> lastReport = new HashMap<>();
        Map<Long, DoubleSummaryStatistics> byMinute = new TreeMap<>();
        for (Entry report : entries("sent")) {
            Entry previous = lastReport.put(report.process, report);
            if (previous != null && isSteady(previous.time) && isSteady(report.time))
                byMinute.computeIfAbsent((long) report.time / 60, minute -> new DoubleSummaryStatistics())
                        .accept((Long.parseLong(report.text) - Long.parseLong(previous.text))
                                / (report.time - previous.time));
        }
        byMinute.values().forEach(rates -> resources.add("sent by a member, B/s", (long) rates.getAverage()));
    }
}
