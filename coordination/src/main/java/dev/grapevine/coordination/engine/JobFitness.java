package dev.grapevine.coordination.engine;

import dev.grapevine.coordination.engine.JobRecord.Attempt;
import dev.grapevine.coordination.engine.JobRecord.Outcome;
import dev.grapevine.coordination.engine.JobRecord.Retry;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * How well this member suits a job's next attempt, as a positive number. It is highest if the member is ready; then, if the occurrence
 * has not failed here; then, if the job has not failed here since its last success here, or longest ago. Numbers are totally
 * ordered, so some member never yields, and if the job fails everywhere they take turns.
 */
final class JobFitness {
    private static final long NOT_FAILED_HERE = 2 * JobRecord.NEVER;
    private static final long READY = 4 * JobRecord.NEVER;

    private final String self;
    private final Set<Long> failedHere = new LinkedHashSet<>(); // the scheduled times of pending retries
    private long lastFailure; // when that attempt started; 0 after a success

    JobFitness(String self) {
        this.self = self;
    }

    /**
     * Also remembers this member's attempts, which the record soon drops.
     *
     * @param isRetryNext whether the next attempt is the first of the record's retries
     */
    long of(JobRecord record, boolean isRetryNext, boolean isReady) {
        for (Attempt attempt : record.attempts().reversed())
            if (attempt.member().equals(self)) remember(attempt);
        failedHere.retainAll(record.retries().stream().map(Retry::scheduled).toList());
        boolean repeatsHere =
                isRetryNext && failedHere.contains(record.retries().getFirst().scheduled());
        return (isReady ? READY : 0) + (repeatsHere ? 0 : NOT_FAILED_HERE) + JobRecord.NEVER + 1 - lastFailure;
    }

    private void remember(Attempt attempt) {
        if (attempt.outcome() == Outcome.SUCCEEDED) lastFailure = 0;
        else if (attempt.outcome() != Outcome.RUNNING && attempt.outcome() != Outcome.SKIPPED) {
            lastFailure = attempt.started();
            failedHere.add(attempt.of().scheduled());
        }
    }
}
