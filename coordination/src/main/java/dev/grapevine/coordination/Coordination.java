package dev.grapevine.coordination;

import dev.grapevine.ClusterTimeoutException;
import dev.grapevine.Grapevine;
import dev.grapevine.RejectedException;
import dev.grapevine.Ring;
import dev.grapevine.RingOptions;
import dev.grapevine.coordination.engine.GroupMachine;
import dev.grapevine.ring.GroupView;
import dev.grapevine.ring.RingCommand;
import dev.grapevine.runtime.ExtensionHost;
import dev.grapevine.wire.Wire;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/**
 * Scheduled jobs, locks, leader election and rate limits for a <em>group</em>: the members that open the same name, usually the
 * replicas of one service. Groups share nothing.
 *
 * <pre>{@code
 * Coordination group = Coordination.open(node, "shop", RingOptions.exclusive(3));
 * group.jobs().schedule("report", Schedule.fixedRate(Duration.ofHours(1)), run -> report(run.scheduledTime()));
 * }</pre>
 *
 * <p>A group runs on one {@linkplain RingOptions#exclusive exclusive} ring, and is available when that is: with a majority of the
 * expected members, or with any number and an {@link dev.grapevine.Arbiter}. It ends with its node. A graceful leave waits up to 20 s
 * for running jobs and 3 s for held locks, then up to 10 s for their holders to stop, and hands the token buckets on.
 * Runs and locks end sooner if so many members leave together that the majority is lost. Thread-safe.
 */
public final class Coordination {
    private static final String LIMITS_PREFIX = "grapevine/limits/";
    private static final int MAX_NAME_BYTES = 63;
    private static final Duration LOCK_GRACE = Duration.ofSeconds(3);
    private static final Duration CANCELLATION_GRACE = Duration.ofNanos(GroupMachine.CANCELLATION_GRACE_NANOS);
    private static final Duration STEP_TIMEOUT = Duration.ofSeconds(2);

    private final GroupRunner runner;
    private final Jobs jobs;
    private final GroupHealth health;
    private final Election.Registry elections = new Election.Registry();
    private final LimiterStatistics statistics = new LimiterStatistics();
    private volatile boolean isApplicationReady = true;

    private Coordination(Grapevine node, String name, Ring ring) {
        runner = new GroupRunner(node, name, ring);
        jobs = new Jobs(runner);
        runner.start();
        updateReadiness();
        node.onHealthCheck(statistics);
        DefinitionCheck definitions = new DefinitionCheck(runner, jobs, statistics);
        node.onHealthCheck(definitions);
        // Until the next check, a newcomer would take all keys for its own, and give each another burst.
        if (!ring.isExclusive()) node.onMember(change -> definitions.refreshOwners());
        health = new GroupHealth(runner, jobs, this::updateReadiness);
        node.onHealthCheck(health);
    }

    /**
     * Joins a group, without waiting for it. Returns the same object for the same node and name.
     *
     * @param name 1 to 63 bytes of UTF-8
     * @param options of the group's ring, which is called {@code grapevine/group/NAME}. Its lease time decides how long a crash holds things up. A group
     *     with {@link RingOptions#DEFAULT} needs no quorum and no arbiter, and has only rate limiters that fail open.
     *     It is another group than the exclusive one of that name
     * @throws IllegalArgumentException if the name is invalid
     * @throws RejectedException if the group is open with other options, or the node cannot open the ring
     */
    public static Coordination open(Grapevine node, String name, RingOptions options) {
        Wire.checkName("group name", name, MAX_NAME_BYTES);
        Ring ring = node.ring((options.isExclusive() ? GroupView.RING_PREFIX : LIMITS_PREFIX) + name, options);
        return ((GroupExtension) ExtensionHost.of(node)
                        .attach(ring.name(), () -> new Coordination(node, name, ring).asExtension()))
                .group();
    }

    private GroupExtension asExtension() {
        return new GroupExtension(this, runner, statistics, health);
    }

    /** Returns the group's name. */
    public String name() {
        return runner.group;
    }

    /**
     * Waits until this member has a lease. In a running group that takes milliseconds, or with an arbiter about a second. A cold start takes longer. Locks and jobs wait
     * by themselves, but rate limiters fall back until then.
     *
     * @param timeout positive
     * @return fails with a {@link ClusterTimeoutException} that says what is missing
     */
    public CompletableFuture<Void> available(Duration timeout) {
        return runner.until(machine -> machine.hasLease() || !runner.ring.isExclusive(), timeout)
                .thenAccept(hasLease -> {
                    if (!hasLease)
                        throw new ClusterTimeoutException(
                                "group " + name() + " is not available: "
                                        + runner.ring
                                                .unavailableReason()
                                                .orElse("this node does not take part in its ring"),
                                List.of());
                });
    }

    /** Returns whether the group can grant this member a lock now, as far as it knows. {@link #available} waits for that. */
    public boolean isAvailable() {
        return runner.ring.unavailableReason().isEmpty();
    }

    /**
     * Sets whether the application can do its work; it can by default. A member that is not ready starts no job, and does not {@linkplain
     * DistributedLock#onElected lead}, while another can. Runs that are under way go on. The member is not ready either while
     * its node is {@linkplain dev.grapevine.NodeHealth#isReady not}.
     */
    public void setReady(boolean isReady) {
        isApplicationReady = isReady;
        updateReadiness();
    }

    private void updateReadiness() {
        boolean isNodeReady = runner.node.health().isReady(); // not during an input, since it calls others' checks
        runner.run(machine -> {
            boolean isReady = isApplicationReady && isNodeReady;
            if (isReady == machine.isReady()) return;
            machine.setReady(isReady);
            elections.onReadinessChanged(machine);
        });
    }

    /** Returns the group's scheduled jobs. */
    public Jobs jobs() {
        return jobs;
    }

    /**
     * Returns the lock with this name. That costs nothing until it is acquired.
     *
     * @param name 1 to 1024 bytes of UTF-8
     */
    public DistributedLock lock(String name) {
        runner.requireExclusive("locks");
        return new DistributedLock(
                runner, elections, GroupArguments.name("lock name", name), GroupRunner.DEFAULT_TIMEOUT);
    }

    /**
     * Returns a rate limiter. Those with the same name share their buckets, and each request is judged by the limit of its own. So a
     * changed limit holds at once, and what was taken from a bucket stays taken, but keeps nobody waiting for longer than one period. Health reports members that
     * give one name different limits.
     *
     * @param name 1 to 1024 bytes of UTF-8; it becomes a tag of metrics, so put what varies into the key
     */
    public RateLimiter rateLimiter(String name, RateLimit limit) {
        GroupArguments.name("limiter name", name);
        if (!Objects.requireNonNull(limit, "limit must not be null").failsOpen())
            runner.requireExclusive("a rate limiter that fails closed");
        boolean isFirst = !statistics.hasLimiters();
        statistics.declare(name, limit);
        if (isFirst) runner.updateLiveOwners();
        return new RateLimiter(runner, statistics, name, limit);
    }

    /** Jobs end first, because they may use locks. */
    CompletableFuture<?> leave() {
        elections.withdrawAll();
        return jobs.stopAll()
                .thenCompose(done -> {
                    runner.run(machine -> machine.locks().close());
                    return runner.until(machine -> machine.locks().isIdle(), LOCK_GRACE);
                })
                .thenCompose(done -> {
                    runner.run(machine -> machine.locks().revokeAll());
                    // The lease keeps the next holders waiting until these have stopped.
                    return runner.until(
                            machine -> !machine.hasLease() || machine.locks().isIdle(), CANCELLATION_GRACE);
                })
                .thenCompose(done -> {
                    runner.run(machine -> machine.expectNoLease());
                    runner.driver.post(new RingCommand.Drain(runner.ring.name()));
                    return runner.until(machine -> !machine.hasLease() || machine.hasHandedOff(), STEP_TIMEOUT);
                });
    }

    @Override
    public String toString() {
        return "group " + name();
    }
}
