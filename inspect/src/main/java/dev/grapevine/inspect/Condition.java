package dev.grapevine.inspect;

import com.fasterxml.jackson.annotation.JsonProperty;
import dev.grapevine.inspect.ClusterHealth.Status;
import java.util.LinkedHashSet;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Something that must be true for a system's clients to be served, and what was seen of it.
 *
 * @param name stable, for scripts: {@code writes}
 * @param statement what must be true: {@code every master accepts writes}
 * @param status what this condition alone makes of the system
 * @param evidence what was seen, or why nothing was, as a clause that can stand alone and has no final period
 */
public record Condition(String name, String statement, Status status, String evidence) {
    /** Returns {@code verified}, {@code violated} or {@code not observed}. */
    @JsonProperty(access = JsonProperty.Access.READ_ONLY)
    public String result() {
        return switch (status) {
            case HEALTHY -> "verified";
            case DEGRADED, DOWN -> "violated";
            case UNKNOWN -> "not observed";
        };
    }

    /** Collects observations. The worst decide, and a condition without any is not observed. */
    public static final class Builder {
        private final String name;
        private final String statement;
        private final NavigableMap<Status, Set<String>> evidence = new TreeMap<>();

        public Builder(String name, String statement) {
            this.name = name;
            this.statement = statement;
        }

        /** Adds fresh, positive evidence. That no fault was found is none. */
        public void verified(String proof) {
            add(Status.HEALTHY, proof);
        }

        /** @param reason what could not be seen, and how to see it */
        public void notObserved(String reason) {
            add(Status.UNKNOWN, reason);
        }

        /** Adds a violation despite which requests succeed, as far as is known. */
        public void degraded(String violation) {
            add(Status.DEGRADED, violation);
        }

        /** Adds a violation that fails some or all requests. */
        public void down(String violation) {
            add(Status.DOWN, violation);
        }

        public void add(Status status, String clause) {
            evidence.computeIfAbsent(status, absent -> new LinkedHashSet<>()).add(clause);
        }

        public Condition build() {
            if (evidence.isEmpty())
                return new Condition(name, statement, Status.UNKNOWN, "nothing shows that " + statement);
            Status worst = evidence.lastKey();
            return new Condition(
                    name,
                    statement,
                    worst,
                    evidence.descendingMap().entrySet().stream()
                            .filter(entry -> entry.getKey() != Status.HEALTHY || worst == Status.HEALTHY)
                            .flatMap(entry -> entry.getValue().stream())
                            .collect(Collectors.joining("; ")));
        }
    }
}
