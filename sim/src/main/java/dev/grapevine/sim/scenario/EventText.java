package dev.grapevine.sim.scenario;

import dev.grapevine.core.Event;
import dev.grapevine.query.QueryReceived;
import dev.grapevine.rpc.RequestReceived;
import dev.grapevine.stack.NodeEvent;
import dev.grapevine.state.StateEvent;
import dev.grapevine.topic.TopicEvent;

/**
 * Formats events for transcripts. A record's {@code toString} would print byte arrays as identity hashes, which differ
 * between runs.
 */
public final class EventText {
    private EventText() {}

    /**
     * Returns a one-line description. The caller formats rumors and membership changes, since it knows the node names.
     */
    public static String of(Event event) {
        return switch (event) {
            case NodeEvent.KnownPeersChanged(var peers) -> "persists " + peers.size() + " peer addresses";
            case StateEvent.Persist(var items) -> "persists " + items.size() + " state entries";
            case TopicEvent.Delivered message ->
                "receives message " + message.firstSequence()
                        + (message.messages().count() > 1 ? ".." + message.lastSequence() : "") + " of "
                        + message.publisher().origin() + " on topic "
                        + message.topic() + " after " + message.hops() + " hops"
                        + size(message.messages().bytes());
            case TopicEvent.Filtered batch ->
                "passes over messages of " + batch.publisher().origin();
            case RequestReceived request ->
                "receives request " + request.handler() + " from " + request.sender() + size(request.payload());
            case QueryReceived query ->
                "receives query " + query.name() + " from " + query.sender() + size(query.payload());
            default -> event.toString();
        };
    }

    private static String size(byte[] payload) {
        return ", " + payload.length + " bytes";
    }
}
