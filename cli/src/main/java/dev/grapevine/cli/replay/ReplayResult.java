package dev.grapevine.cli.replay;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The result of a replay. The components are the keys of the document that {@code --json} prints, in that order.
 *
 * @param verdict same, different, incomplete, or stopped before the end on request
 * @param inputs replayed inputs
 * @param seconds of the node's time up to the last replayed input
 * @param wallMillis how long the replay took
 * @param kinds inputs by kind
 * @param effects by kind
 * @param events published, by name
 * @param tornBytes half a record at the end: the process died while writing it
 * @param endedInOrder whether the node was stopped in order; false also when the replay stopped before the end
 */
record ReplayResult(
        String recording,
        String node,
        String cluster,
        long generation,
        String started,
        String seed,
        String verdict,
        long inputs,
        double seconds,
        double wallMillis,
        @Nullable Different difference,
        @Nullable String obstacle,
        @Nullable Broke brokeAt,
        Map<String, Long> kinds,
        Map<String, Long> effects,
        Map<String, Long> events,
        int tornBytes,
        boolean endedInOrder,
        List<MemberLine> members) {
    /** The first difference from the recording. */
    record Different(long input, double seconds, String place, String given, String what) {}

    /** The event at which the replay stopped. */
    record Broke(long input, double seconds, String event, String sentence, List<String> why) {}

    /** A member as the node saw it where the replay stopped. */
    record MemberLine(String name, String status, long generation, long incarnation, String address, String note) {}
}
