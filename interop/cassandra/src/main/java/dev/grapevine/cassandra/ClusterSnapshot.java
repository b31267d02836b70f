package dev.grapevine.cassandra;

import dev.grapevine.core.Address;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * An observer's snapshot of a cluster.
 *
 * @param endpoints all nodes, sorted by address
 * @param views each polled node's view of the others
 * @param complete whether every node (up to 64) has been contacted and the liveness of all is known
 * @param rejected the number of malformed, unsolicited or unknown-sender messages
 */
public record ClusterSnapshot(List<Endpoint> endpoints, List<View> views, boolean complete, long rejected) {
    /**
     * One node's view of the others, inferred from its gossip state. Cassandra does not gossip which nodes it has marked
     * down, so two nodes that cannot reach each other but share a third look healthy here.
     *
     * @param failure why it does not respond; null if it does
     * @param clockSkewMillis how far its clock is ahead of the local one
     * @param down nodes whose heartbeat is so stale there that it has probably marked them down
     * @param missing nodes that it does not know, or knows only with an older generation
     * @param statuses its status for each node where that differs from the latest
     */
    public record View(
            Address node,
            @Nullable ConnectFailure failure,
            long clockSkewMillis,
            Set<Address> down,
            Set<Address> missing,
            Map<Address, String> statuses) {}
}
