package dev.grapevine.cassandra.wire;

import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * What a node has published of itself, or the newer part of it ({@code gms/EndpointState.java}).
 *
 * @param generation when the node was started, seconds since 1970; {@code 0} if the sender only has it on record
 * @param heartbeat the version of its last heartbeat
 * @param values by the number of their {@link ApplicationState}, also of unknown ones
 */
public record EndpointState(int generation, int heartbeat, SortedMap<Integer, VersionedValue> values) {

    public EndpointState {
        values = Collections.unmodifiableSortedMap(new TreeMap<>(values));
    }

    /** The value, or an empty text if there is none. */
    public String value(ApplicationState state) {
        VersionedValue value = values.get(state.ordinal());
        return value == null ? "" : value.value();
    }

    /** The value of STATUS; nodes keep two and may forget to renew the older one. */
    public String status() {
        String status = value(ApplicationState.STATUS_WITH_PORT);
        return status.isEmpty() ? value(ApplicationState.STATUS) : status;
    }

    /** The highest version of the heartbeat and all values. */
    public int maxVersion() {
        int max = heartbeat;
        for (VersionedValue each : values.values()) max = Math.max(max, each.version());
        return max;
    }

    /** How many characters all values have together. */
    public long length() {
        long length = 0;
        for (VersionedValue each : values.values()) length += each.value().length();
        return length;
    }

    /**
     * This state with what is newer in {@code other}: all of it if its generation is higher, nothing if that is lower.
     */
    public EndpointState merge(EndpointState other) {
        if (other.generation > generation) return other;
        // Cassandra 6 knows from its log that a node has left, and leaves the version of that node's status as it was.
        boolean hasLeft = other.status().startsWith("LEFT") && !status().startsWith("LEFT");
        if (other.generation < generation || other.maxVersion() <= maxVersion() && !hasLeft) return this;
        SortedMap<Integer, VersionedValue> merged = new TreeMap<>(values);
        for (Map.Entry<Integer, VersionedValue> each : other.values.entrySet())
            merged.merge(
                    each.getKey(),
                    each.getValue(),
                    (mine, theirs) -> theirs.version() > mine.version()
                                    || theirs.version() == mine.version()
                                            && theirs.value().startsWith("LEFT")
                            ? theirs
                            : mine);
        return new EndpointState(generation, Math.max(heartbeat, other.heartbeat), merged);
    }

    /** The heartbeat, and the values with a higher version than {@code version}. */
    public EndpointState newerThan(int version) {
        SortedMap<Integer, VersionedValue> newer = new TreeMap<>(values);
        newer.values().removeIf(each -> each.version() <= version);
        return new EndpointState(generation, heartbeat, newer);
    }
}
