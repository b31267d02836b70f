package dev.grapevine.cassandra.wire;

import java.util.Collections;
import java.util.Map;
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
}
