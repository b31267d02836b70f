package dev.grapevine.management;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Status;
import java.util.List;

/**
 * A page of the other members that have not left.
 *
 * @param nextOffset where the next page starts; 0 after the last
 */
public record PeersReport(List<Peer> peers, int nextOffset) {
    /**
     * Another member.
     *
     * @param isDegraded whether the path in use is known to be degraded
     * @param relay the member that relays the traffic; empty for none
     */
    public record Peer(String name, Address address, Status status, boolean isDegraded, String relay) {}
}
