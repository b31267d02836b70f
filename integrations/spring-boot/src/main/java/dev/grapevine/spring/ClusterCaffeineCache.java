package dev.grapevine.spring;

import com.github.benmanes.caffeine.cache.LoadingCache;
import dev.grapevine.Grapevine;
import dev.grapevine.caffeine.ClusterCache;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.cache.caffeine.CaffeineCache;
import org.springframework.cache.interceptor.SimpleKey;

/**
 * A Caffeine cache of Spring whose evictions and updates reach all members. It extends {@link CaffeineCache} so that
 * Spring Boot still finds its metrics.
 */
final class ClusterCaffeineCache extends CaffeineCache {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterCaffeineCache.class);

    private final CaffeineCache local;
    private final ClusterCache<Object, Object> cluster;
    private final @Nullable Invocation invocation;

    /**
     * The call of an annotated method.
     *
     * @param stamp taken before the method reads or writes the source of the data
     * @param isLoad true for {@code @Cacheable}, whose put changes nothing that other members have
     * @param evictions gets, for each change, what evicts its keys on all members
     */
    private record Invocation(long stamp, boolean isLoad, Consumer<Runnable> evictions) {}

    ClusterCaffeineCache(Grapevine node, CaffeineCache local) {
        this(
                local,
                ClusterCache.of(node, local.getName(), local.getNativeCache(), ClusterCaffeineCache::describe),
                null);
    }

    private ClusterCaffeineCache(
            CaffeineCache local, ClusterCache<Object, Object> cluster, @Nullable Invocation invocation) {
        super(local.getName(), local.getNativeCache(), local.isAllowNullValues());
        this.local = local;
        this.cluster = cluster;
        this.invocation = invocation;
    }

    /** Returns this cache for one call of an annotated method, which may complete on another thread. */
    ClusterCaffeineCache forInvocation(boolean isLoad, Consumer<Runnable> evictions) {
        return new ClusterCaffeineCache(local, cluster, new Invocation(loadStamp(), isLoad, evictions));
    }

    ClusterCache<Object, Object> cluster() {
        return cluster;
    }

    private long loadStamp() {
        if (CacheStamps.OF_REQUEST.get() instanceof CacheStamps request)
            return request.of(cluster); // older than its transactions
        return CacheChange.HAS_TRANSACTIONS ? TransactionSnapshot.stamp(cluster) : cluster.stamp();
    }

    private void apply(CacheChange change) {
        if (invocation != null) invocation.evictions().accept(change.evict());
        change.apply();
    }

    /** The key of a method with several parameters has no accessor for them. */
    private static Object describe(Object key) {
        if (!(key instanceof SimpleKey)) return key;
        return Objects.requireNonNull(new DirectFieldAccessor(key).getPropertyValue("params"));
    }

    @Override
    protected @Nullable Object lookup(Object key) {
        if (!(getNativeCache() instanceof LoadingCache<Object, Object> loading)) return super.lookup(key);
        long stamp = getNativeCache().asMap().containsKey(key) ? cluster.stamp() : loadStamp();
        Object value = loading.get(key);
        cluster.discardIfEvicted(key, stamp);
        return value;
    }

    @Override
    @SuppressWarnings("unchecked") // as in the interface
    public <T> @Nullable T get(Object key, Callable<T> valueLoader) {
        return (T) fromStoreValue(cluster.get(key, loadStamp(), missing -> {
            try {
                return toStoreValue(valueLoader.call());
            } catch (Exception e) {
                throw new ValueRetrievalException(key, valueLoader, e);
            }
        }));
    }

    @Override
    public @Nullable CompletableFuture<?> retrieve(Object key) {
        return local.retrieve(key);
    }

    /** Caffeine removes a pending future at once, so only an eviction before the load needs a stamp. */
    @Override
    public <T> CompletableFuture<T> retrieve(Object key, Supplier<CompletableFuture<T>> valueLoader) {
        long stamp = loadStamp();
        AtomicBoolean isLoaded = new AtomicBoolean();
        CompletableFuture<T> value = local.retrieve(key, () -> {
            isLoaded.set(true);
            return valueLoader.get();
        });
        if (isLoaded.get()) cluster.discardIfEvicted(key, stamp);
        return value;
    }

    @Override
    public void put(Object key, @Nullable Object value) {
        Object stored = toStoreValue(value);
        long stamp = invocation == null ? loadStamp() : invocation.stamp();

        if (invocation != null && invocation.isLoad()) cluster.putLoaded(key, stored, stamp);
        else
            apply(new CacheChange(
                    () -> local.put(key, value),
                    () -> report(cluster.update(key, stored, stamp)),
                    () -> report(cluster.invalidate(key))));
    }

    @Override
    public void evict(Object key) {
        apply(CacheChange.eviction(() -> local.evict(key), () -> report(cluster.invalidate(key))));
    }

    @Override
    public boolean evictIfPresent(Object key) {
        boolean wasPresent = getNativeCache().asMap().containsKey(key);
        evict(key);
        return wasPresent;
    }

    @Override
    public void clear() {
        apply(CacheChange.eviction(local::clear, () -> report(cluster.invalidateAll())));
    }

    @Override
    public boolean invalidate() {
        boolean hadEntries = !getNativeCache().asMap().isEmpty();
        clear();
        return hadEntries;
    }

    private void report(CompletableFuture<?> sent) {
        sent.whenComplete((publication, failure) -> {
            if (failure != null)
                LOG.warn("cache {}: an eviction was not sent to the other members: {}", getName(), failure.toString());
        });
    }
}
