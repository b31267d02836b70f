package dev.grapevine.cli.sim;

import com.github.benmanes.caffeine.cache.Caffeine;
import dev.grapevine.caffeine.ClusterCache;
import dev.grapevine.testkit.history.Event;
import dev.grapevine.testkit.history.History;
import dev.grapevine.testkit.history.Instance;
import dev.grapevine.testkit.history.Invariant;
import dev.grapevine.testkit.history.Workload;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/** Caches the rows of a database, and changes them. It is here because the testkit does not depend on Caffeine. */
final class CacheWorkload implements Workload {
    static final String NAME = "caches";

    /** Eventually no cache has an entry that is older than its row. */
    static final Invariant FRESH = new Invariant("caches-are-fresh", (history, checks) -> {
        Map<Integer, Instance> writers = new HashMap<>();
        for (Event<Updated> update : history.events(Updated.class))
            writers.put(update.fact().article, update.instance());
        if (!history.isHealthy(history.now() - History.EVENTUALLY, history.now())) return;
        for (Event<Read> read : history.events(Read.class))
            checks.require(
                    read.fact().cached == read.fact().price,
                    read.at(),
                    "article=" + read.fact().article,
                    () -> read.instance() + " has a stale entry, although " + writers.get(read.fact().article)
                            + " has evicted it");
    });

    private static final int ARTICLES = 16;

    record Updated(int article, int price) {}

    record Read(int article, int cached, int price) {}

    private final int[] prices = new int[ARTICLES];
    private final Map<Instance, ClusterCache<Integer, Integer>> caches = new HashMap<>();

    @Override
    public void start(Instance instance) {
        caches.keySet().removeIf(earlier -> !earlier.isRunning());
        caches.put(
                instance,
                ClusterCache.of(
                        instance.node(),
                        "prices",
                        Caffeine.newBuilder().executor(Runnable::run).<Integer, Integer>build()));
    }

    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // like most applications
    public void step(Instance instance) {
        for (int article = 0; article < ARTICLES; article++) read(instance, article);
        if (instance.random().nextInt(8) > 0) return;
        int changed = instance.random().nextInt(ARTICLES);
        instance.record(new Updated(changed, ++prices[changed]));
        cache(instance).invalidate(changed);
    }

    @Override
    public void finish(Instance instance) {
        for (int article = 0; article < ARTICLES; article++)
            instance.record(new Read(article, read(instance, article), prices[article]));
    }

    private int read(Instance instance, int article) {
        return Objects.requireNonNull(cache(instance).get(article, key -> prices[key]));
    }

    private ClusterCache<Integer, Integer> cache(Instance instance) {
        return Objects.requireNonNull(caches.get(instance));
    }
}
