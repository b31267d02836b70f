package dev.grapevine.spring;

import dev.grapevine.caffeine.ClusterCache;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The {@linkplain ClusterCache#stamp stamps} of the caches when a transaction began. What it reads may be as old as that, as with
 * {@code REPEATABLE READ} or, at any isolation level, with JPA's persistence context. So a key that has been evicted since must not
 * be cached. Needs {@code spring-tx}.
 */
final class TransactionSnapshot implements TransactionSynchronization {
    private static final Object KEY = new Object();
    /** For a cache that was opened after the transaction began, and so may have missed an eviction of any key. */
    private static final long BEFORE_ALL_EVICTIONS = Long.MIN_VALUE;

    private final Map<ClusterCache<?, ?>, Long> stamps = new HashMap<>(); // never iterated

    private TransactionSnapshot() {}

    /**
     * Does nothing unless the bean is a transaction manager that blocks.
     *
     * @param caches thread-safe; may grow
     */
    static void takeAtEachBegin(Object bean, Collection<ClusterCaffeineCache> caches) {
        if (!(bean instanceof PlatformTransactionManager && bean instanceof ConfigurableTransactionManager manager))
            return;
        List<TransactionExecutionListener> listeners = new ArrayList<>(manager.getTransactionExecutionListeners());
        listeners.add(new TransactionExecutionListener() {
            @Override
            public void afterBegin(TransactionExecution transaction, @Nullable Throwable failure) {
                if (failure == null) take(caches);
            }
        });
        manager.setTransactionExecutionListeners(listeners);
    }

    private static void take(Collection<ClusterCaffeineCache> caches) {
        if (!TransactionSynchronizationManager.isSynchronizationActive()
                || TransactionSynchronizationManager.hasResource(KEY)) return;
        TransactionSnapshot snapshot = new TransactionSnapshot();
        for (ClusterCaffeineCache cache : caches)
            snapshot.stamps.put(cache.cluster(), cache.cluster().stamp());
        TransactionSynchronizationManager.registerSynchronization(snapshot);
        snapshot.resume();
    }

    /** Returns the stamp for what this thread is about to read. */
    static long stamp(ClusterCache<?, ?> cache) {
        return TransactionSynchronizationManager.getResource(KEY) instanceof TransactionSnapshot snapshot
                ? snapshot.stamps.getOrDefault(cache, BEFORE_ALL_EVICTIONS)
                : cache.stamp();
    }

    @Override
    public void suspend() {
        TransactionSynchronizationManager.unbindResourceIfPossible(KEY);
    }

    @Override
    public void resume() {
        TransactionSynchronizationManager.bindResource(KEY, this);
    }

    @Override
    public void beforeCompletion() {
        suspend();
    }

    /** A new transaction in an {@code afterCommit} has resumed this one. */
    @Override
    public void afterCompletion(int status) {
        suspend();
    }
}
