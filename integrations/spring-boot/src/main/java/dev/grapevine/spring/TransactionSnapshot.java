package dev.grapevine.spring;

import dev.grapevine.caffeine.ClusterCache;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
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

    private final CacheStamps stamps;

    private TransactionSnapshot(CacheStamps stamps) {
        this.stamps = stamps;
    }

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
        TransactionSnapshot snapshot = new TransactionSnapshot(new CacheStamps(caches));
        TransactionSynchronizationManager.registerSynchronization(snapshot);
        snapshot.resume();
    }

    /** Returns the stamp for what this thread is about to read. */
    static long stamp(ClusterCache<?, ?> cache) {
        return TransactionSynchronizationManager.getResource(KEY) instanceof TransactionSnapshot snapshot
                ? snapshot.stamps.of(cache)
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
