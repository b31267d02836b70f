package dev.grapevine.cassandra;

import dev.grapevine.core.Address;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What an observer knows of a cluster.
 *
 * @param endpoints all nodes, in the order of their addresses
 * @param views what each node that was asked thinks of the others
 * @param settled whether the observer has asked everybody, up to 64 nodes, and knows who is up
 * @param refused bad bytes, unknown senders and messages that nobody asked for
 */
public record Picture(List<Endpoint> endpoints, List<View> views, boolean settled, long refused) {
    /**
     * What one node thinks of the others.
     *
     * @param trouble why it does not answer; null if it does
     * @param clockMillis how far its clock is ahead of this computer's
     * @param down nodes whose heartbeat has been too old there for so long that it must take them for dead
     * @param missing nodes that it does not know, or not since their last start
     * @param statuses the status of nodes for which it has another one than the newest
     */
    public record View(
            Address node,
            @Nullable Trouble trouble,
            long clockMillis,
            Set<Address> down,
            Set<Address> missing,
            Map<Address, String> statuses) {}
}
