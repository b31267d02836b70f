package dev.grapevine.spring;

import dev.grapevine.coordination.Coordination;
import dev.grapevine.coordination.DistributedLock;
import dev.grapevine.coordination.Lease;
import dev.grapevine.coordination.LeaseLostException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.LockingTaskExecutor;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.LockException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.util.ClassUtils;

/**
 * Keeps ShedLock's locks in a group, as the {@linkplain Coordination#lock locks} of the same names. It needs no application context.
 *
 * <ul>
 *   <li>{@code lockAtLeastFor} is a {@linkplain Lease#reserve reservation}, made before the task starts. Nothing shortens it.
 *   <li>{@code lockAtMostFor} {@linkplain Lease#expireAfter ends the hold} of a task that hangs. An instance that crashes, is cut
 *       off or pauses loses its locks sooner, with its lease. A loss is logged and interrupts the task, and the
 *       starter rolls back its transaction. The next holder waits up to 10 s for the task to end, unless its instance is cut off.
 *   <li>An extension, by {@code LockExtender} or {@code KeepAliveLockProvider}, succeeds as long as the lock is held.
 * </ul>
 *
 * <p>Thread-safe.
 */
public final class GrapevineLockProvider implements ExtensibleLockProvider {
    private static final Logger LOG = LoggerFactory.getLogger(GrapevineLockProvider.class);
    private static final long MIN_WAIT_MILLIS = 1_000;
    private static final long MAX_WAIT_MILLIS = 30_000;
    private static final StackWalker STACK = StackWalker.getInstance(
            Set.of(StackWalker.Option.RETAIN_CLASS_REFERENCE, StackWalker.Option.SHOW_HIDDEN_FRAMES));
    private static final boolean HAS_TRANSACTIONS = ClassUtils.isPresent(
            "org.springframework.transaction.ConfigurableTransactionManager",
            GrapevineLockProvider.class.getClassLoader());

    private final Coordination group;

    /** @param group the same on all instances that run the tasks */
    public GrapevineLockProvider(Coordination group) {
        this.group = Objects.requireNonNull(group, "group must not be null");
    }

    /**
     * Takes the lock if it is free. It waits up to 30 s for a failover, but beyond a second no longer than a {@code lockAtLeastFor}:
     * after that, a free lock does not show that nobody has run the task. Meanwhile the starter gives a scheduler bean a
     * spare thread for its other tasks.
     *
     * @throws LockException if the group is not available, with what is missing
     */
    @Override
    public Optional<SimpleLock> lock(LockConfiguration configuration) {
        long atLeastMillis = configuration.getLockAtLeastFor().toMillis();
        long waitMillis =
                atLeastMillis > 0 ? Math.clamp(atLeastMillis, MIN_WAIT_MILLIS, MAX_WAIT_MILLIS) : MAX_WAIT_MILLIS;
        DistributedLock lock = group.lock(configuration.getName()).withResponseTimeout(Duration.ofMillis(waitMillis));
        return await(lock.tryAcquire()).flatMap(lease -> new Hold(lease, bindIfScoped(lease)).begin(configuration));
    }

    /**
     * Only ShedLock's executor is sure to unlock. Other callers may leave a lock to expire, which would interrupt their thread
     * and fail its later transactions.
     */
    private static Lease.Binding bindIfScoped(Lease lease) {
        List<Class<?>> callers = STACK.walk(frames ->
                frames.<Class<?>>map(StackWalker.StackFrame::getDeclaringClass).toList());
        for (int i = 1; i < callers.size(); i++)
            if (LockingTaskExecutor.class.isAssignableFrom(callers.get(i))
                    && LockProvider.class.isAssignableFrom(callers.get(i - 1))) return bind(lease);
        return () -> {};
    }

    private static Lease.Binding bind(Lease lease) {
        Lease.Binding check = lease.bindToCurrentThread();
        Lease.Binding interruption = lease.interruptCurrentThreadIfLost();
        return () -> {
            interruption.close();
            check.close();
        };
    }

    private static <T> T await(CompletableFuture<T> future) {
        try {
            return SchedulerThreads.join(future);
        } catch (CompletionException e) {
            throw new LockException(Objects.requireNonNullElse(e.getCause(), e));
        }
    }

    private record Hold(Lease lease, Lease.Binding binding) implements SimpleLock {
        Optional<SimpleLock> begin(LockConfiguration configuration) {
            try {
                reserve(configuration.getLockAtLeastFor());
                Optional<SimpleLock> held = expireAfter(configuration.getLockAtMostFor());
                if (held.isEmpty()) binding.close();
                return held;
            } catch (RuntimeException e) {
                binding.close();
                await(lease.release());
                throw e;
            }
        }

        @Override
        public Optional<SimpleLock> extend(Duration lockAtMostFor, Duration lockAtLeastFor) {
            if (expireAfter(lockAtMostFor).isEmpty()) return Optional.empty();
            try {
                reserve(lockAtLeastFor);
            } catch (LockException e) {
                // An exception would silently end the renewals of KeepAliveLockProvider.
                LOG.warn("the lockAtLeastFor of {} may not have been extended", lease, e);
            }
            return lease.isHeld() ? Optional.of(this) : Optional.empty();
        }

        private void reserve(Duration time) {
            if (time.isPositive()) await(lease.reserve(time));
        }

        private Optional<SimpleLock> expireAfter(Duration time) {
            return lease.expireAfter(time.isZero() ? Duration.ofNanos(1) : time) ? Optional.of(this) : Optional.empty();
        }

        @Override
        public void unlock() {
            boolean wasHeld = lease.isHeld();
            binding.close();
            await(lease.release());
            if (!wasHeld && HAS_TRANSACTIONS) failTransaction();
        }

        /** Does not throw, which would replace the task's own exception. */
        private void failTransaction() {
            try {
                lease.close();
            } catch (LeaseLostException e) {
                CommitCheck.failCurrentTransaction(e);
            }
        }
    }
}
