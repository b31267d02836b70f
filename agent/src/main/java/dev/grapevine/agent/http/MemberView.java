package dev.grapevine.agent.http;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * A membership view, reduced to the members that are not alive in it.
 *
 * @param members the members that hold this view
 * @param suspicions the status of each member that they do not consider alive, by name
 * @param error why they did not respond; empty if they did
 * @param inferred whether this is an inspector's guess at their view, and not what they reported; in JSON only if true
 */
public record MemberView(
        List<String> members,
        Map<String, String> suspicions,
        String error,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean inferred) {
    public static MemberView of(String member, Map<String, String> suspicions) {
        return new MemberView(List.of(member), suspicions, "", false);
    }

    /** Returns a guess at the view of a member that does not report it. */
    public static MemberView inferred(String member, Map<String, String> suspicions) {
        return new MemberView(List.of(member), suspicions, "", true);
    }

    public static MemberView unreachable(String member, String error) {
        return new MemberView(List.of(member), Map.of(), error, false);
    }

    /**
     * Reduces complete member lists to views. A member that is missing from a list has the status {@code unknown}
     * there.
     *
     * @param lists views that contain the status of every listed member, including {@code alive}
     * @param expected members that every list should contain, in addition to those that any list suspects
     */
    public static List<MemberView> ofLists(List<MemberView> lists, Collection<String> expected) {
        Set<String> names = new TreeSet<>(expected);
        for (MemberView list : lists)
            list.suspicions.forEach((name, status) -> {
                if (!status.equals("alive")) names.add(name);
            });
        return lists.stream()
                .map(list -> list.error.isEmpty() ? list.restrictTo(names) : list)
                .toList();
    }

    private MemberView restrictTo(Set<String> names) {
        Map<String, String> statuses = new TreeMap<>();
        for (String name : names) statuses.put(name, suspicions.getOrDefault(name, "unknown"));
        statuses.values().removeIf("alive"::equals);
        return new MemberView(members, statuses, error, inferred);
    }

    /** Merges identical views, combining the members that hold them. */
    public static List<MemberView> merged(List<MemberView> views) {
        Map<MemberView, List<String>> holders = new LinkedHashMap<>();
        for (MemberView view : views)
            holders.computeIfAbsent(
                            new MemberView(List.of(), view.suspicions, view.error, view.inferred),
                            key -> new ArrayList<>())
                    .addAll(view.members);
        List<MemberView> merged = new ArrayList<>();
        holders.forEach(
                (view, members) -> merged.add(new MemberView(members, view.suspicions, view.error, view.inferred)));
        return merged;
    }
}
