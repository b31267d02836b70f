package dev.grapevine.transport.engine;

import static dev.grapevine.transport.engine.Delivery.DIRECT;
import static dev.grapevine.transport.engine.Delivery.RELIABLE;
import static dev.grapevine.transport.engine.TransportNet.HOP;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.transport.engine.TransportMessage.Segment;
import dev.grapevine.transport.engine.TransportNet.Node;
import dev.grapevine.wire.MalformedPacketException.Reason;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** All connections and channels share one limit on the bytes of incomplete messages. */
@Tag("mutation")
class IncompleteMessagesTest {
    private static final int LIMIT_BYTES = FrameDecoder.MAX_PACKET_BYTES + (3 << 20);
    private static final int FREE_BYTES = 10_000;

    private final TransportNet net = new TransportNet();
    private final Node receiver = net.add();
    private final Node sender = net.add();

    IncompleteMessagesTest() {
        for (int i = 0; i < 2; i++) {
            Node stalled = net.add();
            stalled.maxWriteBytes = FREE_BYTES;
            stalled.send(receiver, (LIMIT_BYTES - FREE_BYTES) / 2, RELIABLE);
        }
        net.run(10 * HOP);
    }

    /** Sends a message, and returns whether it fitted without closing a connection. */
    private boolean hasRoomFor(int bytes) {
        long closed = receiver.transport.badPackets(Reason.TOO_LARGE);
        net.add().send(receiver, bytes, RELIABLE);
        net.run(10 * HOP);
        return receiver.transport.badPackets(Reason.TOO_LARGE) == closed;
    }

    private void sendSegment(int sequence) {
        Segment segment = new Segment(1, sequence, new byte[FREE_BYTES / 10]);
        sender.act(t -> t.send(receiver.address(), Transport.MESSAGE_TYPE, segment, DIRECT));
        net.run(HOP);
    }

    @Test
    void bytesThatWouldExceedTheLimitAreRejected() {
        assertThat(hasRoomFor(FREE_BYTES / 2)).isTrue();
        assertThat(hasRoomFor(LIMIT_BYTES / 2)).isFalse();
        assertThat(receiver.received).containsExactly(FREE_BYTES / 2);
    }

    @Test
    void stalledConnectionsMakeRoomForSmallerMessages() {
        assertThat(hasRoomFor(FREE_BYTES)).isFalse();
        assertThat(receiver.received).containsExactly(FREE_BYTES);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void segmentsCountUntilTheirChannelTurnsOutToBeMalformed(boolean isMalformed) {
        for (int sequence = 1; sequence <= 6; sequence++) sendSegment(sequence);
        if (isMalformed) sendSegment(0); // a frame of length 0
        assertThat(hasRoomFor(FREE_BYTES / 2)).isEqualTo(isMalformed);
    }
}
