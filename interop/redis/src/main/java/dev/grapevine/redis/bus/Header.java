package dev.grapevine.redis.bus;

import java.util.BitSet;

/**
 * What a node says of itself in each message: 2256 bytes in network order.
 *
 * @param port the port for clients; with TLS the one for TLS
 * @param currentEpoch the cluster's logical clock as the sender knows it
 * @param configEpoch the version of the sender's claims; a replica's is its master's
 * @param offset how much of the data the sender has produced or, as a replica, processed
 * @param sender its id; empty if it is none
 * @param slots those that the sender, or its master, claims. Must not be changed
 * @param master the id of a replica's master; empty for a master
 * @param ip the announced address; empty for "the address that you see"
 * @param plainPort with TLS the port for clients without; else 0 or the port for TLS
 * @param busPort the port of the bus
 * @param flags see {@link Flags}
 * @param isDown whether the sender believes that the cluster is down
 * @param marks see the constants
 */
public record Header(
        int port,
        long currentEpoch,
        long configEpoch,
        long offset,
        String sender,
        BitSet slots,
        String master,
        String ip,
        int plainPort,
        int busPort,
        int flags,
        boolean isDown,
        int marks) {
    /** The mark of a master that has paused its clients, so that a replica can take over without loss. */
    public static final int PAUSED = 1;
    /** The mark of a request that asks for votes although the master is not known to have failed. */
    public static final int FORCED = 2;
    /** The mark of a sender that understands extensions. */
    public static final int EXTENSIBLE = 4;

    public boolean has(int mark) {
        return (marks & mark) != 0;
    }
}
