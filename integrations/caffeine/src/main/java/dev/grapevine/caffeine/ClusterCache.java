package dev.grapevine.caffeine;

import com.github.benmanes.caffeine.cache.Cache;
import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.Meters;
import dev.grapevine.Metric;
import dev.grapevine.Topic;
import dev.grapevine.WriteResult;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A local Caffeine cache whose evictions reach the caches with the same name on all members. Values never travel: each
 * member loads its own. Change the source of the data first, and evict afterwards. Thread-safe.
 *
 * <pre>{@code
 * ClusterCache<Long, Product> products = ClusterCache.of(node, "products", Caffeine.newBuilder().maximumSize(10_000).build());
 * Product product = products.get(id, database::find);
 * database.update(changed);
 * products.invalidate(id);
 * }</pre>
 *
 * <p>A load that races with an eviction leaves no stale entry. The cache is cleared whenever evictions may have been
 * missed: after a {@linkplain Topic#onLost loss}, once when a member that has this cache fails, and when a partition heals.
 * While this node is cut off, or half of those members are silent, entries expire within 8 minutes. While any has failed, entries
 * expire within two hours. Give the cache an expiry of its own for a tighter bound.
 *
 * <p>Keys of the types {@code String}, {@code Long}, {@code Integer} and {@code UUID} are evicted in constant time. Other
 * numbers, enums, {@code java.time} values, and lists and records of all these cost each member a scan of its keys.
 * Evicting any other key clears the other members' caches, unless the cache was given a function that describes it.
 *
 * @param <K> the type of the keys
 * @param <V> the type of the values
 */
public final class ClusterCache<K, V> implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterCache.class);
    private static final int MAX_NAME_BYTES = 112; // with its prefix, the limit of a topic's name

    /** Loads of a key are shared only between two of its evictions. */
    private record Load(Object key, long lastEviction) {}

    private record Loading<V>(Thread thread, CompletableFuture<@Nullable V> value) {}

    private final Grapevine node;
    private final String name;
    private final Meters meters;
    private final Cache<K, V> cache;
    private final Function<? super K, ?> describeKey;
    private final EvictionClock clock = new EvictionClock();
    private final Map<Load, Loading<V>> loads = new ConcurrentHashMap<>();
    private final AtomicBoolean hasWarned = new AtomicBoolean();
    private final EvictionChannel channel;

    private ClusterCache(Grapevine node, String name, Cache<K, V> cache, Function<? super K, ?> describeKey) {
        if (name.isEmpty() || name.getBytes(StandardCharsets.UTF_8).length > MAX_NAME_BYTES)
            throw new IllegalArgumentException(
                    "cache name must be 1 to " + MAX_NAME_BYTES + " bytes of UTF-8: " + name);
        this.node = node;
        this.name = name;
        this.meters = node.meters();
        this.cache = Objects.requireNonNull(cache, "cache must not be null");
        this.describeKey = Objects.requireNonNull(describeKey, "describeKey must not be null");
        this.channel = new EvictionChannel(node, name, cache, clock, this::onRemoteEviction);
    }

    /**
     * Connects a cache to the cluster. From then on, write to it only through the result.
     *
     * @param name the same on all members; 1 to 112 bytes of UTF-8
     */
    public static <K, V> ClusterCache<K, V> of(Grapevine node, String name, Cache<K, V> cache) {
        return new ClusterCache<>(node, name, cache, key -> key);
    }

    /**
     * Connects a cache whose keys are of a class of the application.
     *
     * @param describeKey returns a string, a list or a record that is equal for equal keys
     */
    public static <K, V> ClusterCache<K, V> of(
            Grapevine node, String name, Cache<K, V> cache, Function<? super K, ?> describeKey) {
        return new ClusterCache<>(node, name, cache, describeKey);
    }

    /**
     * Tells the other instances of an application that this node may open any of their caches. Call it at the start if caches
     * are opened on first use: a node that is cut off by then cannot say that it has one, so its loss would clear nothing.
     *
     * @param application the same on all of its instances
     */
    public static CompletableFuture<WriteResult> announceApplication(Grapevine node, String application) {
        return node.state().nodeState(Codec.STRING).put(CachePeers.APPLICATION, application);
    }

    /** Returns the cached value, or null. */
    public @Nullable V getIfPresent(K key) {
        return cache.getIfPresent(key);
    }

    /**
     * Returns the cached value, or loads it. Concurrent calls share one load, unless the key is evicted between them. The
     * loader holds no lock of the cache, so it delays no eviction. What it throws, all these calls throw.
     *
     * @return null if the loader does, which is not cached
     */
    public @Nullable V get(K key, Function<? super K, ? extends @Nullable V> loader) {
        return get(key, stamp(), loader);
    }

    /**
     * Like {@link #get(Object, Function)}, for a loader that reads a snapshot, as in a {@code REPEATABLE READ} transaction. If the
     * key has been evicted since, its value is neither cached nor shared.
     *
     * @param stamp {@linkplain #stamp taken} before the snapshot
     */
    public @Nullable V get(K key, long stamp, Function<? super K, ? extends @Nullable V> loader) {
        V cached = cache.getIfPresent(key);
        if (cached != null) return cached;
        Load load = new Load(key, clock.lastEviction(idOf(key)));
        if (load.lastEviction() > stamp) return loader.apply(key);
        Loading<V> own = new Loading<>(Thread.currentThread(), node.<@Nullable V>newFuture());
        Loading<V> running = loads.putIfAbsent(load, own);
        if (running != null) return await(running);
        try {
            V value = cache.policy().getIfPresentQuietly(key); // another load may just have finished
            if (value == null) {
                value = loader.apply(key);
                if (value != null) putLoaded(key, value, stamp);
            }
            own.value().complete(value);
            return value;
        } catch (Throwable failure) {
            own.value().completeExceptionally(new CompletionException(failure));
            throw failure;
        } finally {
            loads.remove(load);
        }
    }

    private @Nullable V await(Loading<V> running) {
        if (running.thread().equals(Thread.currentThread()))
            throw new IllegalStateException(
                    "the loader of cache \"" + name + "\" asked for the key that it is loading");
        try {
            return running.value().join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof RuntimeException failure ? failure : e;
        }
    }

    /** Returns a stamp for {@link #putLoaded} or {@link #update}. Take it before reading or changing the source. */
    public long stamp() {
        return clock.now();
    }

    /** Caches a value that was read from the source, unless the key has been evicted since the stamp was taken. */
    public void putLoaded(K key, V value, long stamp) {
        String id = idOf(key);
        if (clock.lastEviction(id) > stamp) return;
        cache.put(key, value);
        if (clock.lastEviction(id) > stamp) cache.invalidate(key); // that eviction may have looked before the put
    }

    /** Removes what a {@code LoadingCache} has loaded by itself, if the key has been evicted since the stamp was taken. */
    public void discardIfEvicted(K key, long stamp) {
        if (clock.now() != stamp && clock.lastEviction(idOf(key)) > stamp) cache.invalidate(key);
    }

    /**
     * Evicts a key on all members, and caches here the value that was written to the source, unless another eviction
     * since the stamp suggests that it has been overwritten.
     *
     * @return see {@link #invalidate}
     */
    public CompletableFuture<Topic.Publication> update(K key, V value, long stamp) {
        String id = idOf(key);
        long evicted = clock.evict(id, stamp);
        cache.invalidate(key);
        putLoaded(key, value, evicted);
        return publish(key, id);
    }

    /**
     * Evicts a key here at once, and on the other members within milliseconds.
     *
     * @return like {@link Topic#publish}; to wait for the others, use {@link Topic.Publication#deliveredToAll}
     */
    public CompletableFuture<Topic.Publication> invalidate(K key) {
        String id = idOf(key);
        clock.evict(id, 0);
        cache.invalidate(key);
        return publish(key, id);
    }

    /** Clears the cache on all members; see {@link #invalidate}. */
    public CompletableFuture<Topic.Publication> invalidateAll() {
        clear();
        return send(KeyIds.ANY);
    }

    private CompletableFuture<Topic.Publication> publish(K key, String id) {
        if (id.equals(KeyIds.ANY) && !hasWarned.getAndSet(true))
            LOG.warn(
                    "cache {}: other members cannot identify a key of {}, so each eviction clears their whole cache; use strings, numbers or records as keys",
                    name,
                    key.getClass().getName());
        return send(id);
    }

    private CompletableFuture<Topic.Publication> send(String id) {
        return meters.time(Metric.CACHE_EVICTIONS_SENT, () -> channel.publish(id), name);
    }

    private String idOf(K key) {
        return KeyIds.of(Objects.requireNonNull(key, "key must not be null"), describeKey);
    }

    private void onRemoteEviction(String id) {
        meters.record(id.equals(KeyIds.ANY) ? Metric.CACHE_CLEARS : Metric.CACHE_EVICTIONS_RECEIVED, 1, name);
        if (id.equals(KeyIds.ANY)) {
            clear();
            return;
        }
        clock.evict(id, 0);
        @SuppressWarnings("unchecked") // a key of another type is merely absent
        K key = (K) KeyIds.toKey(id);
        if (key == null)
            cache.asMap().keySet().removeIf(candidate -> idOf(candidate).equals(id));
        else cache.invalidate(key);
    }

    private void clear() {
        clock.clear();
        cache.invalidateAll();
    }

    /** Stops receiving evictions, and clears the local cache. */
    @Override
    public void close() {
        channel.close();
        clear();
    }
}
