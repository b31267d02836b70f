package dev.grapevine.rpc;

import dev.grapevine.core.Address;
import dev.grapevine.core.DeadlineHeap;
import dev.grapevine.core.DeadlineHeap.Alarm;
import dev.grapevine.protocol.Protocol.Effect;
import dev.grapevine.protocol.ProtocolContext;
import dev.grapevine.rpc.RpcMessage.Body;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/**
 * The frames between this node and one peer, in both directions. Small frames travel by datagram. If a frame is too
 * large for that, or a confirmation is late, all unconfirmed frames are sent again by stream, in order, and the next
 * ones follow there. The receiver skips repetitions.
 */
final class RpcChannel {
    /** What to do at a certain time. It must move or remove its own alarm. */
    interface Due {
        void run(ProtocolContext moment, List<Effect<RpcMessage>> effects);
    }

    /** A frame that waits to be sent or confirmed. */
    private static final class Frame {
        final long number;
        final long untilNanos;
        Body body;
        int bytes;
        boolean sent;
        long sentNanos;

        Frame(long number, Body body, int bytes, long untilNanos) {
            this.number = number;
            this.body = body;
            this.bytes = bytes;
            this.untilNanos = untilNanos;
        }
    }

    // Most payload bytes on their way, except for a single larger frame. The node lets at most 4 MiB wait for one
    // peer's stream, and a socket's buffer has room for the datagrams of a few peers.
    private static final long STREAM_BYTES = 1 << 20;
    private static final long DATAGRAM_BYTES = 32 << 10;

    private static final long CONFIRM_NANOS = 20_000_000;
    private static final long LATE_NANOS = 250_000_000;
    private static final long LEAST_DISTRUST_NANOS = 100_000_000;
    private static final long MOST_DISTRUST_NANOS = 60_000_000_000L;
    private static final long FIRST_PAUSE_NANOS = 20_000_000;
    private static final long LONGEST_PAUSE_NANOS = 1_000_000_000;

    final String peer;
    final Session session;
    Session peerSession;
    Address address;
    long heldBytes; // payloads of waiting frames

    private final String self;
    private final DeadlineHeap<Due> timers;
    private final Alarm<Due> alarm = new Alarm<>(this::flush);
    private final Deque<Frame> unsent = new ArrayDeque<>();
    private final Deque<Frame> unconfirmed = new ArrayDeque<>();
    private long lastNumber;
    private long lastAccepted;
    private long sentBytes;
    private boolean byStream;
    private boolean peerByStream;
    private long distrustNanos; // how long the stream replaces datagrams after a loss; doubles until one is confirmed
    private long distrustUntilNanos;
    private long confirmNanos = Long.MAX_VALUE; // when to confirm, unless another frame does it before
    private long pauseNanos;
    private long pausedUntilNanos;

    RpcChannel(
            String self, Session session, String peer, Session peerSession, Address address, DeadlineHeap<Due> timers) {
        this.self = self;
        this.session = session;
        this.peer = peer;
        this.peerSession = peerSession;
        this.address = address;
        this.timers = timers;
    }

    // ---- sending

    /** @param untilNanos when nobody needs the payload any more */
    void add(Body body, int bytes, long untilNanos) {
        unsent.add(new Frame(++lastNumber, body, bytes, untilNanos));
        heldBytes += bytes;
    }

    /** Removes payloads that nobody needs any more. The peer still expects the frames. */
    void clean(boolean callsHaveEnded, long nowNanos) {
        for (Frame frame : unconfirmed) clean(frame, callsHaveEnded, nowNanos);
        for (Frame frame : unsent) clean(frame, callsHaveEnded, nowNanos);
    }

    private void clean(Frame frame, boolean callsHaveEnded, long nowNanos) {
        if (frame.untilNanos <= nowNanos || callsHaveEnded && frame.body instanceof Body.Request) empty(frame);
    }

    private void empty(Frame frame) {
        if (frame.sent) sentBytes -= frame.bytes;
        heldBytes -= frame.bytes;
        frame.bytes = 0;
        frame.body = new Body.Empty();
    }

    /** Sends as many frames as the window allows, and a confirmation if one is due. */
    void flush(ProtocolContext moment, List<Effect<RpcMessage>> effects) {
        long now = moment.nowNanos();
        if (unconfirmed.isEmpty()) {
            byStream = now < distrustUntilNanos;
        } else if (!byStream && now - unconfirmed.element().sentNanos >= LATE_NANOS) {
            distrustNanos = Math.clamp(2 * distrustNanos, LEAST_DISTRUST_NANOS, MOST_DISTRUST_NANOS);
            distrustUntilNanos = now + distrustNanos;
            repeat();
        }
        while (!unsent.isEmpty() && now >= pausedUntilNanos) {
            Frame next = unsent.element();
            if (next.untilNanos <= now) empty(next);
            if (byStream && sentBytes > 0 && sentBytes + next.bytes > STREAM_BYTES) break;
            RpcMessage message = message(next.number, next.body, byStream);
            if (!byStream
                    && (message.sizeBytes() > moment.maxDatagramBytes() || sentBytes + next.bytes > DATAGRAM_BYTES)) {
                repeat();
                continue;
            }
            unconfirmed.add(unsent.remove());
            next.sent = true;
            next.sentNanos = now;
            sentBytes += next.bytes;
            confirmNanos = Long.MAX_VALUE;
            send(message, effects);
        }
        if (now >= confirmNanos) confirm(effects);
        long due = confirmNanos;
        if (!unsent.isEmpty() && pausedUntilNanos > now) due = Math.min(due, pausedUntilNanos);
        if (!byStream && !unconfirmed.isEmpty()) due = Math.min(due, unconfirmed.element().sentNanos + LATE_NANOS);
        // An alarm that is too early costs less than moving it for every frame.
        if (due < alarm.atNanos() || alarm.atNanos() <= now) timers.set(alarm, due);
    }

    /** Sends a frame that only confirms, and names this node's session. */
    void confirm(List<Effect<RpcMessage>> effects) {
        confirmNanos = Long.MAX_VALUE;
        send(message(0, new Body.Empty(), peerByStream), effects);
    }

    private RpcMessage message(long number, Body body, boolean byStream) {
        return new RpcMessage(self, session, peerSession, byStream, number, lastAccepted, body);
    }

    private void send(RpcMessage message, List<Effect<RpcMessage>> effects) {
        effects.add(new Effect.Send<>(address, message, message.byStream()));
    }

    /** Queues all unconfirmed frames again, for the stream. */
    private void repeat() {
        while (!unconfirmed.isEmpty()) {
            Frame frame = unconfirmed.removeLast();
            frame.sent = false;
            unsent.addFirst(frame);
        }
        sentBytes = 0;
        byStream = true;
    }

    /**
     * The stream broke.
     *
     * @param again whether to try again after a pause, or only after {@link #resume}
     */
    void broke(boolean again, long nowNanos) {
        if (!byStream || unsent.isEmpty() && unconfirmed.isEmpty()) return;
        repeat();
        pauseNanos = Math.clamp(2 * pauseNanos, FIRST_PAUSE_NANOS, LONGEST_PAUSE_NANOS);
        pausedUntilNanos = again ? nowNanos + pauseNanos : Long.MAX_VALUE;
    }

    /** Sends nothing more. */
    void close() {
        timers.remove(alarm);
    }

    /** The peer is reachable again. */
    void resume() {
        pausedUntilNanos = 0;
    }

    // ---- receiving

    /** The peer has all frames up to this number. */
    void confirmed(long number) {
        pauseNanos = 0;
        if (!byStream && !unconfirmed.isEmpty() && unconfirmed.element().number <= number) distrustNanos = 0;
        while (!unconfirmed.isEmpty() && unconfirmed.element().number <= number) empty(unconfirmed.remove());
    }

    /**
     * Whether this is the peer's next frame. Earlier ones are repetitions; later ones will be sent again after the
     * missing ones.
     */
    boolean accept(RpcMessage message, long nowNanos) {
        peerByStream = message.byStream();
        confirmNanos = Math.min(confirmNanos, nowNanos + CONFIRM_NANOS);
        if (message.sequence() != lastAccepted + 1) return false;
        lastAccepted++;
        return true;
    }
}
