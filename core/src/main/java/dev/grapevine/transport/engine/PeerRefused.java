package dev.grapevine.transport.engine;

import dev.grapevine.core.Address;
import dev.grapevine.core.Event;
import org.jspecify.annotations.Nullable;

/**
 * This node has refused a peer, or the reverse.
 *
 * @param peer null if it has not introduced itself over TLS
 */
public record PeerRefused(
        Address address, boolean isDialed, @Nullable TlsPeer peer, Refusal reason, boolean byPeer) implements Event {
    /** Returns one sentence that names the peer and the remedy. */
    public String message() {
        String who = isDialed ? address.toString() : address.host();
        if (peer != null)
            who = (peer.name().isEmpty() ? "" : peer.name() + " at ") + who + " "
                    + peer.identity().alternativeNames();
        who = who.replaceAll("\\p{C}", "?"); // the peer must not write log lines
        return (byPeer ? who + " refused this node" : "refused " + who) + ", which " + reason.predicate();
    }
}
