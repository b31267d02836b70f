package dev.grapevine.transport.engine;

import static dev.grapevine.wire.EncryptionKeys.KEY_BYTES;

import dev.grapevine.core.Address;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;
import java.nio.ByteBuffer;
import java.util.List;

/** The transport's own messages. Layouts: {@code docs/reference/wire-format.md}. */
sealed interface TransportMessage extends Encodable {
    /** The wire type of all of them. */
    int TYPE = 22;

    /** The advertised address of the sender of this packet or connection. */
    record Sender(Address address) implements TransportMessage {
        static final int MAX_BYTES = 22;
    }

    /**
     * Asks for a {@link PathAck} on the same route.
     *
     * @param token identifies the path at the sender, and cannot be guessed
     * @param packetBytes the packet size that an ack confirms
     * @param paddingBytes written, but not read
     */
    record PathProbe(int token, int packetBytes, int paddingBytes) implements TransportMessage {
        static final int MAX_UNPADDED_BYTES = 9;

        public PathProbe {
            if (paddingBytes < 0 || paddingBytes > TransportSettings.MAX_PACKET_BYTES)
                throw new IllegalArgumentException("paddingBytes must fit a packet: " + paddingBytes);
        }
    }

    /** Echoes a {@link PathProbe}. */
    record PathAck(int token, int packetBytes) implements TransportMessage {
        /** The packet size in the acks of a node that has no UDP socket, so that its peers stop trying. */
        static final int NO_UDP = 0;
    }

    /** How many bytes of this TCP connection the sender has read. */
    record StreamAck(long bytes) implements TransportMessage {}

    /** Asks the receiver to relay a packet body to a member. */
    record Forward(Address to, byte[] body) implements TransportMessage {
        static final int MAX_HEADER_BYTES = 25;
    }

    /** A packet body that the sender relays for {@code origin}, and the protection with which it received it. */
    record Forwarded(Address origin, byte[] body, Protection protection) implements TransportMessage {}

    /** A part of the byte stream of a reliable channel; sequence numbers count segments from 0. */
    record Segment(int channel, long sequence, byte[] bytes) implements TransportMessage {
        static final int MAX_HEADER_BYTES = 17;
        static final long MAX_SEQUENCE = (1L << 49) - 1;
    }

    /** Acks all segments before {@code next}, and segment {@code next + i} for each bit i of {@code selective}. */
    record SegmentAck(int channel, long next, long selective) implements TransportMessage {}

    /** Asks for {@link UdpKeys}. Both are valid only on a TLS connection. */
    record KeyRequest() implements TransportMessage {}

    /** The AES-256 keys of a new UDP session, one per direction, and its id of 48 bits. */
    record UdpKeys(long session, byte[] requesterKey, byte[] responderKey) implements TransportMessage {}

    /**
     * Begins a relayed body, and proves with a pairwise key who has sent the rest of it.
     *
     * @param counter shared with the datagrams of the session
     */
    record Authenticator(long session, int counter, byte[] tag) implements TransportMessage {
        static final int TAG_BYTES = 16;
        static final int BYTES = 13 + TAG_BYTES; // with its type and length
    }

    /** One prototype per message, in wire type order. */
    final class Examples {
        private static final List<TransportMessage> ALL = List.of(
                new Sender(Address.loopback(1)),
                new PathProbe(0, 0, 0),
                new PathAck(0, 0),
                new StreamAck(0),
                new Forward(Address.loopback(1), new byte[0]),
                new Forwarded(Address.loopback(1), new byte[0], Protection.NONE),
                new Segment(0, 0, new byte[0]),
                new SegmentAck(0, 0, 0),
                new KeyRequest(),
                new UdpKeys(0, new byte[KEY_BYTES], new byte[KEY_BYTES]),
                new Authenticator(0, 0, new byte[Authenticator.TAG_BYTES]));

        private Examples() {}
    }

    @Override
    default TransportMessage visitFields(Fields f) {
        int max = TransportSettings.MAX_PACKET_BYTES;
        return switch (f.typeTag(this, Examples.ALL)) {
            case Sender(Address address) -> new Sender(f.reachable(address));
            case PathProbe(int token, int packetBytes, int paddingBytes) ->
                new PathProbe(
                        f.i32(token),
                        f.varint(packetBytes, 0, max),
                        f.raw(new byte[paddingBytes], paddingBytes).length);
            case PathAck(int token, int packetBytes) -> new PathAck(f.i32(token), f.varint(packetBytes, 0, max));
            case StreamAck(long bytes) -> new StreamAck(f.varint(bytes));
            case Forward(Address to, byte[] body) -> new Forward(f.reachable(to), f.bytes(body, max));
            case Forwarded(Address origin, byte[] body, Protection protection) ->
                new Forwarded(
                        f.reachable(origin),
                        f.bytes(body, max),
                        f.hasMore(protection != Protection.NONE)
                                ? f.enumValue(protection, Protection.ALL)
                                : Protection.NONE);
            case Segment(int channel, long sequence, byte[] bytes) ->
                new Segment(f.i32(channel), f.varint(sequence, 0, Segment.MAX_SEQUENCE), f.bytes(bytes, max));
            case SegmentAck(int channel, long next, long selective) ->
                new SegmentAck(f.i32(channel), f.varint(next, 0, Segment.MAX_SEQUENCE), f.i64(selective));
            case KeyRequest request -> request;
            case UdpKeys(long session, byte[] requesterKey, byte[] responderKey) ->
                new UdpKeys(f.u48(session), f.raw(requesterKey, KEY_BYTES), f.raw(responderKey, KEY_BYTES));
            case Authenticator(long session, int counter, byte[] tag) ->
                new Authenticator(f.u48(session), f.i32(counter), f.raw(tag, Authenticator.TAG_BYTES));
        };
    }

    default TypedMessage typed() {
        return TypedMessage.measured(TYPE, this);
    }

    static TransportMessage decode(ByteBuffer from) {
        return Examples.ALL.getFirst().visitFields(Fields.reader(from));
    }
}
