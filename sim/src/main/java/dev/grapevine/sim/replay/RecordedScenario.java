package dev.grapevine.sim.replay;

import dev.grapevine.membership.Status;
import dev.grapevine.sim.internal.Quantile;
import dev.grapevine.stack.NodeSettings;
import dev.grapevine.swim.MembershipSettings;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Derives a scenario from the recordings of a cluster, so that the simulator can rerun it with other settings or more
 * nodes, and computes the simulator's metrics from the recordings. Faults hit as many nodes as they really did, but not
 * the same ones.
 */
public final class RecordedScenario {
    private static final long SECOND = 1_000_000_000L;
    /** How long the simulation continues after a crash, so that all nodes can detect it. */
    private static final long DETECTION_NANOS = 10 * SECOND;
    /** Nodes that start within this time of the first are initial members, not later joins. */
    private static final long START_NANOS = 10 * SECOND;

    private final ClusterReplay replay;
    private final NodeSettings settings;
    private final long endNanos;
    private final Map<String, List<Integer>> runsByName = new LinkedHashMap<>(); // process runs per node name, in order

    RecordedScenario(ClusterReplay replay, NodeSettings settings) {
        this.replay = replay;
        this.settings = settings;
        endNanos = replay.endNanos();
        for (int i = 0; i < replay.nodes().size(); i++)
            runsByName
                    .computeIfAbsent(replay.nodes().get(i).name(), absent -> new ArrayList<>())
                    .add(i);
    }

    /** Returns the number of nodes, not counting restarts. */
    public int nodes() {
        return runsByName.size();
    }

    /** Returns the scenario text, with the number of nodes and of hosts per fault multiplied by {@code scale}. */
    public String scenario(double scale) {
        List<String> faults = new ArrayList<>();
        int initialNodes = 0;
        long lastStart = 0;
        long end = endNanos;
        for (List<Integer> starts : runsByName.values()) {
            long start = replay.nodes().get(starts.getFirst()).startNanos();
            if (start <= START_NANOS) {
                initialNodes++;
                lastStart = Math.max(lastStart, start);
            } else faults.add(fault("join", start, 0, scale));
            for (int i = 0; i < starts.size(); i++) {
                ClusterReplay.Node run = replay.nodes().get(starts.get(i));
                long restartNanos = i + 1 < starts.size()
                        ? replay.nodes().get(starts.get(i + 1)).startNanos()
                        : 0;
                if (restartNanos > 0)
                    faults.add(fault("crash", run.endNanos(), Math.max(1, restartNanos - run.endNanos()), scale));
                else if (stoppedEarly(run)) {
                    boolean left = replay.left(starts.get(i));
                    faults.add(fault(left ? "leave" : "crash", run.endNanos(), 0, scale));
                    if (!left) end = Math.max(end, run.endNanos() + DETECTION_NANOS);
                }
            }
        }
        faults.addAll(pauses(scale));
        long[] latencies = replay.latenciesNanos();
        double median = latencies.length == 0 ? 0 : latencies[Quantile.index(latencies.length, 0.5)];
        double high = latencies.length == 0
                ? 0
                : latencies[Quantile.index(latencies.length, 0.84)]; // one sigma above the median
        return String.format(
                Locale.ROOT,
                """
                name = "recorded %s"
                nodes = %d
                ramp-up = %dns
                duration = %dns
                encrypted = %d
                transport = %s
                max-packet-bytes = %d
                settings { %s }
                rumors { interval = %dns, fanout = %d, mode = %s, continuous = %b }
                network { loss = %.4f, latency { model = log-normal, median = %.0fns, sigma = %.3f } }
                faults = [
                  %s
                ]
                """,
                replay.cluster().replaceAll("[^\\w.-]", ""),
                Math.max(1, Math.round(initialNodes * scale)),
                lastStart,
                Math.max(end, lastStart + 1),
                settings.keys() == null ? 0 : 1,
                settings.transport().mode().name().toLowerCase(Locale.ROOT),
                settings.transport().maxPacketBytes(),
                membership(),
                settings.rumors().intervalNanos(),
                settings.rumors().fanout(),
                settings.rumors().mode().name().toLowerCase(Locale.ROOT).replace('_', '-'),
                settings.rumors().continuous(),
                replay.loss(),
                Math.max(1, median),
                median <= 0 ? 0 : Math.clamp(Math.log(high / median), 0, 3),
                String.join("\n  ", faults));
    }

    /** Merges overlapping pauses into one fault, since nodes on the same host pause together. */
    private List<String> pauses(double scale) {
        List<long[]> pauses = new ArrayList<>();
        for (int i = 0; i < replay.nodes().size(); i++) pauses.addAll(replay.pauses(i));
        pauses.sort(Comparator.comparingLong(pause -> pause[0]));
        List<String> faults = new ArrayList<>();
        for (int i = 0, next; i < pauses.size(); i = next) {
            long end = pauses.get(i)[0] + pauses.get(i)[1];
            long sum = 0;
            for (next = i; next < pauses.size() && pauses.get(next)[0] < end; next++) sum += pauses.get(next)[1];
            int hosts = Math.min(nodes(), next - i);
            faults.add(fault("pause", pauses.get(i)[0], sum / (next - i), hosts * scale));
        }
        return faults;
    }

    private boolean stoppedEarly(ClusterReplay.Node run) {
        return run.endNanos() < endNanos;
    }

    private static String fault(String kind, long atNanos, long forNanos, double scale) {
        String duration = forNanos == 0 ? "" : ", for = " + forNanos + "ns";
        return "{ kind = " + kind + ", at = " + Math.max(0, atNanos) + "ns, hosts = " + Math.max(1, Math.round(scale))
                + duration + " }";
    }

    private String membership() {
        List<String> entries = new ArrayList<>();
        for (RecordComponent component : MembershipSettings.class.getRecordComponents()) {
            if (component.getType() == boolean.class) continue;
            String key = component.getName().replaceAll("([A-Z])", "-$1").toLowerCase(Locale.ROOT);
            try {
                Object value = component.getAccessor().invoke(settings.membership());
                entries.add(
                        key.endsWith("-nanos")
                                ? key.replace("-nanos", "") + " = " + value + "ns"
                                : key + " = " + value);
            } catch (ReflectiveOperationException impossible) {
                throw new IllegalStateException("a public record cannot be read", impossible);
            }
        }
        return String.join(", ", entries);
    }

    /** Returns the simulator's metrics for the recorded nodes, by name. A value is null if the event never occurred. */
    public Map<String, @Nullable Double> measured() {
        Map<Integer, Long> crashes = new TreeMap<>();
        for (List<Integer> starts : runsByName.values()) {
            int last = starts.getLast();
            ClusterReplay.Node run = replay.nodes().get(last);
            if (stoppedEarly(run) && !replay.left(last)) crashes.put(last, run.endNanos());
        }
        double slowest = -1;
        Set<String> falsePositives = new HashSet<>(); // only counted
        Map<String, Set<Integer>> detectedBy = new TreeMap<>();
        for (ClusterReplay.Change change : replay.changes()) {
            List<Integer> starts = runsByName.get(change.member());
            if (change.status() != Status.FAILED || starts == null) continue;
            boolean wasRunning = starts.stream()
                    .map(replay.nodes()::get)
                    .anyMatch(run -> run.startNanos() <= change.atNanos() && change.atNanos() <= run.endNanos());
            if (wasRunning) falsePositives.add(change.member());
            Long crashed = crashes.get(starts.getLast());
            if (crashed == null || change.atNanos() < crashed) continue;
            if (detectedBy
                    .computeIfAbsent(change.member(), absent -> new HashSet<>())
                    .add(change.observer())) slowest = Math.max(slowest, (change.atNanos() - crashed) / 1e9);
        }
        long survivors =
                replay.nodes().stream().filter(run -> !stoppedEarly(run)).count();
        boolean allDetected = crashes.keySet().stream()
                .map(i -> detectedBy.getOrDefault(replay.nodes().get(i).name(), Set.of()))
                .allMatch(observers -> observers.size() >= survivors);
        double seconds = replay.nodes().stream()
                .mapToDouble(run -> (run.endNanos() - run.startNanos()) / 1e9)
                .sum();
        Map<String, @Nullable Double> measured = new LinkedHashMap<>();
        measured.put("detectionAllSeconds.max", crashes.isEmpty() || !allDetected ? null : slowest);
        measured.put("bytesPerNodePerSecond.mean", seconds == 0 ? null : replay.bytesSent() / seconds);
        measured.put("liveMembersFailed", (double) falsePositives.size());
        return measured;
    }
}
