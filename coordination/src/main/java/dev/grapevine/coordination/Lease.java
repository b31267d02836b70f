package dev.grapevine.coordination;

import dev.grapevine.ClusterTimeoutException;
import dev.grapevine.Metric;
import dev.grapevine.RejectedException;
import dev.grapevine.Subscription;
import dev.grapevine.coordination.engine.Acquisition;
import dev.grapevine.coordination.engine.GroupMachine;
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

    private final GroupRunner runner;
    private final String name;
    private final Acquisition acquisition;
    private final Runnable onEnded;
    private final List<Runnable> listeners = new ArrayList<>(); // guarded by this
    private State state = State.HELD; // guarded by this
    private String lossReason = ""; // guarded by this
    private boolean isClosed; // guarded by this

    /** @param onEnded called after each release, which also follows a loss */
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
     * with a stop of them all.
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
     * Interrupts this thread if the lease is {@linkplain #onLost lost}. {@link DistributedLock#withLock} does that by itself.
     *
     * @return close it on this thread when the work has ended, which also clears that interrupt
     */
    public Binding interruptCurrentThreadIfLost() {
        Cancellation cancellation = new Cancellation(runner.driver);
        cancellation.enter();
        Subscription listener = onLost(cancellation::cancel);
        return () -> {
            listener.close();
            cancellation.exitBorrowedThread();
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
     * noticed yet, as after a pause, is logged and goes to the {@linkplain #onLost listeners}.
     *
     * @return never fails; completes when the lock is free for all, or after a second, while the node goes on trying
     */
    public CompletableFuture<Void> release() {
        synchronized (this) {
            if (isHeld()) state = State.RELEASED;
        }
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

    /** Ends the hold, calls the listeners and then releases the lock. Returns whether it was held. */
    @SuppressWarnings("FutureReturnValueIgnored") // a release never fails
    synchronized boolean revoke(String reason) {
        if (state != State.HELD) return false;
        state = State.LOST;
        lossReason = reason;
        List<Runnable> toCall = List.copyOf(listeners);
        runner.driver.executor().execute(() -> {
            CompletableFuture<Boolean> inTime = runner.driver.promise();
            inTime.completeOnTimeout(false, GroupMachine.CANCELLATION_GRACE_NANOS, TimeUnit.NANOSECONDS)
                    .thenAcceptAsync(this::releaseAfterListeners, runner.driver.executor());
            try {
                toCall.forEach(this::call);
            } finally {
                inTime.complete(true);
            }
        });
        return true;
    }

    @SuppressWarnings("FutureReturnValueIgnored") // a release never fails
    private void releaseAfterListeners(boolean haveReturned) {
        if (!haveReturned) LOG.warn("{} gives up {}, although its holder has not stopped", runner.node.name(), this);
        release();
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
