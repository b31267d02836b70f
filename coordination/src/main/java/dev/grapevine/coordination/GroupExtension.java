package dev.grapevine.coordination;

import dev.grapevine.Meters;
import dev.grapevine.coordination.engine.LockClient;
import dev.grapevine.management.CoordinationReport;
import dev.grapevine.management.CoordinationReport.JobInfo;
import dev.grapevine.management.CoordinationReport.LockInfo;
import dev.grapevine.management.CoordinationReport.RunInfo;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.runtime.ExtensionHost;
import dev.grapevine.runtime.ManagedGroup;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;

/** A group as its node sees it: something that finishes before a leave, and answers operators. */
record GroupExtension(Coordination group, GroupRunner runner, LimiterStatistics limiters)
        implements ExtensionHost.Extension, ManagedGroup {
    @Override
    public CompletableFuture<?> beforeLeave() {
        return group.leave();
    }

    @Override
    public CompletableFuture<?> beforeSuspend() {
        return group.jobs().suspendAll();
    }

    @Override
    public void afterResume() {
        group.jobs().resumeAll();
    }

    @Override
    public void addMetrics(List<Meters.Sample> samples) {
        for (Job job : group.jobs().own()) job.addMetrics(samples);
    }

    @Override
    public String name() {
        return group.name();
    }

    @Override
    public List<? extends CoordinationReport.Row> rows(CoordinationReport.Part part) {
        return switch (part) {
            case JOBS -> group.jobs().list().stream().map(this::describe).toList();
            case LOCKS ->
                runner.apply(machine -> machine.locks().uses()).entrySet().stream()
                        .map(lock -> describe(lock.getKey(), lock.getValue()))
                        .toList();
            case LIMITS -> limiters.rows(name(), runner.node.name());
        };
    }

    private LockInfo describe(String lock, LockClient.Use use) {
        return new LockInfo(name(), lock, runner.node.name(), use.token(), use.heldNanos() / 1_000_000, use.waiters());
    }

    private JobInfo describe(JobStatus job) {
        return new JobInfo(
                name(),
                job.name(),
                job.schedule(),
                job.isPaused(),
                group.jobs().has(job.name()) ? List.of(runner.node.name()) : List.of(),
                job.nextRun().map(Instant::toString).orElse(""),
                job.retries().stream().map(Instant::toString).toList(),
                job.runs().stream().map(GroupExtension::describeRun).toList());
    }

    private static RunInfo describeRun(JobStatus.Run run) {
        return new RunInfo(
                run.scheduledTime().toString(),
                run.attempt(),
                run.isTriggered(),
                run.member(),
                run.fencingToken(),
                run.started().toString(),
                run.duration().toMillis(),
                run.outcome().name().toLowerCase(Locale.ROOT),
                run.error());
    }

    @Override
    public CompletableFuture<Void> control(String job, ManagementRequest.JobAction action) {
        return switch (action) {
            case TRIGGER -> group.jobs().trigger(job);
            case PAUSE -> group.jobs().pause(job);
            case RESUME -> group.jobs().resume(job);
            case CANCEL -> group.jobs().cancel(job);
        };
    }

    @Override
    public boolean release(String lock, long token) {
        return runner.apply(machine -> machine.locks().revoke(lock, token));
    }
}
