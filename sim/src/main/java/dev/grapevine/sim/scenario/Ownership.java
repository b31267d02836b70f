package dev.grapevine.sim.scenario;

import dev.grapevine.ring.Slots;
import dev.grapevine.sim.Host;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The history of a scenario's ring: who owned how many keys, and how long those of a lost owner had none. */
public final class Ownership {
    /** The fraction of the keys that each node owned from this time on, by name. A paused node owns nothing. */
    public record Shares(double atSeconds, Map<String, Double> byOwner) {}

    /**
     * The keys of a node that stopped, paused or lost its lease.
     *
     * @param share the fraction of all keys
     * @param seconds until the last of them had an owner again; null if some still have none
     */
    public record Failover(
            double atSeconds,
            String owner,
            String cause,
            double share,
            @Nullable Double seconds) {}

    private record Pending(int index, long sinceNanos, Slots unowned) {}

    private final List<Shares> history = new ArrayList<>();
    private final List<Failover> failovers = new ArrayList<>();
    private final Samples failoverNanos = new Samples();
    private List<Pending> pending = new ArrayList<>();
    private Map<Host, Slots> owners = Collections.emptyMap();
    private long samples; // since keys first had an owner
    private double ownedSum;

    Ownership() {}

    /** Returns each change of the owners, oldest first. */
    public List<Shares> history() {
        return history;
    }

    /** Returns the failovers, oldest first. */
    public List<Failover> failovers() {
        return failovers;
    }

    /** Records what the running lease holders own. Called at regular intervals. */
    void sample(long nowNanos, Map<Host, Slots> current) {
        if (!current.equals(owners)) onChanged(nowNanos, current);
        if (history.isEmpty()) return;
        samples++;
        for (Slots slots : current.values()) ownedSum += share(slots);
    }

    private void onChanged(long nowNanos, Map<Host, Slots> current) {
        Map<Host, Slots> before = owners;
        owners = current;
        List<Pending> remaining = new ArrayList<>();
        for (Pending failover : pending) {
            Slots unowned = unowned(failover.unowned);
            if (unowned.isEmpty()) complete(failover.index, nowNanos - failover.sinceNanos);
            else remaining.add(new Pending(failover.index, failover.sinceNanos, unowned));
        }
        pending = remaining;
        before.forEach((host, slots) -> {
            if (!current.containsKey(host)) begin(nowNanos, host, unowned(slots));
        });

        Map<String, Double> shares = new LinkedHashMap<>();
        current.forEach((host, slots) -> shares.put(NodeFactory.name(host.index()), share(slots)));
        history.add(new Shares(nowNanos / 1e9, shares));
    }

    private void begin(long nowNanos, Host host, Slots unowned) {
        if (unowned.isEmpty()) return;
        String cause = !host.isUp() ? "stopped" : host.isRunning() ? "lease ended" : "paused";
        pending.add(new Pending(failovers.size(), nowNanos, unowned));
        failovers.add(new Failover(nowNanos / 1e9, NodeFactory.name(host.index()), cause, share(unowned), null));
    }

    private void complete(int index, long nanos) {
        Failover begun = failovers.get(index);
        failovers.set(index, new Failover(begun.atSeconds, begun.owner, begun.cause, begun.share, nanos / 1e9));
        failoverNanos.add(nanos);
    }

    private Slots unowned(Slots slots) {
        Slots rest = slots;
        for (Slots owned : owners.values()) rest = rest.minus(owned);
        return rest;
    }

    private static double share(Slots slots) {
        return (double) slots.size() / Slots.COUNT;
    }

    void addMetrics(Map<String, @Nullable Object> metrics) {
        metrics.put("failoverSeconds", failoverNanos.inSeconds());
        metrics.put("unfinishedFailovers", pending.size());
        metrics.put("ownedPercent", samples == 0 ? 0 : Math.round(1e4 * ownedSum / samples) / 100.0);
    }
}
