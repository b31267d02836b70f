package dev.grapevine.inspect.redis;

import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.HostAndPort;

/**
 * What one Redis server says about itself and the cluster.
 *
 * @param nodes its {@code CLUSTER NODES} by id, without unfinished handshakes
 * @param info the fields of {@code CLUSTER INFO} and {@code INFO}, and the settings that they make relevant, as far as the user may read them
 * @param denied why one of these two could not be read; empty if both could
 * @param routes where its {@code CLUSTER SLOTS} sends the clients of each server, by id; empty if the user may not ask
 * @param users a fingerprint of the rules and passwords of each enabled user, by name; null if the user may not ask
 */
record RedisReply(
        Map<String, RedisNodeLine> nodes,
        Map<String, String> info,
        String denied,
        Map<String, HostAndPort> routes,
        @Nullable Map<String, Long> users) {
    static final RedisReply NONE = new RedisReply(Map.of(), Map.of(), "", Map.of(), null);

    Optional<RedisNodeLine> self() {
        return nodes.values().stream().filter(node -> node.is("myself")).findFirst();
    }

    /** Returns a field of {@link #info}; empty if it is absent. */
    String field(String name) {
        return info.getOrDefault(name, "");
    }

    /** Returns a part of a field such as {@code keys=3,expires=0}; empty if it is absent. */
    String field(String name, String part) {
        for (String pair : field(name).split(",", -1))
            if (pair.startsWith(part + "=")) return pair.substring(part.length() + 1);
        return "";
    }

    /** Returns a numeric field of {@link #info}, or the count that a statistic starts with; 0 if it is absent. */
    long number(String name) {
        return parse(field(name).replaceFirst("^(?:count|calls)=(\\d+).*", "$1"));
    }

    long number(String name, String part) {
        return parse(field(name, part));
    }

    private static long parse(String number) {
        return number.matches("\\d{1,18}") ? Long.parseLong(number) : 0;
    }

    /** Returns whether a counter is higher than in an earlier reply of the same process. */
    boolean hasRisen(String counter, RedisReply earlier) {
        return increaseOf(counter, earlier) > 0;
    }

    /** Returns by how much a number is higher than in an earlier reply; 0 if that is from another process. */
    long increaseOf(String name, RedisReply earlier) {
        return field("run_id").equals(earlier.field("run_id")) ? number(name) - earlier.number(name) : 0;
    }

    /** Returns whether both {@code INFO} and {@code CLUSTER INFO} were read. */
    boolean isComplete() {
        return denied.isEmpty() && info.containsKey("cluster_state");
    }

    /** Returns whether the server answers requests with {@code CLUSTERDOWN}. */
    boolean isClusterDown() {
        return field("cluster_state").equals("fail");
    }

    /** Returns a node's status in this server's view. */
    String statusOf(String id) {
        RedisNodeLine node = nodes.get(id);
        return node == null ? "unknown" : node.status();
    }

    /** Returns the highest config epoch, which tells how recent this server's slot map is. */
    long epoch() {
        return nodes.values().stream().mapToLong(RedisNodeLine::epoch).max().orElse(0);
    }
}
