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
 * <p>One member decides for each key, so the limit is exact. Buckets follow their keys when members join and leave; only a request
 * that is under way then may be charged twice. If a member crashes or is cut off, its keys fail open or closed until its lease has
 * ended, and then start with a full bucket: <b>at most one more burst</b>. A full bucket takes no memory. Immutable and thread-safe.
 */
public final class RateLimiter {
    /**
     * The response to one request.
     *
     * @param remaining the whole permits left in the bucket; 0 for a fallback
     * @param retryAfter until the bucket has enough for a denied request, or the timeout for a fallback; zero if it is allowed
     * @param isFallback whether the bucket could not be asked, so that the limiter has failed open or closed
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
                .take(charge, timeoutNanos, result -> call.end(future -> future.complete(decide(result)))));
    }

    /** Keys often come from clients, who must not find one that shares the bucket of another. */
    private long hash(String key) {
        Objects.requireNonNull(key, "key must not be null");
        MessageDigest digest = Hash.sha256();
        digest.update(prefix);
        return ByteBuffer.wrap(digest.digest(key.getBytes(StandardCharsets.UTF_8)))
                .getLong();
    }

    private Decision decide(ChargeResult result) {
        statistics.add(name, limit, result);
        if (result.remaining() >= 0) {
            count(result.waitNanos() == 0 ? "allowed" : "denied");
            return new Decision(
                    result.waitNanos() == 0, result.remaining(), Duration.ofNanos(result.waitNanos()), false);
        }
        count(limit.failsOpen() ? "failed_open" : "failed_closed");

        return new Decision(limit.failsOpen(), 0, limit.failsOpen() ? Duration.ZERO : limit.timeout(), true);
    }

    private void count(String outcome) {
        runner.node.meters().record(Metric.RATE_LIMIT_DECISIONS, 1, name, outcome);
    }

    @Override
    public String toString() {
        return "rate limiter " + name + " (" + limit + ")";
    }
}
