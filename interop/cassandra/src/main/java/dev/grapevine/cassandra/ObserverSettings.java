package dev.grapevine.cassandra;

import dev.grapevine.core.Address;
import java.util.List;

/**
 * The settings of an observer.
 *
 * @param cluster the cluster's {@code cluster_name}
 * @param partitioner the fully qualified class name of its partitioner
 * @param address the advertised address; it must never be used by a Cassandra node
 * @param contacts the nodes to contact first
 * @param phiThreshold the phi at which a node is marked down: 8, or 10 to 12 on an unreliable network
 * @param visible whether the observer joins gossip. Nodes then list it, and {@code ALTER KEYSPACE} fails
 */
public record ObserverSettings(
        String cluster,
        String partitioner,
        Address address,
        List<Address> contacts,
        double phiThreshold,
        boolean visible) {
    /** The default of Cassandra's {@code phi_convict_threshold}. */
    public static final double DEFAULT_PHI_THRESHOLD = 8;

    public ObserverSettings {
        contacts = List.copyOf(contacts);
        if (contacts.isEmpty()) throw new IllegalArgumentException("contacts must not be empty");
        if (address.isWildcard() || address.port() == 0)
            throw new IllegalArgumentException("address must have a specific host and port: " + address);
        for (Address contact : contacts)
            if (contact.port() == address.port())
                throw new IllegalArgumentException("address must not use the storage port " + address.port()
                        + ": a node might later be started at the same address");
    }

    /** Returns the settings of a passive observer for a cluster with the default partitioner. */
    public static ObserverSettings of(String cluster, Address address, List<Address> contacts) {
        return new ObserverSettings(
                cluster, Partitioner.MURMUR3.className(), address, contacts, DEFAULT_PHI_THRESHOLD, false);
    }

    public ObserverSettings partitioner(String className) {
        return new ObserverSettings(cluster, className, address, contacts, phiThreshold, visible);
    }

    public ObserverSettings phiThreshold(double threshold) {
        return new ObserverSettings(cluster, partitioner, address, contacts, threshold, visible);
    }

    public ObserverSettings visible(boolean visible) {
        return new ObserverSettings(cluster, partitioner, address, contacts, phiThreshold, visible);
    }
}
