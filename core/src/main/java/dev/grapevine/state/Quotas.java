package dev.grapevine.state;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.grapevine.core.RejectionReason;
import dev.grapevine.internal.CommandRejectedException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;

/**
 * Decides whether a collection may grow. Unless it was given a quota, it may take four times the space that is still free: a
 * dynamic threshold (Choudhury and Hahne, 1998). So a single collection can use 80 % of the {@link SizeLimit}, and a full one
 * always leaves room for the others. The number of collections of each type is bounded in the same way.
 *
 * <p>The application sets quotas for its own node. An operator's {@linkplain #override override} is replicated state, so it
 * holds on every node, also on those that start later, until it is deleted.
 *
 * <p>The public methods are thread-safe.
 */
public final class Quotas {
    private static final int SIZE_FACTOR = 4;
    private static final int COUNT_FACTOR = 2;
    private static final int MAX_REJECTIONS = 8;
    // Prometheus' default scrape interval, so that monitoring sees each rejection.
    private static final long REJECTION_NANOS = 60_000_000_000L;
    private static final int FULL_SHARE = 100; // a collection that cannot grow by a hundredth is full

    private static final String OVERRIDES = Namespaces.lwwMap("grapevine/quotas"); // by collection, in decimal
    private static final long MAX_OVERRIDE_BYTES = 999_999_999_999_999_999L; // 18 digits always fit a long

    private record Rejection(StateKey collection, long usedBytes, long growth, long atNanos) {}

    private final ReplicaContext context;
    private final StateUsage usage;
    private final SizeLimit limit;
    private final Map<String, Long> own = new TreeMap<>(); // by collection
    private volatile Map<String, Long> overrides = Collections.emptyMap(); // by collection
    private volatile Map<String, Long> configured = Collections.emptyMap(); // those that hold, by namespace
    private volatile List<Rejection> rejections = List.of(); // the latest, one for each collection

    Quotas(ReplicaContext context, SizeLimit limit) {
        this.context = context;
        this.usage = context.store.visible.usage;
        this.limit = limit;
    }

    /** Returns the write that overrides a collection's quota on all nodes; {@code bytes} is 0 to end that. */
    public static StateCommand.Write override(String collection, long bytes) {
        Namespaces.ofAllTypes(collection); // checks the name
        byte[] value = bytes == 0
                ? null
                : Long.toString(Math.min(bytes, MAX_OVERRIDE_BYTES)).getBytes(US_ASCII);
        return new StateCommand.Write(StateKey.shared(OVERRIDES, collection), value, null, true);
    }

    /** Returns whether an operator has set the quota of the collections with this name. */
    public boolean isOverridden(String collection) {
        return overrides.containsKey(collection);
    }

    void set(String collection, long bytes) {
        Namespaces.ofAllTypes(collection); // checks the name
        own.put(collection, bytes);
        configure(collection);
    }

    void onReplaced(StateKey key, Entry after) {
        if (!key.namespace().equals(OVERRIDES) || !Namespaces.isName(key.name())) return;
        byte[] value = after.latestValue();
        String text = value == null ? "" : new String(value, US_ASCII);
        Map<String, Long> next = new LinkedHashMap<>(overrides);
        if (text.matches("[1-9][0-9]{0,17}")) next.put(key.name(), Long.parseLong(text));
        else next.remove(key.name());
        overrides = next;
        configure(key.name());
    }

    private void configure(String collection) {
        Long bytes = overrides.getOrDefault(collection, own.get(collection));
        Map<String, Long> next = new LinkedHashMap<>(configured);
        for (String namespace : Namespaces.ofAllTypes(collection)) next.compute(namespace, (name, old) -> bytes);
        configured = next;
    }

    /** Returns the size of all application data. */
    public long usedBytes() {
        return usage.totalBytes(false);
    }

    /** Returns the size of the application's values that have expired and are not purged yet. */
    public long expiredBytes() {
        return usage.expiredBytes(false);
    }

    /** Returns the size of the collections with this name. */
    public long usedBytes(String collection) {
        return Namespaces.ofAllTypes(collection).stream()
                .mapToLong(namespace -> usage.collectionBytes(StateKey.shared(namespace, "")))
                .sum();
    }

    /** Returns how many of the application's maps, sets and counters are not empty. */
    public int collectionCount() {
        return usage.collectionCount();
    }

    /** Returns the limit of all application data. */
    public long limitBytes() {
        return limit.lowest().dataBytes();
    }

    /** Returns whether this replica lacks updates because it had no memory for them. */
    public boolean hasOverflowed() {
        return limit.hasOverflowed();
    }

    /** Returns the size of a key's collection. */
    public long collectionBytes(StateKey key) {
        return usage.collectionBytes(key);
    }

    /** Returns the quota that was set for a key's collection; 0 for none. */
    public long quotaBytes(StateKey key) {
        return configured.getOrDefault(key.namespace(), 0L);
    }

    /** Returns the size up to which a key's collection may grow now. */
    public long maxBytes(StateKey key) {
        return Math.max(0, usage.collectionBytes(key) + room(key, Long.MAX_VALUE));
    }

    /** Returns by how many bytes a key's collection may grow, up to {@code wanted}; may be negative. */
    long room(StateKey key, long wanted) {
        boolean isControl = Namespaces.isControl(key);
        // Most writes need no lookup, since there would be room even if all that is used counted against them.
        if (!configured.containsKey(key.namespace())
                && room(COUNT_FACTOR, limit.freeBytes(isControl), usage.totalBytes(isControl)) >= wanted) return wanted;
        return Math.min(wanted, roomAfter(key, 0, 0, 0));
    }

    /** Returns the room of a key's collection once it and all others have grown, and more of its type exist. */
    long roomAfter(StateKey key, long growth, long totalGrowth, int newCollections) {
        long free = limit.freeBytes(Namespaces.isControl(key)) - totalGrowth;
        long used = usage.collectionBytes(key) + growth;
        Long quota = configured.get(key.namespace());
        if (quota != null) return Math.min(free, quota - used);
        if (used != 0) return room(SIZE_FACTOR, free, used);
        long collections = (long) usage.collectionsLike(key) + newCollections;
        return room(COUNT_FACTOR, free, collections * StateUsage.COLLECTION_BYTES);
    }

    /** Solves {@code used + room = factor * (free - room)}. */
    private static long room(int factor, long free, long used) {
        return (factor * free - used) / (factor + 1);
    }

    /** Throws {@link CommandRejectedException} unless a key's collection may grow by this many bytes. */
    void require(StateKey key, long growth) {
        if (hasRoom(key, growth)) return;
        Rejection rejection =
                new Rejection(StateUsage.collectionKey(key), usage.collectionBytes(key), growth, context.nowNanos);
        List<Rejection> next = new ArrayList<>(rejections);
        next.removeIf(earlier -> earlier.collection.equals(rejection.collection));
        if (next.size() == MAX_REJECTIONS) next.removeFirst();
        next.add(rejection);
        rejections = next;
        throw new CommandRejectedException(
                RejectionReason.LIMIT_EXCEEDED,
                Namespaces.describeCollection(key) + " has no room for " + growth + " more bytes: " + explain(key));
    }

    void forgetOldRejections() {
        rejections = rejections.stream()
                .filter(rejection -> context.nowNanos - rejection.atNanos < REJECTION_NANOS)
                .toList();
    }

    private String explain(StateKey key) {
        boolean isControl = Namespaces.isControl(key);
        long used = usage.collectionBytes(key);
        Long quota = configured.get(key.namespace());
        if (quota != null && quota - used <= limit.freeBytes(isControl))
            return "it takes " + used + " bytes, its quota is " + quota
                    + (isOverridden(Namespaces.collectionOf(key)) ? ", as set by 'grapevine state quota'" : "");
        String share = used == 0 && usage.collectionsLike(key) > 0
                ? "there are " + usage.collectionsLike(key) + " other " + Namespaces.typeOf(key) + "s"
                : "it takes " + used + " bytes";
        SizeLimit.Limit lowest = limit.lowest();
        long expired = usage.expiredBytes(isControl);
        if (expired > lowest.bytes(isControl))
            share += ", " + expired + " bytes of expired values wait for the clocks of most hosts to confirm that";
        return share + ", and all " + (isControl ? "control data " : "collections ") + "together take "
                + usage.totalBytes(isControl) + " of the " + lowest.bytes(isControl) + " bytes that the heap of "
                + lowest.member() + " allows";
    }

    /** Passes the names and descriptions of the collections that are at their quota, or that have rejected a write here lately and still would. */
    public void forEachFull(BiConsumer<String, String> action) {
        Set<StateKey> full = largeOrConfigured();
        full.removeIf(key -> usage.collectionBytes(key) == 0 || hasRoom(key, usage.collectionBytes(key) / FULL_SHARE));
        for (Rejection rejection : rejections)
            if (usage.collectionBytes(rejection.collection) == rejection.usedBytes
                    && !hasRoom(rejection.collection, rejection.growth)) full.add(rejection.collection);
        for (StateKey key : full)
            action.accept(
                    Namespaces.collectionOf(key), Namespaces.describeCollection(key) + " is full: " + explain(key));
    }

    private boolean hasRoom(StateKey key, long growth) {
        return room(key, growth) >= growth;
    }

    /** Returns a key for each of the few collections that are large or were given a quota. */
    public Set<StateKey> largeOrConfigured() {
        Set<StateKey> keys = new LinkedHashSet<>(usage.largeCollections());
        configured.keySet().forEach(namespace -> keys.add(StateUsage.collectionKey(StateKey.shared(namespace, ""))));
        return keys;
    }
}
