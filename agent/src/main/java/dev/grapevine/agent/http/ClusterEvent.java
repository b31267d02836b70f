package dev.grapevine.agent.http;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;

/**
 * An event in a cluster of any system.
 *
 * @param time ISO 8601 in UTC; empty if the cluster does not record it
 * @param kind a machine-readable word, such as {@code suspected} or {@code promoted}
 * @param subject the member or other object concerned
 * @param message a human-readable description
 * @param evidence the supporting observations, oldest first
 */
public record ClusterEvent(String time, String kind, String subject, String message, List<String> evidence) {
    /** Returns the current time in the format of {@link #time}, truncated to milliseconds like that of evidence. */
    public static String now() {
        return Instant.now().truncatedTo(ChronoUnit.MILLIS).toString();
    }

    /** Returns the event for a user event that a client broadcast. */
    public static ClusterEvent userEvent(String time, String name, String payload, String evidence) {
        return new ClusterEvent(
                time, "user-event", name, payload.isEmpty() ? "sent without a payload" : payload, List.of(evidence));
    }
}
