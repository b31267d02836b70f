package dev.grapevine.cassandra;

import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A node's published state, or a delta of it ({@code gms/EndpointState.java}).
 *
 * @param generation the node's start time in seconds since the epoch; {@code 0} for a saved endpoint
 * @param heartbeat the version of its last heartbeat
 * @param values by {@link ApplicationState} ordinal, including unknown ones
 */
public record EndpointState(int generation, int heartbeat, SortedMap<Integer, VersionedValue> values) {

    private static final Set<String> DEAD_STATES = Set.of("removing", "removed", "LEFT", "hibernate");

    public EndpointState {
        values = Collections.unmodifiableSortedMap(new TreeMap<>(values));
    }

    /** Returns the value, or an empty string if it is absent. */
    public String value(ApplicationState state) {
        VersionedValue value = values.get(state.ordinal());
        return value == null ? "" : value.value();
    }

    /** Returns STATUS_WITH_PORT, or else the legacy STATUS, which nodes do not always keep current. */
    public String status() {
        String status = value(ApplicationState.STATUS_WITH_PORT);
        return status.isEmpty() ? value(ApplicationState.STATUS) : status;
    }

    /** Returns the first field of {@link #status}, such as {@code NORMAL}, {@code BOOT} or {@code shutdown}. */
    public String statusName() {
        return status().split(",", 2)[0];
    }

    /** Returns whether the status is one of Cassandra's dead states, which are excluded from gossip. */
    public boolean isDead() {
        return DEAD_STATES.contains(statusName());
    }

    /** Returns whether the node announced that it stops. */
    public boolean isShutDown() {
        return statusName().equals("shutdown");
    }

    /** Returns whether the node has left the cluster permanently or is being removed. */
    public boolean hasLeft() {
        return isDead() && !statusName().equals("hibernate"); // a hibernating node is yet to join
    }

    /** Returns the version of {@link #status}, or 0 if there is none. */
    public int statusVersion() {
        VersionedValue status = values.getOrDefault(
                ApplicationState.STATUS_WITH_PORT.ordinal(), values.get(ApplicationState.STATUS.ordinal()));
        return status == null ? 0 : status.version();
    }

    /** Returns the highest version among the heartbeat and all values. */
    public int maxVersion() {
        int max = heartbeat;
        for (VersionedValue value : values.values()) max = Math.max(max, value.version());
        return max;
    }

    /** Returns the total length of all values. */
    public long length() {
        long length = 0;
        for (VersionedValue value : values.values()) length += value.value().length();
        return length;
    }

    /** Merges the newer values of {@code other}. A higher generation replaces this state; a lower one is ignored. */
    public EndpointState merge(EndpointState other) {
        if (other.generation > generation) return other;
        // Cassandra 6 learns of a leave from its metadata log and does not bump the version of the status.
        boolean hasLeft = other.status().startsWith("LEFT") && !status().startsWith("LEFT");
        if (other.generation < generation || other.maxVersion() <= maxVersion() && !hasLeft) return this;
        SortedMap<Integer, VersionedValue> merged = new TreeMap<>(values);
        for (Map.Entry<Integer, VersionedValue> entry : other.values.entrySet())
            merged.merge(
                    entry.getKey(),
                    entry.getValue(),
                    (local, remote) -> remote.version() > local.version()
                                    || remote.version() == local.version()
                                            && remote.value().startsWith("LEFT")
                            ? remote
                            : local);
        return new EndpointState(generation, Math.max(heartbeat, other.heartbeat), merged);
    }

    /** Returns the heartbeat and the values with a version above {@code version}. */
    public EndpointState newerThan(int version) {
        SortedMap<Integer, VersionedValue> newer = new TreeMap<>(values);
        newer.values().removeIf(value -> value.version() <= version);
        return new EndpointState(generation, heartbeat, newer);
    }

    /** Returns the node's tokens in the order it published them. */
    public List<BigInteger> tokens() {
        // Each token is preceded by its four-byte length, with one char per byte.
        ByteBuffer in = ByteBuffer.wrap(value(ApplicationState.TOKENS).getBytes(StandardCharsets.ISO_8859_1));
        List<BigInteger> tokens = new ArrayList<>();
        while (in.remaining() >= 4) {
            int size = in.getInt();
            if (size < 1 || size > in.remaining()) break;
            byte[] token = new byte[size];
            in.get(token);
            tokens.add(new BigInteger(token));
        }
        return tokens;
    }
}
