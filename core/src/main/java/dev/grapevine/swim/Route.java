package dev.grapevine.swim;

import dev.grapevine.core.Address;

/**
 * How a message arrived, and thus how to reply.
 *
 * @param address the source of the datagram or the remote end of the stream
 * @param stream the stream's id; 0 for UDP
 */
public record Route(Address address, long stream) {
    /** Returns the UDP route to an address. */
    public static Route datagram(Address address) {
        return new Route(address, 0);
    }

    boolean isStream() {
        return stream != 0;
    }
}
