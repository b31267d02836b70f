package dev.grapevine.cli.inspect;

import dev.grapevine.cli.inspect.InspectionSnapshot.MemberInfo;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Decides from the members' own reports whether a Serf cluster works. Serf has no quorum, so it is never down. */
final class SerfHealth {
    private SerfHealth() {}

    /**
     * Returns the health.
     *
     * @param responses the state of each member that responded, by name
     * @param queried how many members were asked
     */
    static ClusterHealth of(List<MemberInfo> members, Map<String, SerfState> responses, int queried) {
        List<MemberInfo> expected = members.stream()
                .filter(member -> !member.status().equals("left"))
                .toList();
        List<String> problems = new ArrayList<>();
        List<List<String>> groups = groups(responses);
        if (groups.size() > 1)
            problems.add("it is split into " + groups.size() + " groups that do not gossip with each other: "
                    + groups.stream()
                            .map(group -> "(" + SnapshotRenderer.abbreviate(group) + ")")
                            .collect(Collectors.joining(", ")));
        else disagreement(responses, problems);
        count(expected, "failed", "failed or cut off", problems);
        count(expected, "suspect", "suspected", problems);
        boolean isDegraded = !problems.isEmpty();
        count(expected, "unknown", "not responding to the inspector, nor reported as failed", problems);
        if (!problems.isEmpty()) {
            String summary = String.join("; ", problems);
            return isDegraded ? ClusterHealth.degraded(summary) : ClusterHealth.unknown(summary);
        }
        if (responses.isEmpty()) return ClusterHealth.unknown("no member responds at its advertised address");
        return ClusterHealth.healthy(
                expected.size() == 1
                        ? "its only member responds"
                        : queried < expected.size()
                                ? "a random " + queried + " of its " + expected.size()
                                        + " members were asked, and list all as alive"
                                : "all " + expected.size() + " members respond, and list each other as alive");
    }

    private static void count(List<MemberInfo> members, String status, String description, List<String> problems) {
        List<String> names = members.stream()
                .filter(member -> member.status().equals(status))
                .map(MemberInfo::name)
                .toList();
        if (!names.isEmpty())
            problems.add(names.size() + " of " + members.size() + " members " + (names.size() == 1 ? "is " : "are ")
                    + description + " (" + SnapshotRenderer.abbreviate(names) + ")");
    }

    /** Adds the first case of a member that another one does not list as alive, although both respond. */
    private static void disagreement(Map<String, SerfState> responses, List<String> problems) {
        for (String subject : responses.keySet())
            for (Map.Entry<String, SerfState> observer : responses.entrySet()) {
                String status = observer.getValue().statusOf(subject);
                if (status.equals("alive")) continue;
                problems.add(subject + " responds, but is " + status + " in the view of " + observer.getKey());
                return;
            }
    }

    /** Returns the connected components of the responding members. */
    private static List<List<String>> groups(Map<String, SerfState> responses) {
        List<List<String>> groups = new ArrayList<>();
        TreeMap<String, SerfState> remaining = new TreeMap<>(responses);
        while (!remaining.isEmpty()) {
            List<Map.Entry<String, SerfState>> group = new ArrayList<>(List.of(remaining.pollFirstEntry()));
            for (int i = 0; i < group.size(); i++) {
                Map.Entry<String, SerfState> member = group.get(i);
                for (Map.Entry<String, SerfState> other : new TreeMap<>(remaining).entrySet())
                    if (member.getValue().gossipsWith(other.getKey())
                            && other.getValue().gossipsWith(member.getKey())) {
                        group.add(other);
                        remaining.remove(other.getKey());
                    }
            }
            groups.add(group.stream().map(Map.Entry::getKey).sorted().toList());
        }
        return groups;
    }
}
