package dev.grapevine.transport.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import dev.grapevine.transport.engine.TransportMessage.Forward;
import dev.grapevine.transport.engine.TransportMessage.Segment;
import dev.grapevine.transport.engine.TransportMessage.SegmentAck;
import dev.grapevine.wire.Encodable;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The reliable channel that carries messages where TCP is blocked. */
@Tag("mutation")
class ChannelTest {
    private static final long TIMEOUT = 500_000_000;
    private static final int SEGMENT_BYTES = 16;

    private final List<Segment> sent = new ArrayList<>();
    private final ChannelSender sender = new ChannelSender(1, SEGMENT_BYTES, TIMEOUT, 0, sent::add);
    private final ChannelReceiver receiver = new ChannelReceiver(1);

    private static Encodable message(int bytes) {
        return new Forward(Address.loopback(1), new byte[bytes]);
    }

    @Test
    void onlyTheLostSegmentIsRepeatedAndWithoutATimeout() {
        sender.add(message(6 * SEGMENT_BYTES), 0);
        List<Segment> first = List.copyOf(sent);
        sent.clear();
        for (Segment segment : first.subList(1, 3)) sender.onAck(receiver.add(segment, 1), 1);
        assertThat(sent).as("it may only be reordered").isEmpty();
        for (Segment segment : first.subList(3, first.size())) sender.onAck(receiver.add(segment, 1), 1);
        assertThat(sent).containsExactly(first.getFirst());
        sender.onAck(receiver.add(first.getFirst(), 2), 2);
        assertThat(sender.isIdle()).isTrue();
    }

    @Test
    void aDuplicateSegmentIsBufferedOnce() {
        Segment early = new Segment(1, 2, new byte[SEGMENT_BYTES]);
        int before = receiver.bufferedBytes();
        receiver.add(early, 0);
        assertThat(receiver.add(early, 0)).isEqualTo(new SegmentAck(1, 0, 0b100));
        assertThat(receiver.bufferedBytes() - before).isEqualTo(SEGMENT_BYTES);
    }

    @Test
    void anAckCountsAsProgressSoASlowChannelIsNotGivenUp() {
        sender.add(message(3 * SEGMENT_BYTES), 0);
        assertThat(sender.retransmitNanos())
                .as("longer than the assumed round trip")
                .isGreaterThan(TIMEOUT / 4);
        sender.onAck(receiver.add(sent.getFirst(), 7), 7);
        assertThat(sender.progressNanos()).isEqualTo(7);
    }

    @Test
    void framesThatShareSegmentsArriveIntactAndInOrder() {
        List<Integer> sizes = List.of(20 * SEGMENT_BYTES, 3, 50, 1, 27);
        for (int size : sizes) sender.add(message(size), 0);
        List<Integer> received = new ArrayList<>();
        for (int i = 0; i < sent.size(); i++) {
            SegmentAck ack = receiver.add(sent.get(i), 1);
            for (ByteBuffer frame; (frame = receiver.nextFrame()) != null; )
                received.add(((Forward) TransportMessage.decode(frame)).body().length);
            sender.onAck(ack, 1);
        }
        assertThat(received).isEqualTo(sizes);
    }

    @Test
    void theWindowOpensOnAPathWhoseRoundTripExceedsTheFirstTimeout() {
        long rtt = TIMEOUT * 8 / 5;
        TreeMap<Long, List<SegmentAck>> acks = new TreeMap<>();
        sender.add(message(10_000 * SEGMENT_BYTES), 0);
        long delivered = 0;
        for (long now = 0; now < 40 * rtt; now += rtt / 100) {
            for (SegmentAck ack : acks.getOrDefault(now, List.of())) {
                sender.onAck(ack, now);
                delivered = ack.next();
            }
            if (now >= sender.retransmitNanos()) sender.onTimeout(now);
            acks.put(
                    now + rtt,
                    sent.stream().map(segment -> receiver.add(segment, 0)).toList());
            sent.clear();
        }
        assertThat(delivered).as("one more segment in each round trip").isGreaterThan(40 * 39 / 2);
    }
}
