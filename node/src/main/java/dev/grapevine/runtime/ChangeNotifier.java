package dev.grapevine.runtime;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;

/**
 * Wakes threads that wait for a machine's state to change. Takes no lock on the event loop while there are no waiters.
 */
final class ChangeNotifier {
    private final AtomicInteger waiters = new AtomicInteger();
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();
    private volatile long changes;
    private volatile boolean ended;

    /** Signals a change. Must be called on the event loop. */
    @SuppressWarnings("NonAtomicVolatileUpdate") // one writer
    void change() {
        changes++;
        if (waiters.get() > 0) wake();
    }

    /** Signals that the machine has stopped. */
    void end() {
        ended = true;
        wake();
    }

    private void wake() {
        lock.lock();
        try {
            changed.signalAll();
        } finally {
            lock.unlock();
        }
    }

    /** Blocks until a condition holds. Returns false on timeout, or if the machine stopped first. */
    boolean await(BooleanSupplier condition, Duration timeout) throws InterruptedException {
        long remainingNanos = timeout.toNanos();
        waiters.incrementAndGet();
        try {
            while (true) {
                boolean last = ended;
                long seen = changes;
                if (condition.getAsBoolean())
                    return true; // outside the lock, since the condition may call into the event loop
                if (last || remainingNanos <= 0) return false;
                lock.lock();
                try {
                    while (seen == changes && !ended && remainingNanos > 0)
                        remainingNanos = changed.awaitNanos(remainingNanos);
                } finally {
                    lock.unlock();
                }
            }
        } finally {
            waiters.decrementAndGet();
        }
    }
}
