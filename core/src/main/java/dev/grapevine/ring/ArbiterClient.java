package dev.grapevine.ring;

import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Reads and writes one ring's {@link ArbiterRecord}, and knows how recent its copy is. */
final class ArbiterClient {
    private final Map<Long, Deadline> calls = new HashMap<>(); // when each began, by id; never iterated
    private long callId;
    private long readNanos; // when the next read is due
    private long intervalNanos;
    private boolean isPolling;
    private @Nullable String text;
    private ArbiterRecord record = ArbiterRecord.NONE;
    private Deadline currentAt = Deadline.PAST;
    private Deadline writtenAfter = Deadline.PAST;
    private long firstSeenNanos;
    private boolean mayWrite;
    private String error = "";

    /** Reads the record if that is due, even while an earlier call hangs. */
    void poll(long intervalNanos, RingContext context) {
        isPolling = true;
        this.intervalNanos = intervalNanos;
        if (context.nowNanos() < readNanos) return;
        readNanos = context.nowNanos() + intervalNanos;
        call(null, context);
    }

    /** Stops until the next {@link #poll}, which reads at once. */
    void pause() {
        isPolling = false;
        mayWrite = false;
        readNanos = 0;
        error = "";
    }

    /** Returns whether the last call has ended, and returned the record. */
    boolean mayWrite() {
        return mayWrite;
    }

    boolean isCalling() {
        return !calls.isEmpty();
    }

    /** Replaces the record, if it is still the {@link #record} that this node knows. */
    void write(ArbiterRecord next, RingContext context) {
        calls.clear();
        readNanos = context.nowNanos() + intervalNanos;
        call(next.format(), context);
    }

    private void call(@Nullable String next, RingContext context) {
        calls.put(++callId, context.after(0));
        mayWrite = false;
        context.callArbiter(callId, text, next);
    }

    void onResult(RingCommand.ArbiterResult result, long nowNanos) {
        Deadline asOf = calls.remove(result.id());
        if (asOf == null) return;
        String value = result.value();
        ArbiterRecord parsed = value == null ? ArbiterRecord.NONE : ArbiterRecord.parse(value);
        error = parsed == null
                ? "the arbiter's record is malformed: delete it while the members are connected"
                : result.error();
        if (parsed == null || !error.isEmpty()) return;
        calls.clear(); // one that overlaps this call may have seen an older value
        if (!Objects.equals(value, text)) {
            writtenAfter = currentAt;
            firstSeenNanos = nowNanos;
        }
        text = value;
        record = parsed;
        currentAt = asOf;
        mayWrite = true;
    }

    ArbiterRecord record() {
        return record;
    }

    /** Returns a time before which nobody can have seen a challenge that is still open, or will be. */
    Deadline unchallengedAt() {
        return record.isChallenged() ? writtenAfter : currentAt;
    }

    /** Returns since when this node has known the present value. */
    long firstSeenNanos() {
        return firstSeenNanos;
    }

    /** Returns why the last call failed; empty if it did not. */
    String error() {
        return error;
    }

    long nextDeadlineNanos() {
        return isPolling ? readNanos : Long.MAX_VALUE;
    }
}
