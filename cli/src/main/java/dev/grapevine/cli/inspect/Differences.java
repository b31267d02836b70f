package dev.grapevine.cli.inspect;

import dev.grapevine.agent.http.Happened;
import dev.grapevine.cli.inspect.ClusterView.Seen;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** For a cluster that does not tell a tap what happens to its members: makes events of what differs between two looks. */
final class Differences implements Looks.Look {
    private static final int MOST_EVENTS = 100;

    private final Looks.Look inner;
    private final ArrayDeque<Happened> events = new ArrayDeque<>();
    private @Nullable ClusterView before;

    Differences(Looks.Look inner) {
        this.inner = inner;
    }

    @Override
    public ClusterView look() throws IOException, InterruptedException {
        ClusterView now = inner.look();
        if (before != null) compare(before, now);
        before = now;
        List<Happened> all = new ArrayList<>(now.events());
        all.addAll(events);
        return new ClusterView(now.system(), now.asked(), now.members(), now.views(), now.remarks(), all);
    }

    private void compare(ClusterView before, ClusterView now) {
        Map<String, Seen> earlier = new LinkedHashMap<>();
        for (Seen each : before.members()) earlier.put(each.name(), each);
        for (Seen member : now.members()) {
            Seen old = earlier.remove(member.name());
            if (old == null || !old.status().equals(member.status()))
                add(
                        old == null ? "joined" : kind(old.status(), member.status()),
                        member,
                        now.asked() + " lists it as " + member.status(),
                        now.opinionsOf(member.name()));
            if (old != null && !old.tags().equals(member.tags()))
                add("updated", member, now.asked() + " lists other tags", tags(old.tags(), member.tags()));
        }
        for (Seen gone : earlier.values()) add("forgotten", gone, now.asked() + " no longer lists it", List.of());
    }

    /** The word that an agent has for this change. */
    private static String kind(String before, String now) {
        return switch (now) {
            case "suspect" -> "suspected";
            case "alive" -> before.equals("suspect") ? "refuted" : before.equals("unknown") ? "joined" : "returned";
            default -> now;
        };
    }

    private static List<String> tags(Map<String, String> before, Map<String, String> now) {
        Set<String> names = new TreeSet<>(before.keySet());
        names.addAll(now.keySet());
        List<String> changes = new ArrayList<>();
        for (String name : names) {
            String old = before.getOrDefault(name, "");
            String value = now.getOrDefault(name, "");
            if (!old.equals(value)) changes.add(name + " was '" + old + "', now '" + value + "'");
        }
        return changes;
    }

    private void add(String kind, Seen member, String sentence, List<String> evidence) {
        events.add(new Happened(Happened.now(), kind, member.name(), sentence, evidence));
        if (events.size() > MOST_EVENTS) events.remove();
    }
}
