package dev.grapevine.cli.sim;

import dev.grapevine.Grapevine;
import dev.grapevine.RingOptions;
import dev.grapevine.coordination.Coordination;
import dev.grapevine.coordination.Lease;
import dev.grapevine.coordination.RateLimit;
import dev.grapevine.ring.GroupView;
import dev.grapevine.runtime.ExtensionHost;
import dev.grapevine.testkit.podlife.Application;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/** The part of {@code pod-life} that checks locks, an election and a rate limit, and runs the {@link JobCheck}s. */
@SuppressWarnings("FutureReturnValueIgnored") // an attempt may fail during a fault, and then promises nothing
final class CoordinationCheck implements Application {
    private static final String GROUP = "pod-life";
    private static final RingOptions OPTIONS = RingOptions.exclusive(3);
    private static final RateLimit LIMIT =
            RateLimit.of(3, Duration.ofMinutes(1)).failClosed();
    private static final long FAILOVER_MILLIS = 30_000;

    private final List<String> violations = new ArrayList<>();
    private final List<JobCheck> jobs = List.of(new JobCheck(0, violations::add), new JobCheck(100, violations::add));
    private final List<Grapevine> running = new ArrayList<>();
    private final Map<String, Lease> lastHolds = new HashMap<>();
    private final List<Lease> sessions =
            new ArrayList<>(); // each pod holds a lock of its own, which ends with its lease
    private double tokens; // of an ideal bucket
    private long decidedMillis;
    private long extraTokens;
    private long extraUntilMillis;
    private int starts;

    private static Coordination group(Grapevine node) {
        return Coordination.open(node, GROUP, OPTIONS);
    }

    private List<Grapevine> leased() {
        running.removeIf(Grapevine::isClosed);
        return running.stream()
                .filter(node -> node.ring(GroupView.RING_PREFIX + GROUP, OPTIONS)
                        .unavailableReason()
                        .isEmpty())
                .toList();
    }

    @Override
    public void start(Grapevine node) {
        running.add(node);
        Coordination group = group(node);
        group.lock("leader").onElected(term -> onGranted("leader", term));
        group.lock("process-" + starts++).onElected(session -> {
            sessions.add(session);
            jobs.forEach(job -> job.onAdmitted(node, leased()));
        });
        for (JobCheck job : jobs) job.schedule(node, group, this::leased);
    }

    @Override
    public void work(Grapevine node, RandomGenerator random) {
        String lock = "order-" + random.nextInt(3);
        long holdMillis = random.nextLong(10_000);
        group(node).lock(lock).acquire(Duration.ofSeconds(10)).thenAccept(lease -> {
            onGranted(lock, lease);
            node.newFuture()
                    .completeOnTimeout(true, holdMillis, TimeUnit.MILLISECONDS)
                    .thenRun(lease::release);
        });
        group(node).rateLimiter("logins", LIMIT).tryAcquire("user").thenAccept(decision -> {
            if (decision.isAllowed()) onAllowed(ExtensionHost.of(node).driver().epochMillis());
        });
    }

    private void onGranted(String lock, Lease lease) {
        if (!lease.isHeld()) return;
        Lease before = lastHolds.put(lock, lease);
        if (before != null && (before.isHeld() || before.fencingToken() >= lease.fencingToken()))
            violations.add(
                    "mutual-exclusion: " + lease + " was granted " + (before.isHeld() ? "beside " : "after ") + before);
    }

    /** Each lease that ends may cost one burst. A decision may arrive up to its timeout after it was made. */
    private void onAllowed(long nowMillis) {
        if (nowMillis > extraUntilMillis) extraTokens = 0;
        int before = sessions.size();
        if (sessions.removeIf(session -> !session.isHeld())) {
            extraTokens += LIMIT.burst() * (before - sessions.size());
            extraUntilMillis = nowMillis + FAILOVER_MILLIS;
        }
        double perMilli = (double) LIMIT.permits() / LIMIT.period().toMillis();
        tokens = Math.min((double) LIMIT.burst(), tokens + (nowMillis - decidedMillis) * perMilli);
        decidedMillis = nowMillis;
        if (extraTokens > 0) extraTokens--;
        else if (--tokens < -perMilli * LIMIT.timeout().toMillis())
            violations.add("limit-holds: more than " + LIMIT + " were allowed");
    }

    @Override
    public void verify(List<Grapevine> nodes) {
        if (!violations.isEmpty()) throw new AssertionError(violations.getFirst());
        Lease leader = lastHolds.get("leader");
        if (leader == null || !leader.isHeld()) throw new AssertionError("there is no leader");
        for (JobCheck job : jobs)
            job.verify(ExtensionHost.of(nodes.getFirst()).driver().epochMillis());
    }
}
