package dev.grapevine.testkit.check;

import dev.grapevine.testkit.check.Failure.Kind;
import dev.grapevine.testkit.check.Failure.Line;
import dev.grapevine.testkit.history.Checks;
import dev.grapevine.testkit.history.Event;
import dev.grapevine.testkit.history.History;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;

/** Picks the lines of a history that explain a violation. */
final class Timeline {
    private static final int EVENTS_BEFORE = 12;
    private static final int EVENTS_AFTER = 6;
    private static final int MAX_TEXT = 300;

    private Timeline() {}

    /** Returns all disturbances, and the events about the violation's subject that are closest to it. */
    static List<Line> of(History history, Checks.Violation violation) {
        List<Line> events = about(history, violation.subject());
        int type = violation.subject().indexOf('[');
        if (events.size() == 1 && type > 0)
            events = about(history, violation.subject().substring(0, type)); // one alone explains nothing
        int before = (int)
                events.stream().filter(line -> line.at() <= violation.at()).count();
        List<Line> lines = new ArrayList<>(faults(history));
        lines.addAll(
                events.subList(Math.max(0, before - EVENTS_BEFORE), Math.min(events.size(), before + EVENTS_AFTER)));
        lines.add(new Line(
                violation.at(),
                violation.at(),
                Kind.VIOLATION,
                "",
                violation.message().lines().findFirst().orElse("")));
        return sorted(lines);
    }

    private static List<Line> about(History history, String subject) {
        if (subject.isEmpty()) return List.of();
        Pattern word = Pattern.compile("(?<!\\w)" + Pattern.quote(subject) + "(?![\\d_])");
        return history.events().stream()
                .map(Timeline::line)
                .filter(line -> word.matcher(line.process() + " " + line.text()).find())
                .toList();
    }

    /** Returns all disturbances and events. */
    static List<Line> of(History history) {
        List<Line> lines = new ArrayList<>(faults(history));
        history.events().forEach(event -> lines.add(line(event)));
        return sorted(lines);
    }

    private static List<Line> faults(History history) {
        return history.disturbances().stream()
                .map(fault ->
                        new Line(fault.from(), Math.min(fault.to(), history.now()), Kind.FAULT, "", fault.toString()))
                .toList();
    }

    private static Line line(Event<?> event) {
        return new Line(
                event.at(),
                event.at(),
                Kind.EVENT,
                event.instance().toString(),
                event.fact().toString());
    }

    private static List<Line> sorted(List<Line> lines) {
        return lines.stream()
                .sorted(Comparator.comparingDouble(Line::at))
                .map(line -> line.text().length() <= MAX_TEXT
                        ? line
                        : new Line(
                                line.at(),
                                line.until(),
                                line.kind(),
                                line.process(),
                                line.text().substring(0, MAX_TEXT) + "..."))
                .toList();
    }
}
