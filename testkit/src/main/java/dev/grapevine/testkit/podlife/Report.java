package dev.grapevine.testkit.podlife;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * How a {@link PodLife} went. Times are seconds of virtual time, in which the idle time between events is shortened.
 *
 * @param violations empty if it passed. A run ends with the first event that has any
 * @param starts the number of processes that were started
 * @param owners of one key of an exclusive ring, sampled twice a second
 * @param firstDay null if the run ended before it was measured, like {@code lastDay}
 */
public record Report(
        long seed,
        int replicas,
        boolean hasVolumes,
        List<String> violations,
        int starts,
        List<Event> events,
        List<Owner> owners,
        @Nullable Usage firstDay,
        @Nullable Usage lastDay) {
    /**
     * A fault or a change.
     *
     * @param end when it was over, and the platform had started all processes
     * @param recovery from then until everything worked
     */
    public record Event(int day, String kind, String details, double start, double end, double recovery) {}

    /** From this time on the key had this owner; an empty name stands for none. */
    public record Owner(double since, String name) {}

    /**
     * The means of the idle pods.
     *
     * @param heapBytes an estimate of what a node's protocols retain, without the application; 0 on the module path,
     *     where it cannot be measured
     */
    public record Usage(long heapBytes, long sentBytesPerSecond) {}

    public Report {
        violations = List.copyOf(violations);
        events = List.copyOf(events);
        owners = List.copyOf(owners);
    }

    /** Returns whether no invariant was violated. */
    public boolean passed() {
        return violations.isEmpty();
    }

    /** Returns the longest {@link Event#recovery}. */
    public double longestRecovery() {
        return events.stream().mapToDouble(Event::recovery).max().orElse(0);
    }

    /** Returns the outcome in one line. */
    public String outcome() {
        if (!passed()) return "FAILED with seed " + seed + ": " + String.join("; ", violations);
        return String.format(
                Locale.ROOT,
                "PASSED: %d events and %d process starts needed no operator; the longest recovery took %.1f s",
                events.size(),
                starts,
                longestRecovery());
    }

    /** Returns the owners from the start of an event until its recovery, such as {@code pod-1 > none for 5 s > pod-2}. */
    public String ownersDuring(Event event) {
        List<String> names = new ArrayList<>();
        double end = event.end + event.recovery;
        for (int i = 0; i < owners.size() && owners.get(i).since <= end; i++) {
            Owner owner = owners.get(i);
            double until = i + 1 < owners.size() ? owners.get(i + 1).since : end;
            if (until > event.start)
                names.add(owner.name.isEmpty() ? "none for " + Math.round(until - owner.since) + " s" : owner.name);
        }
        return String.join(" > ", names);
    }

    /** Returns the outcome, and then the timeline of events and owners. */
    @Override
    public String toString() {
        StringBuilder text = new StringBuilder(outcome());
        for (Event event : events)
            text.append(String.format(
                    Locale.ROOT,
                    "%nday %3d, %.1f to %.1f s: %s, %s; recovery %.1f s; owner %s",
                    event.day,
                    event.start,
                    event.end,
                    event.kind,
                    event.details,
                    event.recovery,
                    ownersDuring(event)));
        return text.toString();
    }
}
