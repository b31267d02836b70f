package dev.grapevine.sim.scenario;

import dev.grapevine.core.Effect;
import dev.grapevine.core.Input;
import dev.grapevine.membership.Member;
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
import dev.grapevine.state.StateEvent;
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
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Watches replicated state: how long nodes lack updates, what the state costs, and two rules. No removed or replaced
 * value comes back, and no wait ends while a member of the waiting node's view lacks the update.
 */
final class StateMetrics implements Observer {
    private record Wait(LocalWrite update, CommandResult reply, long sinceNanos) {}

    private final Simulation sim;
    private final BiConsumer<String, String> breach;
    private final LongSupplier forgedNanos;
    private final StateHistory history;
    private final Samples delays = new Samples();
    private final Samples staleness = new Samples();
    private final Samples bytesPerSecond = new Samples();
    private final Samples awaited = new Samples();
    private final List<Changed> changes = new ArrayList<>(); // of the current input
    private final List<LocalWrite> updates = new ArrayList<>(); // likewise
    private final Map<Host, List<Wait>> waits = new HashMap<>(); // looked up, never iterated
    private final Map<Integer, Long> bytesBefore = new HashMap<>(); // looked up, never iterated
    private BiConsumer<Host, LocalWrite> written = (host, update) -> {};
    private long made;
    private long lost;
    private boolean renewed; // the node took a new generation
    private boolean restoring; // restored values are not new

    /**
     * @param breach receives a rule and how it was broken
     * @param forgedNanos when a stranger last forged packets; -1 for never
     */
    StateMetrics(Simulation sim, BiConsumer<String, String> breach, LongSupplier forgedNanos) {
        history = new StateHistory(() -> forgedNanos.getAsLong() >= 0);
        this.forgedNanos = forgedNanos;
        this.sim = sim;
        this.breach = breach;
    }

    /** Sets the listener for each update that a host made. */
    void onWritten(BiConsumer<Host, LocalWrite> listener) {
        written = listener;
    }

    /** A host waits until all nodes have its update. */
    void awaits(Host host, LocalWrite update, CommandResult reply) {
        waits.computeIfAbsent(host, none -> new ArrayList<>()).add(new Wait(update, reply, sim.nowNanos()));
    }

    @Override
    public void handling(long atNanos, Host host, Input input) {
        restoring =
                input instanceof Input.CommandReceived commanded && commanded.command() instanceof StateCommand.Restore;
    }

    @Override
    public void performing(long atNanos, Host host, Effect effect) {
        if (effect instanceof Effect.Complete(long id, Object result) && result instanceof LocalWrite update) {
            if (update.version() > 0) updates.add(update);
        } else if (effect instanceof Effect.Publish publish) {
            if (publish.event() instanceof Changed changed) changes.add(changed);
            if (publish.event() instanceof SelfChanged) renewed = true;
            if (publish.event() instanceof StateEvent.ValueLost(LocalWrite removal)) {
                lost++;
                updates.add(removal);
            }
        }
    }

    @Override
    public void handled(long atNanos, Host host) {
        if (renewed) repeated(atNanos, host);
        for (LocalWrite update : updates) {
            made++;
            history.made(update, changes, atNanos);
            written.accept(host, update);
        }
        if (!changes.isEmpty()) shown(atNanos, host);
        updates.clear();
        changes.clear();
        renewed = false;
        List<Wait> open = waits.getOrDefault(host, List.of());
        for (int i = open.size() - 1; i >= 0; i--) {
            if (!open.get(i).reply.isDone()) continue;
            Wait wait = open.remove(i);
            if (wait.reply.rejectionReason() == null && wait.reply.result() instanceof ReplicationProgress by)
                ended(host, wait, by);
        }
    }

    /** A node with a new generation makes its writes again. */
    private void repeated(long atNanos, Host host) {
        StateReplica replica = replica(host);
        if (replica == null) return;
        for (Changed change : changes)
            for (Sibling value : change.after().siblings())
                if (value.origin().equals(replica.sharedOrigin())
                        || value.origin().equals(replica.nodeStateOrigin()))
                    history.made(new LocalWrite(change.key(), value.origin(), value.version()), changes, atNanos);
    }

    private void shown(long atNanos, Host host) {
        StateReplica replica = replica(host);
        if (replica == null) return;
        for (Changed change : changes) {
            for (Sibling value : change.after().siblings())
                if (!restoring
                        && !value.origin().equals(replica.sharedOrigin())
                        && !value.origin().equals(replica.nodeStateOrigin())
                        && !change.before().siblings().contains(value)) {
                    long madeAt = history.madeAtNanos(value.origin(), value.version());
                    if (madeAt > 0) delays.add(atNanos - madeAt);
                }
            var now = replica.store().get(change.key());
            String returned = now == null ? null : history.returned(replica.store(), change.key(), now);
            if (returned != null) breach.accept("no-resurrection", host + ": " + returned);
        }
    }

    private void ended(Host host, Wait wait, ReplicationProgress by) {
        awaited.add(sim.nowNanos() - wait.sinceNanos);
        if (!(host.machine() instanceof NodeMachine asker)) return;
        // Without a key, a stranger can confirm an open wait in the name of any member.
        if (wait.sinceNanos <= forgedNanos.getAsLong()) return;
        Origin origin = wait.update.origin();
        if (!origin.shared() && !origin.equals(asker.state().nodeStateOrigin())) return; // written again in a new life
        for (Member member : asker.membership().members()) {
            StateReplica replica = replica(sim.hosts().get(NodeFactory.host(member.name())));
            // A restarted member is a new one. The asker's view holds the process that had the update.
            if (replica == null
                    || !by.members().contains(member.name())
                    || replica.nodeStateOrigin().runId() != member.generation()) continue;
            if (!history.has(replica.store(), wait.update))
                breach.accept(
                        "no-premature-ack",
                        host + " was told that all have " + wait.update + ", but " + member.name() + " has not");
        }
    }

    /** Checks the state of all hosts. */
    void sample(long nanos) {
        Map<Origin, Long> newest = new TreeMap<>();
        List<StateStore> stores = new ArrayList<>();
        for (Host host : sim.hosts()) {
            StateReplica replica = replica(host);
            if (replica == null) continue;
            StateStore store = replica.store();
            stores.add(store);
            // Only updates that a running host has count, and facts only while their owner runs.
            for (Origin origin : store.origins())
                if (origin.shared() || isAlive(origin)) newest.merge(origin, store.visibleVersion(origin), Math::max);
            long sent = replica.sentBytes();
            long before = bytesBefore.getOrDefault(host.index(), 0L);
            bytesBefore.put(host.index(), sent);
            bytesPerSecond.add((sent < before ? sent : sent - before) * 1_000_000_000L / nanos);
        }
        long oldest = sim.nowNanos();
        for (StateStore store : stores)
            for (Map.Entry<Origin, Long> each : newest.entrySet()) {
                long seen = store.visibleVersion(each.getKey());
                if (seen >= each.getValue()) continue;
                long madeAt = history.madeAtNanos(each.getKey(), seen + 1);
                if (madeAt > 0) oldest = Math.min(oldest, madeAt);
            }
        staleness.add(sim.nowNanos() - oldest);
    }

    private boolean isAlive(Origin facts) {
        StateReplica owner = replica(sim.hosts().get(NodeFactory.host(facts.node())));
        return owner != null && owner.nodeStateOrigin().equals(facts);
    }

    /** Whether all running hosts that pass {@code asked} have the same state. */
    boolean isSame(Predicate<Host> asked) {
        Long first = null;
        for (Host host : sim.hosts()) {
            if (!asked.test(host)) continue;
            StateReplica replica = replica(host);
            if (replica == null) continue;
            long hash = replica.store().contentHash();
            if (first != null && hash != first) return false;
            first = hash;
        }
        return true;
    }

    /** Checks all shown values once more. */
    void finish() {
        for (Host host : sim.hosts()) {
            StateReplica replica = replica(host);
            String returned = replica == null ? null : history.returned(replica.store());
            if (returned != null) breach.accept("no-resurrection", host + ": " + returned);
        }
    }

    /** The longest time for which a node lacked an update, checked every second; nanoseconds. */
    long mostStaleNanos() {
        return staleness.quantile(1);
    }

    Map<String, Object> metrics() {
        Map<String, Object> metrics = new LinkedHashMap<>();
        StateReplica first = null;
        for (Host host : sim.hosts()) if (first == null) first = replica(host);
        metrics.put("stateWrites", made);
        metrics.put("stateKeys", first == null ? 0 : first.store().size());
        metrics.put("stateTombstones", first == null ? 0 : first.store().tombstones());
        metrics.put("stateValuesLost", lost);
        metrics.put("stateDelaySeconds", delays.inSeconds());
        metrics.put("stateStaleSeconds", staleness.inSeconds());
        metrics.put("stateMeanStaleSeconds", Math.round(staleness.mean() / 1e7) / 100.0);
        metrics.put("stateAwaitSeconds", awaited.inSeconds());
        metrics.put("stateBytesPerNodePerSecond", bytesPerSecond.asRate());
        return metrics;
    }

    private static @Nullable StateReplica replica(Host host) {
        return host.machine() instanceof NodeMachine node ? node.state() : null;
    }
}
