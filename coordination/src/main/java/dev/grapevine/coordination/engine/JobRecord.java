package dev.grapevine.coordination.engine;

import dev.grapevine.membership.Member;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;
import java.time.Duration;
import java.time.Instant;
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
 * @param failure the last final outcome, for people; empty if that was a success
 * @param lastFailed when a final outcome was last not a success, also if successes have followed; 0 for never
 */
public record JobRecord(
        String schedule,
        long cursor,
        long next,
        long triggered,
        List<Retry> retries,
        List<Attempt> attempts,
        String failure,
        long lastFailed)
        implements Encodable {
    /** A time after all others. */
    public static final long NEVER = 1L << 48;

    /** The most characters of a schedule or an error. */
    public static final int MAX_TEXT = 300;

    /** For how long members keep the record of a job after it should have run. */
    static final long RETENTION_NANOS = Duration.ofDays(30).toNanos();

    /** So many fit into a record of the arbiter, beside the latest attempt. */
    static final int MAX_RETRIES = 50;

    static final int MAX_ATTEMPTS = 5;
    static final JobRecord NONE = new JobRecord("", 0, NEVER, 0, List.of(), List.of(), "", 0);

    private static final int MIN_TEXT = 16;
    private static final long NANOS_PER_MILLI = 1_000_000;

    /** How an attempt has ended. */
    public enum Outcome {
        RUNNING,
        SUCCEEDED,
        FAILED,
        LOST,
        TIMED_OUT,
        CANCELLED,
        SKIPPED
    }

    /** An attempt that is yet to be made, from the time {@code due} on. The first has the number 1. */
    public record Retry(long scheduled, boolean isTriggered, int number, long due) implements Encodable {
        private static final Retry PROTOTYPE = new Retry(0, false, 1, 0);

        boolean isSameOccurrence(Retry other) {
            return scheduled == other.scheduled && isTriggered == other.isTriggered;
        }

        @Override
        public Retry visitFields(Fields f) {
            return new Retry(
                    millis(scheduled, f), f.flag(isTriggered), f.varint(number, 1, Integer.MAX_VALUE), millis(due, f));
        }
    }

    /** An attempt that has started, or the first of some occurrences that were skipped. */
    public record Attempt(
            Retry of, String member, long token, long started, long durationMillis, Outcome outcome, String error)
            implements Encodable {
        private static final Attempt PROTOTYPE = new Attempt(Retry.PROTOTYPE, "", 0, 0, 0, Outcome.RUNNING, "");

        /** Returns the rest of a sentence that begins with the job. */
        public String describe() {
            String phrase = switch (outcome) {
                case RUNNING -> "runs on " + member;
                case SUCCEEDED -> "has succeeded on " + member;
                case FAILED -> "has failed on " + member;
                case LOST -> "was lost with " + member;
                case TIMED_OUT -> "has timed out on " + member;
                case CANCELLED -> "was cancelled on " + member;
                case SKIPPED -> "has skipped " + Instant.ofEpochMilli(of.scheduled);
            };
            return cut(error.isEmpty() ? phrase : phrase + ": " + error, MAX_TEXT);
        }

        private Attempt withErrorCutAt(int chars) {
            return new Attempt(of, member, token, started, durationMillis, outcome, cut(error, chars));
        }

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

    /** Returns a copy whose latest attempt is the last final outcome. */
    JobRecord withFinalOutcome(long now) {
        return withFinalOutcome(attempts.getFirst(), now);
    }

    JobRecord withFinalOutcome(Attempt last, long now) {
        return last.outcome == Outcome.SUCCEEDED
                ? new JobRecord(schedule, cursor, next, triggered, retries, attempts, "", lastFailed)
                : new JobRecord(schedule, cursor, next, triggered, retries, attempts, last.describe(), now);
    }

    /** Returns for how long members keep it, from the time of its writing. */
    long retentionNanos() {
        long longestMillis = (Register.FOREVER_NANOS - RETENTION_NANOS) / NANOS_PER_MILLI;
        long idleMillis = next == NEVER ? 0 : Math.clamp(next - cursor, 0, longestMillis);
        return idleMillis * NANOS_PER_MILLI + RETENTION_NANOS;
    }

    /** Cuts the texts, and then drops the oldest attempts, until the record has this size. What is due stays the same. */
    JobRecord shortenedTo(int bytes) {
        JobRecord shorter = this;
        for (int chars = MAX_TEXT; chars >= MIN_TEXT && shorter.sizeBytes() > bytes; chars /= 2)
            shorter = with(chars, attempts);
        while (shorter.attempts.size() > 1 && shorter.sizeBytes() > bytes)
            shorter = shorter.with(MAX_TEXT, shorter.attempts.subList(0, shorter.attempts.size() - 1));
        return shorter;
    }

    private JobRecord with(int chars, List<Attempt> kept) {
        return new JobRecord(
                cut(schedule, chars),
                cursor,
                next,
                triggered,
                retries,
                kept.stream().map(attempt -> attempt.withErrorCutAt(chars)).toList(),
                cut(failure, chars),
                lastFailed);
    }

    private static String cut(String text, int chars) {
        return text.codePointCount(0, text.length()) <= chars
                ? text
                : text.substring(0, text.offsetByCodePoints(0, chars));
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
                f.list(attempts, MAX_ATTEMPTS, 11, Attempt.PROTOTYPE),
                f.hasMore(lastFailed != 0 || !failure.isEmpty()) ? f.string(failure, 0, 4 * MAX_TEXT) : "",
                f.hasMore(lastFailed != 0) ? millis(lastFailed, f) : 0);
    }
}
