package dev.grapevine.testkit.guarantees;

import dev.grapevine.testkit.history.Event;
import dev.grapevine.testkit.history.History;
import dev.grapevine.testkit.history.Instance;
import dev.grapevine.testkit.history.Lifecycle;
import dev.grapevine.testkit.history.Period;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** A period in which one process held one resource with one token, and was not frozen. */
final class Tenure {
    final String resource;
    final Instance owner;
    final long token;
    final double from;
    double to;

    /** The latest tenure of the resource that began while this one was seen to go on. */
    @Nullable
    Tenure overlapped;

    /** It began between this time and {@link #from}. */
    final double since;

    private Tenure(Event<Claims.Holds> gain) {
        resource = gain.fact().resource();
        owner = gain.instance();
        token = gain.fact().token();
        since = gain.fact().since();
        from = gain.at();
        to = owner.endedAt();
    }

    /** Returns the tenures of each resource whose name has a prefix, in the order of their beginnings. */
    static Map<String, List<Tenure>> byResource(History history, String prefix) {
        Map<String, List<Tenure>> all = new TreeMap<>();
        Map<List<Object>, Tenure> open = new HashMap<>();
        if (history.events(Claims.Holds.class).isEmpty()) return all;
        for (Event<?> event : history.events()) {
            if (event.fact() instanceof Claims.Holds holds && holds.resource().startsWith(prefix)) {
                List<Tenure> tenures = all.computeIfAbsent(holds.resource(), resource -> new ArrayList<>());
                List<Object> key = List.of(event.instance(), holds.resource(), holds.token());
                Tenure known = open.get(key);
                if (known == null) {
                    tenures.add(new Tenure(new Event<>(event.at(), event.instance(), holds)));
                    open.put(key, tenures.getLast());
                } else
                    for (Tenure later : tenures.reversed()) {
                        if (later == known) break;
                        // A real process may have been slow to record a gain that came before this tenure.
                        if (known.from <= later.since && later.from <= holds.since()) known.overlapped = later;
                    }
            } else if (event.fact() instanceof Claims.Releases releases) {
                Tenure ended = open.remove(List.of(event.instance(), releases.resource(), releases.token()));
                if (ended != null) ended.to = event.at();
            } else if (event.fact() instanceof Lifecycle.Frozen) {
                for (Tenure tenure : open.values()) if (tenure.owner == event.instance()) tenure.to = event.at();
                open.values().removeIf(tenure -> tenure.owner == event.instance());
            }
        }
        return all;
    }

    boolean covers(double time) {
        return from <= time && time < to;
    }

    static boolean isHeld(List<Tenure> tenures, double at, Predicate<Instance> owner) {
        return tenures.stream().anyMatch(tenure -> tenure.covers(at) && owner.test(tenure.owner));
    }

    /** Returns the periods in which nobody held the resource, from the start of the history to its end. */
    static List<Period> gaps(List<Tenure> tenures, double end) {
        List<Period> gaps = new ArrayList<>();
        double heldUntil = 0;
        for (Tenure tenure : tenures) {
            if (tenure.from > heldUntil) gaps.add(new Period(heldUntil, tenure.from));
            heldUntil = Math.max(heldUntil, tenure.to);
        }
        if (heldUntil < end) gaps.add(new Period(heldUntil, end));
        return gaps;
    }
}
