package dev.grapevine.coordination;

import dev.grapevine.NodeHealth.Kind;
import dev.grapevine.NodeHealth.Reason;
import dev.grapevine.Ring;
import dev.grapevine.coordination.engine.JobMachine;
import dev.grapevine.coordination.engine.JobRecord;
import dev.grapevine.coordination.engine.JobTable;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/** Finds why one job's work is not getting done. It is used during an input of the machine. */
record JobHealth(String name, JobOptions options, JobMachine machine, JobTable table, Ring ring) {
    /** For retries, and for a run of a job that has no usual duration and no timeout. */
    private static final long PATIENCE_MILLIS = Duration.ofHours(1).toMillis();

    private static final long MIN_STUCK_MILLIS = Duration.ofMinutes(1).toMillis();
    private static final int STUCK_FACTOR = 5;

    /** @param abandoned how many runs have ignored their cancellation, and are still under way */
    List<Reason> reasons(long abandoned) {
        List<Reason> reasons = new ArrayList<>();
        JobRecord record = table.record(name);
        long stallMillis = GroupHealth.STALL.toMillis();
        long overdueMillis = table.overdueMillis(machine);
        if (!machine.isCopyStale()
                && overdueMillis
                        > Math.max(stallMillis, options.misfireThreshold().toMillis()))
            reasons.add(reason(
                    Kind.JOB_OVERDUE,
                    "has been due for " + overdueMillis / 1_000 + " s: "
                            + ring.unavailableReason().orElse(whyOverdue(record))));
        if (machine.runningMillis() > MIN_STUCK_MILLIS && machine.runningMillis() > stuckMillis(record))
            reasons.add(
                    reason(
                            Kind.JOB_STUCK,
                            "has been running here for " + machine.runningMillis() / 1_000
                                    + " s, far longer than usual: take a thread dump, and end the run with 'grapevine jobs cancel'"));
        if (abandoned > 0)
            reasons.add(reason(
                    Kind.JOB_STUCK,
                    "has gone on without runs here that ignore their cancellation (" + abandoned
                            + "): take a thread dump, and end what they wait for or restart the process"));
        if (machine.isCopyStale() || table.control(name).isPaused()) return reasons;
        if (table.aheadMillis(machine) > stallMillis)
            reasons.add(
                    reason(
                            Kind.JOB_OVERDUE,
                            "does not run until " + Instant.ofEpochMilli(record.cursor())
                                    + ", which the clocks had reached before they were set back: trigger it if it cannot wait"));
        if (table.retriedMillis(machine) > PATIENCE_MILLIS)
            reasons.add(reason(Kind.JOB_OVERDUE, "is still retrying an occurrence that was due over an hour ago"));
        if (!record.failure().isEmpty()) reasons.add(reason(Kind.JOB_FAILING, record.failure()));
        return reasons;
    }

    private long stuckMillis(JobRecord record) {
        OptionalLong usual = record.attempts().stream()
                .filter(attempt -> attempt.outcome() == JobRecord.Outcome.SUCCEEDED)
                .mapToLong(JobRecord.Attempt::durationMillis)
                .max();
        if (usual.isPresent()) return STUCK_FACTOR * usual.getAsLong();
        return options.timeout().isPresent() ? Long.MAX_VALUE : PATIENCE_MILLIS;
    }

    private String whyOverdue(JobRecord record) {
        if (!machine.storeError().isEmpty()) return machine.storeError();
        return record.isRunning()
                ? "an earlier run on " + record.attempts().getFirst().member() + " has not ended"
                : "compare the members' clocks, and check their health";
    }

    private Reason reason(Kind kind, String phrase) {
        return new Reason(kind, List.of(name), "job " + name + " " + phrase);
    }
}
