package dev.grapevine.serf;

import dev.grapevine.serf.msgpack.Bytes;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Serf's part of a push/pull. Source: hashicorp/serf, serf/messages.go, messagePushPull.
 *
 * @param statusLTimes Lamport time of the last intent about each known member, {@code 0} for none
 * @param events the event buffer; the reference sends all 512 slots, most of them empty
 */
public record PushPullState(
        long lTime,
        long eventLTime,
        long queryLTime,
        Map<String, Long> statusLTimes,
        List<String> leftMembers,
        List<Slot> events)
        implements SerfMessage {
    public record Slot(long lTime, List<Recorded> events) {}

    public record Recorded(String name, @Nullable Bytes payload) {}

    /** Peers may leave out empty collections. */
    public PushPullState {
        statusLTimes = Objects.requireNonNullElse(statusLTimes, Map.of());
        leftMembers = Objects.requireNonNullElse(leftMembers, List.of());
    }
}
