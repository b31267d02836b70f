package dev.grapevine.spring;

import dev.grapevine.caffeine.ClusterCache;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The {@linkplain ClusterCache#stamp stamps} of all caches at one moment. */
final class CacheStamps {
    /** Those of the web request that this thread serves; see {@link RequestSnapshot}. */
    static final ThreadLocal<@Nullable CacheStamps> OF_REQUEST = new ThreadLocal<>();

    /** For a cache that was opened later, and so may have missed an eviction of any key. */
    private static final long BEFORE_ALL_EVICTIONS = Long.MIN_VALUE;

    private final Map<ClusterCache<?, ?>, Long> stamps = new HashMap<>(); // never iterated

    CacheStamps(Collection<ClusterCaffeineCache> caches) {
        for (ClusterCaffeineCache cache : caches)
            stamps.put(cache.cluster(), cache.cluster().stamp());
    }

    long of(ClusterCache<?, ?> cache) {
        return stamps.getOrDefault(cache, BEFORE_ALL_EVICTIONS);
    }
}
