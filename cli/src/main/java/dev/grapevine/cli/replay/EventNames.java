package dev.grapevine.cli.replay;

import dev.grapevine.core.Event;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.rumor.Rumor;
import dev.grapevine.sim.scenario.EventText;
import dev.grapevine.transport.PathChanged;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Names events for {@code --break} and the output: a member change by its kind ({@code failed}), any other event by its
 * type ({@code path-broken}).
 */
final class EventNames {
    private EventNames() {}

    static String name(Event event) {
        if (event instanceof MemberChanged change) return change.kind().name().toLowerCase(Locale.ROOT);
        return event.getClass()
                .getSimpleName()
                .replaceAll("(?<=[a-z0-9])(?=[A-Z])", "-")
                .toLowerCase(Locale.ROOT);
    }

    /** Returns the member name or rumor ID that the event is about, or null if it is about the local node. */
    static @Nullable String subject(Event event) {
        return switch (event) {
            case MemberChanged change -> change.member().name();
            case PathChanged changed -> changed.status().member();
            case Rumor rumor -> rumor.id();
            default -> null;
        };
    }

    /** Returns whether the event matches a pattern such as {@code failed} or {@code failed:node-3}. */
    static boolean matches(String pattern, Event event) {
        int colon = pattern.indexOf(':');
        String name = colon < 0 ? pattern : pattern.substring(0, colon);
        if (!name.equalsIgnoreCase(name(event))) return false;
        return colon < 0 || pattern.substring(colon + 1).equals(subject(event));
    }

    /** Returns a one-line description. */
    static String describe(Event event) {
        return switch (event) {
            case MemberChanged change ->
                change.member().name() + " " + name(event) + ", incarnation "
                        + change.member().incarnation() + ": "
                        + change.evidence().reason();
            case Rumor rumor ->
                "rumor " + rumor.id() + " of " + rumor.origin() + " from " + rumor.from() + " after " + rumor.hops()
                        + " hops, " + rumor.payload().length + " bytes";
            default -> EventText.of(event);
        };
    }
}
