package dev.grapevine.coordination;

import dev.grapevine.ClusterTimeoutException;
import dev.grapevine.Metric;
import dev.grapevine.RejectedException;
import dev.grapevine.Subscription;
import dev.grapevine.coordination.engine.Acquisition;
import dev.grapevine.coordination.engine.GroupMachine;
import dev.grapevine.coordination.engine.LockClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One hold of a {@link DistributedLock}. It belongs to whoever has this object, so any thread may release it. It needs no
 * renewal: it lasts until it is released, or the node loses its lease in the group's ring. Thread-safe.
 *
 * <p>No lock can stop a process that pauses between checking {@link #isHeld} and acting, so pass the {@link #fencingToken} to
 * whatever you write to. {@link DistributedLock#withLock} releases its lease by itself, so prefer that to keeping one.
 */
public final class Lease implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Coordination.class);

    /** Says that a thread works under a lease; see {@link #bindToCurrentThread}. */
    @FunctionalInterface
    public interface Binding extends AutoCloseable {
        /** Ends the binding, but does not release the lease. */
        @Override
        void close();
    }

    private enum State {
        HELD,
        LOST,
        RELEASED
    }

    /** A thread that a loss interrupts, and that the release then waits for. */
    private record Worker(Cancellation cancellation, CompletableFuture<Void> stopped) {}

    private final GroupRunner runner;
    private final String name;
    private final Acquisition acquisition;
    private final Runnable onEnded;
    private final List<Runnable> listeners = new ArrayList<>(); // guarded by this
    private final List<Worker> workers = new ArrayList<>(); // guarded by this
    private @Nullable CompletableFuture<Void> releaseAfterLoss; // guarded by this
    private State state = State.HELD; // guarded by this
    private String lossReason = ""; // guarded by this
    private boolean isClosed; // guarded by this

    /** @param onEnded called after each release, or after the one that follows a loss */
    Lease(GroupRunner runner, String name, Acquisition acquisition, Runnable onEnded) {
        this.runner = runner;
        this.name = name;
        this.acquisition = acquisition;
        this.onEnded = onEnded;
    }

    /** Returns a positive number that is higher than that of every earlier hold of this lock. Consecutive tokens may be far apart. */
    public long fencingToken() {
        return acquisition.token();
    }

    /** Returns whether the lock is held at this moment. It reads the clocks, so it is right after a pause too. Once false, it stays false. */
    public synchronized boolean isHeld() {
        if (!runner.hasSession(acquisition.session())) lose();
        return state == State.HELD;
    }

    /**
     * Adds a listener that is called once if the hold ends other than by its release, at once if it already has. The next holder
     * waits up to 10 s for the listeners that were added in time, unless this node is cut off.
     */
    public synchronized Subscription onLost(Runnable listener) {
        Objects.requireNonNull(listener, "listener must not be null");
        if (state == State.LOST) runner.driver.executor().execute(listener);
        else listeners.add(listener);
        return () -> remove(listener);
    }

    private synchronized void remove(Runnable listener) {
        listeners.remove(listener);
    }

    /**
     * Keeps the lock from being acquired again for this time, even if it is released or this node crashes, like ShedLock's
     * {@code lockAtLeastFor}. It never shortens an earlier reservation. A reservation costs a message to every member, and ends
     * when none of those remains in the group.
     *
     * @return completes when all members know. Fails with {@link RejectedException} if the lock is not held, and with {@link
     *     ClusterTimeoutException} after 30 s
     * @throws IllegalArgumentException if the time is not positive
     */
    public CompletableFuture<Void> reserve(Duration time) {
        long nanos = GroupArguments.positive("time", time);
        Call<Void> call = new Call<>(runner, "reserve lock", name);
        return call.start(machine -> machine.registers()
                .reserve(
                        acquisition,
                        nanos,
                        GroupRunner.DEFAULT_TIMEOUT.toNanos(),
                        () -> call.complete(null),
                        call::fail));
    }

    /**
     * Ends the hold like a {@linkplain #onLost loss} after this time from now, in place of any time set before. That keeps a holder
     * which hangs from blocking the others, like ShedLock's {@code lockAtMostFor}. It sends no message.
     *
     * @return whether the lock is still held
     * @throws IllegalArgumentException if the time is not positive
     */
    public boolean expireAfter(Duration time) {
        long nanos = GroupArguments.positive("time", time);
        Runnable expire = () -> lose("it was not released within " + time);
        return isHeld()
                && runner.apply(machine -> machine.locks().expireAfter(acquisition, nanos, () -> runner.later(expire)));
    }

    /**
     * Sets for how much longer this hold is expected to last. After that, health reports it as {@code LOCK_STUCK} if others have asked
     * for the lock. The default is a minute from the grant, and never for a leader's term or after {@link #expireAfter}. It sends no message.
     *
     * @throws IllegalArgumentException if the time is not positive
     */
    public void warnAfter(Duration time) {
        long nanos = GroupArguments.positive("time", time);
        runner.run(machine -> machine.locks().warnAfter(acquisition, nanos));
    }

    /**
     * Notes that this thread works under this lease, for {@link #checkCurrentThread}. {@link DistributedLock#withLock} does that
     * by itself.
     *
     * @return closing it, on any thread, ends the binding
     */
    public Binding bindToCurrentThread() {
        return ThreadBindings.bind(List.of(this::throwIfLost));
    }

    /**
     * Interrupts this thread if the lease is {@linkplain #onLost lost}. The next holder then waits up to 10 s for the binding to be
     * closed, unless this node is cut off. {@link DistributedLock#withLock} does that by itself.
     *
     * @return close it on this thread when the work has ended, which also clears that interrupt
     */
    public synchronized Binding interruptCurrentThreadIfLost() {
        Worker worker = new Worker(new Cancellation(runner.driver), runner.driver.promise());
        worker.cancellation.enter();
        if (state == State.LOST) runner.driver.executor().execute(worker.cancellation::cancel);
        else workers.add(worker);
        return () -> {
            synchronized (this) {
                workers.remove(worker);
            }
            worker.cancellation.exitBorrowedThread();
            worker.stopped.complete(null);
        };
    }

    /**
     * Checks the leases and the job run that this thread works under, if any. Call it before a commit, as the Spring starter does.
     * It narrows the gap that only a fencing token closes.
     *
     * @throws LeaseLostException if a lease that is {@linkplain #bindToCurrentThread bound} to this thread was lost, or its run was cancelled
     */
    public static void checkCurrentThread() {
        ThreadBindings.current().forEach(Runnable::run);
    }

    private void throwIfLost() {
        LeaseLostException loss = loss(null);
        if (loss != null) throw loss;
    }

    /** Returns null unless the hold has ended before its release. */
    synchronized @Nullable LeaseLostException loss(@Nullable Throwable cause) {
        return isHeld() || state == State.RELEASED
                ? null
                : new LeaseLostException(this + " was lost, so others may have held it: " + lossReason, cause);
    }

    /**
     * Releases the lock. Does nothing to a later hold, so it is harmless after a loss and when repeated. A loss that nobody has
     * noticed yet, as after a pause, is logged and goes to the {@linkplain #onLost listeners}. After a loss, this call does not
     * shorten the next holder's wait for them, or for {@linkplain #interruptCurrentThreadIfLost interrupted threads}.
     *
     * @return never fails; completes when the lock is free for all, or after a second, while the node goes on trying
     */
    public CompletableFuture<Void> release() {
        synchronized (this) {
            if (isHeld()) state = State.RELEASED;
            // With a timeout, because the caller may be one of those that this release waits for.
            if (releaseAfterLoss != null)
                return releaseAfterLoss
                        .copy()
                        .completeOnTimeout(null, LockClient.RELEASE_TIMEOUT_NANOS, TimeUnit.NANOSECONDS);
        }
        return releaseNow();
    }

    private CompletableFuture<Void> releaseNow() {
        Call<Void> call = new Call<>(runner, "release lock", name);
        CompletableFuture<Void> released =
                call.start(machine -> machine.locks().release(acquisition, () -> call.complete(null)));
        onEnded.run();
        return released;
    }

    /**
     * Calls {@link #release}, and waits for it.
     *
     * @throws LeaseLostException if the lease was lost before, unless this call is a repetition
     */
    @Override
    public void close() {
        boolean isRepeated;
        synchronized (this) {
            isRepeated = isClosed;
            isClosed = true;
        }
        release().join();
        if (!isRepeated) throwIfLost();
    }

    void lose() {
        lose(runner.ring.unavailableReason().orElse("it is leaving, or its lease had run out"));
    }

    void loseToOperator() {
        lose("an operator has released it");
    }

    private void lose(String reason) {
        if (revoke(reason))
            runner.driver.executor().execute(() -> {
                LOG.warn("{} has lost the lock {}: {}", runner.node.name(), name, reason);
                runner.node.meters().record(Metric.LOCKS_LOST, 1, runner.group);
            });
    }

    /** Ends the hold, tells the holder, and releases the lock once it has stopped. Returns whether it was held. */
    @SuppressWarnings("FutureReturnValueIgnored") // a release never fails
    synchronized boolean revoke(String reason) {
        if (state != State.HELD) return false;
        state = State.LOST;
        lossReason = reason;
        List<Worker> toInterrupt = List.copyOf(workers);
        List<Runnable> toCall = List.copyOf(listeners);
        CompletableFuture<Boolean> inTime = runner.driver.promise();
        releaseAfterLoss = inTime.thenComposeAsync(this::releaseAfterHolder, runner.driver.executor());
        runner.driver.executor().execute(() -> {
            inTime.completeOnTimeout(false, GroupMachine.CANCELLATION_GRACE_NANOS, TimeUnit.NANOSECONDS);
            try {
                for (Worker worker : toInterrupt) worker.cancellation.cancel();
                toCall.forEach(this::call);
            } finally {
                CompletableFuture.allOf(
                                toInterrupt.stream().map(Worker::stopped).toArray(CompletableFuture<?>[]::new))
                        .thenRun(() -> inTime.complete(true));
            }
        });
        return true;
    }

    private CompletableFuture<Void> releaseAfterHolder(boolean hasStopped) {
        if (!hasStopped) LOG.warn("{} gives up {}, although its holder has not stopped", runner.node.name(), this);
        return releaseNow();
    }

    private void call(Runnable listener) {
        try {
            listener.run();
        } catch (Exception e) { // Kotlin code may throw a checked one
            LOG.error("a listener for the loss of lock {} has failed", name, e);
        }
    }

    @Override
    public String toString() {
        return "lock " + name + " (token " + fencingToken() + ")";
    }
}
