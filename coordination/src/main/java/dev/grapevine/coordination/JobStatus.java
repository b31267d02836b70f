package dev.grapevine.coordination;

import dev.grapevine.coordination.engine.JobControl;
import dev.grapevine.coordination.engine.JobRecord;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * What a member knows of a job.
 *
 * @param schedule that of the member which has last written the job's record
 * @param nextRun the next occurrence; empty while the job is paused. It is in the past if a run is late, or no member has the job
 * @param retries when the pending retries are due, the earliest first
 * @param runs the last five, the latest first
 * @param failure the last final outcome as a phrase, such as {@code was lost with shop-1}; empty if that was a success
 */
public record JobStatus(
        String name,
        String schedule,
        boolean isPaused,
        Optional<Instant> nextRun,
        List<Instant> retries,
        List<Run> runs,
        Optional<String> failure) {
    /** How a run has ended. */
    public enum Outcome {
        /** No end is recorded yet. */
        RUNNING,
        /** The task has returned. */
        SUCCEEDED,
        /** The task has thrown an exception. */
        FAILED,
        /** Its member has crashed, stopped or lost its lease. It may have done none, some or all of its work. */
        LOST,
        /** It has exceeded the job's {@linkplain JobOptions#timeout timeout}. */
        TIMED_OUT,
        /** It was ended by {@link Jobs#cancel}. */
        CANCELLED,
        /** It never started, because of a pause or the misfire policy. The error names the occurrences that were skipped with it. */
        SKIPPED
    }

    /**
     * One run; see {@link JobRun}.
     *
     * @param duration zero while it runs
     * @param error the first 300 characters of the exception or another cause; empty without one
     */
    public record Run(
            Instant scheduledTime,
            int attempt,
            boolean isTriggered,
            String member,
            long fencingToken,
            Instant started,
            Duration duration,
            Outcome outcome,
            String error) {
        private static Run of(JobRecord.Attempt attempt) {
            return new Run(
                    Instant.ofEpochMilli(attempt.of().scheduled()),
                    attempt.of().number(),
                    attempt.of().isTriggered(),
                    attempt.member(),
                    attempt.token(),
                    Instant.ofEpochMilli(attempt.started()),
                    Duration.ofMillis(attempt.durationMillis()),
                    Outcome.valueOf(attempt.outcome().name()),
                    attempt.error());
        }
    }

    static JobStatus of(String name, JobRecord record, JobControl control) {
        return new JobStatus(
                name,
                record.schedule(),
                control.isPaused(),
                control.isPaused() || record.next() == JobRecord.NEVER
                        ? Optional.empty()
                        : Optional.of(Instant.ofEpochMilli(record.next())),
                record.retries().stream()
                        .map(retry -> Instant.ofEpochMilli(retry.due()))
                        .toList(),
                record.attempts().stream().map(Run::of).toList(),
                Optional.of(record.failure()).filter(text -> !text.isEmpty()));
    }
}
