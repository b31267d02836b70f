package dev.grapevine.testkit.guarantees;

import dev.grapevine.coordination.JobOptions;
import dev.grapevine.coordination.JobRun;
import dev.grapevine.coordination.JobStatus;
import dev.grapevine.coordination.Schedule;
import dev.grapevine.testkit.history.Disturbance.Cause;
import dev.grapevine.testkit.history.History;
import dev.grapevine.testkit.history.Instance;
import dev.grapevine.testkit.history.Setup;
import dev.grapevine.testkit.history.Workload;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.List;
import java.util.OptionalLong;

/** Schedules four jobs: one without retries, one with retries and a timeout, one that is paused, and a long one that runs only when it is triggered, and may be cancelled. */
@SuppressWarnings("FutureReturnValueIgnored") // the history has each outcome
final class JobWorkload implements Workload {
    static final String PREFIX = "job/";
    static final String ONCE = PREFIX + "once";
    static final String RETRIED = PREFIX + "retried";
    static final String PAUSED = PREFIX + "paused";
    static final String NIGHTLY = PREFIX + "nightly";
    static final int PERIOD = 5;
    static final int TIMEOUT = 15;
    static final int RETRIED_PERIOD = 2 * PERIOD;
    static final int RETRIED_LONGEST_RUN = 7;

    record Begins(String job, long scheduledMillis, int attempt, long token) {}

    enum Outcome {
        DONE,
        THREW,
        CANCELLED
    }

    record Ends(String job, long token, Outcome outcome) {}

    /** What the job's record says of the occurrence before the one that begins. */
    record Follows(long token, long scheduledMillis, JobStatus.Outcome outcome) {}

    record Cancel() {}

    record Pause() {}

    record Trigger() {}

    private final Claims claims = new Claims();
    private boolean hasPaused;
    private double nextTriggerAt;

    @Override
    public void start(Instance instance) {
        if (!instance.pod().isParticipant()) return;
        Duration period = Duration.ofSeconds(PERIOD);
        schedule(instance, ONCE, Schedule.fixedRate(period), JobOptions.DEFAULT, 1);
        schedule(
                instance,
                RETRIED,
                Schedule.fixedRate(Duration.ofSeconds(RETRIED_PERIOD)),
                JobOptions.DEFAULT.withRetries(1_000, Duration.ofMillis(200)).withTimeout(Duration.ofSeconds(TIMEOUT)),
                RETRIED_LONGEST_RUN);
        schedule(instance, PAUSED, Schedule.fixedRate(period), JobOptions.DEFAULT, 0);
        schedule(
                instance,
                NIGHTLY,
                Schedule.cron("0 0 29 2 *", ZoneOffset.UTC),
                JobOptions.DEFAULT,
                isReal(instance) ? 0 : 30);
    }

    /** Among real processes health must recover soon, and it reports a run that was cut short until the next one. */
    private static boolean isReal(Instance instance) {
        return instance.history().setup().has(Setup.Option.REAL_PROCESSES);
    }

    private void schedule(Instance instance, String job, Schedule schedule, JobOptions options, double longestSeconds) {
        GroupWorkload.group(instance).jobs().schedule(job, schedule, options, run -> {
            instance.record(new Begins(job, run.scheduledTime().toEpochMilli(), run.attempt(), run.fencingToken()));
            Claims.Claim claim = claims.add(
                    instance,
                    job,
                    () -> run.isCancelled() ? OptionalLong.empty() : OptionalLong.of(run.fencingToken()));
            if (job.equals(ONCE)) recordPredecessor(instance, run);
            Outcome outcome = Outcome.THREW;
            try {
                RpcWorkload.misbehave(instance);
                double seconds = longestSeconds * instance.random().nextDouble();
                if (seconds > 0.5) instance.sleep(seconds);
                outcome = Outcome.DONE;
            } catch (IllegalStateException e) {
                claims.sample(instance); // in a quiet time, the next sample may be seconds away
                if (run.isCancelled() && instance.random().nextBoolean()) hangOn(instance);
                if (!run.isCancelled() || instance.random().nextInt(4) == 0)
                    throw e; // most tasks just return when they are cancelled
            } finally {
                claims.remove(claim);
                instance.record(new Ends(job, run.fencingToken(), run.isCancelled() ? Outcome.CANCELLED : outcome));
            }
        });
    }

    private static void recordPredecessor(Instance instance, JobRun run) {
        for (JobStatus job : GroupWorkload.group(instance).jobs().list()) {
            List<JobStatus.Run> runs = job.runs();
            if (job.name().equals(ONCE) && runs.size() > 1 && runs.getFirst().fencingToken() == run.fencingToken())
                instance.record(new Follows(
                        run.fencingToken(),
                        runs.get(1).scheduledTime().toEpochMilli(),
                        runs.get(1).outcome()));
        }
    }

    /** Ignores the interrupt, as a read from a socket does. */
    private static void hangOn(Instance instance) {
        double seconds = instance.remaining(Cause.HANGING_CODE);
        if (seconds > 0 && Thread.interrupted()) instance.sleep(seconds);
    }

    @Override
    public void step(Instance instance) {
        if (!instance.pod().isParticipant() || !instance.isReady()) return;
        History history = instance.history();
        if (!hasPaused && !history.events(Begins.class).isEmpty()) {
            hasPaused = true;
            instance.call(
                    new Pause(), () -> GroupWorkload.group(instance).jobs().pause(PAUSED));
        }
        // Rarely, so that a run which is lost is often the last one.
        if (hasPaused && history.now() >= nextTriggerAt) {
            nextTriggerAt = history.now() + instance.random().nextDouble(30, 300);
            instance.call(
                    new Trigger(), () -> GroupWorkload.group(instance).jobs().trigger(NIGHTLY));
            if (instance.random().nextInt(4) == 0 && !isReal(instance))
                instance.after(
                        instance.random().nextDouble(15),
                        () -> instance.call(
                                new Cancel(),
                                () -> GroupWorkload.group(instance).jobs().cancel(NIGHTLY)));
        }
    }

    @Override
    public void sample(Instance instance) {
        claims.sample(instance);
    }
}
