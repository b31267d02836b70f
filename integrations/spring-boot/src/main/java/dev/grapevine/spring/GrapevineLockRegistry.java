package dev.grapevine.spring;

import dev.grapevine.coordination.Coordination;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.Lock;
import org.springframework.integration.support.locks.LockRegistry;

/**
 * Keeps Spring Integration's locks in a group, as the {@linkplain Coordination#lock locks} of the same names. It needs no
 * application context.
 *
 * <ul>
 *   <li>As Spring Integration expects, a lock belongs to a thread and is reentrant. It needs no renewal, and takes no memory once
 *       it is unlocked. It has no conditions.
 *   <li>While the group is not available, {@code lock} waits, and {@code tryLock} returns false at most a second after its time.
 *   <li>If the node has lost a lock, entering it again throws {@code CannotAcquireLockException}, as any attempt on a closed node
 *       does. The last {@code unlock} then throws {@link java.util.ConcurrentModificationException}, and the thread can lock anew.
 *       With the starter, a transaction under a lost lock is rolled back.
 * </ul>
 */
public final class GrapevineLockRegistry {
    private GrapevineLockRegistry() {}

    /** Returns a thread-safe registry. Its keys are strings of 1 to 1024 bytes; others cause an {@link IllegalArgumentException}. */
    public static LockRegistry<Lock> of(Coordination group) {
        Objects.requireNonNull(group, "group must not be null");
        Map<ThreadLock.Owner, ThreadLock.Hold> holds = new ConcurrentHashMap<>();
        // Unlike a class, a lambda has no generic signature, which would be invalid with Spring Integration 6.
        return key -> new ThreadLock(group.lock(nameOf(key)), holds);
    }

    /**
     * Returns a registry for a {@code LockRegistryLeaderInitiator}, and for nothing else. Its locks are {@linkplain
     * dev.grapevine.coordination.DistributedLock#onElected elections}, so an instance that is not ready steps down for one that is.
     */
    public static LockRegistry<Lock> forLeaderElection(Coordination group) {
        Objects.requireNonNull(group, "group must not be null");
        return key -> new ElectionLock(group.lock(nameOf(key)));
    }

    private static String nameOf(Object key) {
        if (key instanceof String name) return name;
        throw new IllegalArgumentException("the lock key must be a String: " + key);
    }
}
