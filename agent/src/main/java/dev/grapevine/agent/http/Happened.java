package dev.grapevine.agent.http;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;

/**
 * Something that happened in a cluster of any system.
 *
 * @param time the wall clock in ISO 8601 and UTC; empty if the cluster does not keep it
 * @param kind one word for programs, such as {@code suspected} or {@code promoted}
 * @param subject the member, or whatever else it happened to
 * @param sentence what happened, for people
 * @param evidence how we know, in sentences, oldest first
 */
public record Happened(String time, String kind, String subject, String sentence, List<String> evidence) {
    /** The present {@link #time}, in whole milliseconds like that of a verdict. */
    public static String now() {
        return Instant.now().truncatedTo(ChronoUnit.MILLIS).toString();
    }

    /** An event that a client has sent to all members. */
    public static Happened userEvent(String time, String name, String payload, String evidence) {
        return new Happened(
                time, "user-event", name, payload.isEmpty() ? "sent without a payload" : payload, List.of(evidence));
    }
}
