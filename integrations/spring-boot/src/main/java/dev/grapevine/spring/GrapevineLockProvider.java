package dev.grapevine.spring;

import dev.grapevine.coordination.Coordination;
import dev.grapevine.coordination.DistributedLock;
import dev.grapevine.coordination.Lease;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.LockException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps ShedLock's locks in a group, as the {@linkplain Coordination#lock locks} of the same names. It needs no application context.
 *
 * <ul>
 *   <li>{@code lockAtLeastFor} is a {@linkplain Lease#reserve reservation}, made before the task starts. Nothing shortens it.
 *   <li>{@code lockAtMostFor} {@linkplain Lease#expireAfter ends the hold} of a task that hangs. An instance that crashes, is cut
 *       off or pauses loses its locks sooner, with its lease. A loss is logged, and does not stop the task.
 *   <li>An extension, by {@code LockExtender} or {@code KeepAliveLockProvider}, succeeds as long as the lock is held.
 * </ul>
 *
 * <p>Thread-safe.
 */
public final class GrapevineLockProvider implements ExtensibleLockProvider {
    private static final Logger LOG = LoggerFactory.getLogger(GrapevineLockProvider.class);
    private static final long MIN_WAIT_MILLIS = 1_000;
    private static final long MAX_WAIT_MILLIS = 30_000;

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
        return await(lock.tryAcquire()).flatMap(lease -> new Hold(lease).begin(configuration));
    }

    private static <T> T await(CompletableFuture<T> future) {
        try {
            return SchedulerThreads.join(future);
        } catch (CompletionException e) {
            throw new LockException(Objects.requireNonNullElse(e.getCause(), e));
        }
    }

    private record Hold(Lease lease) implements SimpleLock {
        Optional<SimpleLock> begin(LockConfiguration configuration) {
            try {
                reserve(configuration.getLockAtLeastFor());
                return expireAfter(configuration.getLockAtMostFor());
            } catch (RuntimeException e) {
                unlock();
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
            await(lease.release());
        }
    }
}
