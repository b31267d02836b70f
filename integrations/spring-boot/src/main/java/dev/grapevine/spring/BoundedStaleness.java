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
 * members have its write, or one of them has had it for {@link #BOUND}. A reader holds a lease of that length, which the agreement
 * of any peer renews. Once the lease has lapsed, the reader must catch up with all members, since one peer may be as stale as it is.
 * A quarantined node has no lease, since writers do not count it as a member.
 *
 * <p>Neither goes on alone because of a timeout, since a busy node hears responses late. They do so only when the failure detector has
 * found this node isolated. Thread-safe.
 */
final class BoundedStaleness implements AutoCloseable {
    /** A choice: more than the staleness of a busy member, so that a read seldom waits. */
    static final Duration BOUND = Duration.ofSeconds(3);

    private static final Logger LOG = LoggerFactory.getLogger(BoundedStaleness.class);
    private static final Duration TICK = Duration.ofMillis(250);
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final Duration FAIL_FAST_TIMEOUT = Duration.ofSeconds(1);

    private final Grapevine node;
    private final ExtensionHost host;
    private final AtomicLong readableUntilNanos = new AtomicLong(Long.MIN_VALUE);
    private volatile long failFastUntilNanos = Long.MIN_VALUE;

    private final Subscription renewals;
    private final Subscription failures;
    private List<Member> lastMembers;
    private long lastFailureNanos = Long.MIN_VALUE / 2;

    BoundedStaleness(Grapevine node) {
        this.node = node;
        host = ExtensionHost.of(node);
        lastMembers = node.members();
        failures = host.listenInternally(() -> node.onMember(change -> lastFailureNanos()));
        renewals = host.every(TICK, this::renew);
    }

    /**
     * Blocks until every instance that serves a read has this write, and all earlier ones of this node.
     *
     * @throws ClusterTimeoutException if no other member gets it, although this node is not isolated
     */
    void awaitVisible(WriteResult write) {
        long sinceNanos = nowNanos();
        if (!reachesLiveMembers(write, TICK) && reachesOnePeer(write)) {
            sinceNanos = nowNanos();
            reachesLiveMembers(write, BOUND);
        }
        // A member is declared failed sooner than the bound, and may yet resume within it.
        long restNanos = Math.min(sinceNanos, lastFailureNanos()) + BOUND.toNanos() - nowNanos();
        if (restNanos > 0) join(host.driver().delay(restNanos));
    }

    /** Returns false if this node is isolated. The timeout is counted in attempts, so that a pause uses up only one. */
    private boolean reachesOnePeer(WriteResult write) {
        long startNanos = nowNanos();
        for (int attempt = 1; node.liveMembers() > 1; attempt++) {
            try {
                join(write.replicatedTo(2, TICK));
                return true;
            } catch (ClusterTimeoutException e) {
                // Isolation takes less than the bound if the probe interval is short.
                if (nowNanos() - startNanos >= BOUND.toNanos() && node.health().has(NodeHealth.Kind.ISOLATED)) break;
                if (attempt == TIMEOUT.dividedBy(TICK)) throw e;
            } catch (RejectedException e) {
                if (node.liveMembers() > 1) throw e;
            }
        }
        return false;
    }

    /** Compares the members itself, since the listener may hear of a failure later than a wait for that member ends. */
    private synchronized long lastFailureNanos() {
        List<Member> members = node.members();
        if (members.equals(lastMembers)) return lastFailureNanos;
        Set<String> known = failed(lastMembers);
        if (!known.containsAll(failed(members))) lastFailureNanos = nowNanos();
        lastMembers = members;
        return lastFailureNanos;
    }

    private static Set<String> failed(List<Member> members) {
        return members.stream()
                .filter(member -> member.status() == Status.FAILED)
                .map(Member::name)
                .collect(Collectors.toSet());
    }

    private boolean reachesLiveMembers(WriteResult write, Duration timeout) {
        int live = node.liveMembers();
        if (live == 1) return true;
        boolean isMinority = node.health().has(NodeHealth.Kind.QUORUM_LOST); // where a wait for all never completes
        try {
            join(isMinority ? write.replicatedTo(live, timeout) : write.replicatedToAll(timeout));
            return true;
        } catch (ClusterTimeoutException e) {
            LOG.debug("a session is not on all members yet: {}", e.getMessage());
            return false;
        } catch (RejectedException e) {
            if (node.liveMembers() >= live) throw e;
            return reachesLiveMembers(write, timeout);
        }
    }

    /**
     * Blocks until the local replica may be read, which is nearly always at once. A call that follows a timeout waits only
     * briefly, as behind a circuit breaker: Spring's filters repeat a failed lookup, and each request holds a thread.
     *
     * @throws ClusterTimeoutException if this node may lack writes, and does not get them
     */
    void awaitReadable() {
        long nowNanos = nowNanos();
        if (nowNanos < readableUntilNanos.get() && !host.isQuarantined()) return;
        try {
            catchUp(nowNanos < failFastUntilNanos ? FAIL_FAST_TIMEOUT : TIMEOUT);
        } catch (ClusterTimeoutException e) {
            failFastUntilNanos = nowNanos() + TIMEOUT.toNanos();
            throw e;
        }
    }

    /** Blocks until this node has what the members that it reaches had at this call. */
    void catchUp() {
        catchUp(TIMEOUT);
    }

    private void catchUp(Duration timeout) {
        if (!host.hasSynced()) join(node.initialSync(timeout));
        long startNanos = nowNanos();
        join(host.catchUp(timeout));
        extend(startNanos);
    }

    private void renew() {
        long nowNanos = nowNanos();
        if (nowNanos < readableUntilNanos.get())
            extend(nowNanos - node.health().staleness().toNanos());
    }

    private void extend(long currentAsOfNanos) {
        if (host.isQuarantined()) return;
        readableUntilNanos.accumulateAndGet(currentAsOfNanos + BOUND.toNanos(), Math::max);
    }

    /** Returns whether this node has got, within a few seconds, what a majority had at this call. */
    boolean catchUpWithMajority() {
        // Members that failed long ago can deny a read barrier its majority. Then the live ones must do.
        boolean hasQuorum = !node.health().has(NodeHealth.Kind.QUORUM_LOST);
        try {
            join(host.contactMajority(BOUND));
            join(hasQuorum ? host.readBarrier(BOUND) : node.initialSync(BOUND));
            return true;
        } catch (ClusterTimeoutException e) {
            LOG.debug("this node has not caught up with a majority: {}", e.getMessage());
            return false;
        }
    }

    private long nowNanos() {
        return host.driver().nowNanos();
    }

    @Override
    public void close() {
        renewals.close();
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
