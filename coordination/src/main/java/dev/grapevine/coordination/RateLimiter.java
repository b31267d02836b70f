package dev.grapevine.coordination;

import dev.grapevine.Metric;
import dev.grapevine.coordination.engine.Charge;
import dev.grapevine.coordination.engine.ChargeResult;
import dev.grapevine.wire.Hash;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/**
 * A token bucket for each key, shared by the members of a {@link Coordination} group.
 *
 * <pre>{@code
 * RateLimiter logins = group.rateLimiter("logins", RateLimit.of(10, Duration.ofMinutes(1)));
 * if (!logins.tryAcquire(user).join().isAllowed()) throw new TooManyRequests();
 * }</pre>
 *
 * <p>One member decides for each key, so the limit is exact while that member stays the same. Buckets follow their keys when members join and leave; only a request
 * whose owner does not answer in time may be charged twice. But a key that moves gets one more burst if the group was opened with {@link
 * dev.grapevine.RingOptions#DEFAULT}, or has lost its majority. If the member that decides does not answer, or the group has no quorum, the next member that responds
 * decides, or at last this one with its share of the limit. So through any single fault <b>at most twice the limit</b> passes, and other
 * clients are not refused. A limiter that {@linkplain RateLimit#failClosed fails closed} refuses instead. A full bucket takes no memory. Immutable and thread-safe.
 */
public final class RateLimiter {
    /**
     * The response to one request.
     *
     * @param remaining the whole permits left in the bucket; 0 if none has decided
     * @param retryAfter until the bucket has enough for a denied request, or the timeout if none has decided; zero if it is allowed
     * @param isFallback whether the decision is not that of the bucket's owner, so it may not be exact
     */
    public record Decision(boolean isAllowed, long remaining, Duration retryAfter, boolean isFallback) {}

    private final GroupRunner runner;
    private final LimiterStatistics statistics;
    private final String name;
    private final RateLimit limit;
    private final long nanosPerPermit;
    private final long timeoutNanos;
    private final byte[] prefix;

    RateLimiter(GroupRunner runner, LimiterStatistics statistics, String name, RateLimit limit) {
        this.runner = runner;
        this.statistics = statistics;
        this.name = name;
        this.limit = limit;
        nanosPerPermit = RateLimit.nanosPerPermit(limit.permits(), limit.period());
        timeoutNanos = GroupArguments.positive("timeout", limit.timeout());
        prefix = (name.length() + ":" + name).getBytes(StandardCharsets.UTF_8);
    }

    /** Like {@link #tryAcquire(String, long)}, for one permit. */
    public CompletableFuture<Decision> tryAcquire(String key) {
        return tryAcquire(key, 1);
    }

    /**
     * Takes permits from the key's bucket if it has them all, and otherwise none.
     *
     * @param key of any length; only a hash of it leaves this node
     * @param permits from 1 to the limit's burst
     * @return never fails, and completes within the limit's timeout
     * @throws IllegalArgumentException if {@code permits} is out of range
     */
    public CompletableFuture<Decision> tryAcquire(String key, long permits) {
        if (permits < 1 || permits > limit.burst())
            throw new IllegalArgumentException(
                    "permits must be from 1 to the burst of " + limit.burst() + ": " + permits);
        Charge charge = new Charge(hash(key), nanosPerPermit, limit.burst(), permits);
        Call<Decision> call = new Call<>(runner, "ask rate limiter", name);
        return call.start(machine -> machine.limits()
                .take(
                        charge,
                        limit.failsOpen(),
                        timeoutNanos,
                        (result, isFallback) -> call.end(future -> future.complete(decide(result, isFallback)))));
    }

    /** Keys often come from clients, who must not find one that shares the bucket of another. */
    private long hash(String key) {
        Objects.requireNonNull(key, "key must not be null");
        MessageDigest digest = Hash.sha256();
        digest.update(prefix);
        return ByteBuffer.wrap(digest.digest(key.getBytes(StandardCharsets.UTF_8)))
                .getLong();
    }

    private Decision decide(ChargeResult result, boolean isNotFromOwner) {
        boolean isDecided = result.remaining() >= 0;
        boolean isFallback = !isDecided || isNotFromOwner && runner.ring.isExclusive(); // otherwise no owner is exact
        boolean isAllowed = isDecided ? result.waitNanos() == 0 : limit.failsOpen();
        statistics.add(name, limit, result, isAllowed, isFallback);
        if (isFallback) count(isAllowed ? "fallback_allowed" : "fallback_denied");
        else count(isAllowed ? "allowed" : "denied");
        Duration retryAfter = isDecided || isAllowed ? Duration.ofNanos(result.waitNanos()) : limit.timeout();
        return new Decision(isAllowed, Math.max(0, result.remaining()), retryAfter, isFallback);
    }

    private void count(String outcome) {
        runner.node.meters().record(Metric.RATE_LIMIT_DECISIONS, 1, name, outcome);
    }

    @Override
    public String toString() {
        return "rate limiter " + name + " (" + limit + ")";
    }
}
