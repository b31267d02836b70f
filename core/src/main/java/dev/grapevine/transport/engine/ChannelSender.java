package dev.grapevine.transport.engine;

import dev.grapevine.internal.Backoff;
import dev.grapevine.transport.engine.TransportMessage.Segment;
import dev.grapevine.transport.engine.TransportMessage.SegmentAck;
import dev.grapevine.wire.Encodable;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;

/**
 * The sending end of a reliable channel: a byte stream in segments, with selective acks, fast retransmit and AIMD
 * congestion control, as in TCP (RFC 2018, RFC 5681).
 */
final class ChannelSender {
    /** Segments that may be unacked; the size of the bit set in an ack. */
    static final int WINDOW = 64;

    private static final int INITIAL_WINDOW = 10;
    private static final int MIN_WINDOW = 4;
    private static final int REORDERING = 3; // later transmissions that must be acked before one counts as lost

    private static final class InFlight {
        final Segment segment;
        long transmission;
        long sentNanos;
        boolean isRepeated;
        boolean isAcked;

        InFlight(Segment segment) {
            this.segment = segment;
        }
    }

    private final int id;
    private final int segmentBytes;
    private final long minTimeoutNanos;
    private final long maxTimeoutNanos;
    private final Consumer<Segment> out;
    private final Deque<ByteBuffer> unsent = new ArrayDeque<>();
    private final Deque<InFlight> inFlight = new ArrayDeque<>();
    private boolean isDraining;
    private long unsentBytes;
    private long nextSequence;
    private long transmissions;
    private long recoveredTransmission; // losses up to this one belong to the same congestion event
    private double window = INITIAL_WINDOW;
    private double slowStartLimit = WINDOW;
    private long rttNanos;
    private boolean hasRttSample;
    private int timeouts;
    private long progressNanos;
    private long retransmitNanos = Long.MAX_VALUE;

    /** @param roundTripNanos as measured before the channel has a sample of its own; 0 if it is not known */
    ChannelSender(int id, int segmentBytes, long ackTimeoutNanos, long roundTripNanos, Consumer<Segment> out) {
        this.id = id;
        this.segmentBytes = segmentBytes;
        this.minTimeoutNanos = ackTimeoutNanos / 5;
        this.maxTimeoutNanos = 2 * ackTimeoutNanos;
        this.rttNanos = Math.max(ackTimeoutNanos / 4, roundTripNanos);
        this.out = out;
    }

    int segmentBytes() {
        return segmentBytes;
    }

    long unsentBytes() {
        return unsentBytes;
    }

    /** Returns whether everything has been acked. */
    boolean isIdle() {
        return inFlight.isEmpty();
    }

    /** Returns when something was last acked, or added to an idle channel. */
    long progressNanos() {
        return progressNanos;
    }

    /** Returns when {@link #onTimeout} is due. */
    long retransmitNanos() {
        return retransmitNanos;
    }

    /** Starts no further frame, so that the channel becomes idle and the rest can take another way in order. */
    void drain() {
        isDraining = true;
    }

    /** Removes the messages that an idle channel has left unsent, and ends the draining. */
    List<Encoded> takeUnsent() {
        List<Encoded> taken = unsent.stream()
                .map(frame -> Encoded.copyOf(frame.position(FrameDecoder.HEADER_BYTES)))
                .toList();
        unsent.clear();
        unsentBytes = 0;
        isDraining = false;
        return taken;
    }

    private long sendableBytes() {
        if (!isDraining || unsent.isEmpty()) return unsentBytes;
        return unsent.element().position() > 0 ? unsent.element().remaining() : 0;
    }

    /** Sends messages as one frame. */
    void add(Encodable messages, long nowNanos) {
        if (isIdle()) onProgress(nowNanos);
        int size = messages.sizeBytes();
        ByteBuffer frame = ByteBuffer.allocate(FrameDecoder.HEADER_BYTES + size);
        messages.encode(frame.putInt(size));
        unsent.add(frame.flip());
        unsentBytes += frame.remaining();
        fillWindow(nowNanos);
    }

    private void onProgress(long nowNanos) {
        progressNanos = nowNanos;

        retransmitNanos = nowNanos + timeoutNanos();
    }

    /** Only a sample ends the backoff (Karn's algorithm), or a path slower than the timeout would never yield one. */
    private void onRttSample(long nanos) {
        rttNanos = hasRttSample ? rttNanos + (nanos - rttNanos) / 8 : nanos;
        hasRttSample = true;
        timeouts = 0;
    }

    private long timeoutNanos() {
        return Backoff.delay(
                Math.max(3 * rttNanos, minTimeoutNanos), timeouts, Math.max(maxTimeoutNanos, 2 * rttNanos));
    }

    private void fillWindow(long nowNanos) {
        int unacked = 0;
        for (InFlight sent : inFlight) if (!sent.isAcked) unacked++;
        for (; sendableBytes() > 0 && unacked < window && inFlight.size() < WINDOW; unacked++) {
            InFlight next = new InFlight(new Segment(id, nextSequence++, take()));
            inFlight.add(next);
            transmit(next, nowNanos);
        }
        if (isIdle()) retransmitNanos = Long.MAX_VALUE;
    }

    private byte[] take() {
        byte[] bytes = new byte[(int) Math.min(segmentBytes, sendableBytes())];
        for (int filled = 0; filled < bytes.length; ) {
            ByteBuffer frame = unsent.element();
            int length = Math.min(frame.remaining(), bytes.length - filled);
            frame.get(bytes, filled, length);
            filled += length;
            if (!frame.hasRemaining()) unsent.remove();
        }
        unsentBytes -= bytes.length;
        return bytes;
    }

    private void transmit(InFlight sent, long nowNanos) {
        sent.isRepeated = sent.transmission > 0;
        sent.transmission = ++transmissions;
        sent.sentNanos = nowNanos;
        out.accept(sent.segment);
    }

    void onAck(SegmentAck ack, long nowNanos) {
        // An ack that lacks what was acked before is either old, or from a new process that will never get that part.
        if (ack.channel() != id || ack.next() > nextSequence || ack.next() < nextSequence - inFlight.size()) return;
        long latestAcked = 0;
        for (InFlight sent : inFlight) {
            long offset = sent.segment.sequence() - ack.next();
            if (sent.isAcked || offset >= 0 && (offset >= WINDOW || (ack.selective() >>> offset & 1) == 0)) continue;
            sent.isAcked = true;
            latestAcked = Math.max(latestAcked, sent.transmission);
            if (!sent.isRepeated) onRttSample(nowNanos - sent.sentNanos);
            window = Math.min(WINDOW, window + (window < slowStartLimit ? 1 : 1 / window));
        }
        if (latestAcked == 0) return;
        // Only the cumulative ack says that a segment was delivered (RFC 2018, section 8).
        while (!inFlight.isEmpty() && inFlight.element().segment.sequence() < ack.next()) inFlight.remove();
        onProgress(nowNanos);
        for (InFlight sent : inFlight)
            if (!sent.isAcked && sent.transmission + REORDERING <= latestAcked) retransmit(sent, nowNanos);
        fillWindow(nowNanos);
    }

    void onTimeout(long nowNanos) {
        int repeated = 0;
        for (InFlight sent : inFlight) if (!sent.isAcked && repeated++ < MIN_WINDOW) retransmit(sent, nowNanos);
        timeouts++;
        retransmitNanos = nowNanos + timeoutNanos();
    }

    private void retransmit(InFlight lost, long nowNanos) {
        if (lost.transmission > recoveredTransmission) {
            recoveredTransmission = transmissions;
            window = Math.max(MIN_WINDOW, window / 2);
            slowStartLimit = window;
        }
        transmit(lost, nowNanos);
    }
}
