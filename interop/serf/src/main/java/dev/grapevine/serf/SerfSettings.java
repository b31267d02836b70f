package dev.grapevine.serf;

import dev.grapevine.serf.types.Bytes;
import dev.grapevine.serf.types.NodeAddress;
import dev.grapevine.serf.types.Timings;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The settings of a {@link SerfMachine}. Durations are in nanoseconds. The defaults are those of the Serf library,
 * except that the protocol version is 5, as in the Serf agent.
 */
public final class SerfSettings implements Cloneable {
    private static final long SECOND = 1_000_000_000L;

    final String name;
    final NodeAddress address;
    int bindPort;
    Timings timings = Timings.LAN;
    int protocol = 5;
    Map<String, String> tags = Map.of();
    List<Bytes> keys = List.of();
    boolean keyringStored;
    String label = "";
    boolean compression = true;
    boolean coordinates = true;
    boolean debugLogging;
    boolean resolveConflicts = true;
    int userEventSizeLimit = 512;
    int querySizeLimit = 1024;
    int queryResponseSizeLimit = 1024;
    long broadcastTimeoutNanos = 5 * SECOND;
    long reconnectNanos = 30 * SECOND;
    long reconnectTimeoutNanos = 24 * 3600 * SECOND;
    long tombstoneTimeoutNanos = 24 * 3600 * SECOND;
    long coalesceNanos;
    long quiescentNanos;
    Snapshot snapshot = new Snapshot();
    List<String> rejoinTargets = List.of();

    private SerfSettings(String name, NodeAddress address) {
        if (name.isEmpty()) throw new IllegalArgumentException("name must not be empty");
        this.name = name;
        this.address = address;
        this.bindPort = address.port();
    }

    /**
     * Returns the default settings.
     *
     * @param name the node name; non-empty and unique in the cluster
     * @param address the advertised address; always sent in exactly this form
     */
    public static SerfSettings of(String name, NodeAddress address) {
        return new SerfSettings(name, address);
    }

    /** Returns a defensive copy. */
    SerfSettings copy() {
        try {
            return (SerfSettings) clone();
        } catch (CloneNotSupportedException e) {
            throw new IllegalStateException(e);
        }
    }

    public String name() {
        return name;
    }

    /** Returns the advertised address. */
    public NodeAddress address() {
        return address;
    }

    /** Sets the port for join targets that have none. Defaults to the advertised port. */
    public SerfSettings bindPort(int port) {
        bindPort = port;
        return this;
    }

    /** Sets the protocol timings. Defaults to {@link Timings#LAN}. */
    public SerfSettings timings(Timings timings) {
        this.timings = timings;
        return this;
    }

    /**
     * Sets the Serf protocol version.
     *
     * @throws IllegalArgumentException unless it is in {@code 2..5}
     */
    public SerfSettings protocol(int protocol) {
        if (protocol < 2 || protocol > 5) throw new IllegalArgumentException("protocol must be in 2..5: " + protocol);
        this.protocol = protocol;
        return this;
    }

    /**
     * Sets the node's tags, keeping their order. {@link SerfMachine} rejects tags that exceed 512 bytes when encoded.
     */
    public SerfSettings tags(Map<String, String> tags) {
        this.tags = new LinkedHashMap<>(tags);
        return this;
    }

    /** Enables encryption with keys of 16, 24 or 32 bytes. The first is the primary key. */
    public SerfSettings keys(List<Bytes> keys) {
        this.keys = List.copyOf(keys);
        return this;
    }

    /**
     * Declares that the application persists the keyring. Each change is published as {@link SerfEvent.KeyringChanged}
     * and only acknowledged after {@link SerfCommand.KeyringStored}.
     */
    public SerfSettings keyringStored(boolean keyringStored) {
        this.keyringStored = keyringStored;
        return this;
    }

    /** Sets the cluster label, at most 255 bytes; "" for none. Older peers do not support labels. */
    public SerfSettings label(String label) {
        this.label = label;
        return this;
    }

    /** Sets whether to compress outgoing messages. Compressed incoming messages are always accepted. */
    public SerfSettings compression(boolean compression) {
        this.compression = compression;
        return this;
    }

    /** Sets whether to publish a debug {@link SerfEvent.LogMessage} for each message and push/pull. */
    public SerfSettings debugLogging(boolean debugLogging) {
        this.debugLogging = debugLogging;
        return this;
    }

    /** Sets whether to maintain and send network coordinates. */
    public SerfSettings coordinates(boolean coordinates) {
        this.coordinates = coordinates;
        return this;
    }

    /** Sets whether name conflicts are resolved by a vote of the other members. */
    public SerfSettings resolveConflicts(boolean resolve) {
        this.resolveConflicts = resolve;
        return this;
    }

    /**
     * Sets the maximum sizes in bytes of a user event ({@code 1..9216}) and of an encoded query and response ({@code >
     * 0}).
     *
     * @throws IllegalArgumentException if {@code userEvent} is out of range
     */
    public SerfSettings sizeLimits(int userEvent, int query, int response) {
        if (userEvent < 1 || userEvent > 9216)
            throw new IllegalArgumentException("user event size limit must be in 1..9216: " + userEvent);
        this.userEventSizeLimit = userEvent;
        this.querySizeLimit = query;
        this.queryResponseSizeLimit = response;
        return this;
    }

    /** Sets how long leave, force-leave and tag changes wait for their broadcast. */
    public SerfSettings broadcastTimeoutNanos(long nanos) {
        this.broadcastTimeoutNanos = nanos;
        return this;
    }

    /** Sets the interval between attempts to reconnect to a failed member. */
    public SerfSettings reconnectNanos(long nanos) {
        this.reconnectNanos = nanos;
        return this;
    }

    /** Sets how long failed and left members are kept before they are reaped. */
    public SerfSettings reapAfterNanos(long failed, long left) {
        this.reconnectTimeoutNanos = failed;
        this.tombstoneTimeoutNanos = left;
        return this;
    }

    /**
     * Coalesces member events, and user events that allow it. A batch is published {@code nanos} after its first event
     * or {@code quiescentNanos} after its last, whichever comes first. The agent uses 3 s and 1 s; the default of zero
     * disables coalescing.
     */
    public SerfSettings coalesce(long nanos, long quiescentNanos) {
        this.coalesceNanos = nanos;
        this.quiescentNanos = quiescentNanos;
        return this;
    }

    /** Sets the snapshot from the node's previous run. Its members are contacted until one responds. */
    public SerfSettings snapshot(Snapshot snapshot) {
        this.snapshot = snapshot;
        return this;
    }

    /** Sets join targets that an isolated node keeps retrying, in addition to the members it knew. */
    public SerfSettings rejoinTargets(List<String> targets) {
        this.rejoinTargets = List.copyOf(targets);
        return this;
    }
}
