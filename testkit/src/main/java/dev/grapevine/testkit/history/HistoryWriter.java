package dev.grapevine.testkit.history;

import dev.grapevine.Grapevine;
import java.util.BitSet;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.DoubleSupplier;
import org.jspecify.annotations.Nullable;

/** Writes a {@link History}. It is for what runs the processes: the checker, or a test on real ones. Not thread-safe. */
public final class HistoryWriter {
    private final History history;

    /** @param clock returns the seconds since the history began, and never goes back */
    public HistoryWriter(Setup setup, DoubleSupplier clock) {
        history = new History(setup, clock);
    }

    /** Returns the history so far. */
    public History history() {
        return history;
    }

    /**
     * Sends all events to a destination, one at a time, for a process whose history is put together elsewhere. Call it
     * before the first event. This history then does not grow: it keeps the last event of each type, and no calls. Any
     * thread may use the methods that {@link Instance} has for workloads.
     */
    public void forwardTo(Consumer<Event<?>> destination) {
        history.destination = destination;
    }

    /**
     * Adds a process that is starting.
     *
     * @param id its {@link Instance#id}
     * @param node null if it is in another JVM
     */
    public Instance start(int id, Pod pod, @Nullable Grapevine node, Instance.Scheduler scheduler) {
        Instance instance = new Instance(history, id, pod, node, scheduler);
        history.instances.add(instance);
        history.running.add(instance);
        return instance;
    }

    /**
     * Records the beginning of a disturbance.
     *
     * @param hosts those of the {@linkplain Pod pods} that it affects
     * @param seconds how long it lasts; {@link History#NEVER} until {@link #end}
     */
    public Disturbance begin(Disturbance.Cause cause, BitSet hosts, String description, double seconds) {
        Disturbance begun = new Disturbance(cause, hosts, description, history.now(), history.now() + seconds);
        history.disturbances.add(begun);
        history.active.add(begun);
        if (cause != Disturbance.Cause.SLOW_LISTENERS) setCalm(false);
        return begun;
    }

    /** Records the end of a disturbance. */
    public void end(Disturbance disturbance) {
        disturbance.to = history.now();
    }

    /** Returns the disturbances that are in effect. */
    public List<Disturbance> active() {
        history.active.removeIf(disturbance -> disturbance.to() <= history.now());
        return List.copyOf(history.active);
    }

    /** Records whether every member is ready and lists exactly the running members as live. */
    public void setAgreed(boolean isAgreed) {
        setCalm(isAgreed && active().stream().allMatch(other -> other.cause() == Disturbance.Cause.SLOW_LISTENERS));
    }

    /** Returns whether the members have agreed, as of the last {@link #setAgreed}, and nothing has disturbed them since. */
    public boolean isCalm() {
        return !history.calmPeriods.isEmpty() && history.calmPeriods.getLast().to() == History.NEVER;
    }

    private void setCalm(boolean isCalm) {
        if (isCalm == isCalm()) return;
        history.calmPeriods.add(
                isCalm
                        ? new Period(history.now(), History.NEVER)
                        : new Period(history.calmPeriods.removeLast().from(), history.now()));
    }

    /** Records one of the {@link History#recoveries}, which ends now if the cluster {@link #isCalm}, and otherwise never. */
    public void addRecovery(double faultsEndedAt) {
        history.recoveries.add(new Period(faultsEndedAt, isCalm() ? history.now() : History.NEVER));
    }

    /** Ends the history, so that the tear-down of the cluster is no part of it. */
    public History finish() {
        history.end = history.now();
        return history;
    }

    /** Lets go of the node of a process that will record nothing more. */
    public void forgetNode(Instance instance) {
        instance.node = null;
    }
}
