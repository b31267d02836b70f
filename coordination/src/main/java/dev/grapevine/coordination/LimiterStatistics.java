package dev.grapevine.coordination;

import dev.grapevine.NodeHealth;
import dev.grapevine.coordination.engine.ChargeResult;
import dev.grapevine.management.CoordinationReport.LimiterInfo;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/** Counts the decisions of a group's rate limiters, and reports those that keep falling back. Thread-safe. */
final class LimiterStatistics implements NodeHealth.Check {
    private static final int MAX_GAP_SECONDS = 10; // between the fallbacks of one outage
    private static final int IDLE_SECONDS = 600;

    private record Outage(long firstSecond, long lastSecond, boolean lacksMemory) {}

    private static final class Counts {
        final LongAdder allowed = new LongAdder();
        final LongAdder denied = new LongAdder();
        final LongAdder fallbacks = new LongAdder();
        volatile RateLimit limit;
        volatile long lastSecond;
        volatile @Nullable Outage outage;

        Counts(RateLimit limit) {
            this.limit = limit;
        }
    }

    private final Map<String, Counts> byName = new ConcurrentSkipListMap<>();
    private final AtomicLong seconds = new AtomicLong();

    private volatile boolean hasLimiters;

    void declare(String limiter, RateLimit limit) {
        hasLimiters = true;
        use(limiter, limit);
    }

    /** Returns whether this member has ever had a limiter. */
    boolean hasLimiters() {
        return hasLimiters;
    }

    /** Returns the limits that have been declared or used in the last ten minutes, by name. */
    Map<String, String> definitions() {
        Map<String, String> definitions = new TreeMap<>();
        byName.forEach((name, counts) -> definitions.put(name, counts.limit.describeBucket()));
        return definitions;
    }

    private Counts use(String limiter, RateLimit limit) {
        Counts counts = byName.computeIfAbsent(limiter, name -> new Counts(limit));
        counts.limit = limit;
        counts.lastSecond = seconds.get();
        return counts;
    }

    void add(String limiter, RateLimit limit, ChargeResult result, boolean isAllowed, boolean isFallback) {
        long now = seconds.get();
        Counts counts = use(limiter, limit);
        (isAllowed ? counts.allowed : counts.denied).increment();
        if (!isFallback) return;
        counts.fallbacks.increment();
        Outage before = outageOf(counts);
        counts.outage = new Outage(before == null ? now : before.firstSecond, now, result.equals(ChargeResult.NO_ROOM));
    }

    private @Nullable Outage outageOf(Counts counts) {
        Outage last = counts.outage;
        return last != null && seconds.get() - last.lastSecond <= MAX_GAP_SECONDS ? last : null;
    }

    private @Nullable Outage longOutageOf(Counts counts) {
        Outage outage = outageOf(counts);
        return outage != null && outage.lastSecond - outage.firstSecond >= GroupHealth.STALL.toSeconds()
                ? outage
                : null;
    }

    @Override
    public void onSecond() {
        long now = seconds.incrementAndGet();
        byName.values().removeIf(counts -> now - counts.lastSecond > IDLE_SECONDS);
    }

    @Override
    public List<NodeHealth.Reason> reasons() {
        List<NodeHealth.Reason> reasons = new ArrayList<>();
        byName.forEach((limiter, counts) -> {
            Outage outage = longOutageOf(counts);
            if (outage == null) return;
            String cause = outage.lacksMemory
                    ? "a member has no memory for more keys: add heap or replicas, or shorten the period"
                    : "the owners of keys do not respond in time, or this member has no lease";
            String effect = !counts.limit.failsOpen()
                    ? "keeps failing closed"
                    : outage.lacksMemory ? "keeps failing open" : "may pass twice its limit";
            reasons.add(new NodeHealth.Reason(
                    NodeHealth.Kind.RATE_LIMIT_FAILING,
                    List.of(limiter),
                    "rate limiter " + limiter + " " + effect + ", because " + cause));
        });
        return reasons;
    }

    List<LimiterInfo> rows(String group, String member) {
        List<LimiterInfo> rows = new ArrayList<>();
        byName.forEach((name, counts) -> rows.add(new LimiterInfo(
                group,
                name,
                member,
                counts.limit.toString(),
                counts.allowed.sum(),
                counts.denied.sum(),
                counts.fallbacks.sum(),
                longOutageOf(counts) == null
                        ? "working"
                        : counts.limit.failsOpen() ? "failing_open" : "failing_closed")));
        return rows;
    }
}
