package dev.grapevine.spring;

import dev.grapevine.coordination.RateLimit;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.convert.DurationUnit;

/**
 * The group in which the application's jobs, locks and rate limits live.
 *
 * @param group name of the group, the same on all nodes that share jobs, locks and limits; defaults to the application name
 * @param expectedMembers normal number of nodes, of which a majority must run. With an arbiter, set it only for the
 *     rollout that adds the arbiter. Defaults to 1 on loopback without seeds; otherwise it must be set
 * @param leaseTime about how long a crashed node keeps its locks, 1s to 5m; a pause of half as long costs none
 * @param gracePeriod with an arbiter, how long two or more nodes keep their locks and jobs while it is down, and about
 *     how long new nodes wait after all have crashed; 0 to 1h
 * @param startupTimeout how long readiness waits for the group before it logs what is missing and goes on; 0 does not wait
 * @param shutdownTimeout how long shutdown waits for running jobs before it interrupts them
 * @param rateLimits rate limits by name, each of which is a RateLimiter bean with that qualifier
 */
@ConfigurationProperties(CoordinationProperties.PREFIX)
record CoordinationProperties(
        @Nullable String group,
        @Nullable Integer expectedMembers,
        @DefaultValue("4s") Duration leaseTime,
        @DefaultValue("54s") Duration gracePeriod,
        @DefaultValue("20s") Duration startupTimeout,
        @DefaultValue("20s") Duration shutdownTimeout,
        @DefaultValue Map<String, Limit> rateLimits) {
    static final String PREFIX = "grapevine.coordination";

    /**
     * A token bucket for each key.
     *
     * @param permits how many requests a key may make in each period; must be set
     * @param period the time in which that many permits return, evenly spread; a number without a unit is seconds
     * @param burst how many permits a key can save up; defaults to permits
     * @param failOpen whether other nodes decide if a key's owner does not, which may pass twice the limit; false refuses, and needs a quorum
     * @param timeout how long a request waits for a decision
     */
    record Limit(
            long permits,

            @DefaultValue("1s") @DurationUnit(ChronoUnit.SECONDS)
            Duration period,

            @Nullable Long burst,
            @DefaultValue("true") boolean failOpen,
            @DefaultValue("1s") Duration timeout) {
        RateLimit toRateLimit() {
            return new RateLimit(permits, period, burst == null ? permits : burst, failOpen, timeout);
        }
    }
}
