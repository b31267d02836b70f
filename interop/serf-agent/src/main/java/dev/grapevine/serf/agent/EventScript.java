package dev.grapevine.serf.agent;

import java.util.ArrayList;
import java.util.List;

/** A shell command that runs for events matching a filter. */
record EventScript(EventFilter filter, String script) {
    /** Parses {@code [filter=]command} into one script per filter. */
    static List<EventScript> parse(String text) {
        int equals = text.indexOf('=');
        String filters = equals < 0 ? "" : text.substring(0, equals);
        String script = text.substring(equals + 1);
        List<EventScript> scripts = new ArrayList<>();
        for (EventFilter filter : EventFilter.parse(filters)) scripts.add(new EventScript(filter, script));
        return scripts;
    }

    static List<EventScript> parseAll(List<String> texts) {
        List<EventScript> scripts = new ArrayList<>();
        for (String text : texts) scripts.addAll(parse(text));
        return scripts;
    }

    /** Returns the description used in Serf's messages. */
    String description() {
        String event = filter.name().isEmpty() ? filter.event() : filter.event() + ":" + filter.name();
        return "Event '" + event + "' invoking '" + script + "'";
    }
}
