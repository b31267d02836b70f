package dev.grapevine.coordination;

import dev.grapevine.ClusterTimeoutException;
import dev.grapevine.RejectedException;
import dev.grapevine.coordination.engine.JobControl;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.runtime.ExtensionHost;
import dev.grapevine.tracing.Operation;
import dev.grapevine.wire.Headers;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * The scheduled jobs of a {@link Coordination} group. Each occurrence runs on one of the members that have the job, and the runs of
 * a job follow one another.
 *
 * <pre>{@code
 * group.jobs().schedule("invoices", Schedule.cron("0 2 * * *", ZoneId.of("Europe/Berlin")),
 *         run -> invoices.send(run.scheduledTime(), run.fencingToken()));
 * }</pre>
 *
 * <p>All members record an occurrence before it starts, and so does the {@link dev.grapevine.Arbiter} if there is one. So it starts
 * twice only if the job has {@linkplain JobOptions#retries retries}, if a group without an arbiter goes on after its voters have lost
 * that record, or if its clocks are set back by more than three hours. While the arbiter's store is down, no run starts.
 *
 * <p>Futures fail with {@link RejectedException} if there is no such job or the node is leaving, and with {@link
 * ClusterTimeoutException} if the group or its arbiter does not respond for 30 s; the change may then still happen. Thread-safe.
 */
public final class Jobs {
    private static final int MAX_JOBS = 4_096;
    private static final Duration LEAVE_GRACE = Duration.ofSeconds(20); // Kubernetes kills a pod after 30 s

    private final GroupRunner runner;
    private final Map<String, Job> own = new ConcurrentSkipListMap<>();
    private boolean isLeaving; // guarded by this

    Jobs(GroupRunner runner) {
        this.runner = runner;
    }

    /** Like {@link #schedule(String, Schedule, JobOptions, Job.Task)}, with {@link JobOptions#DEFAULT}. */
    public Job schedule(String name, Schedule schedule, Job.Task task) {
        return schedule(name, schedule, JobOptions.DEFAULT, task);
    }

    /**
     * Lets this member run a job. A new job begins with its next occurrence, and a known one goes on where it was. While members have
     * different schedules for it, as in a rollout, each runs the occurrences of its own.
     *
     * @param name 1 to 253 bytes of UTF-8
     * @throws RejectedException if this member has a job of that name, has 4,096 jobs, or is leaving
     */
    public synchronized Job schedule(String name, Schedule schedule, JobOptions options, Job.Task task) {
        GroupArguments.jobName(name);
        Objects.requireNonNull(schedule, "schedule must not be null");
        Objects.requireNonNull(options, "options must not be null");
        Objects.requireNonNull(task, "task must not be null");
        runner.requireExclusive("jobs");
        String prefix = "cannot schedule job " + name + ": ";
        if (isLeaving || runner.node.isClosed())
            throw new RejectedException(RejectionReason.CLOSED, prefix + "the node is closed or leaving");
        if (own.containsKey(name))
            throw new RejectedException(RejectionReason.CONFLICT, prefix + "this member has a job of that name");
        if (own.size() == MAX_JOBS)
            throw new RejectedException(
                    RejectionReason.LIMIT_EXCEEDED, prefix + "a member can have at most " + MAX_JOBS);
        Job job = runner.apply(machine ->
                new Job(runner, machine.jobs(), name, schedule, options, task, stopped -> own.remove(name, stopped)));
        own.put(name, job);
        return job;
    }

    /** Returns all jobs of the group by name, from this member's copy. A job that no member has is listed until 30 days after it was due. */
    public List<JobStatus> list() {
        return runner.apply(machine -> machine.jobs().records().entrySet().stream()
                .map(job -> JobStatus.of(
                        job.getKey(), job.getValue(), machine.jobs().control(job.getKey())))
                .toList());
    }

    /**
     * Asks for one more run, also of a paused job. It starts within a second, or after the run that is under way. Requests that come
     * before its start share it.
     *
     * @return completes when all members know of the request, and the arbiter if there is one
     */
    public CompletableFuture<Void> trigger(String job) {
        return ExtensionHost.of(runner.node)
                .spans()
                .send(
                        Operation.Kind.JOB_TRIGGER,
                        GroupArguments.jobName(job),
                        Map.of(),
                        Map.of(),
                        headers -> control(job, JobControl.Action.TRIGGER, headers));
    }

    /**
     * Drops a job's occurrences, and holds back its retries, until it is resumed. It also drops those that were due before and have
     * not started. A run that is starting or under way goes on.
     */
    public CompletableFuture<Void> pause(String job) {
        return control(job, JobControl.Action.PAUSE, Headers.NONE);
    }

    /** Ends a pause. */
    public CompletableFuture<Void> resume(String job) {
        return control(job, JobControl.Action.RESUME, Headers.NONE);
    }

    /**
     * {@linkplain JobRun#isCancelled Cancels} the run that is under way, on whichever member, within a second. It is not retried, also
     * if it times out, fails or is lost meanwhile. The next run has a higher fencing token.
     *
     * @return completes when all members know of the request. Fails with a {@link RejectedException} if no run is under way
     */
    public CompletableFuture<Void> cancel(String job) {
        return control(job, JobControl.Action.CANCEL, Headers.NONE);
    }

    private CompletableFuture<Void> control(String job, JobControl.Action action, byte[] headers) {
        runner.requireExclusive("jobs");
        Call<Void> call =
                new Call<>(runner, action.name().toLowerCase(Locale.ROOT) + " job", GroupArguments.jobName(job));
        return call.start(machine -> machine.jobs()
                .control(
                        job,
                        action,
                        headers,
                        GroupRunner.DEFAULT_TIMEOUT.toNanos(),
                        () -> call.complete(null),
                        call::fail));
    }

    boolean has(String job) {
        return own.containsKey(job);
    }

    Collection<Job> own() {
        return own.values();
    }

    synchronized CompletableFuture<Void> stopAll() {
        isLeaving = true;
        return CompletableFuture.allOf(
                List.copyOf(own()).stream().map(job -> job.stop(LEAVE_GRACE)).toArray(CompletableFuture<?>[]::new));
    }

    /** Starts no more runs on this member, and gives those in progress as long as a leave does. */
    CompletableFuture<Boolean> suspendAll() {
        runner.run(machine -> machine.jobs().setSuspended(true));
        return runner.until(machine -> machine.jobs().isIdle(), LEAVE_GRACE);
    }

    void resumeAll() {
        runner.run(machine -> machine.jobs().setSuspended(false));
    }
}
