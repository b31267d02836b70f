package dev.grapevine.spring;

import dev.grapevine.ClusterTimeoutException;
import dev.grapevine.coordination.DistributedLock;
import dev.grapevine.coordination.Lease;
import dev.grapevine.coordination.LeaseLostException;
import java.time.Duration;
import java.util.ConcurrentModificationException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;
import org.jspecify.annotations.Nullable;
import org.springframework.dao.CannotAcquireLockException;

/** A distributed lock that belongs to a thread and is reentrant; see {@link GrapevineLockRegistry}. */
final class ThreadLock implements Lock {
    private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(1);
    private static final Duration FOREVER = Duration.ofNanos(Long.MAX_VALUE);

    /** A thread that enters its lock again is not stuck. That is the heartbeat of a leader, which never unlocks. */
    private static final Duration HEARTBEAT_TIMEOUT = Duration.ofMinutes(1);

    record Owner(String lock, Thread thread) {}

    record Hold(Lease lease, Lease.Binding binding, long count) {}

    private final DistributedLock lock;
    private final Map<Owner, Hold> holds;

    /** @param holds shared by the locks of a registry; each thread touches only its own entries */
    ThreadLock(DistributedLock lock, Map<Owner, Hold> holds) {
        this.lock = lock.withResponseTimeout(RESPONSE_TIMEOUT);
        this.holds = holds;
    }

    @Override
    public void lock() {
        if (!reenter()) enter(lock.acquire(FOREVER).thenApply(Optional::of));
    }

    @Override
    public void lockInterruptibly() throws InterruptedException {
        if (Thread.interrupted()) throw new InterruptedException();
        if (!reenter()) enterInterruptibly(lock.acquire(FOREVER).thenApply(Optional::of));
    }

    @Override
    public boolean tryLock() {
        return reenter() || enter(lock.tryAcquire());
    }

    @Override
    public boolean tryLock(long time, TimeUnit unit) throws InterruptedException {
        if (Thread.interrupted()) throw new InterruptedException();
        if (reenter()) return true;
        Duration timeout = Duration.ofNanos(unit.toNanos(time));
        if (timeout.isPositive() && enterInterruptibly(lock.acquire(timeout).thenApply(Optional::of))) return true;
        // A free lock must be granted even if the time is too short for a round trip.
        return timeout.compareTo(RESPONSE_TIMEOUT) < 0 && enterInterruptibly(lock.tryAcquire());
    }

    /** Throws for a lost lock: after a mere false, the leader initiator would never unlock it, and so never lead again. */
    private boolean reenter() {
        Hold hold = holds.get(owner());
        if (hold == null) return false;
        if (!hold.lease.isHeld()) throw new CannotAcquireLockException(hold.lease + " was lost: unlock it first");
        holds.put(owner(), new Hold(hold.lease, hold.binding, hold.count + 1));
        hold.lease.warnAfter(HEARTBEAT_TIMEOUT);
        return true;
    }

    private boolean enter(CompletableFuture<Optional<Lease>> attempt) {
        try {
            return onResponse(attempt.join());
        } catch (CompletionException e) {
            return onFailure(e.getCause());
        }
    }

    @SuppressWarnings("FutureReturnValueIgnored") // an attempt that fails leaves nothing to release
    private boolean enterInterruptibly(CompletableFuture<Optional<Lease>> attempt) throws InterruptedException {
        try {
            return onResponse(attempt.get());
        } catch (ExecutionException e) {
            return onFailure(e.getCause());
        } catch (InterruptedException e) {
            attempt.thenAccept(granted -> granted.ifPresent(Lease::release));
            throw e;
        }
    }

    private boolean onResponse(Optional<Lease> granted) {
        granted.ifPresent(lease -> holds.put(owner(), new Hold(lease, lease.bindToCurrentThread(), 1)));
        return granted.isPresent();
    }

    private boolean onFailure(@Nullable Throwable cause) {
        if (cause instanceof ClusterTimeoutException) return false;
        throw new CannotAcquireLockException("cannot acquire " + lock, cause);
    }

    @Override
    public void unlock() {
        Hold hold = holds.remove(owner());
        if (hold == null) throw new IllegalMonitorStateException("this thread does not hold " + lock);
        if (hold.count > 1) {
            holds.put(owner(), new Hold(hold.lease, hold.binding, hold.count - 1));
            return;
        }
        hold.binding.close();
        try {
            hold.lease.close();
        } catch (LeaseLostException e) {
            CommitCheck.failCurrentTransaction(e);
            throw new ConcurrentModificationException(e.getMessage(), e);
        }
    }

    @Override
    public Condition newCondition() {
        throw new UnsupportedOperationException("a distributed lock has no conditions");
    }

    private Owner owner() {
        return new Owner(lock.name(), Thread.currentThread());
    }

    @Override
    public String toString() {
        return lock.toString();
    }
}
