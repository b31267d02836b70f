package dev.grapevine.serf.agent;

import dev.grapevine.serf.SerfEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Selects events for a stream or handler.
 *
 * @param event {@code *}, {@code member-join} and the like, {@code user} or {@code query}
 * @param name of the user event or query; empty for any
 */
record EventFilter(String event, String name) {
    private static final Set<String> EVENTS = Set.of(
            "*", "member-join", "member-leave", "member-failed", "member-update", "member-reap", "user", "query");

    /** Parses a comma-separated list; an empty string matches everything. */
    static List<EventFilter> parse(String text) {
        List<EventFilter> filters = new ArrayList<>();
        for (String part : (text.isEmpty() ? "*" : text).split(",", -1)) {
            if (part.startsWith("user:")) filters.add(new EventFilter("user", part.substring(5)));
            else if (part.startsWith("query:")) filters.add(new EventFilter("query", part.substring(6)));
            else filters.add(new EventFilter(part, ""));
        }
        return filters;
    }

    boolean isValid() {
        return EVENTS.contains(event);
    }

    boolean matches(SerfEvent candidate) {
        return switch (candidate) {
            case SerfEvent.MembersChanged changed ->
                event.equals("*") || event.equals(changed.change().wireName());
            case SerfEvent.UserEventReceived user -> matchesName("user", user.name());
            case SerfEvent.QueryReceived query -> matchesName("query", query.name());
            default -> false;
        };
    }

    private boolean matchesName(String kind, String actual) {
        return event.equals("*") || event.equals(kind) && (name.isEmpty() || name.equals(actual));
    }
}
