package dev.grapevine.coordination;

import dev.grapevine.ClusterTimeoutException;
import dev.grapevine.Metric;
import dev.grapevine.RejectedException;
import dev.grapevine.Subscription;
import dev.grapevine.coordination.engine.Acquisition;
import dev.grapevine.coordination.engine.Failure;
import java.time.Duration;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A named lock of a {@link Coordination} group. At most one {@link Lease} of it is held at a time, also in a partition. It
 * survives the failure of any member but its holder, and is free 1.1 lease times after that has crashed.
 *
 * <pre>{@code
 * group.lock("invoice-7")
 *         .withLock(Duration.ofSeconds(10), lease -> database.write("invoice-7", result, lease.fencingToken()))
 *         .join();
 * }</pre>
 *
 * <p>It is <b>not reentrant</b>: a second acquisition waits for the first, whichever thread makes it. Waiters are served in the
 * order of their arrival, except across a change of the ring. A lock that nobody holds or waits for takes no memory.
 *
 * <p>Futures fail with {@link RejectedException} if the node is leaving, or holds and waits for 32,768 locks. Immutable and thread-safe.
 */
public final class DistributedLock {
    /** The member that holds or has {@linkplain Lease#reserve reserved} a lock. */
    public record Holder(String member, long fencingToken) {}

    /** What to do while the lock is held. It may block, and must have finished when it returns. */
    @FunctionalInterface
    public interface Work {
        /** Does the work, and passes the lease's fencing token to whatever it writes to. */
        void run(Lease lease) throws Exception;
    }

    /** Like {@link Work}, with a result. */
    @FunctionalInterface
    public interface Computation<T extends @Nullable Object> {
        /** Does the work, and returns its result. */
        T call(Lease lease) throws Exception;
    }

    private final GroupRunner runner;
    private final Election.Registry elections;
    private final String name;
    private final Duration responseTimeout;

    DistributedLock(GroupRunner runner, Election.Registry elections, String name, Duration responseTimeout) {
        this.runner = runner;
        this.elections = elections;
        this.name = name;
        this.responseTimeout = responseTimeout;
    }

    /** Returns the lock's name. */
    public String name() {
        return name;
    }

    /**
     * Returns the same lock, whose {@link #tryAcquire} and {@link #holder} wait this long for the group, and not 30 s.
     *
     * @throws IllegalArgumentException if the timeout is not positive
     */
    public DistributedLock withResponseTimeout(Duration timeout) {
        GroupArguments.positive("timeout", timeout);
        return new DistributedLock(runner, elections, name, timeout);
    }

    /**
     * Waits for the lock, does the work on another thread, and releases the lock. If the lease is lost, that thread is interrupted.
     * The future may be abandoned: the lock is released in any case, and the work does not start if the future has already ended.
     *
     * @param timeout for the wait, positive. To limit the work, begin it with {@link Lease#expireAfter}
     * @return fails like {@link #acquire}, with a {@link LeaseLostException} if the lease was lost before the work had ended, and
     *     otherwise with what the work has thrown
     */
    @SuppressWarnings("NullAway") // the only value of Void
    public CompletableFuture<Void> withLock(Duration timeout, Work work) {
        Objects.requireNonNull(work, "work must not be null");
        return callWithLock(timeout, lease -> {
            work.run(lease);
            return null;
        });
    }

    /** Like {@link #withLock}, for work that has a result. */
    public <T extends @Nullable Object> CompletableFuture<T> callWithLock(Duration timeout, Computation<T> work) {
        return new LockedWork<>(runner, Objects.requireNonNull(work, "work must not be null")).start(acquire(timeout));
    }

    /**
     * Waits for the lock, which the caller must release. The grant is given back if nobody would get it, because the future was
     * cancelled, a {@code get} has timed out or was interrupted, or all stages that depend on it have ended, as by {@code orTimeout}.
     * A stage that ends after the grant can still drop the lease, which {@link #withLock} rules out.
     *
     * @param timeout positive; it includes the round trip
     * @return fails with a {@link ClusterTimeoutException} that names the holder, or what else is in the way
     */
    public CompletableFuture<Lease> acquire(Duration timeout) {
        return new Attempt<Lease>(lease -> lease, null).start(Acquisition.Mode.WAIT, timeout);
    }

    /**
     * Takes the lock if it is free. It does not wait for a holder, but for up to 30 s for a failover.
     *
     * @return empty if the lock is held or reserved. Fails with {@link ClusterTimeoutException} if that stays unknown
     */
    public CompletableFuture<Optional<Lease>> tryAcquire() {
        return new Attempt<Optional<Lease>>(Optional::of, Optional.empty())
                .start(Acquisition.Mode.TRY, responseTimeout);
    }

    /** Asks who holds the lock, or leads its election. Empty if it is free; fails like {@link #tryAcquire}. */
    public CompletableFuture<Optional<Holder>> holder() {
        Call<Optional<Holder>> call = new Call<>(runner, "find the holder of lock", name);
        return call.start(machine -> machine.locks()
                .acquire(
                        name,
                        Acquisition.Mode.INSPECT,
                        TimeUnit.NANOSECONDS.convert(responseTimeout),
                        new Acquisition.Listener() {
                            @Override
                            public void onGranted(Acquisition unasked) {
                                machine.locks().release(unasked);
                                call.complete(Optional.empty());
                            }

                            @Override
                            public void onBusy(String holder, long token) {
                                call.complete(
                                        holder.isEmpty() ? Optional.empty() : Optional.of(new Holder(holder, token)));
                            }

                            @Override
                            public void onFailure(Failure failure) {
                                call.fail(failure);
                            }
                        }));
    }

    /**
     * Stands for election: waits for the lock, and calls the listener each time that this node gets it. The term lasts until the
     * lease is released, which is how a leader steps down, or {@linkplain Lease#onLost lost}. The node stands again once the term
     * has ended and the listener has returned. The listener may block. If it throws, the leader steps down. A member that is
     * not {@linkplain Coordination#setReady ready} leads only while no ready one stands.
     *
     * @return closing it withdraws, and ends a term like a loss. A node that leaves does so by itself
     */
    public Subscription onElected(Consumer<? super Lease> listener) {
        return elections.start(runner, name, Objects.requireNonNull(listener, "listener must not be null"));
    }

    @Override
    public String toString() {
        return "lock " + name;
    }

    private final class Attempt<T> implements Acquisition.Listener {
        private final Call<T> call = new Call<>(runner, "acquire lock", name, runner.driver.resourcePromise());
        private final long startNanos = runner.driver.machineNanos();
        private final Function<Lease, T> ifGranted;
        private final @Nullable T ifBusy;
        private @Nullable Lease lease;

        Attempt(Function<Lease, T> ifGranted, @Nullable T ifBusy) {
            this.ifGranted = ifGranted;
            this.ifBusy = ifBusy;
        }

        CompletableFuture<T> start(Acquisition.Mode mode, Duration timeout) {
            long nanos = GroupArguments.positive("timeout", timeout);
            return call.start(machine -> machine.locks().acquire(name, mode, nanos, this));
        }

        @Override
        public void onGranted(Acquisition acquisition) {
            Lease granted = new Lease(runner, name, acquisition, () -> {});
            lease = granted;
            record("ok");
            call.end(future -> {
                if (!future.complete(ifGranted.apply(granted))) granted.revoke("nobody was waiting for it");
            });
        }

        @Override
        public void onBusy(String holder, long token) {
            record("busy");
            call.complete(ifBusy);
        }

        @Override
        public void onFailure(Failure failure) {
            record(Objects.toString(failure.rejection(), "timed_out").toLowerCase(Locale.ROOT));
            call.fail(failure);
        }

        @Override
        public void onLost() {
            runner.later(Objects.requireNonNull(lease)::lose);
        }

        @Override
        public void onRevoked() {
            runner.later(Objects.requireNonNull(lease)::loseToOperator);
        }

        private void record(String outcome) {
            runner.later(() -> runner.node
                    .meters()
                    .record(
                            Metric.LOCK_ACQUISITIONS,
                            (runner.driver.machineNanos() - startNanos) / 1e9,
                            runner.group,
                            outcome));
        }
    }
}
