package dev.grapevine.testkit.guarantees;

import dev.grapevine.core.Limit;
import dev.grapevine.testkit.guarantees.RateLimitWorkload.Decided;
import dev.grapevine.testkit.history.Checks;
import dev.grapevine.testkit.history.Disturbance;
import dev.grapevine.testkit.history.Disturbance.Cause;
import dev.grapevine.testkit.history.Event;
import dev.grapevine.testkit.history.History;
import dev.grapevine.testkit.history.Invariant;
import java.util.List;

/** Rate limits. */
final class RateLimitInvariants {
    private static final long BURST = RateLimitWorkload.LIMIT.burst();

    /** Permits per second, on the fastest clock. */
    private static final double RATE = 1.05
            * RateLimitWorkload.LIMIT.permits()
            / RateLimitWorkload.LIMIT.period().toSeconds();

    /** Longer windows hold if all shorter ones do, up to the burst. */
    private static final double WINDOW = 120;

    private static final List<Double> FAULT_WINDOWS = List.of(2.0, 10.0, 30.0);

    static final List<Invariant> ALL = List.of(
            new Invariant("limit-holds", RateLimitInvariants::limitHolds),
            new Invariant("limiters-decide", RateLimitInvariants::limitersDecide),
            new Invariant("limit-degrades-gradually", RateLimitInvariants::limitDegradesGradually),
            new Invariant("new-clients-pass", RateLimitInvariants::newClientsPass),
            new Invariant("debt-ends-in-a-period", RateLimitInvariants::debtEndsInAPeriod));

    private RateLimitInvariants() {}

    private static List<Event<Decided>> allowed(History history, String limiter) {
        return history.events(Decided.class).stream()
                .filter(event ->
                        event.fact().limiter().equals(limiter) && event.fact().isAllowed())
                .toList();
    }

    /** Each lease that ends may take the bucket with it, which then starts full. */
    private static void limitHolds(History history, Checks checks) {
        List<Tenure> sessions = GroupWorkload.sessions(history);
        List<Event<Decided>> allowed = allowed(history, RateLimitWorkload.CLOSED);
        for (int last = 0; last < allowed.size(); last++) {
            double to = allowed.get(last).at();
            double since = to;
            long burst = Quorums.participantsBetween(history, to - WINDOW, to)
                    .mapToLong(RateLimitWorkload::burst)
                    .max()
                    .orElse(BURST);
            for (int first = last; first >= 0 && to - allowed.get(first).at() < WINDOW; first--) {
                since = Math.min(since, allowed.get(first).fact().since());
                double from = since;
                int count = last - first + 1;
                double excess = count - burst - RATE * (to - from);
                checks.require(
                        excess <= 0
                                || excess <= burst * lostLeases(history, sessions, from, to)
                                || allowed.subList(first, last + 1).stream()
                                        .anyMatch(event -> Quorums.excusesTwoOwners(history, checks, event.at())),
                        to,
                        "limiter=closed",
                        () -> count + " requests have passed in " + (to - from) + " s");
            }
        }
    }

    /** A process may decide before the lock that shows its lease is granted, so its end counts too. */
    private static long lostLeases(History history, List<Tenure> sessions, double from, double to) {
        double since = history.lastHealthy(from);
        return sessions.stream()
                        .filter(session ->
                                session.to >= since && session.to <= to && session.to < session.owner.stoppedAt())
                        .count()
                + Quorums.participantsBetween(history, since, to)
                        .filter(instance -> instance.stoppedAt() <= to)
                        .count();
    }

    private static void limitersDecide(History history, Checks checks) {
        List<Tenure> sessions = GroupWorkload.sessions(history);
        if (!history.setup().limits().isEmpty()) return;
        for (Event<Decided> event : history.events(Decided.class))
            if (event.fact().limiter().equals(RateLimitWorkload.CLOSED)
                    && GroupWorkload.isAvailable(history, sessions, event.fact().since() - 2, event.at()))
                checks.require(
                        !event.fact().isFallback(),
                        event.at(),
                        "limiter=closed",
                        () -> event.instance() + " gets no decision");
    }

    /** A member with too many requests under way passes its share by itself, which is at least one request in a period. */
    private static double sharesAtOverload(History history, double from, double window) {
        if (!history.setup().limits().containsKey(Limit.PENDING_CHARGES)) return 0;
        long members = Quorums.participantsBetween(history, from, from + window).count();
        return Math.max(BURST, members) * (1 + RATE * window / BURST);
    }

    private static void limitDegradesGradually(History history, Checks checks) {
        List<Tenure> sessions = GroupWorkload.sessions(history);
        List<Event<Decided>> allowed = allowed(history, RateLimitWorkload.OPEN);
        for (Disturbance fault : history.disturbances(Cause.CRASH, Cause.PAUSE, Cause.PARTITION, Cause.ARBITER_OUTAGE))
            for (double window : FAULT_WINDOWS) {
                double from = fault.from();
                if (allowed.isEmpty()
                        || !history.isAlone(fault, window)
                        || !GroupWorkload.isAvailable(history, sessions, from, from)) continue;
                long count = allowed.stream()
                        .filter(event -> event.fact().since() >= from && event.at() <= from + window)
                        .count();
                checks.require(
                        count <= 2 * (BURST + RATE * window) + sharesAtOverload(history, from, window),
                        from,
                        "limiter=open",
                        () -> count + " requests pass a limit of 3 per 10 s in " + window + " s");
            }
    }

    private static void newClientsPass(History history, Checks checks) {
        for (Event<Decided> event : history.events(Decided.class))
            if (event.fact().limiter().equals(RateLimitWorkload.FRESH))
                checks.require(event.fact().isAllowed(), event, () -> "the first request of a client is refused");
    }

    private static void debtEndsInAPeriod(History history, Checks checks) {
        for (Event<Decided> event : history.events(Decided.class))
            if (!event.fact().isAllowed())
                checks.require(
                        event.fact().retryAfter() <= event.fact().period(),
                        event.at(),
                        "limiter=" + event.fact().limiter(),
                        () -> event.instance() + " tells a client to wait for "
                                + event.fact().retryAfter() + " s, with a period of "
                                + event.fact().period() + " s");
    }
}
