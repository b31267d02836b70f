package dev.grapevine.spring;

import dev.grapevine.coordination.Lease;
import dev.grapevine.coordination.LeaseLostException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/** The locks that threads hold through {@link GrapevineLock}, with the number of calls and transactions that need each. */
final class HeldLocks {
    private record Owner(String lock, Thread thread) {}

    // No ThreadLocal, because a transaction manager may end a transaction on another thread.
    private final Map<Owner, Hold> holds = new ConcurrentHashMap<>();

    /** Enters the lock again if this thread holds it, and otherwise acquires it. */
    Hold enter(String lock, Supplier<Lease> acquire) {
        Owner owner = new Owner(lock, Thread.currentThread());
        Hold hold = holds.get(owner);
        if (hold == null || hold.entries.getAndUpdate(count -> count == 0 ? 0 : count + 1) == 0) {
            hold = new Hold(owner, acquire.get());
            holds.put(owner, hold);
        }
        return hold;
    }

    final class Hold {
        private final Owner owner;
        private final Lease lease;
        private final Lease.Binding binding;
        private final AtomicInteger entries = new AtomicInteger(1);

        private Hold(Owner owner, Lease lease) {
            this.owner = owner;
            this.lease = lease;
            binding = lease.bindToCurrentThread();
        }

        Lease lease() {
            return lease;
        }

        /** Throws a {@link LeaseLostException} on the holder's thread if the lock was lost. */
        void check() {
            if (!lease.isHeld()) Lease.checkCurrentThread();
        }

        /** Undoes one entry, and releases the lock after the last. */
        void exit() {
            if (entries.decrementAndGet() > 0) return;
            holds.remove(owner, this);
            binding.close();
            lease.release().join();
        }
    }
}
