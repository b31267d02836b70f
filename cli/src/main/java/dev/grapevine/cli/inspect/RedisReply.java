package dev.grapevine.cli.inspect;

import java.util.Map;
import java.util.Optional;

/**
 * What one Redis server says about itself and the cluster.
 *
 * @param nodes its {@code CLUSTER NODES} by id, without unfinished handshakes
 * @param info the fields of {@code CLUSTER INFO} and {@code INFO}, and the settings that they make relevant, as far as the user may read them
 * @param denied why one of these two could not be read; empty if both could
 */
record RedisReply(Map<String, RedisNodeLine> nodes, Map<String, String> info, String denied) {
    Optional<RedisNodeLine> self() {
        return nodes.values().stream().filter(node -> node.is("myself")).findFirst();
    }

    /** Returns a field of {@link #info}; empty if it is absent. */
    String field(String name) {
        return info.getOrDefault(name, "");
    }

    /** Returns a numeric field of {@link #info}; 0 if it is absent. */
    long number(String name) {
        return field(name).matches("\\d{1,18}") ? Long.parseLong(field(name)) : 0;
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
