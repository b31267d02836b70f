package dev.grapevine.inspect;

import dev.grapevine.agent.http.ClusterEvent;
import dev.grapevine.inspect.InspectionSnapshot.MemberInfo;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Derives events by comparing consecutive snapshots, for systems that do not report membership changes. */
public final class SnapshotDiff implements SnapshotSource {
    private static final int MAX_EVENTS = 100;

    private final SnapshotSource source;
    private final ArrayDeque<ClusterEvent> events = new ArrayDeque<>();
    private @Nullable InspectionSnapshot previous;

    public SnapshotDiff(SnapshotSource source) {
        this.source = source;
    }

    @Override
    public InspectionSnapshot snapshot() throws IOException, InterruptedException {
        InspectionSnapshot current = source.snapshot();
        if (previous != null) compare(previous, current);
        previous = current;
        List<ClusterEvent> combined = new ArrayList<>(current.events());
        combined.addAll(events);
        return current.withEvents(combined);
    }

    private void compare(InspectionSnapshot previous, InspectionSnapshot current) {
        Map<String, MemberInfo> remaining = new LinkedHashMap<>();
        for (MemberInfo known : previous.members()) remaining.put(known.name(), known);
        for (MemberInfo member : current.members()) {
            MemberInfo old = remaining.remove(member.name());
            if (old == null || !old.status().equals(member.status()))
                addEvent(
                        old == null ? "joined" : kind(old.status(), member.status()),
                        member,
                        (old == null ? "" : "was " + old.status() + ", ") + "now " + member.status(),
                        current.reportsOn(member.name()));
            if (old != null && !old.tags().equals(member.tags()))
                addEvent("updated", member, "its tags have changed", tagChanges(old.tags(), member.tags()));
        }
        for (MemberInfo removed : remaining.values())
            addEvent("reaped", removed, "no member lists it any more", List.of());
    }

    /** Returns the agent's name for this status transition. */
    public static String kind(String previous, String current) {
        return switch (current) {
            case "suspect" -> "suspected";
            case "alive" -> previous.equals("suspect") ? "refuted" : previous.equals("unknown") ? "joined" : "returned";
            default -> current;
        };
    }

    private static List<String> tagChanges(Map<String, String> previous, Map<String, String> current) {
        Set<String> names = new TreeSet<>(previous.keySet());
        names.addAll(current.keySet());
        List<String> changes = new ArrayList<>();
        for (String name : names) {
            String old = previous.getOrDefault(name, "");
            String value = current.getOrDefault(name, "");
            if (!old.equals(value)) changes.add(name + " was '" + old + "', now '" + value + "'");
        }
        return changes;
    }

    private void addEvent(String kind, MemberInfo member, String message, List<String> evidence) {
        events.add(new ClusterEvent(ClusterEvent.now(), kind, member.name(), message, evidence));
        if (events.size() > MAX_EVENTS) events.remove();
    }
}
