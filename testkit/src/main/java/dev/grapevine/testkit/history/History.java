package dev.grapevine.testkit.history;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.DoubleSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Everything that has happened in one run: its processes, what they recorded, and what was done to them. Times are
 * seconds since it began. Not thread-safe, except as {@link HistoryWriter#forwardTo} says.
 */
public final class History {
    /** The time of what has not happened. */
    public static final double NEVER = Double.POSITIVE_INFINITY;

    /** For so many seconds a cluster must be free of faults, with ready members and correct lists, to be healthy. */
    public static final double SETTLING = 10;

    /** What the guarantees promise "eventually" has happened once the cluster has been healthy for so many seconds. */
    public static final double EVENTUALLY = 35;

    private final Setup setup;
    private final DoubleSupplier clock;
    private final List<Event<?>> events = new ArrayList<>();
    private final Map<Class<?>, List<Event<?>>> eventsByType = new HashMap<>();
    private final Map<Class<?>, List<Call<?>>> callsByType = new LinkedHashMap<>();
    final List<Instance> instances = new ArrayList<>();
    final List<Instance> running = new ArrayList<>();
    final List<Disturbance> disturbances = new ArrayList<>();
    final List<Disturbance> active = new ArrayList<>(); // may still have some that have ended
    final List<Period> calmPeriods = new ArrayList<>();
    final List<Period> recoveries = new ArrayList<>();

    @Nullable
    Consumer<Event<?>> destination;

    double end = NEVER;

    History(Setup setup, DoubleSupplier clock) {
        this.setup = setup;
        this.clock = clock;
    }

    synchronized void add(Instance instance, Object fact) {
        if (end != NEVER || !instance.isRunning()) return;
        Event<?> event = new Event<>(now(), instance, fact);
        apply(instance, fact, event.at());
        if (destination == null) keep(event);
        else {
            eventsByType.put(fact.getClass(), List.of(event));
            destination.accept(event);
        }
    }

    private void keep(Event<?> event) {
        events.add(event);
        eventsByType
                .computeIfAbsent(event.fact().getClass(), type -> new ArrayList<>())
                .add(event);
        if (event.fact() instanceof Call.Invoked(Object operation)) {
            Call<?> call = new Call<>(event.instance(), operation, event.at());
            event.instance().calls.add(call);
            callsByType
                    .computeIfAbsent(operation.getClass(), type -> new ArrayList<>())
                    .add(call);
        } else if (event.fact() instanceof Call.Completed completed)
            event.instance().calls.get(completed.number()).end(event.at(), completed.failure());
    }

    private void apply(Instance instance, Object fact, double at) {
        switch (fact) {
            case Call.Invoked(Lifecycle.Leave leave) -> instance.leavingAt = at;
            case Lifecycle.Ready ready -> instance.readyAt = at;
            case Lifecycle.Frozen frozen -> instance.freezes.add(new Period(at, NEVER));
            case Lifecycle.Resumed resumed ->
                instance.freezes.add(new Period(instance.freezes.removeLast().from(), at));
            case Lifecycle.Ended ended -> {
                instance.endedAt = at;
                running.remove(instance);
            }
            default -> {}
        }
    }

    /** Returns what stays the same throughout. */
    public Setup setup() {
        return setup;
    }

    /** Returns the present time, or the end of a finished history. */
    public double now() {
        return end == NEVER ? clock.getAsDouble() : end;
    }

    /** Returns all processes in the order of their starts. */
    public List<Instance> instances() {
        return Collections.unmodifiableList(instances);
    }

    /** Returns the processes that have not ended. In a finished history, these are the survivors. */
    public List<Instance> running() {
        return List.copyOf(running);
    }

    /** Returns all events in their order, including the starts and ends of calls. */
    public List<Event<?>> events() {
        return Collections.unmodifiableList(events);
    }

    /** Returns the events whose facts have exactly this class, in their order. */
    @SuppressWarnings("unchecked") // indexed by that class
    public synchronized <T> List<Event<T>> events(Class<T> type) {
        return (List<Event<T>>) (List<?>) Collections.unmodifiableList(eventsByType.getOrDefault(type, List.of()));
    }

    /** Returns the calls whose operations have this type, in the order in which they were made. */
    @SuppressWarnings("unchecked") // filtered by that type
    public <T> List<Call<T>> calls(Class<T> type) {
        List<Call<T>> found = new ArrayList<>();
        callsByType.forEach((operation, calls) -> {
            if (type.isAssignableFrom(operation)) found.addAll((List<Call<T>>) (List<?>) calls);
        });
        found.sort(Comparator.comparingDouble(Call::invokedAt));
        return found;
    }

    /** Returns the disturbances with one of these causes, in the order of their beginnings; without causes, all. */
    public List<Disturbance> disturbances(Disturbance.Cause... causes) {
        return disturbances(0, NEVER, causes);
    }

    /** Like {@link #disturbances(Disturbance.Cause...)}, for those that were in effect at some instant of a period. */
    public List<Disturbance> disturbances(double from, double to, Disturbance.Cause... causes) {
        List<Disturbance.Cause> wanted = List.of(causes);
        List<Disturbance> found = new ArrayList<>();
        for (Disturbance next : disturbances)
            if (next.from() <= to && next.to() >= from && (wanted.isEmpty() || wanted.contains(next.cause())))
                found.add(next);
        return found;
    }

    /** Returns whether a disturbance with one of these causes was in effect at some instant of a period. */
    public boolean had(double from, double to, Disturbance.Cause... causes) {
        return !disturbances(from, to, causes).isEmpty();
    }

    /**
     * Returns the periods in which the cluster was healthy: for ten seconds there had been no disturbance, and every member
     * had been ready and had listed exactly the running members as live.
     */
    public List<Period> healthyPeriods() {
        List<Period> healthy = new ArrayList<>();
        for (Period calm : calmPeriods) {
            Period settled = new Period(calm.from() + SETTLING * setup.slowness(), Math.min(calm.to(), now()));
            if (settled.seconds() >= 0) healthy.add(settled);
        }
        return healthy;
    }

    /** Returns whether the cluster was {@linkplain #healthyPeriods healthy} for this whole period. */
    public boolean isHealthy(double from, double to) {
        for (Period calm : calmPeriods)
            if (calm.from() + SETTLING * setup.slowness() <= from && to <= Math.min(calm.to(), now())) return true;
        return false;
    }

    /** Returns the latest time, up to this one, at which the cluster was healthy; 0 if there is none. */
    public double lastHealthy(double at) {
        for (Period healthy : healthyPeriods().reversed()) if (healthy.from() <= at) return Math.min(at, healthy.to());
        return 0;
    }

    /** Returns whether a disturbance hit a healthy cluster, and no other began for so many seconds. */
    public boolean isAlone(Disturbance disturbance, double seconds) {
        double from = disturbance.from();
        return isHealthy(from, from)
                && from + seconds <= now()
                && disturbances(from, from + seconds).stream()
                        .allMatch(other -> other == disturbance || other.cause() == Disturbance.Cause.SLOW_LISTENERS);
    }

    /** Returns the periods from the end of all faults until every member was ready and had a correct list, if it had. */
    public List<Period> recoveries() {
        return Collections.unmodifiableList(recoveries);
    }
}
