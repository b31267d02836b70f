package dev.grapevine.cassandra;

import dev.grapevine.cassandra.wire.ApplicationState;
import dev.grapevine.cassandra.wire.EndpointState;
import dev.grapevine.cassandra.wire.VersionedValue;
import dev.grapevine.core.Address;
import java.math.BigInteger;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A node as described by the cluster's gossip. String accessors return "" for states that it has not published.
 *
 * @param address its identity in the cluster, with the storage port
 * @param state all of its published state
 * @param evidence the evidence for {@code liveness}
 * @param phi its suspicion level; the node is down once phi exceeds the threshold
 */
public record Endpoint(Address address, EndpointState state, Liveness liveness, Evidence evidence, double phi) {
    private static final Set<String> DEAD_STATES = Set.of("removing", "removed", "LEFT", "hibernate");
    private static final Set<String> RING_STATES = Set.of("NORMAL", "LEAVING", "MOVING", "shutdown");

    /** Returns the first field of STATUS, such as {@code NORMAL}, {@code BOOT} or {@code shutdown}. */
    public String status() {
        return status(state);
    }

    static String status(EndpointState state) {
        return state.status().split(",", 2)[0];
    }

    /** Returns whether the status is one of Cassandra's dead states, which are excluded from gossip. */
    static boolean isDead(EndpointState state) {
        return DEAD_STATES.contains(status(state));
    }

    static boolean isShutdown(EndpointState state) {
        return status(state).equals("shutdown");
    }

    /**
     * Returns the state with the status {@code shutdown} if its heartbeat says so. A node that is told of a shutdown sets
     * the heartbeat to the highest version ({@code Gossiper.markAsShutdown}). With messaging version 12 it numbers the
     * new status from its own counter, which may be so low that the status never spreads.
     */
    static EndpointState withImpliedShutdown(EndpointState state) {
        if (state.heartbeat() != Integer.MAX_VALUE || isDead(state)) return state;
        SortedMap<Integer, VersionedValue> values = new TreeMap<>(state.values());
        values.put(
                ApplicationState.STATUS_WITH_PORT.ordinal(),
                new VersionedValue("shutdown,true", state.statusVersion()));
        values.computeIfPresent(
                ApplicationState.RPC_READY.ordinal(), (key, ready) -> new VersionedValue("false", ready.version()));
        return new EndpointState(state.generation(), state.heartbeat(), values);
    }

    static boolean hasLeft(EndpointState state) {
        return isDead(state) && !status(state).equals("hibernate"); // a hibernating node is yet to join
    }

    /** Returns whether the node has left the cluster permanently or is being removed. */
    public boolean hasLeft() {
        return hasLeft(state);
    }

    /** Returns whether the node announced that it stops, as on SIGTERM, {@code nodetool drain} or {@code disablegossip}. */
    public boolean isShutDown() {
        return isShutdown(state);
    }

    /** Returns whether the node owns token ranges, even if it is down. */
    public boolean isInRing() {
        // A saved endpoint (generation 0) has no status until it is heard from.
        return (RING_STATES.contains(status()) || state.generation() == 0) && !tokens().isEmpty();
    }

    public String hostId() {
        return state.value(ApplicationState.HOST_ID);
    }

    public String dataCenter() {
        return state.value(ApplicationState.DC);
    }

    public String rack() {
        return state.value(ApplicationState.RACK);
    }

    /** Returns the Cassandra release version. */
    public String release() {
        return state.value(ApplicationState.RELEASE_VERSION);
    }

    /** Returns the schema version, which should be the same on all nodes. */
    public String schema() {
        return state.value(ApplicationState.SCHEMA);
    }

    /** Returns the size of the node's data; negative if unknown. */
    public double loadBytes() {
        try {
            return Double.parseDouble(state.value(ApplicationState.LOAD));
        } catch (NumberFormatException e) {
            return -1;
        }
    }

    /** Returns the address for CQL clients. */
    public String nativeAddress() {
        String address = state.value(ApplicationState.NATIVE_ADDRESS_AND_PORT);
        return address.isEmpty() ? state.value(ApplicationState.RPC_ADDRESS) : address;
    }

    /** Returns whether the node currently accepts clients. */
    public boolean isRpcReady() {
        return state.value(ApplicationState.RPC_READY).equals("true");
    }

    /** Returns the node's tokens in the order it published them. */
    public List<BigInteger> tokens() {
        return Partitioner.tokens(state.value(ApplicationState.TOKENS));
    }
}
