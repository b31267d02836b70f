package dev.grapevine.testkit.faults;

import dev.grapevine.sim.Host;
import dev.grapevine.testkit.history.Instance;
import dev.grapevine.testkit.history.Lifecycle;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The wall clocks of the machines. All pods on a machine show the same time, also those that start later. */
final class Clocks {
    private final Cluster cluster;
    private final Map<Integer, Long> offsets = new HashMap<>(); // milliseconds, by machine
    private final Map<Integer, Long> drifts = new HashMap<>(); // parts per billion, by machine

    Clocks(Cluster cluster) {
        this.cluster = cluster;
    }

    void applyTo(Host host) {
        int machine = cluster.topology.machine(host.index());
        cluster.simulation().setWallOffset(host, offsets.getOrDefault(machine, 0L));
        if (drifts.containsKey(machine)) cluster.simulation().drift(host, drifts.get(machine));
    }

    /** Returns by how many milliseconds the clock has jumped. */
    long setOffset(int machine, long millis) {
        long jump = millis - offsets.getOrDefault(machine, 0L);
        offsets.put(machine, millis);
        for (Instance instance : on(machine)) {
            instance.record(new Lifecycle.ClockJumped(instance.wallMillis(), instance.wallMillis() + jump));
            applyTo(cluster.host(instance));
        }
        return jump;
    }

    /** Returns whether a jump of the clock has not been corrected. */
    boolean isWrong(int machine) {
        return offsets.getOrDefault(machine, 0L) != 0;
    }

    void setDrift(int machine, long ppb) {
        drifts.put(machine, ppb);
        for (Host host : cluster.simulation().hosts())
            if (cluster.topology.machine(host.index()) == machine) applyTo(host);
    }

    private List<Instance> on(int machine) {
        return cluster.history.running().stream()
                .filter(instance -> instance.pod().machine() == machine)
                .toList();
    }
}
