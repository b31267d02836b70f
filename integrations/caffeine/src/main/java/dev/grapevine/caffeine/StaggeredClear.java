package dev.grapevine.caffeine;

import com.github.benmanes.caffeine.cache.Cache;
import dev.grapevine.Grapevine;
import dev.grapevine.Subscription;
import dev.grapevine.runtime.ExtensionHost;
import java.time.Duration;
import java.util.Collection;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Clears a cache that may have missed evictions. All members learn of a fault at the same moment, so they take turns
 * within 3 s, and so do the caches of one member. Requests that arrive meanwhile share the clear. Thread-safe.
 */
final class StaggeredClear implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterCache.class);
    private static final long WINDOW_MILLIS = 3_000;

    private final Grapevine node;
    private final String name;
    private final Cache<?, ?> cache;
    private final Runnable clear;
    private @Nullable Subscription timer;
    private boolean isClosed;

    StaggeredClear(Grapevine node, String name, Cache<?, ?> cache, Runnable clear) {
        this.node = node;
        this.name = name;
        this.cache = cache;
        this.clear = clear;
    }

    /** @param others the other live members that have this cache */
    synchronized void request(String reason, Collection<String> others) {
        if (isClosed || timer != null) return;
        if (cache.asMap().isEmpty()) {
            clear.run(); // for the loads that are under way
            LOG.debug("cache {}: nothing to clear, although {}", name, reason);
            return;
        }
        long rank = others.stream()
                .filter(other -> other.compareTo(node.name()) < 0)
                .count();
        long offset = Integer.toUnsignedLong(name.hashCode() * 0x9E3779B9) * WINDOW_MILLIS >>> 32;
        long delay = (offset + rank * WINDOW_MILLIS / (others.size() + 1)) % WINDOW_MILLIS;
        timer = ExtensionHost.of(node).every(Duration.ofMillis(delay + 1), () -> run(reason));
    }

    private void run(String reason) {
        cancel(); // first, since this clear may not cover a later request
        long size = cache.estimatedSize();
        clear.run();
        LOG.info("cache {}: cleared {} entries, since evictions may have been missed: {}", name, size, reason);
    }

    private synchronized void cancel() {
        if (timer != null) timer.close();
        timer = null;
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        cancel();
    }
}
