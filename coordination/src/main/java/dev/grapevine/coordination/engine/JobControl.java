package dev.grapevine.coordination.engine;

import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.Headers;

/**
 * What operators have asked of a job. It is apart from the {@link JobRecord}, whose lock a run may hold for hours.
 *
 * @param resumed when the last pause ended, in epoch milliseconds
 * @param triggered when a run was last asked for; it grows with each request
 * @param triggerHeaders the encoded {@link Headers} of that request, which hold its trace
 * @param cancelled the fencing token of the last run that was told to stop; 0 for none
 */
@SuppressWarnings("ArrayRecordComponent") // never compared or changed
public record JobControl(boolean isPaused, long resumed, long triggered, byte[] triggerHeaders, long cancelled)
        implements Encodable {
    private static final JobControl NONE = new JobControl(false, 0, 0, Headers.NONE, 0);

    /** A change. */
    public enum Action {
        TRIGGER,
        PAUSE,
        RESUME,
        CANCEL
    }

    static JobControl of(Register register) {
        return register.decode(NONE, JobControl::visitFields);
    }

    /** Returns the headers of the trigger that has led to an attempt, unless a later one has replaced them. */
    byte[] headersFor(JobRecord.Attempt attempt) {
        return attempt.of().isTriggered() && attempt.of().scheduled() == triggered ? triggerHeaders : Headers.NONE;
    }

    /**
     * Returns whether this is the run that was cancelled, or a retry of it. The run may have ended, and its retry may have begun,
     * before the request reached their members.
     */
    boolean cancels(JobRecord.Retry attempt, JobRecord record) {
        for (JobRecord.Attempt run : record.attempts())
            if (run.token() == cancelled && run.outcome() != JobRecord.Outcome.SKIPPED)
                return attempt.isSameOccurrence(run.of())
                        && attempt.number() >= run.of().number();
        return false;
    }

    JobControl withoutHeaders() {
        return new JobControl(isPaused, resumed, triggered, Headers.NONE, cancelled);
    }

    /** Returns for how long members keep it. A resumption lasts as long as the pause, which a member may still have. */
    long retentionNanos() {
        return isPaused || resumed > 0 ? Register.FOREVER_NANOS : JobRecord.RETENTION_NANOS;
    }

    JobControl after(Action action, byte[] headers, JobRecord record, long now) {
        return switch (action) {
            case TRIGGER ->
                new JobControl(
                        isPaused,
                        resumed,
                        Math.max(now, Math.max(triggered, record.triggered()) + 1),
                        headers,
                        cancelled);
            case PAUSE -> new JobControl(true, resumed, triggered, triggerHeaders, cancelled);
            case RESUME -> isPaused ? new JobControl(false, now, triggered, triggerHeaders, cancelled) : this;
            case CANCEL ->
                new JobControl(
                        isPaused,
                        resumed,
                        triggered,
                        triggerHeaders,
                        record.attempts().getFirst().token());
        };
    }

    @Override
    public JobControl visitFields(Fields f) {
        return new JobControl(
                f.flag(isPaused),
                JobRecord.millis(resumed, f),
                JobRecord.millis(triggered, f),
                cancelled == 0 ? Headers.visitTrailing(triggerHeaders, f) : f.bytes(triggerHeaders, Headers.MAX_BYTES),
                f.hasMore(cancelled != 0) ? f.varint(cancelled) : 0);
    }
}
