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

    private boolean hasRoomFor(int bytes) {
        receiver.received.clear();
        net.add().send(receiver, bytes, RELIABLE);
        net.run(10 * HOP);
        return receiver.received.contains(bytes);
    }

    private void sendSegment(int sequence) {
        Segment segment = new Segment(1, sequence, new byte[FREE_BYTES / 10]);
        sender.act(t -> t.send(receiver.address(), Transport.MESSAGE_TYPE, segment, DIRECT));
        net.run(HOP);
    }

    @Test
    void bytesThatWouldExceedTheLimitAreRejected() {
        assertThat(hasRoomFor(FREE_BYTES / 2)).isTrue();
        assertThat(hasRoomFor(FREE_BYTES)).isFalse();
        assertThat(receiver.transport.badPackets(Reason.TOO_LARGE)).isOne();
    }

    @Test
    void segmentsCountUntilTheirChannelTurnsOutToBeMalformed() {
        for (int sequence = 1; sequence <= 6; sequence++) sendSegment(sequence);
        assertThat(hasRoomFor(FREE_BYTES / 2)).isFalse();
        sendSegment(0); // a frame of length 0
        assertThat(hasRoomFor(FREE_BYTES / 2)).isTrue();
    }
}
