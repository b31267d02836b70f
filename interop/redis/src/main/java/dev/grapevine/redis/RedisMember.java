package dev.grapevine.redis;

import dev.grapevine.redis.bus.Flags;
import java.util.Map;

/**
 * A node of the cluster as one node sees it.
 *
 * @param name its address for clients, {@code 10.0.0.5:6379}; its id if the address is unknown
 * @param flags see {@link Flags}
 * @param master the name of a replica's master; empty for a master
 * @param slots those that it owns, {@code 0-5460 7000}
 * @param offset how much of the data it has
 * @param isLinked whether we are connected to it
 * @param doubts what other nodes say of it, by their names: {@code suspect} or {@code failed}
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
        boolean isLinked,
        Map<String, String> doubts) {
    /** {@code alive}, {@code suspect}, {@code failed} or {@code unknown}. */
    public String status() {
        return status(flags);
    }

    static String status(int flags) {
        if ((flags & Flags.FAIL) != 0) return "failed";
        if ((flags & Flags.PFAIL) != 0) return "suspect";
        return (flags & (Flags.HANDSHAKE | Flags.NOADDR)) != 0 ? "unknown" : "alive";
    }
}
