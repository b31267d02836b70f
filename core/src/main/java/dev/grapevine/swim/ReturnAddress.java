package dev.grapevine.swim;

import dev.grapevine.core.Address;

/**
 * How a message arrived, and thus how to reply.
 *
 * @param address the source of the datagram or the remote end of the stream
 * @param stream the id of a stream that was opened for one request; otherwise 0
 * @param isTcp whether it came over TCP, which the transport also uses for datagrams where UDP fails
 * @param sender the sender's advertised address if the transport knows it; otherwise {@code address}. Behind a NAT the two
 *     differ
 */
public record ReturnAddress(Address address, long stream, boolean isTcp, Address sender) {
    /** Creates the return address of a message whose sender is known only by its source. */
    public ReturnAddress(Address address, long stream, boolean isTcp) {
        this(address, stream, isTcp, address);
    }

    /** Creates the return address of a datagram over UDP if {@code stream} is 0, otherwise of that stream. */
    public ReturnAddress(Address address, long stream) {
        this(address, stream, stream != 0);
    }

    /** Returns the return address of a datagram from there. */
    public static ReturnAddress datagram(Address address) {
        return new ReturnAddress(address, 0);
    }

    boolean isStream() {
        return stream != 0;
    }
}
