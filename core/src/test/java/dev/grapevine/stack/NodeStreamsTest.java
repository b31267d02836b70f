package dev.grapevine.stack;

import static dev.grapevine.swim.Members.address;
import static dev.grapevine.swim.Members.member;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import dev.grapevine.core.CloseReason;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.membership.Member;
import dev.grapevine.swim.Membership;
import dev.grapevine.swim.Message;
import dev.grapevine.swim.UpdateQueue;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Envelope;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.MalformedPacketException;
import dev.grapevine.wire.Wire;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Protocol messages on streams: one stream per peer, opened on demand, limited, and closed when idle. */
class NodeStreamsTest {
    private static final int TYPE = 40;
    private static final long SECOND = 1_000_000_000L;
    private static final Member SELF = member(1);
    private static final Address PEER = address(2);

    private record Blob(int size) implements Encodable {
        @Override
        public Blob visitFields(Fields f) {
            f.raw(new byte[size], size);
            return this;
        }
    }

    private final List<String> reports = new ArrayList<>();
    private final Effects effects = new Effects();
    private final Envelope envelope = new Envelope("c", null, 1);
    private final PeerSessions sessions = new PeerSessions(envelope, Long.MAX_VALUE);
    private final PacketWriter writer = new PacketWriter(envelope, sessions, new UpdateQueue(), () -> 1);
    private final NodeStreams streams = new NodeStreams(
            new NodeStreams.Receiver() {
                @Override
                public boolean onPacket(ByteBuffer body, NodeStreams.Stream from) {
                    reports.add("messages of " + body.remaining() + " from " + from.peer);
                    return body.remaining() > 1;
                }

                @Override
                public void onProbeStream(Membership.Input input) {
                    if (input instanceof Membership.Input.StreamFailed(Address peer, int sequence, CloseReason reason))
                        reports.add("probe " + sequence + " of " + peer + " failed: " + reason);
                }

                @Override
                public void onStreamFailed(Address peer) {
                    reports.add("broken " + peer);
                }

                @Override
                public void onBadPacket(MalformedPacketException.Reason reason, Address from) {
                    reports.add("bad " + reason);
                }
            },
            writer,
            envelope,
            64 << 20);

    private List<Effect> effectsAt(long nowNanos, Runnable input) {
        effects.clear();
        sessions.begin(nowNanos, effects, SELF, 1);
        writer.begin(effects);
        streams.begin(nowNanos, effects, SELF);
        input.run();
        streams.closeFinished();
        return effects.list();
    }

    private void send(int sizeBytes, boolean accepted) {
        assertThat(streams.send(PEER, TYPE, new Blob(sizeBytes), SECOND)).isEqualTo(accepted);
    }

    @Test
    void theFirstMessageOpensAStreamAndLaterOnesShareIt() {
        assertThat(effectsAt(0, () -> send(10, true))).containsExactly(new Effect.OpenStream(1, PEER, SECOND));
        assertThat(effectsAt(1, () -> send(20, true))).isEmpty();
        List<Effect> sent = effectsAt(2, () -> streams.onConnected(1));
        assertThat(sent)
                .hasSize(3)
                .allMatch(effect -> effect instanceof Effect.WriteStream write && write.stream() == 1);
        assertThat(types(sent.get(0))).as("the first packet is empty").isEmpty();
        assertThat(types(sent.get(1))).containsExactly(11, TYPE); // the sender's member record, then the message
        assertThat(types(sent.get(2))).containsExactly(TYPE);
        assertThat(effectsAt(3, () -> send(30, true))).hasSize(1);
    }

    private static List<Integer> types(Effect written) {
        ByteBuffer frame = ((Effect.WriteStream) written).bytes().duplicate();
        frame.position(FrameDecoder.HEADER_BYTES);
        ByteBuffer body = new Envelope("c", null, 2).body(frame);
        List<Integer> types = new ArrayList<>();
        while (body.hasRemaining()) {
            types.add(Wire.u8(body));
            int length = (int) Wire.varint(body, body.remaining());
            body.position(body.position() + length);
        }
        return types;
    }

    @Test
    void sendingPausesWhileAPeerReadsNothing() {
        effectsAt(0, () -> send(1, true));
        effectsAt(0, () -> streams.onConnected(1));
        effectsAt(0, () -> send(5 << 20, true)); // one message may exceed the queue limit
        assertThat(effectsAt(0, () -> send(1, false))).isEmpty();
        effectsAt(0, () -> streams.onDrained(1));
        assertThat(effectsAt(0, () -> send(1, true))).hasSize(1);
    }

    @Test
    void aStreamThatBreaksWithUnsentMessagesIsReported() {
        effectsAt(0, () -> send(1, true));
        effectsAt(0, () -> streams.onClosed(1, CloseReason.REFUSED));
        assertThat(reports).containsExactly("broken " + PEER);
        assertThat(effectsAt(0, () -> send(1, true))).containsExactly(new Effect.OpenStream(2, PEER, SECOND));
    }

    @Test
    void anIdleStreamIsClosedAndReportedSinceItsLastBytesMayNotHaveArrived() {
        effectsAt(0, () -> send(1, true));
        effectsAt(0, () -> streams.onConnected(1));
        effectsAt(0, () -> streams.onDrained(1));
        assertThat(effectsAt(4 * SECOND, streams::tick)).isEmpty();
        assertThat(effectsAt(5 * SECOND, streams::tick)).containsExactly(new Effect.CloseStream(1));
        reports.clear();
        effectsAt(5 * SECOND, () -> streams.onClosed(1, CloseReason.LOCAL));
        assertThat(reports).containsExactly("broken " + PEER);
        assertThat(streams.nextDeadlineNanos()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void aStreamWithUnsentBytesIsNotIdle() {
        effectsAt(0, () -> send(1, true));
        effectsAt(0, () -> streams.onConnected(1));
        assertThat(effectsAt(5 * SECOND, streams::tick)).isEmpty();
    }

    @Test
    void aPeersStreamIsClosedAfterABadPacket() {
        effectsAt(0, () -> streams.onAccepted(-1, PEER));
        assertThat(effectsAt(0, () -> streams.onBytes(-1, frame(2)))).isEmpty();
        assertThat(effectsAt(0, () -> streams.onBytes(-1, frame(1)))).containsExactly(new Effect.CloseStream(-1));
        assertThat(reports).containsExactly("messages of 2 from " + PEER, "messages of 1 from " + PEER);
    }

    private ByteBuffer frame(int bodyBytes) {
        ByteBuffer frame =
                ByteBuffer.allocate(FrameDecoder.HEADER_BYTES + Envelope.PLAINTEXT_OVERHEAD_BYTES + bodyBytes);
        envelope.beginPacket(frame.putInt(Envelope.PLAINTEXT_OVERHEAD_BYTES + bodyBytes));
        envelope.finishPacket(frame.put(new byte[bodyBytes]), FrameDecoder.HEADER_BYTES);
        return frame.flip();
    }

    private static boolean closes(List<Effect> effects, long stream) {
        return effects.contains(new Effect.CloseStream(stream));
    }

    @Test
    void unauthenticatedStreamsAreLimitedInNumberAndTime() {
        effectsAt(0, () -> streams.onAccepted(-1, PEER));
        effectsAt(0, () -> streams.onBytes(-1, frame(0)));
        int closed = 0;
        for (long id = -2; id >= -1_000; id--) {
            long stream = id;
            closed += effectsAt(1, () -> streams.onAccepted(stream, address(9))).size();
        }
        assertThat(closed).as("the oldest unauthenticated streams are evicted").isEqualTo(999 - 256);
        // A new member still gets a stream.
        effectsAt(2, () -> streams.onAccepted(-1_001, PEER));
        assertThat(effectsAt(2, () -> streams.onBytes(-1_001, frame(0)))).isEmpty();
        assertThat(effectsAt(2, () -> streams.onBytes(-1_001, frame(100_000)))).isEmpty();
        // An unauthenticated peer cannot keep a stream open by trickling bytes.
        effectsAt(2 * SECOND, () -> streams.onBytes(-1_000, ByteBuffer.wrap(new byte[1])));
        List<Effect> timedOut = List.copyOf(effectsAt(1 + 3 * SECOND, streams::tick));
        assertThat(timedOut).hasSize(255).contains(new Effect.CloseStream(-1_000));
        assertThat(closes(timedOut, -1) || closes(timedOut, -1_001)).isFalse();
    }

    @Test
    void anUnauthenticatedStreamThatDeclaresALargePacketIsClosed() {
        effectsAt(0, () -> streams.onAccepted(-1, PEER));
        ByteBuffer large = ByteBuffer.allocate(4).putInt(1 << 20).flip();
        assertThat(closes(effectsAt(0, () -> streams.onBytes(-1, large)), -1)).isTrue();
    }

    @Test
    void aFailedStreamIsReportedToItsProbeUnlessItWasAcked() {
        effectsAt(0, () -> streams.open(PEER, 7, new Message.Ping(7, 0, 0), SECOND));
        effectsAt(0, () -> streams.onClosed(1, CloseReason.TIMED_OUT));
        effectsAt(0, () -> streams.open(PEER, 8, new Message.Ping(8, 0, 0), SECOND));
        effectsAt(0, () -> streams.onConnected(2));
        effectsAt(0, () -> streams.onBytes(2, frame(2)));
        effectsAt(0, () -> streams.onClosed(2, CloseReason.REMOTE));
        assertThat(reports).containsExactly("probe 7 of " + PEER + " failed: TIMED_OUT", "messages of 2 from " + PEER);
    }
}
