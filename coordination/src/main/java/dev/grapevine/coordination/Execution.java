package dev.grapevine.coordination;

import dev.grapevine.coordination.engine.JobRecord;
import java.time.Instant;
import java.util.List;

/** One run of a task on this node, which another thread can cancel. */
final class Execution implements JobRun {
    private final GroupRunner runner;
    private final String job;
    private final JobRecord.Attempt attempt;
    private final long session;
    private final Cancellation cancellation;
    private volatile boolean hasLostLease;
    private volatile boolean isAbandoned;

    Execution(GroupRunner runner, String job, JobRecord.Attempt attempt, long session) {
        this.runner = runner;
        this.job = job;
        this.attempt = attempt;
        this.session = session;
        cancellation = new Cancellation(runner.driver);
    }

    /** Runs the task on this thread. Returns false if the run was cancelled before. */
    boolean run(Job.Task task) throws Exception {
        if (isCancelled() || !cancellation.enter()) return false;
        Lease.Binding binding = ThreadBindings.bind(List.of(this::check));
        try (binding) {
            task.run(this);
            return true;
        } finally {
            cancellation.exit();
        }
    }

    private void check() {
        if (isCancelled()) throw new LeaseLostException(this + " of job " + job + " was cancelled", null);
    }

    /** Notes that the job has gone on without this run. */
    void abandon() {
        isAbandoned = true;
    }

    boolean isAbandoned() {
        return isAbandoned;
    }

    void cancel() {
        cancellation.cancel();
    }

    @Override
    public boolean isCancelled() {
        if (!runner.hasSession(session)) hasLostLease = true;
        return hasLostLease || cancellation.isCancelled();
    }

    @Override
    public Instant scheduledTime() {
        return Instant.ofEpochMilli(attempt.of().scheduled());
    }

    @Override
    public int attempt() {
        return attempt.of().number();
    }

    @Override
    public boolean isTriggered() {
        return attempt.of().isTriggered();
    }

    @Override
    public long fencingToken() {
        return attempt.token();
    }

    @Override
    public String toString() {
        return "attempt " + attempt() + " for " + scheduledTime();
    }
}
