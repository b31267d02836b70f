package dev.grapevine.coordination.engine;

import dev.grapevine.coordination.engine.JobRecord.Attempt;
import dev.grapevine.coordination.engine.JobRecord.Outcome;
import dev.grapevine.coordination.engine.JobRecord.Retry;
import dev.grapevine.internal.Backoff;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.LongUnaryOperator;
import java.util.stream.Stream;

/**
 * This member's definition of a job, and the rules that lead from one {@link JobRecord} to the next. Times are in milliseconds.
 *
 * @param next returns the first occurrence after a time, or {@link JobRecord#NEVER}
 * @param timeout of a run; {@link Long#MAX_VALUE} for none
 */
public record JobPolicy(
        String schedule,
        LongUnaryOperator next,
        Misfire misfire,
        long misfireThreshold,
        int maxRetries,
        long retryDelay,
        long timeout) {
    /** A clock that goes back further has been corrected, and the schedule follows it, as in cron(8). */
    static final long MAX_CLOCK_STEP = Duration.ofHours(3).toMillis();

    /** A longer pause is recorded in parts, or the record would expire with the retries that it holds back. */
    private static final long MAX_UNRECORDED_PAUSE =
            Duration.ofNanos(JobRecord.RETENTION_NANOS / 2).toMillis();

    private static final int MAX_BACKOFF_FACTOR = 64;

    /** What becomes of occurrences that are later than the threshold. */
    public enum Misfire {
        RUN_ONCE,
        RUN_ALL,
        SKIP
    }

    /** Returns when the next attempt should start. */
    long due(JobRecord record, JobControl control, long now) {
        long due = control.triggered() > record.triggered() ? control.triggered() : JobRecord.NEVER;
        if (control.isPaused()) return due;
        if (record.retries().size() < JobRecord.MAX_RETRIES)
            due = Math.min(due, next.applyAsLong(cursor(record, control, now)));
        return record.retries().isEmpty()
                ? due
                : Math.min(due, record.retries().getFirst().due());
    }

    /** Returns whether the record needs a change although nothing may be due. A running attempt does if its lock is free. */
    static boolean isOutdated(JobRecord record, JobControl control, long now) {
        return !record.exists()
                || record.isRunning()
                || control.triggered() > record.triggered()
                || cursor(record, control, now) != record.cursor()
                || record.retries().stream().anyMatch(retry -> control.cancels(retry, record));
    }

    private static long cursor(JobRecord record, JobControl control, long now) {
        if (record.cursor() > now + MAX_CLOCK_STEP) return now;
        if (control.isPaused() && record.next() < now - MAX_UNRECORDED_PAUSE) return now;
        return control.resumed() > now + MAX_CLOCK_STEP
                ? record.cursor()
                : Math.max(record.cursor(), control.resumed());
    }

    /**
     * Moves the cursor past what never was due: the time before the job or its schedule existed, and pauses.
     *
     * @param age for how long this member has had the job
     */
    JobRecord adopt(JobRecord record, JobControl control, long now, long age) {
        // Without a record, earlier occurrences may have run. With one, those after its cursor have not.
        long known = now - (record.exists() ? age : Math.min(age, misfireThreshold));
        long cursor = cursor(record, control, now);
        if (!record.schedule().equals(schedule)) cursor = Math.max(cursor, Math.min(known, record.next() - 1));
        List<Retry> retries = record.retries();
        if (cursor < record.cursor())
            retries = retries.stream()
                    .map(retry -> new Retry(retry.scheduled(), retry.isTriggered(), retry.number(), now))
                    .toList();
        boolean isOldTrigger = !record.exists() && control.triggered() < now - misfireThreshold;
        return record(
                cursor, isOldTrigger ? control.triggered() : record.triggered(), retries, record.attempts(), record);
    }

    /** Applies the misfire policy. */
    JobRecord dropMisfires(JobRecord record, long now) {
        if (record.next() >= now - misfireThreshold || misfire == Misfire.RUN_ALL) return record;
        long cursor = (misfire == Misfire.SKIP ? now - misfireThreshold : latest(record.cursor(), now)) - 1;
        return record(cursor, record.triggered(), record.retries(), record.attempts(), record);
    }

    /** Records that the occurrences from {@code first} up to the cursor have been dropped. */
    JobRecord skip(JobRecord record, long first, String cause, long now, String member, long token) {
        long last = latest(first - 1, record.cursor());
        String error = cause + (last > first ? "; the last one skipped is " + Instant.ofEpochMilli(last) : "");
        Attempt skipped = new Attempt(new Retry(first, false, 1, first), member, token, now, 0, Outcome.SKIPPED, error);
        return record(record.cursor(), record.triggered(), record.retries(), prepend(skipped, record), record)
                .withFinalOutcome(now);
    }

    private static List<Attempt> prepend(Attempt attempt, JobRecord record) {
        return Stream.concat(Stream.of(attempt), record.attempts().stream())
                .limit(JobRecord.MAX_ATTEMPTS)
                .toList();
    }

    /** Returns the last occurrence up to now, by bisection: there may be millions after the cursor. */
    private long latest(long cursor, long now) {
        long low = cursor;
        for (long high = now; high - low > 1; ) {
            long middle = (low + high) / 2;
            if (next.applyAsLong(middle) <= now) low = middle;
            else high = middle;
        }
        return next.applyAsLong(low);
    }

    /** Starts the attempt that has been due for longest, if any is. With too many retries pending, only those run. */
    JobRecord start(JobRecord record, JobControl control, long now, String member, long token) {
        List<Retry> retries = new ArrayList<>(record.retries());
        boolean hasRoom = retries.size() < JobRecord.MAX_RETRIES;
        long scheduled = hasRoom ? record.next() : JobRecord.NEVER;
        long cursor = record.cursor();
        Retry chosen;
        if (control.triggered() > record.triggered()) chosen = new Retry(control.triggered(), true, 1, now);
        else if (control.isPaused()) return record;
        else if (!retries.isEmpty() && retries.getFirst().due() <= Math.min(now, scheduled))
            chosen = retries.removeFirst();
        else if (scheduled <= now) {
            chosen = new Retry(scheduled, false, 1, scheduled);
            cursor = scheduled;
        } else return record;
        List<Attempt> attempts = prepend(new Attempt(chosen, member, token, now, 0, Outcome.RUNNING, ""), record);
        return record(cursor, Math.max(control.triggered(), record.triggered()), retries, attempts, record);
    }

    /**
     * Returns whether the attempt that starts at this time would be the first of the record's retries.
     *
     * @param age as for {@link #adopt}
     */
    boolean isRetryNext(JobRecord record, JobControl control, long now, long age) {
        if (record.retries().isEmpty()) return false;
        JobRecord started = start(dropMisfires(adopt(record, control, now, age), now), control, now, "", 0);
        return started.retries().size() < record.retries().size();
    }

    /** Drops the retry of a run that had ended when its cancellation arrived. The outcome of that run is then final. */
    JobRecord dropCancelledRetry(JobRecord record, JobControl control, long now) {
        List<Retry> retries = new ArrayList<>(record.retries());
        for (Retry retry : record.retries())
            if (control.cancels(retry, record)) {
                retries.remove(retry);
                Attempt last = record.attempts().stream()
                        .filter(attempt -> attempt.of().isSameOccurrence(retry))
                        .findFirst()
                        .orElseThrow();
                return record(record.cursor(), record.triggered(), retries, record.attempts(), record)
                        .withFinalOutcome(last, now);
            }
        return record;
    }

    /** Ends the running attempt, and plans its retry. An operator who cancels a run wants none, whatever else has stopped it. */
    JobRecord end(JobRecord record, Outcome ofRun, String error, long now, JobControl control) {
        List<Attempt> attempts = new ArrayList<>(record.attempts());
        Attempt ended = attempts.getFirst();
        Retry of = ended.of();
        Outcome outcome = ofRun != Outcome.SUCCEEDED && control.cancels(of, record) ? Outcome.CANCELLED : ofRun;
        attempts.set(
                0,
                new Attempt(
                        of,
                        ended.member(),
                        ended.token(),
                        ended.started(),
                        Math.max(0, now - ended.started()),
                        outcome,
                        error));
        List<Retry> retries = new ArrayList<>(record.retries());
        boolean isFinal = outcome == Outcome.SUCCEEDED
                || outcome == Outcome.CANCELLED
                || of.number() > maxRetries
                || retries.size() == JobRecord.MAX_RETRIES;
        if (!isFinal)
            retries.add(new Retry(
                    of.scheduled(),
                    of.isTriggered(),
                    of.number() + 1,
                    now + Backoff.delay(retryDelay, of.number() - 1L, MAX_BACKOFF_FACTOR * retryDelay)));
        retries.sort(Comparator.comparingLong(Retry::due));
        JobRecord next = record(record.cursor(), record.triggered(), retries, attempts, record);
        return isFinal ? next.withFinalOutcome(now) : next;
    }

    private JobRecord record(
            long cursor, long triggered, List<Retry> retries, List<Attempt> attempts, JobRecord before) {
        return new JobRecord(
                schedule,
                cursor,
                next.applyAsLong(cursor),
                triggered,
                retries,
                attempts,
                before.failure(),
                before.lastFailed());
    }
}
