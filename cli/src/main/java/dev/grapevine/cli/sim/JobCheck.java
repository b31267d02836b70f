package dev.grapevine.cli.sim;

import dev.grapevine.Grapevine;
import dev.grapevine.coordination.Coordination;
import dev.grapevine.coordination.JobOptions;
import dev.grapevine.coordination.JobRun;
import dev.grapevine.coordination.Schedule;
import dev.grapevine.runtime.ExtensionHost;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks one job in {@code pod-life}: its runs never overlap, without retries no occurrence starts twice, and with retries each
 * is completed. The last two are excused once the group has gone on without any member that had a lease at the last run.
 */
final class JobCheck {
    private static final long PERIOD_MILLIS = 10_000;
    private static final long RUN_MILLIS = 2_000;

    private final int retries;
    private final Consumer<String> violations;
    private final TreeSet<Long> unfinished = new TreeSet<>();
    private List<Grapevine> witnesses = List.of();
    private @Nullable JobRun active;
    private long lastToken;
    private long lastMillis;

    JobCheck(int retries, Consumer<String> violations) {
        this.retries = retries;
        this.violations = violations;
    }

    void schedule(Grapevine node, Coordination group, Supplier<List<Grapevine>> leased) {
        JobOptions options = new JobOptions(JobOptions.Misfire.RUN_ALL, Duration.ofMinutes(1), retries, Duration.ZERO);
        group.jobs()
                .schedule("retries-" + retries, Schedule.fixedRate(Duration.ofMillis(PERIOD_MILLIS)), options, run -> {
                    onStart(run, leased.get());
                    long scheduledMillis = run.scheduledTime().toEpochMilli();
                    long remainingMillis = scheduledMillis
                            + RUN_MILLIS
                            - ExtensionHost.of(node).driver().epochMillis();
                    if (remainingMillis > 0)
                        node.newFuture()
                                .completeOnTimeout(true, remainingMillis, TimeUnit.MILLISECONDS)
                                .join();
                    unfinished.remove(scheduledMillis);
                    if (run.equals(active)) active = null;
                });
    }

    void onAdmitted(Grapevine node, List<Grapevine> leased) {
        if (!witnesses.containsAll(leased)
                && leased.stream().noneMatch(other -> !other.equals(node) && witnesses.contains(other)))
            witnesses = List.of();
    }

    private void onStart(JobRun run, List<Grapevine> leased) {
        if (active != null && !active.isCancelled() || run.fencingToken() <= lastToken)
            violations.accept("one-run-at-a-time: " + run + " has started beside another, or with a lower token");
        active = run;
        lastToken = run.fencingToken();
        long millis = run.scheduledTime().toEpochMilli();
        if (Collections.disjoint(witnesses, leased)) {
            unfinished.clear();
            lastMillis = 0;
        }
        witnesses = leased;
        if (retries == 0 && millis <= lastMillis) violations.accept("at-most-once: " + run + " has started again");
        if (lastMillis == 0 && run.attempt() == 1) lastMillis = millis - PERIOD_MILLIS;
        while (lastMillis != 0 && lastMillis < millis) {
            lastMillis += PERIOD_MILLIS;
            if (retries > 0) unfinished.add(lastMillis);
        }
    }

    void verify(long nowMillis) {
        long oldestMillis = unfinished.isEmpty() ? lastMillis + PERIOD_MILLIS : unfinished.first();
        if (nowMillis - oldestMillis > RUN_MILLIS)
            throw new AssertionError("at-least-once: the job with " + retries + " retries has not run for "
                    + Instant.ofEpochMilli(oldestMillis));
    }
}
