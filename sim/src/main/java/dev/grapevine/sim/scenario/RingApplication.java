package dev.grapevine.sim.scenario;

import dev.grapevine.core.Effect;
import dev.grapevine.ring.Assignment;
import dev.grapevine.ring.Deadline;
import dev.grapevine.ring.RingCommand;
import dev.grapevine.ring.RingEvent;
import dev.grapevine.ring.RingSettings;
import dev.grapevine.ring.Slots;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.Observer;
import dev.grapevine.sim.Simulation;
import dev.grapevine.stack.SyncCommand;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;

/** Opens a ring with a quorum on every process, plays its application, and tracks which slots each process owns. */
final class RingApplication implements Observer {
    private static final String RING = "ring";

    /** What one process owns. */
    private static final class Holder {
        final Host host;
        Assignment owned = Assignment.NONE;
        Deadline until = Deadline.PAST;
        long revocation;

        Holder(Host host) {
            this.host = host;
        }
    }

    private final Simulation sim;
    private final RingSettings settings;
    private final Map<Integer, Holder> running = new TreeMap<>();

    RingApplication(Simulation sim, int expectedMembers) {
        this.sim = sim;
        this.settings = RingSettings.of(expectedMembers);
    }

    /** Opens the ring on a process that has just started. */
    void open(Host host) {
        running.put(host.index(), new Holder(host));
        sim.command(host, new RingCommand.TokenPersisted(PersistedState.token(sim.backup(host))));
        sim.command(host, new RingCommand.Open(RING, settings));
        sim.command(host, new SyncCommand.Start()); // a node takes its keys after that
    }

    @Override
    public void hostEvent(long atNanos, Host host, String description) {
        if (description.equals("crashes") || description.equals("powers off")) running.remove(host.index());
    }

    @Override
    public void performing(long atNanos, Host host, Effect effect) {
        Holder holder = running.get(host.index());
        if (holder == null || !(effect instanceof Effect.Publish(RingEvent event))) return;
        switch (event) {
            case RingEvent.CallArbiter call -> {} // these nodes have none
            case RingEvent.GroupChanged changed -> {}
            case RingEvent.Changed changed -> {
                holder.owned = changed.owned();
                if (changed.revocation() != holder.revocation)
                    sim.command(host, new RingCommand.Released(RING, changed.revocation()));
                holder.revocation = changed.revocation();
            }
            case RingEvent.Renewed(String ring, Deadline until) -> holder.until = until;
            case RingEvent.PersistToken(long token) -> sim.command(host, new RingCommand.TokenPersisted(token));
        }
    }

    private boolean isLeased(Holder holder) {
        return !holder.until.hasPassed(sim.machineNanos(holder.host), sim.epochMillis(holder.host));
    }

    /** Returns the slots of each process that holds a lease and is not paused. */
    Map<Host, Slots> owners() {
        Map<Host, Slots> owners = new LinkedHashMap<>();
        for (Holder holder : running.values())
            if (holder.host.isRunning()
                    && isLeased(holder)
                    && !holder.owned.slots().isEmpty()) owners.put(holder.host, holder.owned.slots());
        return owners;
    }

    /** Returns whether every slot has an owner. */
    boolean isFullyOwned() {
        return running.values().stream()
                        .filter(this::isLeased)
                        .mapToInt(holder -> holder.owned.slots().size())
                        .sum()
                >= Slots.COUNT;
    }
}
