package dev.grapevine.cassandra;

import dev.grapevine.core.Address;
import java.math.BigInteger;
import java.util.List;
import java.util.Set;

/**
 * A node as described by the cluster's gossip. String accessors return "" for states that it has not published.
 *
 * @param address its identity in the cluster, with the storage port
 * @param state all of its published state
 * @param evidence the evidence for {@code liveness}
 * @param phi its suspicion level; the node is down once phi exceeds the threshold
 */
public record Endpoint(Address address, EndpointState state, Liveness liveness, Evidence evidence, double phi) {
    private static final Set<String> RING_STATES = Set.of("NORMAL", "LEAVING", "MOVING", "shutdown");

    /** Returns the first field of STATUS, such as {@code NORMAL}, {@code BOOT} or {@code shutdown}. */
    public String status() {
        return state.statusName();
    }

    /** Returns whether the node has left the cluster permanently or is being removed. */
    public boolean hasLeft() {
        return state.hasLeft();
    }

    /** Returns whether the node announced that it stops, as on SIGTERM, {@code nodetool drain} or {@code disablegossip}. */
    public boolean isShutDown() {
        return state.isShutDown();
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
        return state.tokens();
    }
}
