package dev.grapevine.serf.wire;

import dev.grapevine.serf.types.Bytes;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Serf's part of a push/pull. Source: hashicorp/serf, serf/messages.go, messagePushPull.
 *
 * @param statusLTimes the Lamport time of the last intent for each known member, {@code 0} if none
 * @param events the event buffer; Serf sends all 512 slots, most of them empty
 */
public record PushPullState(
        long lTime,
        long eventLTime,
        long queryLTime,
        Map<String, Long> statusLTimes,
        List<String> leftMembers,
        List<Slot> events)
        implements SerfMessage {
    public record Slot(long lTime, List<BufferedEvent> events) {}

    public record BufferedEvent(String name, @Nullable Bytes payload) {}

    /** Replaces the empty collections that peers may omit. */
    public PushPullState {
        statusLTimes = Objects.requireNonNullElse(statusLTimes, Map.of());
        leftMembers = Objects.requireNonNullElse(leftMembers, List.of());
    }
}
