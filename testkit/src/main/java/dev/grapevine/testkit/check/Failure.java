package dev.grapevine.testkit.check;

import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/**
 * A history that violates an invariant.
 *
 * @param knownFault the name of the bug that explains it; empty if it is a new one
 * @param at the seconds into the history
 * @param plan the text that {@link Checker#replay} takes
 * @param timeline the disturbances, and the events around the violation
 */
public record Failure(
        String invariant, String knownFault, String message, double at, String plan, List<Line> timeline) {
    /** What a line of a timeline tells of. */
    public enum Kind {
        FAULT,
        EVENT,
        VIOLATION
    }

    /**
     * One line of a timeline.
     *
     * @param until when a fault ends; {@code at} for all else
     * @param process the one that recorded an event; empty for all else
     */
    public record Line(double at, double until, Kind kind, String process, String text) {
        @Override
        public String toString() {
            String lasts = until > at ? String.format(Locale.ROOT, ", for %.3f s", until - at) : "";
            String who = kind == Kind.EVENT ? "  " + process + " " : kind == Kind.VIOLATION ? "VIOLATED: " : "";
            return String.format(Locale.ROOT, "%10.3f s  %s%s%s", at, who, text, lasts);
        }
    }

    public Failure {
        timeline = List.copyOf(timeline);
    }

    /** Returns the violation, the timeline and the plan, on several lines. */
    @Override
    public String toString() {
        return invariant + " is violated: " + message + "\n"
                + timeline.stream().map(Line::toString).collect(Collectors.joining("\n"))
                + "\nreplay(\"" + plan + "\") repeats it";
    }
}
