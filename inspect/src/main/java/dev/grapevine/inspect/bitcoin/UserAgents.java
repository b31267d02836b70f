package dev.grapevine.inspect.bitcoin;

import dev.grapevine.inspect.InspectionSnapshot.MemberInfo;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Describes the user agents (BIP 14) with which nodes name their software. */
public final class UserAgents {
    private static final int MAX_CLIENTS = 6;
    private static final int MAX_AGENT_LENGTH = 40;

    private UserAgents() {}

    /** Cuts off a user agent that is too long for a table. */
    public static String shorten(String agent) {
        return agent.length() <= MAX_AGENT_LENGTH ? agent : agent.substring(0, MAX_AGENT_LENGTH) + "...";
    }

    /** Counts the members that have responded by client and version, most common first; empty if there are none. */
    static List<String> summary(List<MemberInfo> members) {
        Map<String, Integer> counts = new TreeMap<>();
        for (MemberInfo member : members) {
            String agent = member.tags().get("agent");
            if (agent != null) counts.merge(client(agent), 1, Integer::sum);
        }
        if (counts.isEmpty()) return List.of();
        List<Map.Entry<String, Integer>> sorted = counts.entrySet().stream()
                .sorted(Map.Entry.<String, Integer>comparingByValue().reversed())
                .toList();
        int others =
                sorted.stream().skip(MAX_CLIENTS).mapToInt(Map.Entry::getValue).sum();
        return List.of(sorted.stream()
                .limit(MAX_CLIENTS)
                .map(entry -> entry.getKey() + " (" + entry.getValue() + ")")
                .collect(Collectors.joining(", ", "Clients: ", others == 0 ? "." : ", others (" + others + ").")));
    }

    /** Turns a BIP 14 user agent such as {@code /Satoshi:29.0.0(my node)/} into {@code Satoshi 29.0.0}. */
    private static String client(String agent) {
        String name =
                agent.replaceAll("\\([^)]*\\)", "").replaceAll("[/:]", " ").strip();
        return name.isEmpty() ? "unnamed" : shorten(name);
    }
}
