package dev.grapevine.serf;

import dev.grapevine.serf.memberlist.NodeAddress;
import dev.grapevine.serf.memberlist.Timings;
import dev.grapevine.serf.msgpack.Bytes;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The settings of a {@link SerfMachine}. All durations are in nanoseconds. The defaults are those of Serf's library,
 * except that the protocol is 5, as in its agent.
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
    boolean tellDetails;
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
        if (name.isEmpty()) throw new IllegalArgumentException("a node needs a name");
        this.name = name;
        this.address = address;
        this.bindPort = address.port();
    }

    /**
     * Starts from the defaults.
     *
     * @param name of the node, unique in its cluster, not empty
     * @param address where other nodes reach it; always announced in this one form
     */
    public static SerfSettings of(String name, NodeAddress address) {
        return new SerfSettings(name, address);
    }

    /** A copy that does not see later changes. */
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

    /** The address at which other nodes reach this node. */
    public NodeAddress address() {
        return address;
    }

    /** The port of join targets that name none; by default the address's own. */
    public SerfSettings bindPort(int port) {
        bindPort = port;
        return this;
    }

    /** {@link Timings#LAN} by default. */
    public SerfSettings timings(Timings timings) {
        this.timings = timings;
        return this;
    }

    /**
     * The Serf protocol, {@code 2..5}.
     *
     * @throws IllegalArgumentException for any other
     */
    public SerfSettings protocol(int protocol) {
        if (protocol < 2 || protocol > 5)
            throw new IllegalArgumentException("protocol version " + protocol + " is not in 2..5");
        this.protocol = protocol;
        return this;
    }

    /**
     * The node's tags, in the order to announce.
     *
     * @throws IllegalArgumentException from {@link SerfMachine} if they take more than 512 bytes encoded
     */
    public SerfSettings tags(Map<String, String> tags) {
        this.tags = new LinkedHashMap<>(tags);
        return this;
    }

    /** Turns encryption on: keys of 16, 24 or 32 bytes, the first one encrypts. */
    public SerfSettings keys(List<Bytes> keys) {
        this.keys = List.copyOf(keys);
        return this;
    }

    /**
     * Says that the application keeps the keyring in a file: each change is published as
     * {@link SerfEvent.KeyringChanged} and reported as done only after {@link SerfCommand.KeyringStored}.
     */
    public SerfSettings keyringStored(boolean keyringStored) {
        this.keyringStored = keyringStored;
        return this;
    }

    /** The logical cluster's name, at most 255 bytes; "" for none. Only newer peers understand labels. */
    public SerfSettings label(String label) {
        this.label = label;
        return this;
    }

    /** Whether we compress what we send. Compressed messages are always read. */
    public SerfSettings compression(boolean compression) {
        this.compression = compression;
        return this;
    }

    /** Whether each message and each exchange is published as a {@link SerfEvent.Notice}, for debugging. */
    public SerfSettings tellDetails(boolean tellDetails) {
        this.tellDetails = tellDetails;
        return this;
    }

    /** Whether network coordinates are kept and sent. */
    public SerfSettings coordinates(boolean coordinates) {
        this.coordinates = coordinates;
        return this;
    }

    /** Whether the other members vote when two nodes use one name. */
    public SerfSettings resolveConflicts(boolean resolve) {
        this.resolveConflicts = resolve;
        return this;
    }

    /**
     * The most bytes of a user event ({@code 1..9216}), and of an encoded query and response ({@code > 0}).
     *
     * @throws IllegalArgumentException if events are out of range
     */
    public SerfSettings sizeLimits(int userEvent, int query, int response) {
        if (userEvent < 1 || userEvent > 9216)
            throw new IllegalArgumentException("user event size limit " + userEvent + " is not in 1..9216");
        this.userEventSizeLimit = userEvent;
        this.querySizeLimit = query;
        this.queryResponseSizeLimit = response;
        return this;
    }

    /** How long leaving, force-leave and tag changes wait until their announcement has been sent. */
    public SerfSettings broadcastTimeoutNanos(long nanos) {
        this.broadcastTimeoutNanos = nanos;
        return this;
    }

    /** Pause between two attempts to reach a failed member. */
    public SerfSettings reconnectNanos(long nanos) {
        this.reconnectNanos = nanos;
        return this;
    }

    /** How long members that failed, and members that left, are remembered. */
    public SerfSettings forgetAfterNanos(long failed, long left) {
        this.reconnectTimeoutNanos = failed;
        this.tombstoneTimeoutNanos = left;
        return this;
    }

    /**
     * Gathers member events, and user events whose senders allow it: published at most {@code nanos} after the first,
     * or {@code quiescentNanos} after the last. The agent uses 3 s and 1 s; zero, the default, publishes each at once.
     */
    public SerfSettings coalesce(long nanos, long quiescentNanos) {
        this.coalesceNanos = nanos;
        this.quiescentNanos = quiescentNanos;
        return this;
    }

    /** The snapshot of this node's earlier run. Its members are tried until one answers. */
    public SerfSettings snapshot(Snapshot snapshot) {
        this.snapshot = snapshot;
        return this;
    }

    /**
     * Addresses, in the form of join targets, that an isolated node tries for ever, besides the members it knew.
     *
     * @param targets may be empty
     */
    public SerfSettings rejoinTargets(List<String> targets) {
        this.rejoinTargets = List.copyOf(targets);
        return this;
    }
}
