package dev.grapevine.coordination;

import dev.grapevine.NodeHealth.Kind;
import dev.grapevine.NodeHealth.Reason;
import dev.grapevine.coordination.engine.JobRecord;
import dev.grapevine.coordination.engine.JobRecord.Attempt;
import dev.grapevine.coordination.engine.JobRecord.Outcome;
import java.util.List;
import java.util.Optional;

/** How one job is doing, as one member sees it. The CLI and the dashboard show this, and work out nothing themselves. */
record JobCondition(String status, String explanation) {
    /** Longer than a failover takes. */
    private static final long LATE_MILLIS = 10_000;

    /**
     * What a member knows of a job.
     *
     * @param isOwn whether it has the job's code
     * @param isRunnerGone whether the member of the latest run is no longer live
     * @param faults its health reasons about this job alone
     */
    record Facts(
            String member,
            JobRecord record,
            boolean isOwn,
            boolean isPaused,
            boolean isRunnerGone,
            List<Reason> faults,
            long nowMillis) {
        private Optional<String> fault(Kind kind) {
            return faults.stream()
                    .filter(reason -> reason.kind() == kind)
                    .map(reason -> "Node " + member + " reports: " + reason.message() + ".")
                    .findFirst();
        }

        /** A skip is a final outcome too, but says nothing about whether the job's code works. */
        private Optional<Attempt> failure() {
            return record.attempts().stream()
                    .filter(run -> run.outcome() != Outcome.RUNNING && run.outcome() != Outcome.SKIPPED)
                    .findFirst()
                    .filter(run -> run.outcome() != Outcome.SUCCEEDED
                            && !record.failure().isEmpty());
        }

        private boolean isLate() {
            return !isPaused && nowMillis - record.next() > LATE_MILLIS;
        }
    }

    static JobCondition stopped(String cause) {
        return new JobCondition("stopped", "Its group has stopped, so no node may run it (" + cause + ").");
    }

    static JobCondition of(Facts job) {
        JobRecord record = job.record;
        boolean isRunning = record.isRunning() && !job.isRunnerGone;
        Optional<String> stuck = job.fault(Kind.JOB_STUCK);
        if (stuck.isPresent()) return new JobCondition("stuck", stuck.get());
        if (!isRunning) {
            if (job.isPaused) return new JobCondition("paused", "Its runs are skipped until it is resumed.");
            Optional<String> overdue = job.fault(Kind.JOB_OVERDUE);
            if (overdue.isPresent()) return new JobCondition("overdue", overdue.get());
            if (!job.isOwn) return new JobCondition("no_node", "No node that has answered has this job in its code.");
        }
        Optional<Attempt> failure = job.failure();
        if (failure.isPresent() && !job.isPaused)
            return new JobCondition(
                    "failing", "Its last finished run " + failure.get().describe() + ".");
        if (isRunning)
            return job.isLate()
                    ? new JobCondition("running_late", "Its next run is due, and waits for the one that is under way.")
                    : new JobCondition("running", "");
        if (record.isRunning()) return new JobCondition("unknown", "The node of its last run is gone.");
        if (!record.failure().isEmpty()) return new JobCondition("skipped", "It " + record.failure() + ".");
        if (job.isLate()) return new JobCondition("late", "Its next run is due, but has not started.");
        if (!record.retries().isEmpty())
            return new JobCondition("retrying", "A run has not succeeded, and will be repeated.");
        return new JobCondition(record.attempts().isEmpty() ? "not_run_yet" : "on_schedule", "");
    }
}
