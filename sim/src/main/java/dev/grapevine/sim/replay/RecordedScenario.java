package dev.grapevine.sim.replay;

import dev.grapevine.membership.MembershipSettings;
import dev.grapevine.membership.Status;
import dev.grapevine.sim.Quantile;
import dev.grapevine.stack.NodeSettings;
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
 * What happened to a recorded cluster: as a scenario, which the simulator can repeat with other settings or more nodes,
 * and in the measures of a simulation. Faults hit as many nodes as in reality, but not the same ones.
 */
public final class RecordedScenario {
    private static final long SECOND = 1_000_000_000L;
    /** The simulation goes on after a crash, so that all nodes can learn of it. */
    private static final long DETECTION_NANOS = 10 * SECOND;
    /** Nodes that start so soon after the first one belong to the start of the cluster. */
    private static final long START_NANOS = 10 * SECOND;

    private final ClusterReplay replay;
    private final NodeSettings settings;
    private final long endNanos;
    private final Map<String, List<Integer>> lives = new LinkedHashMap<>(); // of each name, in order

    RecordedScenario(ClusterReplay replay, NodeSettings settings) {
        this.replay = replay;
        this.settings = settings;
        endNanos = replay.endNanos();
        for (int i = 0; i < replay.nodes().size(); i++)
            lives.computeIfAbsent(replay.nodes().get(i).name(), none -> new ArrayList<>())
                    .add(i);
    }

    /** How many nodes there were, restarts not counted. */
    public int nodes() {
        return lives.size();
    }

    /** The day as a scenario with {@code times} as many nodes, of which each fault hits {@code times} as many. */
    public String scenario(double times) {
        List<String> faults = new ArrayList<>();
        int first = 0;
        long lastStart = 0;
        long end = endNanos;
        for (List<Integer> starts : lives.values()) {
            long start = replay.nodes().get(starts.getFirst()).startNanos();
            if (start <= START_NANOS) {
                first++;
                lastStart = Math.max(lastStart, start);
            } else faults.add(fault("join", start, 0, times));
            for (int i = 0; i < starts.size(); i++) {
                ClusterReplay.Node life = replay.nodes().get(starts.get(i));
                long back = i + 1 < starts.size()
                        ? replay.nodes().get(starts.get(i + 1)).startNanos()
                        : 0;
                if (back > 0) faults.add(fault("crash", life.endNanos(), Math.max(1, back - life.endNanos()), times));
                else if (ended(life)) {
                    boolean left = replay.left(starts.get(i));
                    faults.add(fault(left ? "leave" : "crash", life.endNanos(), 0, times));
                    if (!left) end = Math.max(end, life.endNanos() + DETECTION_NANOS);
                }
            }
        }
        faults.addAll(pauses(times));
        long[] travel = replay.travelNanos();
        double median = travel.length == 0 ? 0 : travel[Quantile.index(travel.length, 0.5)];
        double high =
                travel.length == 0 ? 0 : travel[Quantile.index(travel.length, 0.84)]; // one sigma above the median
        return String.format(
                Locale.ROOT,
                """
                name = "recorded %s"
                nodes = %d
                ramp-up = %dns
                duration = %dns
                encrypted = %d
                settings { %s }
                rumors { interval = %dns, fanout = %d, mode = %s, continuous = %b }
                network { loss = %.4f, latency { model = log-normal, median = %.0fns, sigma = %.3f } }
                faults = [
                  %s
                ]
                """,
                replay.cluster().replaceAll("[^\\w.-]", ""),
                Math.max(1, Math.round(first * times)),
                lastStart,
                Math.max(end, lastStart + 1),
                settings.keys() == null ? 0 : 1,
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

    /** One fault for all pauses that overlap: nodes on one machine pause together. */
    private List<String> pauses(double times) {
        List<long[]> all = new ArrayList<>();
        for (int i = 0; i < replay.nodes().size(); i++) all.addAll(replay.pauses(i));
        all.sort(Comparator.comparingLong(pause -> pause[0]));
        List<String> faults = new ArrayList<>();
        for (int i = 0, next; i < all.size(); i = next) {
            long end = all.get(i)[0] + all.get(i)[1];
            long sum = 0;
            for (next = i; next < all.size() && all.get(next)[0] < end; next++) sum += all.get(next)[1];
            int hosts = Math.min(nodes(), next - i);
            faults.add(fault("pause", all.get(i)[0], sum / (next - i), hosts * times));
        }
        return faults;
    }

    private boolean ended(ClusterReplay.Node life) {
        return life.endNanos() < endNanos;
    }

    private static String fault(String kind, long atNanos, long forNanos, double times) {
        String lasts = forNanos == 0 ? "" : ", for = " + forNanos + "ns";
        return "{ kind = " + kind + ", at = " + Math.max(0, atNanos) + "ns, hosts = " + Math.max(1, Math.round(times))
                + lasts + " }";
    }

    private String membership() {
        List<String> all = new ArrayList<>();
        for (RecordComponent part : MembershipSettings.class.getRecordComponents()) {
            if (part.getType() == boolean.class) continue;
            String key = part.getName().replaceAll("([A-Z])", "-$1").toLowerCase(Locale.ROOT);
            try {
                Object value = part.getAccessor().invoke(settings.membership());
                all.add(
                        key.endsWith("-nanos")
                                ? key.replace("-nanos", "") + " = " + value + "ns"
                                : key + " = " + value);
            } catch (ReflectiveOperationException impossible) {
                throw new IllegalStateException("a public record cannot be read", impossible);
            }
        }
        return String.join(", ", all);
    }

    /**
     * What the simulator would have measured, by the names of its metrics: null for what never happened. Only the nodes
     * that were recorded count.
     */
    public Map<String, @Nullable Double> measured() {
        Map<Integer, Long> crashes = new TreeMap<>();
        for (List<Integer> starts : lives.values()) {
            int last = starts.getLast();
            ClusterReplay.Node life = replay.nodes().get(last);
            if (ended(life) && !replay.left(last)) crashes.put(last, life.endNanos());
        }
        double slowest = -1;
        Set<String> mistakes = new HashSet<>(); // only counted
        Map<String, Set<Integer>> found = new TreeMap<>();
        for (ClusterReplay.Change change : replay.changes()) {
            List<Integer> starts = lives.get(change.member());
            if (change.status() != Status.FAILED || starts == null) continue;
            boolean lives = starts.stream()
                    .map(replay.nodes()::get)
                    .anyMatch(life -> life.startNanos() <= change.atNanos() && change.atNanos() <= life.endNanos());
            if (lives) mistakes.add(change.member());
            Long crashed = crashes.get(starts.getLast());
            if (crashed == null || change.atNanos() < crashed) continue;
            if (found.computeIfAbsent(change.member(), none -> new HashSet<>()).add(change.observer()))
                slowest = Math.max(slowest, (change.atNanos() - crashed) / 1e9);
        }
        long left = replay.nodes().stream().filter(life -> !ended(life)).count();
        boolean all = crashes.keySet().stream()
                .map(i -> found.getOrDefault(replay.nodes().get(i).name(), Set.of()))
                .allMatch(observers -> observers.size() >= left);
        double seconds = replay.nodes().stream()
                .mapToDouble(life -> (life.endNanos() - life.startNanos()) / 1e9)
                .sum();
        Map<String, @Nullable Double> measured = new LinkedHashMap<>();
        measured.put("detectionAllSeconds.max", crashes.isEmpty() || !all ? null : slowest);
        measured.put("bytesPerNodePerSecond.mean", seconds == 0 ? null : replay.bytesSent() / seconds);
        measured.put("liveMembersFailed", (double) mistakes.size());
        return measured;
    }
}
