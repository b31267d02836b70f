package dev.grapevine.redis.engine;

import java.util.random.RandomGenerator;

/**
 * The identity and role of a node.
 *
 * @param id 40 random digits and lowercase letters. It must be kept across restarts, or the old entry stays on all
 *     other nodes
 * @param ip the IP address to announce; empty to use the one that peers see
 * @param port the client port; 0 for none, which makes clients and {@code redis-cli} skip the node
 * @param busPort the cluster bus port
 * @param timeoutMillis the cluster's {@code cluster-node-timeout}
 * @param isObserver whether the node only observes: it owns no slots, never votes, and sends no gossip entries or
 *     failure reports
 */
public record RedisSettings(String id, String ip, int port, int busPort, long timeoutMillis, boolean isObserver) {
    public static final long DEFAULT_TIMEOUT_MILLIS = 15_000;
    private static final long MIN_TIMEOUT_MILLIS = 100;
    static final String ID = "[0-9a-z]{40}";

    public RedisSettings {
        if (!id.matches(ID)) throw new IllegalArgumentException("id must be 40 digits and lowercase letters: " + id);
        if (timeoutMillis < MIN_TIMEOUT_MILLIS)
            throw new IllegalArgumentException(
                    "timeoutMillis must be at least " + MIN_TIMEOUT_MILLIS + ": " + timeoutMillis);
    }

    /** Returns the id of the node's initial shard: different from the node id, and stable across restarts. */
    String shard() {
        return new StringBuilder(id).reverse().toString();
    }

    /**
     * Returns the id of the node that wrote a nodes.conf.
     *
     * @throws IllegalArgumentException if it has no {@code myself} line
     */
    public static String idIn(String nodesConf) {
        return nodesConf
                .lines()
                .filter(line -> line.matches("\\S+ \\S+ (\\S+,)?myself.*"))
                .map(line -> line.substring(0, line.indexOf(' ')))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("nodes.conf has no myself line"));
    }

    /** Generates a node id. */
    public static String randomId(RandomGenerator random) {
        StringBuilder id = new StringBuilder();
        while (id.length() < 40) id.append(Character.forDigit(random.nextInt(16), 16));
        return id.toString();
    }
}
