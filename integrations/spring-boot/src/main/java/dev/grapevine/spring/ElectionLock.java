package dev.grapevine.spring;

import dev.grapevine.Subscription;
import dev.grapevine.coordination.DistributedLock;
import dev.grapevine.coordination.Lease;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;
import org.jspecify.annotations.Nullable;
import org.springframework.dao.CannotAcquireLockException;

/** An election in the shape of a lock, for one thread; see {@link GrapevineLockRegistry#forLeaderElection}. */
final class ElectionLock implements Lock {
    /** A free lock must be granted even if the caller's time is too short for a round trip. */
    private static final long MIN_WAIT_NANOS = 1_000_000_000;

    /** @param hasBegun true once the initiator has told its candidate, and false if it gives up before that */
    private record Term(Lease lease, Subscription candidacy, CompletableFuture<Boolean> hasBegun) {}

    private final DistributedLock lock;
    private @Nullable Term term;
    private long count;
    private boolean hasFailed;

    ElectionLock(DistributedLock lock) {
        this.lock = lock;
    }

    /** Stands only while it waits, since the initiator does not tell a lock that it has stopped. */
    @Override
    public boolean tryLock(long time, TimeUnit unit) throws InterruptedException {
        if (term == null) {
            term = stand(Math.max(MIN_WAIT_NANOS, unit.toNanos(time)));
            if (term == null) return false;
        } else {
            term.hasBegun.complete(true);
            // After a mere false, the initiator would never unlock.
            if (!term.lease.isHeld())
                throw new CannotAcquireLockException("the term of " + term.lease + " has ended: unlock it first");
        }
        count++;
        return true;
    }

    private @Nullable Term stand(long nanos) throws InterruptedException {
        if (hasFailed) TimeUnit.NANOSECONDS.sleep(MIN_WAIT_NANOS); // so that another instance gets its turn
        hasFailed = false;
        BlockingQueue<Lease> elected = new LinkedBlockingQueue<>();
        CompletableFuture<Boolean> hasBegun = new CompletableFuture<>();
        CompletableFuture<Boolean> givenUp = new CompletableFuture<>();
        Subscription election = lock.onElected(lease -> {
            // The initiator leads until its next heartbeat, and a successor waits for this listener.
            lease.onLost(givenUp::join);
            if (lease.isHeld()) elected.add(lease);
            if (!hasBegun.join())
                throw new IllegalStateException("the initiator has given up at once, as it does if onGranted throws."
                        + " The logger of LockRegistryLeaderInitiator has that exception");
        });
        Subscription candidacy = () -> {
            election.close();
            givenUp.complete(true);
        };
        Lease lease = null;
        try {
            lease = elected.poll(nanos, TimeUnit.NANOSECONDS);
            return lease == null ? null : new Term(lease, candidacy, hasBegun);
        } finally {
            if (lease == null) {
                candidacy.close();
                hasBegun.complete(true);
            }
        }
    }

    @Override
    public void unlock() {
        if (term == null) throw new IllegalMonitorStateException("this thread does not hold " + lock);
        if (--count > 0) return;
        hasFailed = term.hasBegun.complete(false);
        term.candidacy.close();
        term = null;
    }

    @Override
    public void lock() {
        throw onlyForElections();
    }

    @Override
    public void lockInterruptibly() {
        throw onlyForElections();
    }

    @Override
    public boolean tryLock() {
        throw onlyForElections();
    }

    @Override
    public Condition newCondition() {
        throw onlyForElections();
    }

    private static UnsupportedOperationException onlyForElections() {
        return new UnsupportedOperationException(
                "this lock serves only LockRegistryLeaderInitiator; for other uses, call GrapevineLockRegistry.of");
    }

    @Override
    public String toString() {
        return lock.toString();
    }
}
