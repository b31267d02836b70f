package dev.grapevine.redis.bus;

import java.util.BitSet;

/**
 * The 2256-byte header in which the sender describes itself.
 *
 * @param port the client port; with TLS, the TLS port
 * @param currentEpoch the sender's view of the cluster's logical clock
 * @param configEpoch the version of the sender's slot claims; a replica sends its master's
 * @param offset the sender's replication offset
 * @param sender the sender's id; empty if invalid
 * @param slots the slots claimed by the sender or its master; must not be modified
 * @param master the id of a replica's master; empty for a master
 * @param ip the announced address; empty to use the connection's source address
 * @param plainPort with TLS, the plaintext client port; otherwise 0 or the TLS port
 * @param busPort the cluster bus port
 * @param flags see {@link Flags}
 * @param isDown whether the sender's cluster state is FAIL
 * @param messageFlags the mflags field of Redis; see the constants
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
        int messageFlags) {
    /** Message flag of a master that has paused its clients for a manual failover. */
    public static final int PAUSED = 1;
    /** Message flag FORCEACK: vote even if the master is not marked as failed. */
    public static final int FORCE_ACK = 2;
    /** Message flag of a sender that supports extensions. */
    public static final int EXT_DATA = 4;

    public boolean has(int messageFlag) {
        return (messageFlags & messageFlag) != 0;
    }
}
