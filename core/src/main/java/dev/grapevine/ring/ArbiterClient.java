package dev.grapevine.ring;

import dev.grapevine.internal.Invariant;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Reads and writes one ring's {@link ArbiterRecord}, one call at a time, and knows what follows from the results. */
final class ArbiterClient {
    // A choice: a broken connection is replaced within a lease, and an outage costs two calls a second.
    private static final long BACKOFF_NANOS = 2 * MemberLease.RETRY_NANOS;

    // The driver reports a timeout itself, unless its queue is full.
    private static final long LOST_NANOS = 2 * RingEvent.CallArbiter.TIMEOUT_NANOS;

    /** @param written null for a read */
    private record Call(long id, Deadline started, @Nullable ArbiterRecord written) {}

    /** How the last call ended. */
    private enum Outcome {
        ANSWERED,
        REFUSED,
        FAILED
    }

    /** @param isOfWrite a store may take reads but no writes, so a read does not end this failure */
    private record Failure(String text, boolean isOfWrite) {}

    private final long slowNanos;
    private @Nullable Call call;
    private long lastCallId;
    private Outcome outcome = Outcome.FAILED;
    private @Nullable Failure failure;
    private long endedNanos = -BACKOFF_NANOS; // of the last call
    private long latencyNanos;
    private int slowCalls; // in a row

    private @Nullable String text;
    private ArbiterRecord record = ArbiterRecord.NONE;
    private long firstSeenNanos;
    private boolean isAcknowledged;
    private int liveId = Attributes.NO_ARBITER;
    private Deadline authority = Deadline.PAST;

    /** @param slowNanos a store whose calls take longer is reported */
    ArbiterClient(long slowNanos) {
        this.slowNanos = slowNanos;
    }

    void read(RingContext context) {
        start(null, context);
    }

    /** Replaces the record, if it is still the one that this node knows. That may happen even after a timeout. */
    void write(ArbiterRecord next, RingContext context) {
        Invariant.check(isCurrent(), "a write replaces a record that the store has just returned");
        authority = authority.min(context.after(next.graceNanos()));
        start(next, context);
    }

    private void start(@Nullable ArbiterRecord written, RingContext context) {
        Invariant.check(
                context.nowNanos() >= readyNanos(), "calls do not overlap, so each result is newer than the last");
        call = new Call(++lastCallId, context.after(0), written);
        context.callArbiter(lastCallId, text, written == null ? null : written.format());
    }

    void onResult(RingCommand.ArbiterResult result, long nowNanos) {
        Call ended = call;
        if (ended == null || ended.id != result.id()) return;
        call = null;
        endedNanos = nowNanos;
        latencyNanos = Math.clamp(
                nowNanos - ended.started.nanos(), latencyNanos * 9 / 10, RingEvent.CallArbiter.TIMEOUT_NANOS);
        String value = result.value();
        ArbiterRecord parsed = value == null ? ArbiterRecord.NONE : ArbiterRecord.parse(value);
        boolean isWrite = ended.written != null;
        if (nowNanos - ended.started.nanos() > slowNanos && result.error() == null) slowCalls++;
        else if (outcome != Outcome.REFUSED) slowCalls = 0; // the read between two writes says nothing about them
        boolean hasChanged = !Objects.equals(value, text);
        if (result.error() != null) fail(result.error(), isWrite);
        else if (isWrite && value == null) outcome = Outcome.REFUSED;
        else if (parsed == null)
            fail("the arbiter's record is malformed: delete it while the members are connected", false);
        else if (outcome == Outcome.REFUSED && !hasChanged)
            fail("the arbiter refused a write although its record is unchanged", true);
        else {
            outcome = Outcome.ANSWERED;
            if (failure != null && (hasChanged || !failure.isOfWrite)) failure = null;
            if (hasChanged) firstSeenNanos = nowNanos;
            if (hasChanged && text != null && parsed.epoch() > 0) liveId = parsed.id();
            if (isWrite && parsed.epoch() > 0) authority = ended.started.plus(parsed.graceNanos());
            isAcknowledged = isWrite || isAcknowledged && !hasChanged;
            text = value;
            record = parsed;
        }
    }

    private void fail(String problem, boolean isOfWrite) {
        outcome = Outcome.FAILED;
        failure = new Failure(problem, isOfWrite || failure != null && failure.isOfWrite);
    }

    ArbiterRecord record() {
        return record;
    }

    /** Returns whether the last call has returned the record. */
    boolean isCurrent() {
        return outcome == Outcome.ANSWERED;
    }

    /**
     * Returns whether the record is from a successful write of this node. A read proves less: a write that has timed out can
     * be visible on a primary, and be missing on the replica that takes over.
     */
    boolean isAcknowledged() {
        return isAcknowledged;
    }

    boolean isAbsent() {
        return isCurrent() && text == null;
    }

    /** Returns when the last call ended; negative before the first. */
    long endedNanos() {
        return endedNanos;
    }

    /** Returns from when on the next call may start. */
    long readyNanos() {
        return call != null
                ? call.started.nanos() + LOST_NANOS
                : outcome == Outcome.FAILED ? endedNanos + BACKOFF_NANOS : 0;
    }

    /** Returns about the longest time that a recent call took. */
    long latencyNanos() {
        return latencyNanos;
    }

    /** Returns since when this node has known the present value. */
    long firstSeenNanos() {
        return firstSeenNanos;
    }

    /** Returns whether this node has seen a ring write the record with this id. A copy of the store does not change. */
    boolean hasSeenWrites(int id) {
        return id == liveId;
    }

    /** Returns until when nobody who knows only the record can take over, judged by this node's own writes. */
    Deadline authority() {
        return authority;
    }

    /** Returns why calls fail; null if they do not. */
    @Nullable
    String failure() {
        return failure == null ? null : failure.text;
    }

    /** Returns what an operator should know; null if the store works well. One slow call may be this node's own pause. */
    @Nullable
    String problem() {
        if (failure != null || slowCalls < 2) return failure();
        return "the arbiter is slow: its calls take more than " + slowNanos / 1_000_000
                + " ms, so keys move late and a crash can cost the other members their leases";
    }

    /** Forgets a failure, for a node that makes no more calls and so cannot tell when it ends. */
    void forgetFailure() {
        failure = null;
        slowCalls = 0;
    }
}
