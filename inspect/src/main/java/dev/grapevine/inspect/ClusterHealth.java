package dev.grapevine.inspect;

import com.fasterxml.jackson.annotation.JsonValue;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/**
 * Whether an inspected system works. It is the first line of the output, and decides the exit code.
 *
 * @param summary the reason, as a clause without a final period: {@code 2 of 3 masters do not respond}
 * @param conditions what the status follows from
 */
public record ClusterHealth(Status status, String summary, List<Condition> conditions) {
    /** From best to worst. */
    public enum Status {
        /** Every condition is verified. */
        HEALTHY,
        /** No condition is violated, but one was not observed. */
        UNKNOWN,
        /** The system serves, as far as is known, but a member or a link has failed. */
        DEGRADED,
        /** Some or all requests fail. */
        DOWN;

        @JsonValue
        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /**
     * Returns the status of the worst conditions, with their evidence.
     *
     * @param conditions at least one, causes before their effects
     * @param ifHealthy the summary if all are verified
     */
    public static ClusterHealth of(List<Condition> conditions, String ifHealthy) {
        Status worst = conditions.stream()
                .map(Condition::status)
                .max(Comparator.naturalOrder())
                .orElseThrow();
        String evidence = conditions.stream()
                .filter(condition -> condition.status() == worst)
                .map(Condition::evidence)
                .distinct()
                .collect(Collectors.joining("; "));
        return new ClusterHealth(worst, worst == Status.HEALTHY ? ifHealthy : evidence, conditions);
    }

    /**
     * Returns the health that follows from all conditions but the named ones, which stay listed.
     *
     * @throws IllegalArgumentException if none is left
     */
    public ClusterHealth ignoring(Collection<String> names) {
        List<Condition> counted = conditions.stream()
                .filter(condition -> !names.contains(condition.name()))
                .toList();
        if (counted.isEmpty()) throw new IllegalArgumentException("--ignore leaves no condition");
        if (counted.size() == conditions.size() || status == Status.HEALTHY) return this;
        ClusterHealth rest = of(counted, counted.getFirst().evidence());
        return new ClusterHealth(
                rest.status, rest.summary + " (ignoring " + String.join(", ", names) + ")", conditions);
    }

    /** Returns the same conditions, none of which can be observed any more. */
    ClusterHealth outdated(String reason) {
        return new ClusterHealth(
                Status.UNKNOWN,
                reason,
                conditions.stream()
                        .map(old -> new Condition(old.name(), old.statement(), Status.UNKNOWN, "no node responds"))
                        .toList());
    }

    /** Returns a sentence such as {@code Redis cluster is down: 2 of 3 masters do not respond}. */
    public String describe(String system) {
        return system + (system.equals("Bitcoin") ? " network" : " cluster")
                + (status == Status.UNKNOWN ? " health is " : " is ") + status + ": " + summary;
    }
}
