package dev.grapevine.cli.sim;

import com.github.benmanes.caffeine.cache.Caffeine;
import dev.grapevine.Grapevine;
import dev.grapevine.caffeine.ClusterCache;
import dev.grapevine.testkit.podlife.Application;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.random.RandomGenerator;

/** The part of {@code pod-life} that caches rows of a database, changes them, and checks that no stale entry lasts. */
final class PriceCache implements Application {
    private static final int ARTICLES = 16;

    private final int[] prices = new int[ARTICLES];
    private final Map<Grapevine, ClusterCache<Integer, Integer>> caches = new HashMap<>();

    @Override
    public void start(Grapevine node) {
        caches.keySet().removeIf(Grapevine::isClosed);
        caches.put(
                node,
                ClusterCache.of(
                        node,
                        "prices",
                        Caffeine.newBuilder().executor(Runnable::run).<Integer, Integer>build()));
    }

    private ClusterCache<Integer, Integer> cache(Grapevine node) {
        return Objects.requireNonNull(caches.get(node));
    }

    private int read(Grapevine node, int article) {
        return Objects.requireNonNull(cache(node).get(article, key -> prices[key]));
    }

    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // like most applications
    public void work(Grapevine node, RandomGenerator random) {
        int changed = random.nextInt(ARTICLES);
        prices[changed]++;
        cache(node).invalidate(changed);
        for (int article = 0; article < ARTICLES; article++) read(node, article);
    }

    @Override
    public void verify(List<Grapevine> nodes) {
        for (Grapevine node : nodes)
            for (int article = 0; article < ARTICLES; article++)
                if (read(node, article) != prices[article])
                    throw new AssertionError(node.name() + " has a stale cache entry");
    }
}
