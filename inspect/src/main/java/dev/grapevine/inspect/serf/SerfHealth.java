package dev.grapevine.inspect.serf;

import dev.grapevine.inspect.Condition;
import dev.grapevine.inspect.InspectionSnapshot.MemberInfo;
import dev.grapevine.inspect.MemberNames;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** The conditions that follow from the members' own reports. Serf has no quorum, so none of them makes it down. */
final class SerfHealth {
    private static final String NO_RESPONSE = "no member responds at its advertised address";

    private SerfHealth() {}

    /** @param responding how many members responded */
    static Condition members(List<MemberInfo> members, int responding) {
        List<MemberInfo> expected = members.stream()
                .filter(member -> !member.status().equals("left"))
                .toList();
        Condition.Builder alive = new Condition.Builder("members", "every member that has not left is alive");
        count(expected, "failed", "failed or cut off").ifPresent(alive::degraded);
        count(expected, "suspect", "suspected").ifPresent(alive::degraded);
        count(expected, "unknown", "not responding to the inspector, nor reported as failed")
                .ifPresent(alive::notObserved);
        if (responding == 0) alive.notObserved(NO_RESPONSE);
        else if (expected.size() == 1) alive.verified("its only member responds");
        else if (responding < expected.size())
            alive.verified(
                    "a random " + responding + " of its " + expected.size() + " members were asked, and respond");
        else alive.verified("all " + expected.size() + " members respond");
        return alive.build();
    }

    private static Optional<String> count(List<MemberInfo> members, String status, String description) {
        List<String> names = members.stream()
                .filter(member -> member.status().equals(status))
                .map(MemberInfo::name)
                .toList();
        if (names.isEmpty()) return Optional.empty();
        return Optional.of(names.size() + " of " + members.size() + " members " + (names.size() == 1 ? "is " : "are ")
                + description + " (" + MemberNames.abbreviate(names) + ")");
    }

    /** @param responses the state of each member that responded, by name */
    static Condition views(Map<String, SerfState> responses) {
        Condition.Builder views = new Condition.Builder("views", "the members agree on the membership");
        List<List<String>> groups = groups(responses);
        if (groups.isEmpty()) views.notObserved(NO_RESPONSE);
        else if (groups.size() > 1)
            views.degraded("it is split into " + groups.size() + " groups that do not gossip with each other: "
                    + groups.stream()
                            .map(group -> "(" + MemberNames.abbreviate(group) + ")")
                            .collect(Collectors.joining(", ")));
        else
            disagreement(responses)
                    .ifPresentOrElse(
                            views::degraded, () -> views.verified("those that respond list each other as alive"));
        return views.build();
    }

    /**
     * Returns a case of a member that another one does not list as alive at its address, although both respond. A member
     * with a fault suspects healthy ones too, so the case is about the one that disagrees with most.
     */
    private static Optional<String> disagreement(Map<String, SerfState> responses) {
        List<String> names = new ArrayList<>(responses.keySet());
        names.sort(Comparator.comparing(name -> -disagreeing(name, responses).size()));
        for (String name : names) {
            String own = Objects.requireNonNull(responses.get(name)).addressOf(name);
            for (Map.Entry<String, SerfState> observer : responses.entrySet()) {
                String view = " in the view of " + observer.getKey();
                String status = observer.getValue().statusOf(name);
                if (!status.equals("alive")) return Optional.of(name + " responds, but is " + status + view);
                String listed = observer.getValue().addressOf(name);
                if (!listed.equals(own))
                    return Optional.of(name + " responds at " + own + ", but is at " + listed + view);
            }
            List<String> others = disagreeing(name, responses);
            if (others.size() > 1)
                return Optional.of(
                        name + " does not list " + MemberNames.abbreviate(others) + " as alive, although they respond");
        }
        return Optional.empty();
    }

    /** Returns the responding members that this one does not list as alive, or that do not list it as alive. */
    private static List<String> disagreeing(String name, Map<String, SerfState> responses) {
        SerfState own = Objects.requireNonNull(responses.get(name));
        return responses.entrySet().stream()
                .filter(other -> !own.statusOf(other.getKey()).equals("alive")
                        || !other.getValue().statusOf(name).equals("alive"))
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Returns the states of the members that agree with at least half of those that respond. One that is cut off suspects everybody. */
    static List<SerfState> credible(Map<String, SerfState> responses) {
        return responses.entrySet().stream()
                .filter(response ->
                        2 * disagreeing(response.getKey(), responses).size() <= responses.size())
                .map(Map.Entry::getValue)
                .toList();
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
