package dev.grapevine.inspect.consul;

import dev.grapevine.inspect.consul.ConsulRpc.Server;
import dev.grapevine.inspect.serf.SerfState;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * What gossip says about the servers of a Consul datacenter.
 *
 * @param servers those that have neither failed nor left, by name
 * @param readReplicas the node IDs of those that are configured not to vote
 * @param failed how many have failed
 * @param expected their {@code bootstrap_expect}, or 0
 */
record ConsulDatacenter(String name, Map<String, Server> servers, Set<String> readReplicas, int failed, int expected) {
    private static final int MAX_PORT = 65_535;

    /** Returns the datacenters of the members that have not left, by name. */
    static Map<String, ConsulDatacenter> of(Map<String, SerfState.Member> members) {
        Map<String, ConsulDatacenter> datacenters = new TreeMap<>();
        for (SerfState.Member member : members.values()) {
            String datacenter = member.tags().get("dc");
            if (datacenter != null && !member.status().equals("left"))
                datacenters.computeIfAbsent(datacenter, name -> named(name, members));
        }
        return datacenters;
    }

    private static ConsulDatacenter named(String name, Map<String, SerfState.Member> members) {
        Map<String, Server> servers = new TreeMap<>();
        Set<String> readReplicas = new TreeSet<>();
        int failed = 0;
        int failedWithoutTags = 0;
        int expected = 0;
        for (Map.Entry<String, SerfState.Member> entry : members.entrySet()) {
            Map<String, String> tags = entry.getValue().tags();
            String status = entry.getValue().status();
            InetSocketAddress gossip = entry.getValue().address();
            if (tags.isEmpty() && status.equals("failed")) failedWithoutTags++;
            if (!"consul".equals(tags.get("role")) || !name.equals(tags.get("dc")) || status.equals("left")) continue;
            expected = Math.max(expected, number(tags, "expect"));
            if (gossip == null || status.equals("failed")) failed++;
            else {
                InetSocketAddress address =
                        new InetSocketAddress(gossip.getAddress(), Math.min(number(tags, "port"), MAX_PORT));
                servers.put(entry.getKey(), new Server(address, name, tags.containsKey("use_tls")));
                if (tags.containsKey("nonvoter") || tags.containsKey("read_replica"))
                    readReplicas.add(tags.getOrDefault("id", ""));
            }
        }
        // Failed servers lose their tags, but the others say how many there were at the bootstrap.
        return new ConsulDatacenter(
                name,
                servers,
                readReplicas,
                Math.clamp((long) expected - servers.size(), failed, failed + failedWithoutTags),
                expected);
    }

    private static int number(Map<String, String> tags, String key) {
        String value = tags.getOrDefault(key, "");
        return value.matches("[0-9]{1,5}") ? Integer.parseInt(value) : 0;
    }
}
