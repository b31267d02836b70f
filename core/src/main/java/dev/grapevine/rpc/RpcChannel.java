package dev.grapevine.rpc;

import dev.grapevine.core.Address;
import dev.grapevine.core.CoverageProbe;
import dev.grapevine.core.Limit;
import dev.grapevine.core.Limits;
import dev.grapevine.core.PeerIdentity;
import dev.grapevine.internal.Backoff;
import dev.grapevine.internal.DeadlineHeap;
import dev.grapevine.internal.DeadlineHeap.Alarm;
import dev.grapevine.internal.Invariant;
import dev.grapevine.protocol.Protocol.Effect;
import dev.grapevine.protocol.ProtocolContext;
import dev.grapevine.rpc.RpcMessage.Body;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A reliable, ordered channel of frames to one peer. Small frames are sent with best effort. If a frame is too large, the channel is busy, or an ack is
 * overdue, all unacked frames are retransmitted in order with reliable delivery (go-back-N), and later frames follow them. The
 * receiver drops duplicates, and reorders frames within the best-effort window.
 */
final class RpcChannel {
    /** A frame, and the certificate of the member that is proven to have sent it. */
    record Received(RpcMessage message, @Nullable PeerIdentity identity) {}

    /** A timer callback. It must reschedule or remove its own alarm. */
    interface TimerTask {
        void run(ProtocolContext context, List<Effect<RpcMessage>> effects);
    }

    /** A frame that is unsent or unacked. */
    private static final class Frame {
        final long expiryNanos;
        long sequence; // 0 until it is first sent
        Body body;
        int bytes;
        boolean sent;
        long sentNanos;

        Frame(Body body, int bytes, long expiryNanos) {
            this.body = body;
            this.bytes = bytes;
            this.expiryNanos = expiryNanos;
        }

        /** Returns what to send now: a request's timeout excludes the time that it has spent here. */
        Body bodyAt(long nowNanos) {
            if (!(body instanceof Body.Request request)) return body;
            int millis = (int) Math.max(1, (expiryNanos - nowNanos) / 1_000_000);
            return new Body.Request(
                    request.id(),
                    request.handler(),
                    request.key(),
                    millis,
                    request.depth(),
                    request.payload(),
                    request.headers());
        }
    }

    /** The estimated memory of a queued request or response besides its payload. */
    static final int FRAME_OVERHEAD_BYTES = 512;

    // Send windows: the maximum payload bytes in flight, except for a single larger frame. The node buffers 2 to 4
    // MiB per peer's stream, and a socket's receive buffer holds the datagrams of a few peers.
    private static final long RELIABLE_WINDOW_BYTES = 1 << 20;
    private static final long BEST_EFFORT_WINDOW_BYTES = 32 << 10;
    private static final int BUSY_FRAMES = 32; // within MIN_FALLBACK_NANOS
    private static final long BUSY_UNTIL_PAUSE_NANOS = 2_000_000_000; // the connection outlasts such a pause
    private static final long MAX_EARLY_BYTES = 2 * BEST_EFFORT_WINDOW_BYTES; // a window with its headers

    private static final long ACK_DELAY_NANOS = 20_000_000;
    private static final long ACK_TIMEOUT_NANOS = 250_000_000;
    private static final long MIN_FALLBACK_NANOS = 100_000_000;
    private static final long MAX_FALLBACK_NANOS = 60_000_000_000L;
    private static final long MIN_BACKOFF_NANOS = 20_000_000;
    private static final long MAX_BACKOFF_NANOS = 1_000_000_000;

    final String peer;
    final Session session;

    /** Whether it was opened before the peer's session was known, so that any session may accept its first frames. */
    final boolean openedBlindly;

    Session peerSession;
    Address address;

    /** The ID of the last request that was accepted from the peer's process, in any session. Its IDs only grow. */
    long lastRequestId;

    /** The deadlines of the peer's requests that have no response yet, by their IDs. */
    final Map<Long, Long> unanswered = new LinkedHashMap<>();

    private final String self;
    private final int maxUnacked; // these stay, without their payloads, until they are acked
    private final FairShare<String> queued; // the unsent and unacked frames of all channels, by peer
    private final DeadlineHeap<TimerTask> timers;
    private final Alarm<TimerTask> alarm = new Alarm<>(this::flush);
    private final Deque<Frame> unsent = new ArrayDeque<>();
    private final Deque<Frame> unacked = new ArrayDeque<>();
    private final Map<Long, Received> early = new HashMap<>(); // by sequence: received after a gap; never iterated
    private long earlyBytes;
    private @Nullable Received inSequence; // until it is polled
    private long lastSequence;
    private long lastAccepted;
    private long inFlightBytes;
    private boolean isReliable;
    private boolean isPeerReliable;
    private long fallbackNanos; // how long frames go reliably after a loss; doubles until a best-effort one is acked
    private long fallbackUntilNanos;
    private long busyUntilNanos;
    private long countedSequence; // the rate of frames is measured from this one and this time
    private long countedNanos;
    private long ackDueNanos = Long.MAX_VALUE; // deadline of the delayed ack, unless a frame piggybacks it first
    private long failures; // since the last ack
    private long backoffUntilNanos;

    RpcChannel(
            String self,
            Session session,
            String peer,
            Session peerSession,
            Address address,
            DeadlineHeap<TimerTask> timers,
            FairShare<String> queued,
            Limits limits) {
        this.queued = queued;
        maxUnacked = limits.get(Limit.UNACKED_RPC_FRAMES);
        this.self = self;
        this.session = session;
        this.peer = peer;
        this.peerSession = peerSession;
        this.openedBlindly = peerSession.number() == 0;
        this.address = address;
        this.timers = timers;
    }

    // ---- sending

    /** Queues a frame. Its payload is dropped at {@code expiryNanos}. */
    void add(Body body, int bytes, long expiryNanos) {
        unsent.add(new Frame(body, bytes, expiryNanos));
        queued.add(peer, FRAME_OVERHEAD_BYTES + bytes);
    }

    /** Drops expired payloads. Frames that were sent stay as empty ones, because the peer expects every sequence number. */
    void dropExpired(boolean dropRequests, long nowNanos) {
        for (Frame frame : unacked) dropExpired(frame, dropRequests, nowNanos);
        for (Frame frame : unsent) dropExpired(frame, dropRequests, nowNanos);
        unsent.removeIf(frame -> frame.sequence == 0 && frame.body instanceof Body.Empty);
    }

    private void dropExpired(Frame frame, boolean dropRequests, long nowNanos) {
        if (frame.expiryNanos <= nowNanos || dropRequests && frame.body instanceof Body.Request) releasePayload(frame);
    }

    private void releasePayload(Frame frame) {
        if (frame.body instanceof Body.Empty) return;
        if (frame.sent) inFlightBytes -= frame.bytes;
        queued.remove(peer, FRAME_OVERHEAD_BYTES + frame.bytes);
        frame.bytes = 0;
        frame.body = new Body.Empty();
    }

    /** Sends as many frames as the window allows, and an ack if one is due. */
    void flush(ProtocolContext context, List<Effect<RpcMessage>> effects) {
        long now = context.nowNanos();
        if (lastSequence - countedSequence >= BUSY_FRAMES) preferReliableIfBusy(context);
        if (unacked.isEmpty()) {
            isReliable = now < fallbackUntilNanos || now < busyUntilNanos;

        } else if (!isReliable && now - unacked.element().sentNanos >= ACK_TIMEOUT_NANOS) {
            fallbackNanos =
                    fallbackNanos == 0 ? MIN_FALLBACK_NANOS : Backoff.delay(fallbackNanos, 1, MAX_FALLBACK_NANOS);
            CoverageProbe.RPC_RETRANSMITTED.hit();
            fallbackUntilNanos = now + fallbackNanos;
            retransmitReliably();
        }
        while (!unsent.isEmpty()
                && now >= backoffUntilNanos
                && !Limit.UNACKED_RPC_FRAMES.crossedIf(unacked.size() >= maxUnacked)) {
            Frame next = unsent.element();
            if (next.expiryNanos <= now) releasePayload(next);
            if (isReliable && inFlightBytes > 0 && inFlightBytes + next.bytes > RELIABLE_WINDOW_BYTES) break;
            if (next.sequence == 0) next.sequence = ++lastSequence;
            RpcMessage message = message(next.sequence, next.bodyAt(now), isReliable);
            if (!isReliable
                    && (message.sizeBytes() > context.maxDatagramBytes()
                            || inFlightBytes + next.bytes > BEST_EFFORT_WINDOW_BYTES)) {
                retransmitReliably();
                continue;
            }
            Invariant.check(
                    unacked.isEmpty() || unacked.getLast().sequence + 1 == next.sequence,
                    "frames are sent in order and without gaps");
            unacked.add(unsent.remove());
            if (now < busyUntilNanos) busyUntilNanos = now + BUSY_UNTIL_PAUSE_NANOS;
            next.sent = true;
            next.sentNanos = now;
            inFlightBytes += next.bytes;
            ackDueNanos = Long.MAX_VALUE;
            send(message, effects);
        }
        Invariant.check(
                unacked.isEmpty() ? inFlightBytes == 0 : inFlightBytes >= 0,
                "the bytes in flight are those of the unacked frames");
        if (now >= ackDueNanos) sendAck(effects);
        long due = ackDueNanos;
        if (!unsent.isEmpty() && backoffUntilNanos > now) due = Math.min(due, backoffUntilNanos);
        if (!isReliable && !unacked.isEmpty()) due = Math.min(due, unacked.element().sentNanos + ACK_TIMEOUT_NANOS);
        // Also if it is later: the alarm for an ack that was piggybacked would wake the node for nothing.
        timers.set(alarm, due);
    }

    /**
     * A stream is worth its handshake for a busy channel, because frames then share system calls. They stay on it when the rate
     * falls, until they pause or the stream fails: going back would save nothing, and run code that the JIT has not compiled.
     */
    private void preferReliableIfBusy(ProtocolContext context) {
        long now = context.nowNanos();
        if (now - countedNanos < MIN_FALLBACK_NANOS && context.batchesReliable()) {
            busyUntilNanos = now + BUSY_UNTIL_PAUSE_NANOS;
            if (!isReliable) retransmitReliably();
        }
        countedSequence = lastSequence;
        countedNanos = now;
    }

    /** Sends a bare ack, which also carries this node's session. */
    void sendAck(List<Effect<RpcMessage>> effects) {
        ackDueNanos = Long.MAX_VALUE;
        send(message(0, new Body.Empty(), isPeerReliable), effects);
    }

    /** Tells a peer that waits for a response that this node still runs. A reliable ack would wait behind a queued response. */
    void keepCallerWaiting(long nowNanos, List<Effect<RpcMessage>> effects) {
        if (hasQueuedResponse(nowNanos)) send(message(0, new Body.Empty(), false), effects);
        else if (owesResponse(nowNanos)) sendAck(effects);
    }

    private RpcMessage message(long sequence, Body body, boolean isReliable) {
        return new RpcMessage(self, session, peerSession, isReliable, sequence, lastAccepted, body);
    }

    private void send(RpcMessage message, List<Effect<RpcMessage>> effects) {
        effects.add(new Effect.Send<>(address, message, message.isReliable()));
    }

    /** Requeues all unacked frames for reliable delivery. */
    private void retransmitReliably() {
        while (!unacked.isEmpty()) {
            Frame frame = unacked.removeLast();
            frame.sent = false;
            unsent.addFirst(frame);
        }
        inFlightBytes = 0;
        isReliable = true;
    }

    /**
     * Handles a failure of reliable delivery.
     *
     * @param retry whether to retry with backoff, or only after {@link #resume}
     */
    void onSendFailed(boolean retry, long nowNanos) {
        busyUntilNanos = 0;
        // The last ack may be lost, and the peer has no timeout for it. With best effort, this cannot fail again.
        if (isPeerReliable) ackDueNanos = nowNanos;
        isPeerReliable = false;
        if (!isReliable || unsent.isEmpty() && unacked.isEmpty()) return;
        retransmitReliably();
        long backoffNanos = Backoff.delay(MIN_BACKOFF_NANOS, failures++, MAX_BACKOFF_NANOS);
        backoffUntilNanos = retry ? nowNanos + backoffNanos : Long.MAX_VALUE;
    }

    /** Changes the peer's address. Reliable frames are sent again, because their loss would be reported for the old one. */
    void moveTo(Address next) {
        if (isReliable && !next.equals(address)) retransmitReliably();
        address = next;
    }

    /** Returns whether the peer waits for a handler, and forgets the requests that have timed out. */
    boolean owesResponse(long nowNanos) {
        unanswered.values().removeIf(deadlineNanos -> deadlineNanos <= nowNanos);
        return !unanswered.isEmpty();
    }

    /** Returns whether the peer waits for a response that it has not acked. */
    boolean hasQueuedResponse(long nowNanos) {
        return Stream.concat(unacked.stream(), unsent.stream())
                .anyMatch(frame -> frame.body instanceof Body.Response && frame.expiryNanos > nowNanos);
    }

    /** Stops sending. */
    void close() {
        timers.remove(alarm);
        dropExpired(true, Long.MAX_VALUE);
    }

    /** Resumes sending, because the peer is reachable again. */
    void resume() {
        backoffUntilNanos = 0;
    }

    // ---- receiving

    /** Handles a cumulative ack. */
    void onAck(long sequence) {
        failures = 0;
        if (!isReliable && !unacked.isEmpty() && unacked.element().sequence <= sequence) fallbackNanos = 0;
        while (!unacked.isEmpty() && unacked.element().sequence <= sequence) releasePayload(unacked.remove());
    }

    /**
     * Takes a frame. One that has overtaken its predecessor is kept if there is room, and otherwise left to be
     * retransmitted after the gap.
     */
    void receive(RpcMessage message, @Nullable PeerIdentity identity, long nowNanos) {
        Invariant.check(inSequence == null, "a frame is delivered before the next one is received");
        isPeerReliable = message.isReliable();
        ackDueNanos = Math.min(ackDueNanos, nowNanos + ACK_DELAY_NANOS);
        if (message.sequence() <= lastAccepted || early.containsKey(message.sequence())) return;
        if (message.sequence() == lastAccepted + 1) inSequence = new Received(message, identity);
        else if (earlyBytes + message.sizeBytes() <= MAX_EARLY_BYTES) {
            CoverageProbe.RPC_REORDERED.hit();
            early.put(message.sequence(), new Received(message, identity));
            earlyBytes += message.sizeBytes();
        }
    }

    /** Returns the next frame in sequence; null if it has not arrived. */
    @Nullable
    Received poll() {
        Received next = inSequence;
        inSequence = null;
        if (next == null) {
            next = early.isEmpty() ? null : early.remove(lastAccepted + 1);
            if (next == null) return null;
            earlyBytes -= next.message.sizeBytes();
        }
        Invariant.check(next.message.sequence() == lastAccepted + 1, "frames are delivered once and in order");
        Invariant.check(earlyBytes >= 0 && earlyBytes <= MAX_EARLY_BYTES, "the frames beyond a gap are bounded");
        lastAccepted++;
        return next;
    }
}
