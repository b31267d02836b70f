package dev.grapevine.agent.http;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * An opinion on the members of a cluster.
 *
 * @param members that have this opinion
 * @param doubts the status of members that they do not believe alive, by name
 * @param error why they did not answer; empty if they did
 */
public record View(List<String> members, Map<String, String> doubts, String error) {
    public static View of(String member, Map<String, String> doubts) {
        return new View(List.of(member), doubts, "");
    }

    public static View silent(String member, String error) {
        return new View(List.of(member), Map.of(), error);
    }

    /**
     * Turns complete lists into opinions. Who does not list a member does not believe it alive: it is {@code unknown}.
     *
     * @param lists views that have the status of every member that they list, {@code alive} included
     * @param expected members that everybody should list, besides those that somebody doubts
     */
    public static List<View> ofLists(List<View> lists, Collection<String> expected) {
        Set<String> names = new TreeSet<>(expected);
        for (View list : lists)
            list.doubts.forEach((name, status) -> {
                if (!status.equals("alive")) names.add(name);
            });
        return lists.stream()
                .map(list -> list.error.isEmpty() ? list.about(names) : list)
                .toList();
    }

    private View about(Set<String> names) {
        Map<String, String> doubted = new TreeMap<>();
        for (String name : names) doubted.put(name, doubts.getOrDefault(name, "unknown"));
        doubted.values().removeIf("alive"::equals);
        return new View(members, doubted, error);
    }

    /** The same opinions, each once, with all members that share it. */
    public static List<View> merged(List<View> views) {
        Map<View, List<String>> believers = new LinkedHashMap<>();
        for (View each : views)
            believers
                    .computeIfAbsent(new View(List.of(), each.doubts, each.error), none -> new ArrayList<>())
                    .addAll(each.members);
        List<View> merged = new ArrayList<>();
        believers.forEach((opinion, members) -> merged.add(new View(members, opinion.doubts, opinion.error)));
        return merged;
    }
}
