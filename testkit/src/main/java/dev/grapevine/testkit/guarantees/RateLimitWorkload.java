package dev.grapevine.testkit.guarantees;

import dev.grapevine.coordination.RateLimit;
import dev.grapevine.testkit.history.History;
import dev.grapevine.testkit.history.Instance;
import dev.grapevine.testkit.history.Setup;
import dev.grapevine.testkit.history.Workload;
import java.time.Duration;
import java.util.List;

/** Asks more of three rate limiters than they allow: one fails closed, one fails open, and a rollout changes the third. New clients ask a fourth. */
@SuppressWarnings("FutureReturnValueIgnored") // a decision never fails
final class RateLimitWorkload implements Workload {
    static final String CLOSED = "closed";
    static final String OPEN = "open";
    static final String CHANGED = "changed";
    static final String FRESH = "fresh";

    /** A member reports another's limit for at most three intervals of their comparison. */
    private static final double COMPARISON_SECONDS = 100;

    static final RateLimit LIMIT = RateLimit.of(3, Duration.ofSeconds(10));

    /** A decision, which was made between {@code since} and the event. */
    record Decided(
            String limiter, double since, boolean isAllowed, boolean isFallback, double retryAfter, double period) {}

    @Override
    public void step(Instance instance) {
        if (!instance.pod().isParticipant()) return;
        for (int i = 0; i < 2; i++)
            ask(instance, CLOSED, LIMIT.withBurst(burst(instance)).failClosed());
        ask(instance, OPEN, LIMIT);
        if (instance.random().nextInt(4) == 0) ask(instance, FRESH, LIMIT);
        if (instance.random().nextInt(8) == 0)
            ask(
                    instance,
                    CHANGED,
                    instance.pod().revision() == 1
                            ? RateLimit.of(3, Duration.ofDays(1))
                            : RateLimit.of(5, Duration.ofMinutes(1)));
    }

    /** Each rollout changes the size of the first limiter's bucket. In some histories, the pods differ in it all the time. */
    static long burst(Instance instance) {
        boolean podsDiffer = podsDiffer(instance.history().setup());
        return (instance.pod().revision() + (podsDiffer ? instance.pod().host() : 0)) % 2 == 1
                ? LIMIT.burst()
                : 2 * LIMIT.burst();
    }

    /** Returns whether members have recently had different limits. */
    static boolean mayDiffer(History history, double at) {
        return Quorums.participantsBetween(history, at - COMPARISON_SECONDS, at)
                        .map(instance -> List.of(burst(instance), instance.pod().revision() == 1))
                        .distinct()
                        .count()
                > 1;
    }

    private static boolean podsDiffer(Setup setup) {
        return !setup.has(Setup.Option.REAL_PROCESSES)
                && setup.random("two limits").nextInt(4) == 0;
    }

    private static void ask(Instance instance, String limiter, RateLimit limit) {
        double since = instance.history().now();
        GroupWorkload.group(instance)
                .rateLimiter(limiter, limit)
                .tryAcquire(limiter.equals(FRESH) ? instance.unique("user") : "user")
                .thenAccept(decision -> instance.record(new Decided(
                        limiter,
                        since,
                        decision.isAllowed(),
                        decision.isFallback(),
                        decision.retryAfter().toMillis() / 1e3,
                        (double) limit.period().toSeconds())));
    }
}
