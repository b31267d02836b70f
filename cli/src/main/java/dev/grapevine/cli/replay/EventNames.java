package dev.grapevine.cli.replay;

import dev.grapevine.core.Event;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.membership.MembershipEvent.PathBroken;
import dev.grapevine.rumor.Rumor;
import dev.grapevine.sim.scenario.EventText;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Names events in words: {@code failed} and the other kinds of member changes, else the name of the type,
 * {@code path-broken}.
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

    /** The name of the member or rumor that the event is about; null if it is about this node itself. */
    static @Nullable String subject(Event event) {
        return switch (event) {
            case MemberChanged change -> change.member().name();
            case PathBroken broken -> broken.member().name();
            case Rumor rumor -> rumor.id();
            default -> null;
        };
    }

    /** Whether {@code wanted} names {@code event}: {@code failed}, or {@code failed:node-3}. */
    static boolean matches(String wanted, Event event) {
        int colon = wanted.indexOf(':');
        String name = colon < 0 ? wanted : wanted.substring(0, colon);
        if (!name.equalsIgnoreCase(name(event))) return false;
        return colon < 0 || wanted.substring(colon + 1).equals(subject(event));
    }

    /** One line for people. */
    static String sentence(Event event) {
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
