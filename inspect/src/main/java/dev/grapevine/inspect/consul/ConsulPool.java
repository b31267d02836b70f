package dev.grapevine.inspect.consul;

import dev.grapevine.agent.http.ClusterEvent;
import dev.grapevine.inspect.Condition;
import dev.grapevine.inspect.InspectionSnapshot.MemberInfo;
import dev.grapevine.inspect.serf.SerfApplication;
import dev.grapevine.inspect.serf.SerfState;
import dev.grapevine.serf.msgpack.MalformedMessageException;
import dev.grapevine.serf.msgpack.MsgPackReader;
import dev.grapevine.serf.types.Bytes;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/** Recognizes a gossip pool of Consul, which is a Serf cluster with certain tags, tests it and decodes its events. */
public final class ConsulPool implements SerfApplication {
    public static final int HTTP_PORT = 8500;

    /** The name of the node that is read, and of the key that is deleted. Neither needs to exist. */
    public static final String PROBE = "grapevine-inspect-probe";

    private static final String USER_EVENT = "consul:event:";

    /** The MessagePack keys of a user event that are shown as evidence, with their labels. */
    private static final List<Map.Entry<String, String>> DETAILS = List.of(
            Map.entry("ID", "ID "),
            Map.entry("nf", "for nodes that match "),
            Map.entry("sf", "for services that match "),
            Map.entry("tf", "with a tag that matches "));

    private final ConsulHealth health;

    /**
     * @param token an ACL token, or empty
     * @param tls for the connections to the servers; null for plaintext
     * @param serverName the name in the servers' certificates; null for Consul's convention
     * @param httpApis further agents to read through
     * @param probesWrites whether to test writes, by deleting the key {@link #PROBE}
     */
    public ConsulPool(
            String token,
            @Nullable SSLContext tls,
            @Nullable String serverName,
            List<InetSocketAddress> httpApis,
            boolean probesWrites) {
        health = new ConsulHealth(new ConsulRpc(token, tls, serverName), httpApis, probesWrites);
    }

    @Override
    public String name() {
        return "Consul";
    }

    @Override
    public List<Condition> conditions(Map<String, SerfState.Member> members, Set<String> responding)
            throws InterruptedException {
        return health.conditions(members, responding);
    }

    @Override
    public String ifHealthy() {
        return "a leader serves consistent reads";
    }

    /** Returns whether some member is a Consul server or client. */
    @Override
    public boolean recognizes(List<MemberInfo> members) {
        return members.stream()
                .map(MemberInfo::tags)
                .anyMatch(tags -> Set.of("consul", "node").contains(tags.getOrDefault("role", ""))
                        && tags.keySet().containsAll(List.of("dc", "vsn", "build")));
    }

    @Override
    public @Nullable ClusterEvent decode(String name, Bytes payload, String evidence) {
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
