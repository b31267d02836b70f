package dev.grapevine.transport.engine;

import dev.grapevine.core.Address;
import dev.grapevine.core.Event;

/** The process at an address has answered a connection of this node, and the two have no shared key in common. */
public record KeyMismatch(Address address) implements Event {
    /** Returns one sentence that names the peer and the remedy. */
    public String message() {
        return "the node at " + address
                + " has no encryption key in common with this node: restart the one that lacks the cluster's current key with that key";
    }
}
