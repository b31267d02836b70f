package dev.grapevine.coordination;

import java.time.Duration;
import java.util.Objects;
import java.util.Optional;

/**
 * What to do about a job's late, failed and hanging runs.
 *
 * @param misfireThreshold the misfire policy applies once an occurrence is later than this; from 1 s to ten years
 * @param retries how often an occurrence is tried again after a run has thrown an exception, timed out or was lost with its member, up to a
 *     million. With 0 it starts at most once; with more, it may also run again after it has done its work
 * @param retryDelay before the first retry, up to ten years. It doubles with each of the next six
 * @param timeout after which a run is {@linkplain JobRun#isCancelled cancelled}, from 1 ms to ten years; empty for none
 */
public record JobOptions(
        Misfire misfire, Duration misfireThreshold, int retries, Duration retryDelay, Optional<Duration> timeout) {
    /** No retries, no timeout, and one run for all occurrences once the first is a minute late. */
    public static final JobOptions DEFAULT =
            new JobOptions(Misfire.RUN_ONCE, Duration.ofMinutes(1), 0, Duration.ofSeconds(1), Optional.empty());

    /** What becomes of occurrences that are later than the threshold, after an outage or a long run. */
    public enum Misfire {
        /** The latest occurrence that is due runs, and those before it are dropped, also if they are less late. */
        RUN_ONCE,
        /** All run, in their order. */
        RUN_ALL,
        /** They are dropped. */
        SKIP
    }

    /** @throws IllegalArgumentException if a value is out of range */
    public JobOptions {
        Objects.requireNonNull(misfire, "misfire must not be null");
        GroupArguments.millis("misfireThreshold", misfireThreshold, 1_000);
        GroupArguments.millis("retryDelay", retryDelay, 0);
        timeout.ifPresent(time -> GroupArguments.millis("timeout", time, 1));
        if (retries < 0 || retries > 1_000_000)
            throw new IllegalArgumentException("retries must be from 0 to 1000000: " + retries);
    }

    /** Creates options without a timeout. */
    public JobOptions(Misfire misfire, Duration misfireThreshold, int retries, Duration retryDelay) {
        this(misfire, misfireThreshold, retries, retryDelay, Optional.empty());
    }

    /** Returns these options with another misfire policy. */
    public JobOptions withMisfire(Misfire policy, Duration threshold) {
        return new JobOptions(policy, threshold, retries, retryDelay, timeout);
    }

    /** Returns these options with retries. */
    public JobOptions withRetries(int count, Duration delay) {
        return new JobOptions(misfire, misfireThreshold, count, delay, timeout);
    }

    /** Returns these options with a timeout for each run, like ShedLock's {@code lockAtMostFor}. */
    public JobOptions withTimeout(Duration time) {
        return new JobOptions(misfire, misfireThreshold, retries, retryDelay, Optional.of(time));
    }

    @Override
    public String toString() {
        return misfire + " after " + GroupArguments.format(misfireThreshold)
                + (retries == 0 ? "" : ", " + retries + " retries after " + GroupArguments.format(retryDelay))
                + timeout.map(time -> ", timeout " + GroupArguments.format(time))
                        .orElse("");
    }
}
