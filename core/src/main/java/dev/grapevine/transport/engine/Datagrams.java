package dev.grapevine.transport.engine;

import dev.grapevine.core.Address;
import java.nio.ByteBuffer;

/** Protects UDP packets in one way. Replies go back the way that the packet being handled has come. */
sealed interface Datagrams permits UdpSessions, PairwiseSessions {
    int AMPLIFICATION = 3; // RFC 9000, section 8.1
    int MAX_PENDING_BYTES = 4 << 20;

    /**
     * Passes the body of a datagram to the inbox. Returns false if there was none.
     *
     * @param source where it came from, which may be the alternate address of the member at {@code from}
     */
    boolean receive(Address from, Address source, ByteBuffer packet, Inbox inbox);

    /** Returns whether the current input is a datagram from this address. */
    boolean isSender(Address address);

    /** Returns how many bytes the amplification limit allows to this address now. */
    int allowance(Address to);

    int overheadBytes();

    /**
     * Sends a packet, immediately or after a handshake.
     *
     * @param isJoin whether it is for any process at the address, which must validate this node's first
     */
    void send(Address to, ByteBuffer body, boolean isJoin);
}
