package dev.grapevine.stack;

import dev.grapevine.core.Address;
import dev.grapevine.core.Event;
import dev.grapevine.wire.MalformedPacketException.Reason;
import java.util.List;

/** Events of a node besides {@link dev.grapevine.membership.MembershipEvent}. */
public sealed interface NodeEvent extends Event {
    /**
     * This node drops packets from a sender with another cluster name, another key, other protection or another
     * protocol version. Published at most once a minute for each reason.
     *
     * @param from sender of the last such packet
     * @param packets dropped for this reason since the last event
     */
    record PacketsRejected(Address from, Reason reason, long packets) implements NodeEvent {}

    /**
     * A tool asks about this node's cluster, see {@link Inspection}. {@link NodeCommand.RespondToInspection} answers it.
     *
     * @param member the member that it asks about; empty for all
     */
    record InspectionRequested(long stream, String member) implements NodeEvent {}

    /** Addresses to remember for the next start. Published when they change, at most once a minute. */
    record KnownPeersChanged(List<Address> addresses) implements NodeEvent {
        public KnownPeersChanged {
            addresses = List.copyOf(addresses);
        }
    }
}
