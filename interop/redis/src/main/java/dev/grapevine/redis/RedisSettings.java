package dev.grapevine.redis;

import java.util.random.RandomGenerator;

/**
 * Who a node is, and what it does.
 *
 * @param id 40 digits and small letters, random and kept for ever: a node that returns with another one leaves its old
 *     entry on all others
 * @param ip the address that others shall use, as text; empty if it is the one that they see
 * @param port for clients
 * @param busPort where the node listens
 * @param timeoutMillis how long a node may be silent before it is suspected, the {@code cluster-node-timeout} of all
 *     nodes
 * @param isObserver whether the node only watches: it owns nothing, never votes, accuses nobody, and spreads nothing
 *     that the others do not spread
 */
public record RedisSettings(String id, String ip, int port, int busPort, long timeoutMillis, boolean isObserver) {
    public static final long DEFAULT_TIMEOUT_MILLIS = 15_000;
    private static final long LEAST_TIMEOUT_MILLIS = 100;
    static final String ID = "[0-9a-z]{40}";

    public RedisSettings {
        if (!id.matches(ID)) throw new IllegalArgumentException("an id has 40 digits and small letters, not " + id);
        if (timeoutMillis < LEAST_TIMEOUT_MILLIS)
            throw new IllegalArgumentException("a node timeout of " + timeoutMillis + " ms is too short");
    }

    /** The id of the shard that the node begins: another one than the node's, and the same after a restart. */
    String shard() {
        return new StringBuilder(id).reverse().toString();
    }

    /**
     * The id of the node that has written a nodes.conf.
     *
     * @throws IllegalArgumentException if the text is none
     */
    public static String idIn(String nodesConf) {
        return nodesConf
                .lines()
                .filter(line -> line.matches("\\S+ \\S+ (\\S+,)?myself.*"))
                .map(line -> line.substring(0, line.indexOf(' ')))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("a nodes.conf without the node itself"));
    }

    /** A new id. */
    public static String randomId(RandomGenerator random) {
        StringBuilder id = new StringBuilder();
        while (id.length() < 40) id.append(Character.forDigit(random.nextInt(16), 16));
        return id.toString();
    }
}
