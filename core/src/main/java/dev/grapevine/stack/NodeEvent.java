package dev.grapevine.stack;

import dev.grapevine.core.Address;
import dev.grapevine.core.Event;
import dev.grapevine.core.PeerIdentity;
import dev.grapevine.management.ManagementMessage;
import dev.grapevine.swim.KnownPeer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Events of a node besides {@link dev.grapevine.membership.MembershipEvent}. */
public sealed interface NodeEvent extends Event {
    /** This node has live peers, and its state has begun to lag or has caught up; see {@link StalenessTracker}. */
    record LagChanged(boolean isLagging, long stalenessNanos) implements NodeEvent {}

    /**
     * A tool has sent a request that the machine cannot answer. {@link NodeCommand.RespondToTool} responds to it.
     *
     * @param identity of the client; null without TLS
     */
    record ManagementRequested(
            long stream,
            ManagementMessage request,
            Address from,
            @Nullable PeerIdentity identity) implements NodeEvent {}

    /** The peers to persist for the next start, as {@code StoredPeers} picks them. */
    record KnownPeersChanged(List<KnownPeer> peers) implements NodeEvent {
        public KnownPeersChanged {
            peers = List.copyOf(peers);
        }
    }
}
