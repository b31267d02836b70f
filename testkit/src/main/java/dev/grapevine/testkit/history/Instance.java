package dev.grapevine.testkit.history;

import dev.grapevine.Grapevine;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** One process, from its start to its end. A restart creates a new instance, under the same name or a new one. */
public final class Instance {
    /** How the code of a process tells and spends time. */
    public interface Scheduler {
        /** Returns the wall clock of the process in epoch milliseconds. */
        long wallMillis();

        /** Runs an action as code of the process, unless that has ended by then. */
        void after(double seconds, Runnable action);

        /** Blocks the calling code for so many seconds of virtual time. */
        void sleep(double seconds);
    }

    private final History history;
    private final int id;
    private final Pod pod;
    private final Scheduler scheduler;
    private final RandomGenerator random;
    private final double startedAt;
    private final long startedAtMillis;
    final List<Call<?>> calls = new ArrayList<>();
    final List<Period> freezes = new ArrayList<>();

    @Nullable
    Grapevine node;

    volatile double readyAt = History.NEVER;
    volatile double leavingAt = History.NEVER;
    double endedAt = History.NEVER;
    private final AtomicInteger names = new AtomicInteger();
    private int invocations; // guarded by history

    Instance(History history, int id, Pod pod, @Nullable Grapevine node, Scheduler scheduler) {
        this.history = history;
        this.id = id;
        this.pod = pod;
        this.node = node;
        this.scheduler = scheduler;
        this.random = history.setup().random("process " + id);
        this.startedAt = history.now();
        this.startedAtMillis = scheduler.wallMillis();
    }

    // ---- for workloads ----

    /**
     * Returns the node of this process.
     *
     * @throws IllegalStateException if the history is finished, since an invariant may only read facts
     */
    public Grapevine node() {
        if (node == null)
            throw new IllegalStateException("the node of " + this + " is gone: record what an invariant needs");
        return node;
    }

    /** Returns whether {@link #node} is still there, as it is until the next process starts on its host. */
    public boolean hasNode() {
        return node != null;
    }

    /** Returns the history that this process is part of. */
    public History history() {
        return history;
    }

    /** Returns the random generator of this process, which derives from the seed. */
    public RandomGenerator random() {
        return random;
    }

    /** Returns one of these at random. */
    public <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    /** Returns a word with this prefix that occurs only once in the history. */
    public String unique(String prefix) {
        return prefix + id + "_" + names.getAndIncrement();
    }

    /** Adds an immutable value to the history, unless this process has ended. */
    public void record(Object fact) {
        history.add(this, Objects.requireNonNull(fact, "fact must not be null"));
    }

    /** Records an operation and how it ends, and returns its future. */
    public <R> CompletableFuture<R> call(Object operation, Supplier<CompletableFuture<R>> invocation) {
        int number;
        synchronized (history) {
            number = invocations++;
            record(new Call.Invoked(operation));
        }
        return invocation
                .get()
                .whenComplete((result, error) ->
                        record(new Call.Completed(number, operation, error == null ? null : Call.Failure.of(error))));
    }

    /** Returns the wall clock of this process in epoch milliseconds, which faults move. */
    public long wallMillis() {
        return scheduler.wallMillis();
    }

    /** Runs an action as code of this process, unless that has ended by then. The action may block. */
    public void after(double seconds, Runnable action) {
        scheduler.after(checked(seconds), action);
    }

    /** Blocks the calling code. */
    public void sleep(double seconds) {
        scheduler.sleep(checked(seconds));
    }

    private static double checked(double seconds) {
        if (!(seconds >= 0)) throw new IllegalArgumentException("seconds must not be negative: " + seconds);
        return seconds;
    }

    /**
     * Returns how much longer a fault of this sort affects this process; 0 if there is none. A workload lets its code hang,
     * throw or abandon futures for so long.
     */
    public double remaining(Disturbance.Cause cause) {
        double now = history.now();
        double until = now;
        for (Disturbance active : history.active)
            if (active.cause() == cause && active.hits(this)) until = Math.max(until, active.to());
        return until - now;
    }

    // ---- for invariants ----

    /** Returns its position among the instances of the history, which is the order of their starts. */
    public int id() {
        return id;
    }

    /** Returns the member's name. */
    public String name() {
        return pod.name();
    }

    /** Returns where and with which settings it runs. */
    public Pod pod() {
        return pod;
    }

    /** Returns when it started. */
    public double startedAt() {
        return startedAt;
    }

    /** Returns what its wall clock showed then, in epoch milliseconds. */
    public long startedAtMillis() {
        return startedAtMillis;
    }

    /** Returns when its initial sync completed; {@link History#NEVER} if it has not. */
    public double readyAt() {
        return readyAt;
    }

    /** Returns when it began to leave or was killed; {@link History#NEVER} if neither has happened. */
    public double stoppedAt() {
        return Math.min(leavingAt, endedAt);
    }

    /** Returns when it ended; {@link History#NEVER} if it has not. */
    public double endedAt() {
        return endedAt;
    }

    /** Returns whether it has not ended. In a finished history, these are the survivors. */
    public boolean isRunning() {
        return endedAt == History.NEVER;
    }

    /** Returns whether its initial sync has completed. */
    public boolean isReady() {
        return readyAt != History.NEVER;
    }

    /** Returns whether it is paused or suspended now. */
    public boolean isFrozen() {
        return !freezes.isEmpty() && freezes.getLast().to() == History.NEVER;
    }

    /** Returns whether it runs now, and is neither frozen nor leaving. */
    public boolean isAwake() {
        return stoppedAt() == History.NEVER && !isFrozen();
    }

    /** Returns whether it was {@linkplain #isAwake awake} for this whole period. */
    public boolean wasAwake(double from, double to) {
        return startedAt <= from && stoppedAt() > to && freezes.stream().noneMatch(freeze -> freeze.overlaps(from, to));
    }

    /** Returns the periods in which it was paused or suspended. */
    public List<Period> freezes() {
        return Collections.unmodifiableList(freezes);
    }

    @Override
    public String toString() {
        return name() + "#" + id;
    }
}
