package dev.grapevine.history;

import dev.grapevine.testkit.SimulatedCluster;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;

/** Everything that happened in a run: invocations, results, events and faults, in order. */
final class History {
    /** How long a cluster must have been free of faults, with correct member lists, to count as healthy. */
    static final double SETTLING = 10;

    /** An operation whose future must complete within a timeout. */
    interface Timed {
        double timeout();
    }

    /** A fault, or a start or stop of a member, begins. */
    record Disturbance(String description) {}

    /** Whether no fault is in effect, and every member is ready and lists exactly the running members as live. */
    record Calm(boolean calm) {}

    /** The process was paused or suspended from this time until the event. */
    record Resumed(double frozenSince) {}

    /** A line for the reader, which no invariant looks at. */
    record Note(String text) {}

    private record Completed(Object operation, String outcome) {}

    private final Plan plan;
    private final SimulatedCluster clock;
    private final List<Instance> instances = new ArrayList<>();
    private final List<Event<?>> events = new ArrayList<>();
    private final Map<Class<?>, List<Event<?>>> eventsByType = new HashMap<>();
    private final List<Call<?>> calls = new ArrayList<>();
    private double end = Instance.NEVER;

    History(Plan plan, SimulatedCluster clock) {
        this.plan = plan;
        this.clock = clock;
    }

    Plan plan() {
        return plan;
    }

    double now() {
        return clock.simulation().nowNanos() / 1e9;
    }

    void add(Instance instance) {
        instances.add(instance);
    }

    <T> Event<T> add(Instance instance, T fact) {
        Event<T> event = new Event<>(now(), instance, fact);
        if (end != Instance.NEVER) return event;
        events.add(event);
        eventsByType.computeIfAbsent(fact.getClass(), type -> new ArrayList<>()).add(event);
        return event;
    }

    /** Records an invocation and its outcome. Returns the future of the invocation. */
    <R> CompletableFuture<R> call(Instance caller, Object operation, Supplier<CompletableFuture<R>> invocation) {
        Call<?> call = new Call<>(add(caller, operation));
        calls.add(call);
        return invocation.get().whenComplete((result, error) -> {
            boolean wasKilled = !caller.isRunning() && caller.closingAt == Instance.NEVER;
            if (wasKilled || end != Instance.NEVER) return;
            call.endedAt = now();
            call.result = result;
            call.error = error instanceof CompletionException ? error.getCause() : error;
            add(caller, new Completed(operation, call.outcome()));
        });
    }

    /** Stops recording, so that the tear-down of the cluster is not part of the history. */
    void finish() {
        end = now();
    }

    double end() {
        return end;
    }

    List<Instance> instances() {
        return instances;
    }

    List<Instance> running() {
        return instances.stream().filter(Instance::isRunning).toList();
    }

    List<Event<?>> events() {
        return events;
    }

    @SuppressWarnings("unchecked") // indexed by that type
    <T> List<Event<T>> events(Class<T> type) {
        return (List<Event<T>>) (List<?>) eventsByType.getOrDefault(type, List.of());
    }

    @SuppressWarnings("unchecked") // filtered by that type
    <T> List<Call<T>> calls(Class<T> type) {
        List<Call<T>> found = new ArrayList<>();
        for (Call<?> call : calls) if (type.isInstance(call.operation)) found.add((Call<T>) call);
        return found;
    }

    /** Returns whether the cluster was healthy just before {@code from} and stayed so until {@code to}. */
    boolean isHealthy(double from, double to) {
        double calmSince = Instance.NEVER;
        for (Event<Calm> change : events(Calm.class)) {
            if (change.at() >= to) break;
            calmSince = change.fact().calm() ? change.at() : Instance.NEVER;
        }
        return to <= end && calmSince <= from - SETTLING;
    }

    /** Returns whether what began at {@code at} hit a healthy cluster, and nothing else followed for so long. */
    boolean isOnlyDisturbance(double at, double seconds) {
        long disturbances = events(Disturbance.class).stream()
                .filter(event -> event.at() >= at && event.at() <= at + seconds)
                .count();
        return disturbances == 1 && isHealthy(at, at) && at + seconds <= end;
    }

    /** Returns how long an instance was paused or suspended after a time. */
    double frozenAfter(Instance instance, double from) {
        return events(Resumed.class).stream()
                .filter(event -> event.instance() == instance && event.at() >= from)
                .mapToDouble(event -> event.at() - event.fact().frozenSince())
                .sum();
    }
}
