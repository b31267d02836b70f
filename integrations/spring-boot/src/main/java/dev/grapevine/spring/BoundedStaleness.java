package dev.grapevine.spring;

import dev.grapevine.ClusterTimeoutException;
import dev.grapevine.Grapevine;
import dev.grapevine.NodeHealth;
import dev.grapevine.RejectedException;
import dev.grapevine.Subscription;
import dev.grapevine.WriteResult;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.runtime.ExtensionHost;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets a read of the local replica see a write that has completed on another instance, by two rules. A writer waits until all
 * members have its write, or have been silent for {@link #BOUND}. A reader whose replica may be staler than that catches up first.
 *
 * <p>A reader that reaches no majority goes on with what it has: it cannot tell a partition from a crash of the others. Thread-safe.
 */
final class BoundedStaleness implements AutoCloseable {
    /** A choice: more than the staleness of a busy member, so that a read seldom waits. */
    static final Duration BOUND = Duration.ofSeconds(3);

    private static final Logger LOG = LoggerFactory.getLogger(BoundedStaleness.class);
    private static final int ATTEMPTS_PER_BOUND = 3;
    private static final Duration ATTEMPT_TIMEOUT = BOUND.dividedBy(ATTEMPTS_PER_BOUND);
    private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(30);

    private final Grapevine node;
    private final ExtensionHost host;
    private final AtomicLong readableUntilNanos = new AtomicLong(Long.MIN_VALUE);
    private volatile long failFastUntilNanos = Long.MIN_VALUE;

    private final Subscription failures;
    private List<Member> lastMembers;
    private long lastFailureNanos = Long.MIN_VALUE / 2;

    BoundedStaleness(Grapevine node) {
        this.node = node;
        host = ExtensionHost.of(node);
        lastMembers = node.members();
        failures = node.onMember(change -> lastFailureNanos());
    }

    /** Blocks until every instance that serves a read has this write, and all earlier ones of this node. */
    void awaitVisible(WriteResult write) {
        long startNanos = host.driver().nowNanos();
        // In attempts, so that a pause of this process uses up only one.
        for (int attempt = 0; attempt < ATTEMPTS_PER_BOUND; attempt++) if (reachesLiveMembers(write)) break;
        // A member is declared failed sooner than the bound, and may yet resume within it.
        long restNanos = Math.min(startNanos, lastFailureNanos())
                + BOUND.toNanos()
                - host.driver().nowNanos();
        if (restNanos > 0) join(host.driver().delay(restNanos));
    }

    /** Compares the members itself, since the listener may hear of a failure later than a wait for that member ends. */
    private synchronized long lastFailureNanos() {
        List<Member> members = node.members();
        if (members.equals(lastMembers)) return lastFailureNanos;
        Set<String> known = failed(lastMembers);
        if (!known.containsAll(failed(members)))
            lastFailureNanos = host.driver().nowNanos();
        lastMembers = members;
        return lastFailureNanos;
    }

    private static Set<String> failed(List<Member> members) {
        return members.stream()
                .filter(member -> member.status() == Status.FAILED)
                .map(Member::name)
                .collect(Collectors.toSet());
    }

    private boolean reachesLiveMembers(WriteResult write) {
        int live = node.liveMembers();
        if (live == 1) return true;
        boolean isMinority = node.health().has(NodeHealth.Kind.QUORUM_LOST); // where a wait for all never completes
        try {
            join(isMinority ? write.replicatedTo(live, ATTEMPT_TIMEOUT) : write.replicatedToAll(ATTEMPT_TIMEOUT));
            return true;
        } catch (ClusterTimeoutException e) {
            LOG.debug("a session is not on all members yet: {}", e.getMessage());
            return false;
        } catch (RejectedException e) {
            if (node.liveMembers() >= live) throw e;
            return reachesLiveMembers(write);
        }
    }

    /**
     * Blocks until the local replica may be read, which is nearly always at once. A call that follows a timeout makes only
     * one attempt, as behind a circuit breaker: Spring's filters repeat a failed lookup, and each request holds a thread.
     *
     * @throws ClusterTimeoutException if this node lacks writes, and does not get them
     */
    void awaitReadable() {
        long nowNanos = host.driver().nowNanos();
        if (nowNanos < readableUntilNanos.get()) return;
        try {
            refresh(nowNanos, nowNanos < failFastUntilNanos ? ATTEMPT_TIMEOUT : CATCH_UP_TIMEOUT);
        } catch (ClusterTimeoutException e) {
            failFastUntilNanos = host.driver().nowNanos() + CATCH_UP_TIMEOUT.toNanos();
            throw e;
        }
    }

    private void refresh(long nowNanos, Duration timeout) {
        if (!host.hasSynced()) join(node.initialSync(timeout));
        extend(nowNanos - node.health().staleness().toNanos());
        if (nowNanos < readableUntilNanos.get() || node.liveMembers() == 1) return;
        extend(catchUp(timeout) ? nowNanos : host.driver().nowNanos());
    }

    private void extend(long currentAsOfNanos) {
        readableUntilNanos.accumulateAndGet(currentAsOfNanos + BOUND.toNanos(), Math::max);
    }

    /** Blocks until this node has what the others had at this call, and returns true; or returns false if it reaches no majority. */
    boolean catchUp() {
        return catchUp(CATCH_UP_TIMEOUT);
    }

    private boolean catchUp(Duration timeout) {
        for (int attempt = 1; reachesMajority(); attempt++) { // no deadline, which a pause would use up
            // Members that failed long ago can deny a read barrier its majority. Then the live ones must do.
            boolean hasQuorum = !node.health().has(NodeHealth.Kind.QUORUM_LOST);
            try {
                join(hasQuorum ? host.readBarrier(ATTEMPT_TIMEOUT) : node.initialSync(ATTEMPT_TIMEOUT));
                return true;
            } catch (ClusterTimeoutException e) {
                if (attempt == timeout.dividedBy(ATTEMPT_TIMEOUT)) throw e;
            }
        }
        return false;
    }

    private boolean reachesMajority() {
        try {
            join(host.contactMajority(ATTEMPT_TIMEOUT));
            return true;
        } catch (ClusterTimeoutException e) {
            return false;
        }
    }

    @Override
    public void close() {
        failures.close();
    }

    /** Waits, and throws the cause of a failure itself. */
    static <T extends @Nullable Object> T join(CompletableFuture<T> future) {
        try {
            return future.join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof RuntimeException cause ? cause : e;
        }
    }
}
