package dev.grapevine.agent.web;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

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
