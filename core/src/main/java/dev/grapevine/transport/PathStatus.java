package dev.grapevine.transport;

import dev.grapevine.core.Address;
import org.jspecify.annotations.Nullable;

/**
 * How this node reaches one peer.
 *
 * @param member the peer's name; empty if no member has that address
 * @param udp whether a UDP packet and its reply pass
 * @param tcp whether this node can open a connection that the peer answers
 * @param maxPacketBytes the largest UDP payload that is sent to the peer
 * @param isMtuReduced whether larger packets, within the node's {@code maxPacketBytes}, were tried and dropped
 * @param relay the member that forwards the traffic because neither protocol works; null for none
 */
public record PathStatus(
        String member,
        Address address,
        Reachability udp,
        Reachability tcp,
        int maxPacketBytes,
        boolean isMtuReduced,
        @Nullable String relay) {
    /** Returns whether something on the path is known not to work. */
    public boolean isDegraded() {
        return udp == Reachability.BLOCKED || tcp == Reachability.BLOCKED || isMtuReduced || relay != null;
    }
}
