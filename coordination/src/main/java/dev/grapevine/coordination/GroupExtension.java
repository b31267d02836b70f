package dev.grapevine.coordination;

import dev.grapevine.Meters;
import dev.grapevine.NodeHealth;
import dev.grapevine.coordination.engine.JobRecord;
import dev.grapevine.coordination.engine.LockClient;
import dev.grapevine.management.CoordinationReport;
import dev.grapevine.management.CoordinationReport.JobInfo;
import dev.grapevine.management.CoordinationReport.LockInfo;
import dev.grapevine.management.CoordinationReport.RunInfo;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.membership.Member;
import dev.grapevine.runtime.ExtensionHost;
import dev.grapevine.runtime.ManagedGroup;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;

/** A group as its node sees it: something that finishes before a leave, and answers operators. */
record GroupExtension(Coordination group, GroupRunner runner, LimiterStatistics limiters, GroupHealth health)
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
            case JOBS -> jobs();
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

    private List<JobInfo> jobs() {
        record Copy(JobStatus job, JobRecord record) {}
        List<Copy> copies = runner.apply(machine -> machine.jobs().records().entrySet().stream()
                .map(job -> new Copy(
                        JobStatus.of(
                                job.getKey(), job.getValue(), machine.jobs().control(job.getKey())),
                        job.getValue()))
                .toList());
        return copies.stream().map(copy -> describe(copy.job, copy.record)).toList();
    }

    private JobInfo describe(JobStatus job, JobRecord record) {
        String self = runner.node.name();
        boolean isOwn = group.jobs().has(job.name());
        boolean isRunnerGone = record.isRunning()
                && runner.node
                        .member(job.runs().getFirst().member())
                        .filter(Member::isLive)
                        .isEmpty();
        List<NodeHealth.Reason> faults = health.reasons().stream()
                .filter(reason -> reason.affected().contains(job.name()))
                .toList();
        JobCondition condition = runner.ring
                .unavailableReason()
                .map(JobCondition::stopped)
                .orElseGet(() -> JobCondition.of(new JobCondition.Facts(
                        self, record, isOwn, job.isPaused(), isRunnerGone, faults, runner.driver.epochMillis())));
        return new JobInfo(
                name(),
                job.name(),
                job.schedule(),
                job.isPaused(),
                isOwn ? List.of(self) : List.of(),
                job.nextRun().map(Instant::toString).orElse(""),
                job.retries().stream().map(Instant::toString).toList(),
                job.runs().stream().map(run -> describeRun(run, isRunnerGone)).toList(),
                condition.status(),
                condition.explanation());
    }

    private static RunInfo describeRun(JobStatus.Run run, boolean isRunnerGone) {
        return new RunInfo(
                run.scheduledTime().toString(),
                run.attempt(),
                run.isTriggered(),
                run.member(),
                run.fencingToken(),
                (run.outcome() == JobStatus.Outcome.SKIPPED ? run.scheduledTime() : run.started()).toString(),
                run.duration().toMillis(),
                run.outcome() == JobStatus.Outcome.RUNNING && isRunnerGone
                        ? "unknown"
                        : run.outcome().name().toLowerCase(Locale.ROOT),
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
