package dev.grapevine.cli.replay;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The result of replaying one node. The components are the keys of the {@code --json} document.
 *
 * @param outcome "same", "different", "incomplete", or "stopped" early on request
 * @param inputs number of replayed inputs
 * @param seconds the node's clock at the last replayed input
 * @param wallMillis how long the replay took
 * @param inputTypes input counts by type
 * @param effects effect counts by type
 * @param events counts of published events by name
 * @param tornBytes size of a partial last record, left by a process that died while writing it
 * @param closedCleanly whether the node shut down cleanly; also false if the replay stopped before the end
 */
record ReplayResult(
        String recording,
        String node,
        String cluster,
        long generation,
        String started,
        String seed,
        String outcome,
        long inputs,
        double seconds,
        double wallMillis,
        @Nullable Difference difference,
        @Nullable String incompleteReason,
        @Nullable Breakpoint breakpoint,
        Map<String, Long> inputTypes,
        Map<String, Long> effects,
        Map<String, Long> events,
        int tornBytes,
        boolean closedCleanly,
        List<MemberRow> members) {
    /** The first divergence from the recording. */
    record Difference(long input, double seconds, String location, String inputDescription, String detail) {}

    /** The event at which the replay stopped. */
    record Breakpoint(long input, double seconds, String event, String message, List<String> why) {}

    /** A member as the node saw it where the replay stopped. */
    record MemberRow(String name, String status, long generation, long incarnation, String address, String reason) {}
}
