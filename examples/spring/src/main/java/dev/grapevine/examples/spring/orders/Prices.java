package dev.grapevine.examples.spring.orders;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.WriteResult;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.stereotype.Component;

/** Prices behind a local cache. The starter makes {@code @CacheEvict} reach every instance. */
@Component
class Prices {
    private final LwwMap<Long> table; // stands in for a database, which would be slow to read

    Prices(Grapevine node) {
        table = node.state().lwwMap("prices", Codec.LONG);
    }

    /** Returns null for an unknown product. */
    @Cacheable("prices")
    public @Nullable Long centsOf(String product) {
        return table.get(product).orElse(null);
    }

    /** Like a commit, the write is visible to all instances before the eviction makes them read again. */
    @CacheEvict(cacheNames = "prices", key = "#product")
    public void set(String product, long cents) {
        table.put(product, cents).thenCompose(WriteResult::replicatedToAll).join();
    }
}
