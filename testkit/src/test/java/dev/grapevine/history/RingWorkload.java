package dev.grapevine.history;

import dev.grapevine.Ring;
import dev.grapevine.RingOptions;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.Observer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/** Opens the rings, and asks each member what it owns after every step that it takes. */
final class RingWorkload implements Workload {
    /** A ring with a quorum. */
    static final String LEASED = "leased";

    /** A ring without a quorum. */
    static final String OPEN = "open";

    /** A ring whose revocation listener may be slow, which must not matter to the other two. */
    static final String BATCH = "batch";

    static final List<String> KEYS = List.of("k0", "k1", "k2", "k3", "k4", "k5");
    static final long NO_TOKEN = -1;

    /** The process begins or ceases to own a key, or its token changes. A frozen process owns nothing. */
    record Owns(String ring, String key, boolean owns, long token) {}

    /** The preference list of a key, as one member sees it. */
    record Replicas(String ring, String key, List<String> members) {}

    /** The revocation listener for a key runs until the given time. */
    record Revoking(String ring, String key, double until) {}

    /** Why the ring with a quorum is unavailable; empty once it is available again. */
    record Warning(String text) {}

    /** The operator has removed the members that the ring says it lacks. */
    record ForcedLeaves() {}

    /** What one process said last about one key. */
    private static final class Probe {
        Instance instance;
        Ring ring;
        String key;
        boolean owns;
        long token = NO_TOKEN;
    }

    private final Cluster cluster;
    private final Map<Instance, List<Probe>> probes = new LinkedHashMap<>();
    private final Map<Integer, Instance> byHost = new HashMap<>();
    private final Map<Instance, String> warnings = new HashMap<>();
    private final BitSet stepped = new BitSet();

    RingWorkload(Cluster cluster) {
        this.cluster = cluster;
        cluster.simulation().onEvent(new Observer() {
            @Override
            public void handled(long atNanos, Host host) {
                stepped.set(host.index());
            }
        });
        cluster.afterEveryStep(this::sampleStepped);
        cluster.every(0.25, this::sampleAll); // a lease may end without a step
        cluster.every(1, this::sampleWarnings);
    }

    @Override
    public void open(Instance instance) {
        byHost.remove(instance.host);
        if (!instance.opensRings) return;
        ring(instance, LEASED);
        boolean hasBatch = cluster.plan.faults().contains(FaultKind.SLOW_LISTENER);
        List<Probe> own = new ArrayList<>();
        for (String ring : hasBatch ? List.of(LEASED, OPEN, BATCH) : List.of(LEASED, OPEN))
            for (String key : KEYS) {
                Probe probe = new Probe();
                probe.instance = instance;
                probe.ring = ring(instance, ring);
                probe.key = key;
                own.add(probe);
            }
        probes.put(instance, own);
        byHost.put(instance.host, instance);
        if (!hasBatch) return;
        instance.node.ring(BATCH).onRevoked(lost -> {
            double until = Math.max(instance.slowUntil, cluster.history.now() + 0.05);
            for (String key : KEYS) if (lost.test(key)) cluster.history.add(instance, new Revoking(BATCH, key, until));
            cluster.sleep(until - cluster.history.now());
        });
    }

    private Ring ring(Instance instance, String name) {
        return instance.node.ring(
                name, name.equals(LEASED) ? RingOptions.exclusive(cluster.plan.participants()) : RingOptions.DEFAULT);
    }

    @Override
    public void step(Instance instance) {}

    @Override
    public void beforeEnd(Instance instance) {
        if (!instance.opensRings) return;
        for (String ring : List.of(LEASED, OPEN))
            for (String key : KEYS)
                cluster.history.add(
                        instance, new Replicas(ring, key, ring(instance, ring).owners(key, 2)));
    }

    @Override
    public void finish(Instance instance) {
        beforeEnd(instance);
    }

    /** Does what an operator does when the ring says that it has stopped for lack of voters. */
    void restartIfStopped() {
        List<Instance> participants = cluster.active().stream()
                .filter(instance -> instance.opensRings)
                .toList();
        if (participants.stream()
                .allMatch(instance -> ring(instance, LEASED).unavailableReason().isEmpty())) return;
        Set<String> running = new HashSet<>(Cluster.liveMembers(participants.getFirst()));
        for (int round = 0; round < 8; round++) { // a reason names only the first few
            for (Instance instance : participants) {
                String reason = ring(instance, LEASED).unavailableReason().orElse("");
                for (String word : reason.split("\\W+", -1))
                    if (word.matches("pod\\d+") && !running.contains(word)) instance.node.forceLeave(word);
            }
            cluster.sleep(0.1);
        }
        cluster.history.add(null, new ForcedLeaves());
    }

    private void sampleStepped() {
        for (int host; (host = stepped.nextSetBit(0)) >= 0; ) {
            stepped.clear(host);
            Instance instance = byHost.get(host);
            if (instance != null) sample(instance);
        }
    }

    private void sampleAll() {
        probes.keySet().forEach(this::sample);
        probes.keySet().removeIf(instance -> !instance.isRunning());
    }

    private void sampleWarnings() {
        for (Instance instance : probes.keySet()) {
            if (!instance.isActive()) continue;
            String warning = ring(instance, LEASED).unavailableReason().orElse("");
            if (!warning.equals(Objects.toString(warnings.put(instance, warning), "")))
                cluster.history.add(instance, new Warning(warning));
        }
    }

    /** Records what has changed at a process. Before a gain, it asks the other owners again, at the same instant. */
    void sample(Instance instance) {
        List<Probe> own = probes.getOrDefault(instance, List.of());
        for (int i = 0; i < own.size(); i++) {
            Probe probe = own.get(i);
            boolean owns = owns(probe);
            if (owns && !probe.owns)
                for (List<Probe> others : probes.values()) {
                    Probe other = others.get(i);
                    if (other.owns && !owns(other)) update(other, false);
                }
            if (owns || probe.owns) update(probe, owns);
        }
    }

    private static boolean owns(Probe probe) {
        return probe.instance.isRunning() && !probe.instance.frozen && probe.ring.owns(probe.key);
    }

    private void update(Probe probe, boolean owns) {
        long token = owns ? probe.ring.fencingToken(probe.key).orElse(NO_TOKEN) : NO_TOKEN;
        if (owns == probe.owns && token == probe.token) return;
        probe.owns = owns;
        probe.token = token;
        cluster.history.add(probe.instance, new Owns(probe.ring.name(), probe.key, owns, token));
    }
}
