package dev.grapevine.agent.catalog;

import dev.grapevine.ClusterTimeoutException;
import dev.grapevine.Grapevine;
import dev.grapevine.NodeHealth;
import dev.grapevine.runtime.ExtensionHost;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.random.RandomGenerator;

/**
 * Whether this agent is in touch with a majority, which stands for Consul's leader. It asks the members, because those of a minority
 * keep confirming each other's state, and are slow to suspect so many others. Thread-safe.
 */
public final class Majority {
    /** How long a majority may take to respond. */
    public static final Duration TIMEOUT = Duration.ofSeconds(3);

    private static final Duration TICK = Duration.ofSeconds(1);
    // A confirmation lasts in proportion to its cost, so an agent asks 4 members a second when idle, and at most 100.
    private static final Duration IDLE_AGE_PER_MEMBER = Duration.ofMillis(250);
    private static final Duration MIN_AGE_PER_MEMBER = Duration.ofMillis(10);

    /** @param liveMembers 0 before the first */
    private record Contact(long nanos, int liveMembers) {}

    private final Grapevine node;
    private final RandomGenerator random;
    private volatile Contact last;
    private volatile Contact lastAttempt;
    private volatile List<String> silent = List.of(); // in the last attempt, if that has failed
    private volatile boolean isLost;
    private CompletableFuture<Void> heartbeat = CompletableFuture.completedFuture(null); // guarded by this

    Majority(Grapevine node) {
        this.node = node;
        random = new SplittableRandom(node.name().hashCode());
        last = new Contact(nowNanos(), 0);
        lastAttempt = last;
        node.every(TICK, this::tick);
    }

    private void tick() {
        List<String> awaited = silent;
        Duration interval = IDLE_AGE_PER_MEMBER.multipliedBy(lastAttempt.liveMembers);
        if (!isLost
                || node.liveMembers() > lastAttempt.liveMembers
                || age(lastAttempt).compareTo(interval) >= 0) beat();
        // Asking all again is of little use until one that was silent responds.
        else if (!awaited.isEmpty()) ping(awaited.get(random.nextInt(awaited.size())));
    }

    private void ping(String member) {
        long sentNanos = nowNanos();
        node.coordinate(member).thenRun(() -> {
            if (nowNanos() - sentNanos < TICK.toNanos()) beat(); // a late result may be a cached one
        });
    }

    private synchronized void beat() {
        if (heartbeat.isDone()) heartbeat = confirm(IDLE_AGE_PER_MEMBER.multipliedBy(last.liveMembers));
    }

    private long nowNanos() {
        return ExtensionHost.of(node).driver().nowNanos();
    }

    private Duration age(Contact contact) {
        return Duration.ofNanos(nowNanos() - contact.nanos);
    }

    /** Asks the members, unless a majority has responded within {@code maxAge} or 10 ms for each member, and most are still live. */
    public CompletableFuture<Void> confirm(Duration maxAge) {
        Contact known = last;
        Contact attempt = new Contact(nowNanos(), node.liveMembers());
        boolean isRecent = age(known).compareTo(maxAge) < 0
                || age(known).compareTo(MIN_AGE_PER_MEMBER.multipliedBy(known.liveMembers)) < 0;
        if (!isLost && isRecent && known.liveMembers > 0 && 2 * attempt.liveMembers > known.liveMembers)
            return CompletableFuture.completedFuture(null);
        return ExtensionHost.of(node).contactMajority(TIMEOUT).whenComplete((done, error) -> {
            if (error == null) last = attempt;
            lastAttempt = attempt;
            silent = error != null && error.getCause() instanceof ClusterTimeoutException timeout
                    ? timeout.missing()
                    : List.of();
            isLost = error != null;
        });
    }

    /** Returns whether the last attempt to reach a majority has failed. */
    public boolean isLost() {
        return isLost;
    }

    /** Returns the time since this agent is known to have had the majority's state. */
    public Duration staleness(NodeHealth health) {
        return isLost ? Collections.max(List.of(health.staleness(), age(last))) : health.staleness();
    }
}
