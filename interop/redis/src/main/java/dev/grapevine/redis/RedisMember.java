package dev.grapevine.redis;

import dev.grapevine.redis.bus.Flags;
import java.util.Map;

/**
 * One node's view of a cluster node.
 *
 * @param name its client address, such as {@code 10.0.0.5:6379}, or its id if the address is unknown
 * @param flags as on the cluster bus: 1 master, 2 replica, 4 PFAIL, 8 FAIL, 16 myself, 32 handshake, 64 no address
 * @param master the name of a replica's master; empty for a master
 * @param slots the slots it owns, such as {@code 0-5460 7000}
 * @param offset its replication offset
 * @param isConnected whether the outbound link to it is up
 * @param failureReports {@code suspect} or {@code failed}, by the name of the reporting node
 */
public record RedisMember(
        String id,
        String name,
        int busPort,
        String hostname,
        int flags,
        String master,
        long configEpoch,
        String slots,
        long offset,
        boolean isConnected,
        Map<String, String> failureReports) {
    /** Returns {@code alive}, {@code suspect}, {@code failed} or {@code unknown}. Alive requires a connection. */
    public String status() {
        String status = Flags.status(flags);
        return status.equals("alive") && !isConnected ? "unknown" : status;
    }
}
