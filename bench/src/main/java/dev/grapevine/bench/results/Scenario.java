package dev.grapevine.bench.results;

import com.fasterxml.jackson.annotation.JsonInclude;
import org.jspecify.annotations.Nullable;

/**
 * The parameters of a measurement.
 *
 * @param workload its name, in a suite that has several
 * @param sizeBytes of a message or a value; 0 if there is none, or if sizes are mixed
 * @param perSecond the rate of the messages; 0 for as fast as possible
 */
public record Scenario(
        @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String workload,
        int members,
        int sizeBytes,
        int perSecond) {
    public static Scenario of(int members, int sizeBytes) {
        return new Scenario(null, members, sizeBytes, 0);
    }

    @Override
    public String toString() {
        if (workload != null) return workload;
        return members
                + (members == 1 ? " node" : " nodes")
                + (sizeBytes == 0 ? "" : ", " + Numbers.size(sizeBytes))
                + (perSecond == 0 ? "" : ", " + Numbers.format(perSecond) + "/s");
    }
}
