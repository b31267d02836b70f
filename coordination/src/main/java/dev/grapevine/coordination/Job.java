package dev.grapevine.coordination;

import dev.grapevine.Meters;
import dev.grapevine.Metric;
import dev.grapevine.NodeHealth;
import dev.grapevine.coordination.engine.Acquisition;
import dev.grapevine.coordination.engine.JobMachine;
import dev.grapevine.coordination.engine.JobPolicy;
import dev.grapevine.coordination.engine.JobRecord;
import dev.grapevine.coordination.engine.JobTable;
import dev.grapevine.runtime.ExtensionHost;
import dev.grapevine.runtime.Spans;
import dev.grapevine.tracing.Operation;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A job that this member takes part in; see {@link Jobs#schedule}. Thread-safe. */
public final class Job {
    private static final Logger LOG = LoggerFactory.getLogger(Coordination.class);
    private static final Duration RECORDING_TIMEOUT = Duration.ofSeconds(5);

    /** The code of a job. It may block. */
    @FunctionalInterface
    public interface Task {
        /** Does the work of one occurrence. Returning counts as success, so throw if you give up because the run is cancelled. */
        void run(JobRun run) throws Exception;
    }

    private final GroupRunner runner;
    private final String name;
    private final JobOptions options;
    private final String definition;
    private final Task task;
    private final Consumer<Job> onStopped;
    private final JobMachine machine;
    private volatile long lastFailed; // a copy from the record, up to a second old
    private volatile @Nullable Execution execution; // the latest
    private final Set<Execution> unfinished =
            ConcurrentHashMap.newKeySet(); // also those that the job has gone on without

    /** Called during an input of the machine. */
    Job(
            GroupRunner runner,
            JobTable table,
            String name,
            Schedule schedule,
            JobOptions options,
            Task task,
            Consumer<Job> onStopped) {
        this.runner = runner;
        this.name = name;
        this.options = options;
        definition = abbreviate(schedule + ", " + options);
        this.task = task;
        this.onStopped = onStopped;
        machine = table.add(
                name,
                new JobPolicy(
                        abbreviate(schedule.toString()),
                        new NextOccurrence(schedule),
                        JobPolicy.Misfire.valueOf(options.misfire().name()),
                        options.misfireThreshold().toMillis(),
                        options.retries(),
                        options.retryDelay().toMillis(),
                        options.timeout().map(Duration::toMillis).orElse(Long.MAX_VALUE)),
                new Events());
    }

    /** Returns the job's name. */
    public String name() {
        return name;
    }

    /**
     * Starts no more runs on this member; the others go on. A node that leaves does this with a grace period of 20 s.
     *
     * @param grace zero or more; after it, a run that is under way is {@linkplain JobRun#isCancelled cancelled}
     * @return never fails; completes when that run has ended and is recorded, or 5 s after the grace period. The name is then free
     */
    public CompletableFuture<Void> stop(Duration grace) {
        if (grace.isNegative()) throw new IllegalArgumentException("grace must not be negative: " + grace);
        runner.run(group -> machine.stop());
        return runner.until(group -> !machine.isRunning(), grace.isZero() ? Duration.ofNanos(1) : grace)
                .thenCompose(hasEnded -> {
                    runner.run(group -> machine.cancel(JobRecord.Outcome.LOST, "it stopped before the run had ended"));
                    return runner.until(group -> machine.isIdle(), RECORDING_TIMEOUT);
                })
                .thenRun(() -> onStopped.accept(this))
                .copy();
    }

    private void execute(Execution run, byte[] triggerHeaders) {
        try {
            if (run.run(traced(triggerHeaders))) end(run, JobRecord.Outcome.SUCCEEDED, "");
            else runner.run(group -> machine.onTaskSkipped(run.fencingToken()));
        } catch (Exception e) {
            end(run, JobRecord.Outcome.FAILED, e.toString());
            LOG.warn(
                    "{}: job {} has {} in {}",
                    runner.node.name(),
                    name,
                    run.isCancelled() ? "been cancelled" : "failed",
                    run,
                    e);
        } catch (Error e) {
            end(run, JobRecord.Outcome.FAILED, e.toString());
            if (!runner.driver.closed().isDone())
                LOG.warn("{}: job {} has failed in {}: {}", runner.node.name(), name, run, e.toString());
            throw e;
        } finally {
            unfinished.remove(run);
        }
    }

    private Task traced(byte[] triggerHeaders) {
        Spans spans = ExtensionHost.of(runner.node).spans();
        if (!spans.traces(name)) return task;
        return run -> spans.run(
                Operation.Kind.JOB_RUN,
                name,
                Map.of(
                        "grapevine.job.scheduled_time",
                        run.scheduledTime().toString(),
                        "grapevine.job.attempt",
                        Integer.toString(run.attempt())),
                triggerHeaders,
                () -> task.run(run));
    }

    private void end(Execution run, JobRecord.Outcome ofTask, String error) {
        JobRecord.Outcome outcome = run.isCancelled() ? JobRecord.Outcome.LOST : ofTask;
        runner.run(group -> machine.onTaskEnded(run.fencingToken(), outcome, abbreviate(error)));
    }

    private void report(JobRecord.Attempt attempt, long durationNanos) {
        JobRecord.Outcome outcome = attempt.outcome();
        String word =
                outcome == JobRecord.Outcome.SUCCEEDED ? "ok" : outcome.name().toLowerCase(Locale.ROOT);
        if (outcome == JobRecord.Outcome.SKIPPED) runner.node.meters().record(Metric.JOB_MISFIRES, 1, name);
        else runner.node.meters().record(Metric.JOB_RUNS, durationNanos / 1e9, name, word);
        if (outcome == JobRecord.Outcome.SUCCEEDED || outcome == JobRecord.Outcome.FAILED)
            return; // logged with its stack trace
        LOG.warn(
                "{}: job {} {} (due at {})",
                runner.node.name(),
                name,
                attempt.describe(),
                Instant.ofEpochMilli(attempt.of().scheduled()));
    }

    /** Returns one short line of valid Unicode. */
    private static String abbreviate(String text) {
        return text.substring(0, Math.min(text.length(), JobRecord.MAX_TEXT)).replaceAll("[\\p{Cc}\\p{Cs}]", " ");
    }

    /** Returns what all members should agree on. */
    String definition() {
        return definition;
    }

    /** Called during an input of the machine. */
    List<NodeHealth.Reason> reasons(JobTable table) {
        lastFailed = table.record(name).lastFailed();
        long abandoned = unfinished.stream().filter(Execution::isAbandoned).count();
        return new JobHealth(name, options, machine, table, runner.ring).reasons(abandoned);
    }

    /** Adds the age of the last failure. It is in the record, since the member that had it may end before any scrape. */
    void addMetrics(List<Meters.Sample> samples) {
        if (lastFailed == 0) return;
        double seconds = Math.max(0, runner.driver.epochMillis() - lastFailed) / 1e3;
        samples.add(new Meters.Sample(Metric.JOB_SINCE_FAILURE, List.of(name), seconds));
    }

    /** Called during an input of the machine. */
    String storeError() {
        return machine.storeError();
    }

    @Override
    public String toString() {
        return "job " + name;
    }

    private final class Events implements JobMachine.Listener {
        @Override
        @SuppressWarnings("FutureReturnValueIgnored") // the task runs in any case
        public void onStart(JobRecord.Attempt attempt, Acquisition lock, byte[] triggerHeaders) {
            Execution run = new Execution(runner, name, attempt, lock.session());
            execution = run;
            unfinished.add(run);
            Runnable start = () -> runner.driver.executor().execute(() -> execute(run, triggerHeaders));
            if (ExtensionHost.of(runner.node).arbiterRecords() != null) runner.later(start);
            // With a data directory, the claim survives a crash of all members. Without one the flush fails at once.
            else
                runner.later(
                        () -> runner.node.state().flush(RECORDING_TIMEOUT).whenComplete((done, error) -> start.run()));
        }

        @Override
        public void onCancel() {
            runner.later(Objects.requireNonNull(execution)::cancel);
        }

        @Override
        public void onAbandoned() {
            Execution run = Objects.requireNonNull(execution);
            run.abandon();
            runner.spawn(() -> LOG.warn(
                    "{}: job {} goes on, although {} has ignored its cancellation and still runs",
                    runner.node.name(),
                    name,
                    run));
        }

        @Override
        public void onOutcome(JobRecord.Attempt attempt, long durationNanos) {
            runner.later(() -> report(attempt, durationNanos));
        }
    }

    /** Remembers its last result, since the machine asks the same every second. */
    private static final class NextOccurrence implements LongUnaryOperator {
        private final Schedule schedule;
        private long after = -1;
        private long next;

        NextOccurrence(Schedule schedule) {
            this.schedule = schedule;
        }

        @Override
        public long applyAsLong(long millis) {
            if (millis != after)
                next = schedule.next(Instant.ofEpochMilli(millis))
                        .map(Instant::toEpochMilli)
                        .orElse(JobRecord.NEVER);
            after = millis;
            return next;
        }
    }
}
