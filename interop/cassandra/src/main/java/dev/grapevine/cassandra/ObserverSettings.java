package dev.grapevine.cassandra;

import dev.grapevine.core.Address;
import java.util.List;

/**
 * The settings of a {@link ObserverMachine}.
 *
 * @param cluster the name of the cluster, {@code cluster_name} in its configuration
 * @param partitioner the full name of its class
 * @param address where nodes reach this observer; no node may ever have this address
 * @param contacts nodes to begin with
 * @param phiThreshold how sure the observer must be that a node is down: 8, or 10 to 12 on a shaky network
 * @param visible whether the observer takes part in gossip. Then nodes list it, and {@code ALTER KEYSPACE} fails
 */
public record ObserverSettings(
        String cluster,
        String partitioner,
        Address address,
        List<Address> contacts,
        double phiThreshold,
        boolean visible) {
    public ObserverSettings {
        contacts = List.copyOf(contacts);
        if (contacts.isEmpty()) throw new IllegalArgumentException("an observer needs a node to begin with");
        if (address.isWildcard() || address.port() == 0)
            throw new IllegalArgumentException(address + " is no address that nodes can connect to");
        for (Address each : contacts)
            if (each.port() == address.port())
                throw new IllegalArgumentException("port " + address.port()
                        + " is the nodes' own: a node might be started at the observer's address some day");
    }

    /** A silent observer of a cluster with the default partitioner. */
    public static ObserverSettings of(String cluster, Address address, List<Address> contacts) {
        return new ObserverSettings(
                cluster, Partitioner.MURMUR3.className(), address, contacts, PhiAccrual.THRESHOLD, false);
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
