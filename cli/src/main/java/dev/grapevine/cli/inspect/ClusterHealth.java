package dev.grapevine.cli.inspect;

import com.fasterxml.jackson.annotation.JsonValue;
import java.util.Locale;

/**
 * Whether an inspected system works. It is the first line of the output, and decides the exit code.
 *
 * @param summary the reason, as a clause without a final period: {@code 2 of 3 masters do not respond}
 */
record ClusterHealth(Status status, String summary) {
    enum Status {
        /** There is fresh evidence that the system works, and none that a part of it does not. */
        HEALTHY,
        /** The system serves, as far as is known, but a member or a link has failed. */
        DEGRADED,
        /** Some or all requests fail. */
        DOWN,
        /** Too little was observed to tell. */
        UNKNOWN;

        @JsonValue
        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    static ClusterHealth healthy(String summary) {
        return new ClusterHealth(Status.HEALTHY, summary);
    }

    static ClusterHealth degraded(String summary) {
        return new ClusterHealth(Status.DEGRADED, summary);
    }

    static ClusterHealth down(String summary) {
        return new ClusterHealth(Status.DOWN, summary);
    }

    static ClusterHealth unknown(String summary) {
        return new ClusterHealth(Status.UNKNOWN, summary);
    }

    /** Returns a sentence such as {@code Redis cluster is down: 2 of 3 masters do not respond}. */
    String describe(String system) {
        return system + (system.equals("Bitcoin") ? " network" : " cluster")
                + (status == Status.UNKNOWN ? " health is " : " is ") + status + ": " + summary;
    }
}
