package dev.grapevine.inspect;

import dev.grapevine.agent.http.ClusterEvent;
import dev.grapevine.agent.http.MemberView;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of an inspected cluster: its members, their membership views and recent events. The JSON form is the same
 * for every system.
 *
 * @param system such as {@code Serf}
 * @param source the address of the node that supplied the member list
 * @param health whether the system works
 * @param members all known members
 * @param views the members' views; identical views are merged, and unreachable members have an error
 * @param warnings problems that need an operator's attention
 * @param events the most recent events, oldest first
 * @param notes measurements and summaries that need no action
 */
public record InspectionSnapshot(
        String system,
        String source,
        ClusterHealth health,
        List<MemberInfo> members,
        List<MemberView> views,
        List<String> warnings,
        List<ClusterEvent> events,
        List<String> notes) {
    private static final int MAX_NAMES = 5; // members listed by name in one line of evidence

    public InspectionSnapshot {
        views = MemberView.merged(views);
    }

    public InspectionSnapshot(
            String system,
            String source,
            ClusterHealth health,
            List<MemberInfo> members,
            List<MemberView> views,
            List<String> warnings,
            List<ClusterEvent> events) {
        this(system, source, health, members, views, warnings, events, List.of());
    }

    /**
     * A member of the inspected cluster.
     *
     * @param status {@code alive}, {@code suspect}, {@code failed}, {@code left} or {@code unknown}; in
     *     Cassandra also {@code shut down}, for a node that stopped gracefully and is still a member
     * @param tags system-specific attributes, such as role, version or share of the data
     * @param rttMillis the round-trip time from the member whose value is 0, or else from this host; null if unknown
     */
    public record MemberInfo(
            String name,
            String address,
            String status,
            Map<String, String> tags,
            @Nullable Double rttMillis) {
        public MemberInfo(String name, String address, String status, Map<String, String> tags) {
            this(name, address, status, tags, null);
        }
    }

    public InspectionSnapshot withHealth(ClusterHealth newHealth) {
        return new InspectionSnapshot(system, source, newHealth, members, views, warnings, events, notes);
    }

    public InspectionSnapshot withEvents(List<ClusterEvent> newEvents) {
        return new InspectionSnapshot(system, source, health, members, views, warnings, newEvents, notes);
    }

    /** Returns what is left of this snapshot when no node responds any more: names and addresses, but no status. */
    public InspectionSnapshot outdated(String reason) {
        List<MemberInfo> unknown = members.stream()
                .map(member -> new MemberInfo(member.name(), member.address(), "unknown", Map.of()))
                .toList();
        return new InspectionSnapshot(system, source, health.outdated(reason), unknown, List.of(), List.of(), events);
    }

    /** Returns one line per status that the other members report for {@code member}. */
    public List<String> reportsOn(String member) {
        Map<String, List<String>> reportersByStatus = new TreeMap<>();
        for (MemberView view : views)
            if (view.error().isEmpty())
                reportersByStatus
                        .computeIfAbsent(
                                view.suspicions().getOrDefault(member, "alive")
                                        + (view.inferred() ? " (inferred)" : ""),
                                key -> new ArrayList<>())
                        .addAll(view.members());
        List<String> lines = new ArrayList<>();
        reportersByStatus.forEach((status, reporters) -> lines.add(status + " in the view of "
                + String.join(", ", reporters.subList(0, Math.min(MAX_NAMES, reporters.size())))
                + (reporters.size() > MAX_NAMES ? " and " + (reporters.size() - MAX_NAMES) + " more" : "")));
        for (MemberView view : views)
            if (!view.error().isEmpty() && view.members().contains(member))
                lines.add("it does not respond to the inspector: " + view.error());
        return lines;
    }
}
