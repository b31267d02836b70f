package dev.grapevine.sim.scenario;

import dev.grapevine.core.Effect;
import dev.grapevine.core.Input;
import dev.grapevine.membership.MembershipEvent.SelfChanged;
import dev.grapevine.sim.CommandResult;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.Observer;
import dev.grapevine.sim.Simulation;
import dev.grapevine.stack.NodeMachine;
import dev.grapevine.state.LocalWrite;
import dev.grapevine.state.Origin;
import dev.grapevine.state.ReplicationProgress;
import dev.grapevine.state.Sibling;
import dev.grapevine.state.StateCommand;
import dev.grapevine.state.StateEvent.Changed;
import dev.grapevine.state.StateReplica;
import dev.grapevine.state.StateStore;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Measures the delays, the staleness and the traffic of replicated state. */
final class StateMetrics implements Observer {
    private record Wait(CommandResult reply, long sinceNanos) {}

    private record Dot(Origin origin, long version) {}

    private final Simulation sim;
    private final Map<Dot, Long> writeTimes = new HashMap<>(); // looked up, never iterated
    private final Samples delays = new Samples();
    private final Samples staleness = new Samples();
    private final Samples bytesPerSecond = new Samples();
    private final Samples waitTimes = new Samples();
    private final List<Changed> changes = new ArrayList<>(); // of the current input
    private final List<LocalWrite> updates = new ArrayList<>(); // likewise
    private final Map<Host, List<Wait>> waits = new HashMap<>(); // looked up, never iterated
    private final Map<Integer, Long> bytesBefore = new HashMap<>(); // looked up, never iterated
    private BiConsumer<Host, LocalWrite> writeListener = (host, update) -> {};
    private long writeCount;
    private boolean generationChanged; // the node moved to a new generation
    private boolean restoring; // restored values are not new

    StateMetrics(Simulation sim) {
        this.sim = sim;
    }

    /** Sets the listener for local writes. */
    void onWritten(BiConsumer<Host, LocalWrite> listener) {
        writeListener = listener;
    }

    /** Tracks a wait for the replication of an update to all nodes. */
    void trackWait(Host host, CommandResult reply) {
        waits.computeIfAbsent(host, absent -> new ArrayList<>()).add(new Wait(reply, sim.nowNanos()));
    }

    @Override
    public void handling(long atNanos, Host host, Input input) {
        restoring =
                input instanceof Input.CommandReceived received && received.command() instanceof StateCommand.Restore;
    }

    @Override
    public void performing(long atNanos, Host host, Effect effect) {
        if (effect instanceof Effect.Complete(long id, Object result) && result instanceof LocalWrite update) {
            if (update.version() > 0) updates.add(update);
        } else if (effect instanceof Effect.Publish publish) {
            if (publish.event() instanceof Changed changed) changes.add(changed);
            if (publish.event() instanceof SelfChanged) generationChanged = true;
        }
    }

    @Override
    public void handled(long atNanos, Host host) {
        if (generationChanged) recordReissued(atNanos, host);
        for (LocalWrite update : updates) {
            writeCount++;
            writeTimes.put(new Dot(update.origin(), update.version()), atNanos);
            writeListener.accept(host, update);
        }
        if (!changes.isEmpty()) onVisibleChanges(atNanos, host);
        updates.clear();
        changes.clear();
        generationChanged = false;
        List<Wait> pending = waits.getOrDefault(host, List.of());
        for (int i = pending.size() - 1; i >= 0; i--) {
            if (!pending.get(i).reply.isDone()) continue;
            Wait wait = pending.remove(i);
            if (wait.reply.rejectionReason() == null && wait.reply.result() instanceof ReplicationProgress)
                waitTimes.add(sim.nowNanos() - wait.sinceNanos);
        }
    }

    /** Records the writes that a node reissues under its new generation. */
    private void recordReissued(long atNanos, Host host) {
        StateReplica replica = replica(host);
        if (replica == null) return;
        for (Changed change : changes)
            for (Sibling value : change.after().siblings())
                if (value.origin().equals(replica.sharedOrigin())
                        || value.origin().equals(replica.nodeStateOrigin()))
                    writeTimes.put(new Dot(value.origin(), value.version()), atNanos);
    }

    private void onVisibleChanges(long atNanos, Host host) {
        StateReplica replica = replica(host);
        if (replica == null) return;
        for (Changed change : changes) {
            for (Sibling value : change.after().siblings())
                if (!restoring
                        && !value.origin().equals(replica.sharedOrigin())
                        && !value.origin().equals(replica.nodeStateOrigin())
                        && !change.before().siblings().contains(value)) {
                    long writtenAt = writtenAtNanos(value.origin(), value.version());
                    if (writtenAt > 0) delays.add(atNanos - writtenAt);
                }
        }
    }

    /** Returns the time of a write, or 0 if it is unknown. */
    private long writtenAtNanos(Origin origin, long version) {
        return writeTimes.getOrDefault(new Dot(origin, version), 0L);
    }

    /** Samples the traffic and the staleness of all hosts. */
    void sample(long nanos) {
        Map<Origin, Long> newest = new TreeMap<>();
        List<StateStore> stores = new ArrayList<>();
        for (Host host : sim.hosts()) {
            StateReplica replica = replica(host);
            if (replica == null) continue;
            StateStore store = replica.store();
            stores.add(store);
            // Count only updates that some running host has, and node state only while its owner is running.
            for (Origin origin : store.origins())
                if (origin.shared() || isAlive(origin)) newest.merge(origin, store.visibleVersion(origin), Math::max);
            long sent = replica.sentBytes();
            long before = bytesBefore.getOrDefault(host.index(), 0L);
            bytesBefore.put(host.index(), sent);
            bytesPerSecond.add((sent < before ? sent : sent - before) * 1_000_000_000L / nanos);
        }
        long oldest = sim.nowNanos();
        for (StateStore store : stores)
            for (Map.Entry<Origin, Long> entry : newest.entrySet()) {
                long seen = store.visibleVersion(entry.getKey());
                if (seen >= entry.getValue()) continue;
                long writtenAt = writtenAtNanos(entry.getKey(), seen + 1);
                if (writtenAt > 0) oldest = Math.min(oldest, writtenAt);
            }
        staleness.add(sim.nowNanos() - oldest);
    }

    private boolean isAlive(Origin origin) {
        StateReplica owner = replica(sim.hosts().get(NodeFactory.host(origin.node())));
        return owner != null && owner.nodeStateOrigin().equals(origin);
    }

    /** Returns whether all running hosts that match {@code filter} have the same state. */
    boolean isConverged(Predicate<Host> filter) {
        Long first = null;
        for (Host host : sim.hosts()) {
            if (!filter.test(host)) continue;
            StateReplica replica = replica(host);
            if (replica == null) continue;
            long hash = replica.store().contentHash();
            if (first != null && hash != first) return false;
            first = hash;
        }
        return true;
    }

    /** Returns the maximum time for which a node lacked an update, in nanoseconds, sampled every second. */
    long maxStalenessNanos() {
        return staleness.quantile(1);
    }

    Map<String, Object> metrics() {
        Map<String, Object> metrics = new LinkedHashMap<>();
        StateReplica first = null;
        for (Host host : sim.hosts()) if (first == null) first = replica(host);
        metrics.put("stateWrites", writeCount);
        metrics.put("stateKeys", first == null ? 0 : first.store().size());
        metrics.put("stateTombstones", first == null ? 0 : first.store().tombstones());
        metrics.put("stateDelaySeconds", delays.inSeconds());
        metrics.put("stateStaleSeconds", staleness.inSeconds());
        metrics.put("stateMeanStaleSeconds", Math.round(staleness.mean() / 1e7) / 100.0);
        metrics.put("stateAwaitSeconds", waitTimes.inSeconds());
        metrics.put("stateBytesPerNodePerSecond", bytesPerSecond.asRate());
        return metrics;
    }

    private static @Nullable StateReplica replica(Host host) {
        return SimulatedTls.unwrap(host) instanceof NodeMachine node ? node.state() : null;
    }
}
