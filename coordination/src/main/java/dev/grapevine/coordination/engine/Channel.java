package dev.grapevine.coordination.engine;

import dev.grapevine.core.CoverageProbe;
import dev.grapevine.core.Limit;
import dev.grapevine.core.Limits;
import dev.grapevine.internal.Backoff;
import dev.grapevine.internal.Invariant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/**
 * Delivers messages to one peer exactly once and in order, for one epoch (go-back-N). Each side has at most one RPC under
 * way, so a batch is whatever has accumulated during the last round trip.
 */
final class Channel {
    private static final long ACK_TIMEOUT_NANOS =
            200_000_000; // for what went in a response: the peer's next request acks it
    private static final long MIN_BACKOFF_NANOS = 2_000_000;
    private static final long MAX_BACKOFF_NANOS = 250_000_000;

    final String peer;
    final ArrayDeque<GroupMessage> unacked = new ArrayDeque<>();
    private final long epoch;
    private final int maxMessages;
    private long acked;
    private long sent;
    private long sentNanos;
    private long received;
    private boolean isCalling;
    private long failures; // since the last frame arrived
    private long retryNanos;
    private long unansweredSinceNanos = Long.MAX_VALUE;

    Channel(String peer, long epoch, Limits limits) {
        maxMessages = limits.get(Limit.MESSAGES_PER_FRAME);
        this.peer = peer;
        this.epoch = epoch;
    }

    long acked() {
        return acked;
    }

    /** Returns when to send a {@link #request}. */
    long dueNanos() {
        if (isCalling || unacked.isEmpty()) return Long.MAX_VALUE;
        return sent < acked + unacked.size() ? retryNanos : sentNanos + ACK_TIMEOUT_NANOS;
    }

    Frame request(long nowNanos) {
        Invariant.check(!isCalling, "a channel has one request under way");
        isCalling = true;
        unansweredSinceNanos = Math.min(unansweredSinceNanos, nowNanos);
        return frame(nowNanos);
    }

    Frame frame(long nowNanos) {
        List<GroupMessage> messages = new ArrayList<>(Math.min(unacked.size(), maxMessages));
        for (GroupMessage message : unacked) {
            if (Limit.MESSAGES_PER_FRAME.crossedIf(messages.size() == maxMessages)) break;
            messages.add(message);
        }
        sent = acked + messages.size();
        sentNanos = nowNanos;
        Invariant.check(sent <= acked + unacked.size(), "a channel keeps what it has sent until that is acked");
        return new Frame(epoch, acked, received, messages);
    }

    void onCallEnded(boolean wasAnswered, long nowNanos) {
        isCalling = false;
        if (wasAnswered) return;
        sent = acked;
        CoverageProbe.GROUP_FRAME_REPEATED.hit();
        retryNanos = nowNanos + Backoff.delay(MIN_BACKOFF_NANOS, failures++, MAX_BACKOFF_NANOS);
    }

    /** Handles a frame of this epoch, and returns the messages that are new. */
    List<GroupMessage> onFrame(Frame frame) {
        if (frame.first() > received || frame.received() > acked + unacked.size()) return List.of();
        if (frame.received() > acked) unansweredSinceNanos = Long.MAX_VALUE;
        failures = 0;
        retryNanos = 0;
        for (; acked < frame.received(); acked++) unacked.remove();
        int known = (int) Math.min(received - frame.first(), frame.messages().size());
        received += frame.messages().size() - known;
        Invariant.check(
                received >= frame.first() + frame.messages().size(),
                "a channel delivers messages once and without gaps");
        return frame.messages().subList(known, frame.messages().size());
    }

    /** Returns for how long the peer has acked nothing although it was asked to. */
    long stalledNanos(long nowNanos) {
        return Math.max(0, nowNanos - unansweredSinceNanos);
    }
}
