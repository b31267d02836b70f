package dev.grapevine.sim.scenario;

import dev.grapevine.core.Event;
import dev.grapevine.query.QueryReceived;
import dev.grapevine.rpc.RequestReceived;
import dev.grapevine.stack.NodeEvent;
import dev.grapevine.state.StateEvent;
import dev.grapevine.topic.TopicEvent;

/** Names events for people. A record would print its bytes as an identity hash, which differs from run to run. */
public final class EventText {
    private EventText() {}

    /** One line. Rumors and changes of members are left to the caller, who knows the names of nodes. */
    public static String of(Event event) {
        return switch (event) {
            case NodeEvent.KnownPeersChanged(var addresses) -> "remembers " + addresses.size() + " addresses";
            case StateEvent.Persist(var items) -> "stores " + items.size() + " entries of state";
            case TopicEvent.Delivered message ->
                "gets message " + message.sequence() + " of "
                        + message.publisher().origin() + " on topic "
                        + message.publisher().topic() + " after " + message.hops() + " hops" + size(message.bytes());
            case RequestReceived call -> "gets call " + call.handler() + " of " + call.sender() + size(call.payload());
            case QueryReceived query -> "gets query " + query.name() + " of " + query.sender() + size(query.payload());
            default -> event.toString();
        };
    }

    private static String size(byte[] payload) {
        return ", " + payload.length + " bytes";
    }
}
