package dev.grapevine.coordination.engine;

import dev.grapevine.membership.Member;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;
import java.util.List;

/**
 * What has become of a job's occurrences. Only a member that has the job, and holds its lock, writes it. Times are in epoch
 * milliseconds.
 *
 * @param schedule that of the writer, for people; empty if the job has no record yet
 * @param cursor every occurrence up to this time has been started or dropped
 * @param next the occurrence after the cursor, or {@link #NEVER}
 * @param triggered the last {@link JobControl#triggered} that was started
 * @param retries the earliest first
 * @param attempts the latest first
 */
public record JobRecord(
        String schedule, long cursor, long next, long triggered, List<Retry> retries, List<Attempt> attempts)
        implements Encodable {
    /** A time after all others. */
    public static final long NEVER = 1L << 48;

    /** The most characters of a schedule or an error. */
    public static final int MAX_TEXT = 300;

    static final int MAX_RETRIES = 256;
    static final int MAX_ATTEMPTS = 5;
    static final JobRecord NONE = new JobRecord("", 0, NEVER, 0, List.of(), List.of());

    /** How an attempt has ended. */
    public enum Outcome {
        RUNNING,
        SUCCEEDED,
        FAILED,
        LOST
    }

    /** An attempt that is yet to be made, from the time {@code due} on. The first has the number 1. */
    public record Retry(long scheduled, boolean isTriggered, int number, long due) implements Encodable {
        private static final Retry PROTOTYPE = new Retry(0, false, 1, 0);

        @Override
        public Retry visitFields(Fields f) {
            return new Retry(
                    millis(scheduled, f), f.flag(isTriggered), f.varint(number, 1, Integer.MAX_VALUE), millis(due, f));
        }
    }

    /** An attempt that has started. */
    public record Attempt(
            Retry of, String member, long token, long started, long durationMillis, Outcome outcome, String error)
            implements Encodable {
        private static final Attempt PROTOTYPE = new Attempt(Retry.PROTOTYPE, "", 0, 0, 0, Outcome.RUNNING, "");

        @Override
        public Attempt visitFields(Fields f) {
            return new Attempt(
                    of.visitFields(f),
                    f.string(member, 1, Member.MAX_NAME_BYTES),
                    f.varint(token),
                    millis(started, f),
                    millis(durationMillis, f),
                    f.enumValue(outcome, List.of(Outcome.values()), Outcome.FAILED),
                    f.string(error, 0, 4 * MAX_TEXT));
        }
    }

    static JobRecord of(Register register) {
        return register.decode(NONE, JobRecord::visitFields);
    }

    /** Returns whether the job has a record. */
    public boolean exists() {
        return !schedule.isEmpty();
    }

    public boolean isRunning() {
        return !attempts.isEmpty() && attempts.getFirst().outcome == Outcome.RUNNING;
    }

    static long millis(long value, Fields f) {
        return f.varint(Math.clamp(value, 0, NEVER), 0, NEVER);
    }

    @Override
    public JobRecord visitFields(Fields f) {
        return new JobRecord(
                f.string(schedule, 1, 4 * MAX_TEXT),
                millis(cursor, f),
                millis(next, f),
                millis(triggered, f),
                f.list(retries, MAX_RETRIES, 4, Retry.PROTOTYPE),
                f.list(attempts, MAX_ATTEMPTS, 11, Attempt.PROTOTYPE));
    }
}
