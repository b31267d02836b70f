package dev.grapevine.cli.sim;

import com.github.benmanes.caffeine.cache.Caffeine;
import dev.grapevine.caffeine.ClusterCache;
import dev.grapevine.testkit.history.Disturbance.Cause;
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
        Map<Integer, Event<Updated>> updates = new HashMap<>();
        for (Event<Updated> update : history.events(Updated.class)) updates.put(update.fact().article, update);
        if (!history.isHealthy(history.now() - History.EVENTUALLY, history.now())) return;
        for (Event<Read> read : history.events(Read.class)) {
            Event<Updated> last = updates.get(read.fact().article);
            if (last == null) continue;
            checks.require(
                    read.fact().cached == read.fact().price || mayBeUnheard(history, last, read.at()),
                    read.at(),
                    "article=" + read.fact().article,
                    () -> read.instance() + " has a stale entry, although " + last.instance() + " has evicted it");
        }
    });

    private static final int ARTICLES = 16;
    private static final double EXPIRY_AFTER_SILENCE = 2 * 3_600 + History.EVENTUALLY;

    record Updated(int article, int price) {}

    record Read(int article, int cached, int price) {}

    private final int[] prices = new int[ARTICLES];
    private final Map<Instance, ClusterCache<Integer, Integer>> caches = new HashMap<>();

    /** Nobody knows of a process with a wrong key. One that has ended behind a partition is taken for dead at first. */
    private static boolean mayBeUnheard(History history, Event<Updated> update, double at) {
        Instance writer = update.instance();
        if (history.disturbances(0, writer.startedAt(), Cause.CREDENTIALS).stream()
                .anyMatch(fault -> fault.hits(writer))) return true;
        return !writer.isRunning()
                && at < writer.endedAt() + EXPIRY_AFTER_SILENCE
                && history.had(update.at(), update.at(), Cause.PARTITION, Cause.NETWORK)
                && history.lastHealthy(writer.endedAt()) <= update.at();
    }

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
