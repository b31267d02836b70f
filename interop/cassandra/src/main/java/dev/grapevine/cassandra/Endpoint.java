package dev.grapevine.cassandra;

import dev.grapevine.cassandra.wire.ApplicationState;
import dev.grapevine.cassandra.wire.EndpointState;
import dev.grapevine.core.Address;
import java.math.BigInteger;
import java.util.List;
import java.util.Set;

/**
 * A node as the cluster's gossip describes it. Texts are empty if the node has not published them.
 *
 * @param address its identity in the cluster, with the storage port
 * @param state all that it has published
 * @param evidence for the liveness
 * @param phi how unusual the present silence of the node is: the node counts as down when phi reaches the threshold
 */
public record Endpoint(Address address, EndpointState state, Liveness liveness, Evidence evidence, double phi) {
    private static final Set<String> DEAD = Set.of("removing", "removed", "LEFT", "hibernate");
    private static final Set<String> IN_RING = Set.of("NORMAL", "LEAVING", "MOVING", "shutdown");

    /** The first word of STATUS, such as {@code NORMAL}, {@code BOOT} or {@code shutdown}. */
    public String status() {
        return status(state);
    }

    static String status(EndpointState state) {
        return state.status().split(",", 2)[0];
    }

    /** Whether the node has left for good. Nobody gossips with such a node. */
    static boolean isDead(EndpointState state) {
        return DEAD.contains(status(state));
    }

    static boolean isStopped(EndpointState state) {
        return status(state).equals("shutdown");
    }

    /** Whether the node has left the cluster for good, or is about to. */
    public boolean hasLeft() {
        return isDead(state);
    }

    /** Whether the node owns a part of the ring, also while it is down. */
    public boolean isInRing() {
        // A node on record has no status until somebody has heard of it.
        return (IN_RING.contains(status()) || state.generation() == 0) && !tokens().isEmpty();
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

    /** The version of Cassandra. */
    public String release() {
        return state.value(ApplicationState.RELEASE_VERSION);
    }

    /** The version of the schema. All nodes of the ring should have the same. */
    public String schema() {
        return state.value(ApplicationState.SCHEMA);
    }

    /** Bytes of data on the node; negative if unknown. */
    public double loadBytes() {
        try {
            return Double.parseDouble(state.value(ApplicationState.LOAD));
        } catch (NumberFormatException none) {
            return -1;
        }
    }

    /** Where the node takes clients. */
    public String nativeAddress() {
        String address = state.value(ApplicationState.NATIVE_ADDRESS_AND_PORT);
        return address.isEmpty() ? state.value(ApplicationState.RPC_ADDRESS) : address;
    }

    /** Whether the node takes clients now. */
    public boolean isRpcReady() {
        return state.value(ApplicationState.RPC_READY).equals("true");
    }

    /** The node's places on the ring, in its own order. */
    public List<BigInteger> tokens() {
        return Partitioner.tokens(state.value(ApplicationState.TOKENS));
    }
}
