package dev.grapevine.cli.inspect;

import dev.grapevine.agent.http.ClusterEvent;
import dev.grapevine.cli.inspect.InspectionSnapshot.MemberInfo;
import dev.grapevine.serf.msgpack.MalformedMessageException;
import dev.grapevine.serf.msgpack.MsgPackReader;
import dev.grapevine.serf.types.Bytes;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Recognizes a gossip pool of Consul, which is a Serf cluster with certain tags, and decodes its events. */
final class ConsulPool {
    private static final String USER_EVENT = "consul:event:";

    /** The MessagePack keys of a user event that are shown as evidence, with their labels. */
    private static final List<Map.Entry<String, String>> DETAILS = List.of(
            Map.entry("ID", "ID "),
            Map.entry("nf", "for nodes that match "),
            Map.entry("sf", "for services that match "),
            Map.entry("tf", "with a tag that matches "));

    private ConsulPool() {}

    /** Returns whether some member is a Consul server or client. */
    static boolean isConsul(List<MemberInfo> members) {
        return members.stream()
                .map(MemberInfo::tags)
                .anyMatch(tags -> Set.of("consul", "node").contains(tags.getOrDefault("role", ""))
                        && tags.keySet().containsAll(List.of("dc", "vsn", "build")));
    }

    /**
     * Returns {@code gossip}, unless no member gossips with a majority of the servers. Raft is not observed, so the loss
     * of its quorum is inferred, and a healthy pool says nothing about the leader.
     */
    static ClusterHealth health(List<MemberInfo> members, Map<String, SerfState> responses, ClusterHealth gossip) {
        if (responses.isEmpty()) return gossip;
        List<MemberInfo> servers = members.stream()
                .filter(member -> "consul".equals(member.tags().get("role"))
                        && !member.status().equals("left"))
                .filter(member ->
                        !member.tags().containsKey("nonvoter") && !member.tags().containsKey("read_replica"))
                .toList();
        // Failed servers lose their tags, but the others say how many there were at the bootstrap.
        long failedWithoutTags = members.stream()
                .filter(member ->
                        member.status().equals("failed") && member.tags().isEmpty())
                .count();
        long expected = servers.stream()
                .map(server -> server.tags().getOrDefault("expect", ""))
                .mapToLong(expect -> expect.matches("[0-9]{1,3}") ? Long.parseLong(expect) : 0)
                .max()
                .orElse(0);
        long voters = Math.max(servers.size(), Math.min(expected, servers.size() + failedWithoutTags));
        long reachable = responses.values().stream()
                .mapToLong(state -> servers.stream()
                        .filter(server -> !server.status().equals("failed") && state.gossipsWith(server.name()))
                        .count())
                .max()
                .orElse(0);
        // Without a leader, a server that is forced to leave the gossip pool stays a Raft peer.
        if (2 * reachable > voters && 2 * reachable <= expected)
            return ClusterHealth.unknown("only " + reachable + " of the " + expected
                    + " servers of bootstrap_expect are alive, so Raft may have no quorum: ask /v1/status/leader");
        if (2 * reachable > voters)
            return new ClusterHealth(gossip.status(), gossip.summary() + " (gossip only: Raft is not observed)");
        return ClusterHealth.down((voters == 0
                        ? "no server is alive"
                        : "no member sees more than " + reachable + " of " + voters + " servers")
                + ", so Raft has no quorum (inferred from gossip); " + gossip.summary());
    }

    /** Returns the event; null if it is not one of Consul's, or is malformed. */
    static @Nullable ClusterEvent decode(String name, Bytes payload, String evidence) {
        if (name.equals("consul:new-leader"))
            return new ClusterEvent("", "elected", payload.asString(), "became the Raft leader", List.of(evidence));
        if (!name.startsWith(USER_EVENT)) return null;
        Map<String, String> fields = new HashMap<>();
        try {
            MsgPackReader reader = new MsgPackReader(payload);
            for (int i = reader.map(); i > 0; i--) {
                String key = reader.string();
                if (key.equals("p")
                        || DETAILS.stream().anyMatch(detail -> detail.getKey().equals(key))) {
                    Bytes value = reader.bytes();
                    if (value != null) fields.put(key, value.asString());
                } else reader.skip();
            }
        } catch (MalformedMessageException e) {
            return null;
        }
        List<String> details = new ArrayList<>(List.of(evidence));
        for (Map.Entry<String, String> detail : DETAILS)
            if (fields.containsKey(detail.getKey())) details.add(detail.getValue() + fields.get(detail.getKey()));
        return ClusterEvent.userEvent(
                "", name.substring(USER_EVENT.length()), fields.getOrDefault("p", ""), String.join(", ", details));
    }
}
