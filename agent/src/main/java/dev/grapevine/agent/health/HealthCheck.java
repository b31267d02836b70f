package dev.grapevine.agent.health;

import dev.grapevine.Service.Check;
import dev.grapevine.Service.Health;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/**
 * The state of a check. Its status changes once a result has repeated as often as its thresholds require. Times are
 * those of an {@link AwakeClock}. Not thread-safe.
 */
final class HealthCheck {
    private static final int MAX_REPLICATED_CHARS = 256;
    // The output may differ on every run, and each change is gossiped and wakes blocking queries.
    private static final long FAILING_OUTPUT_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final long PASSING_OUTPUT_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(5);
    private static final long MAX_FIRST_DELAY_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long ALIAS_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /** A status as it is persisted; it holds until a time of the wall clock. */
    record Saved(CheckType type, Health health, String output, long expiresMillis) {}

    private final CheckDefinition definition;
    private final CheckSpec spec;
    private final long intervalNanos; // between runs, or the TTL
    private final Duration deregisterAfter;
    private Health health;
    private String output = "";
    private String replicatedOutput = "";
    private int successes;
    private int failures;
    private boolean running;
    private long updatedNanos;
    private long nextRunNanos;
    private long criticalSinceNanos;
    private long replicatedNanos;

    HealthCheck(CheckDefinition definition, Duration minDeregisterAfter, long nowNanos) {
        this.definition = definition;
        spec = definition.spec();
        intervalNanos = switch (definition.type()) {
            case TTL -> spec.ttlDuration().toNanos();
            case ALIAS -> ALIAS_INTERVAL_NANOS;
            default -> spec.intervalDuration().toNanos();
        };
        deregisterAfter = spec.deregisterAfter(minDeregisterAfter);
        health = spec.initialHealth();
        updatedNanos = nowNanos;
        criticalSinceNanos = nowNanos;
        replicatedNanos = nowNanos - PASSING_OUTPUT_INTERVAL_NANOS;
        // Soon, with jitter so that checks do not all run together.
        nextRunNanos = nowNanos + ThreadLocalRandom.current().nextLong(Math.min(intervalNanos, MAX_FIRST_DELAY_NANOS));
    }

    CheckDefinition definition() {
        return definition;
    }

    Health health() {
        return health;
    }

    /** Returns zero if the check never deregisters its service. */
    Duration deregisterAfter() {
        return deregisterAfter;
    }

    Check current() {
        return definition.toCheck(health, output);
    }

    /** Returns the result for other members, whose output is shorter and may be older. */
    Check replicated() {
        return definition.toCheck(health, replicatedOutput);
    }

    /** Takes over the status of the check that this one replaces. As in Consul, a TTL and the critical time start anew. */
    void resume(HealthCheck previous) {
        health = previous.health;
        output = previous.output;
        replicatedOutput = previous.replicatedOutput;
        successes = previous.successes;
        failures = previous.failures;
        replicatedNanos = previous.replicatedNanos;
    }

    /** Sets the status that holds until the first results, in place of the definition's. */
    void startFrom(Health initial) {
        health = initial;
    }

    /** Returns for how long the check has been critical, if it is. */
    long criticalNanos(long nowNanos) {
        return nowNanos - criticalSinceNanos;
    }

    /** Gives a service that has registered again its full {@link #deregisterAfter}. */
    void restartCriticalTime(long nowNanos) {
        criticalSinceNanos = nowNanos;
    }

    /** Makes the next run due at once. */
    void runNow(long nowNanos) {
        nextRunNanos = nowNanos;
    }

    Saved save(long nowNanos, long nowMillis) {
        long remainingMillis = TimeUnit.NANOSECONDS.toMillis(intervalNanos - (nowNanos - updatedNanos));
        return new Saved(definition.type(), health, output, nowMillis + remainingMillis);
    }

    /** Continues from a status that an earlier process saved. One that has expired can only make things worse. */
    void restore(Saved saved, long nowNanos, long nowMillis) {
        if (saved.type() != definition.type()) return;
        long remainingNanos =
                Math.clamp(TimeUnit.MILLISECONDS.toNanos(saved.expiresMillis() - nowMillis), 0, intervalNanos);
        if (remainingNanos > 0 || saved.health().compareTo(health) >= 0) set(saved.health(), saved.output(), nowNanos);
        updatedNanos = nowNanos - (intervalNanos - remainingNanos);
        tick(nowNanos);
    }

    /** Sets the status regardless of thresholds, as a TTL update does. */
    void set(Health newHealth, String text, long nowNanos) {
        boolean changed = newHealth != health;
        if (changed && newHealth == Health.CRITICAL) criticalSinceNanos = nowNanos;
        health = newHealth;
        updatedNanos = nowNanos;
        // A script's output is limited already, and its end matters most.
        output = definition.type() == CheckType.SCRIPT ? text : shorten(text, spec.maxOutputChars());
        if (changed || isOutputDue(nowNanos)) replicateOutput(nowNanos);
    }

    /** Cuts a text to a length, and marks the cut. */
    static String shorten(String text, int maxChars) {
        if (text.length() <= maxChars) return text;
        int end = maxChars - 1;
        return text.substring(0, end > 0 && Character.isHighSurrogate(text.charAt(end - 1)) ? end - 1 : end) + "…";
    }

    private boolean isOutputDue(long nowNanos) {
        long interval = health == Health.PASSING ? PASSING_OUTPUT_INTERVAL_NANOS : FAILING_OUTPUT_INTERVAL_NANOS;
        return nowNanos - replicatedNanos >= interval
                && !shorten(output, MAX_REPLICATED_CHARS).equals(replicatedOutput);
    }

    private void replicateOutput(long nowNanos) {
        replicatedOutput = shorten(output, MAX_REPLICATED_CHARS);
        replicatedNanos = nowNanos;
    }

    /** Returns whether a run is due, which then counts as in progress until {@link #finishRun}. */
    boolean startRun(long nowNanos) {
        CheckType type = definition.type();
        if (running || nowNanos < nextRunNanos || !(type.isProbe() || type == CheckType.ALIAS)) return false;
        running = true;
        nextRunNanos = nowNanos + Math.min(intervalNanos, Long.MAX_VALUE / 2);
        return true;
    }

    void finishRun(CheckResult result, long nowNanos) {
        running = false;
        if (result.health() == Health.PASSING) {
            failures = 0;
            if (++successes >= spec.successesToPass()) set(Health.PASSING, result.output(), nowNanos);
            return;
        }
        successes = 0;
        failures++;
        // The count starts anew after a restart or a success, which must not make a critical check look better.
        Health early = health == Health.CRITICAL ? result.health() : Health.WARNING;
        if (failures >= spec.failuresToFail()) set(result.health(), result.output(), nowNanos);
        else if (failures >= spec.failuresToWarn()) set(early, result.output(), nowNanos);
    }

    /** Lets a TTL expire and a delayed output out. Returns whether {@link #replicated} changed. */
    boolean tick(long nowNanos) {
        if (definition.type() == CheckType.TTL
                && health != Health.CRITICAL
                && nowNanos - updatedNanos >= intervalNanos) {
            set(
                    Health.CRITICAL,
                    output.isEmpty() ? "TTL expired" : "TTL expired (last output before timeout follows): " + output,
                    nowNanos);
            return true;
        }
        if (!isOutputDue(nowNanos)) return false;
        replicateOutput(nowNanos);
        return true;
    }

    /** Returns whether the check has been critical for longer than {@link #deregisterAfter}. */
    boolean shouldDeregister(long nowNanos) {
        return health == Health.CRITICAL
                && deregisterAfter.isPositive()
                && !definition.serviceId().isEmpty()
                && nowNanos - criticalSinceNanos > deregisterAfter.toNanos();
    }
}
