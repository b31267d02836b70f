package dev.grapevine.spring;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.MultiValueMap;
import dev.grapevine.NodeHealth;
import dev.grapevine.ReplicationStatus;
import dev.grapevine.Subscription;
import dev.grapevine.WriteResult;
import dev.grapevine.runtime.ExtensionHost;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The sessions of an application in replicated collections. Thread-safe.
 *
 * <p>A session has a <em>key</em>, which is its first id, and exists while its key and its id are in {@link #roots}. <b>Those
 * entries are written once.</b> An end or a change of the id deletes one, and since no later write of it exists, no order of
 * arrival can undo that. Whatever a parallel request or the other side of a partition writes goes to other collections.
 *
 * <p>The attributes belong to the id, not to the key. So nothing that is written under an old id reaches the new one, which
 * would be session fixation.
 */
final class SessionStore {
    /** A session as it was read. */
    record Stored(String key, String id, long accessedMillis, SessionData data) {}

    /** Why a session has ended. For {@link #LINGER} it takes the place of the time of access. */
    enum End {
        DELETED,
        EXPIRED;

        long marker() {
            return -1L - ordinal();
        }
    }

    private static final String KEY = "key/";
    private static final String ID = "id/";
    private static final String FORMER_ID = "former/";
    private static final String DELETED_KEY = "deleted/";
    private static final int MAX_ID_CHARS = 80; // so that any id fits the 255 bytes of a map's key
    /** How long the attributes of an ended session stay for the listeners of its event; as in Spring Session's Redis store. */
    static final Duration LINGER = Duration.ofMinutes(5);

    private static final Duration MAX_TIME_TO_LIVE = Duration.ofDays(365_000);

    private final Grapevine node;
    private final List<String> collections;
    private final LwwMap<String> roots; // the keys, and for each id its key
    // By key; it expires with the session. The latest sibling counts: with LWW, a process that resumes could set the
    // time back.
    private final MultiValueMap<Long> accessed;
    private final MultiValueMap<byte[]> data; // by id
    private final LwwMap<String> principals; // by id

    SessionStore(Grapevine node, String namespace) {
        this.node = node;
        String name = namespace + ".sessions";
        collections = List.of(name, name + ".accessed", name + ".attributes", name + ".principals");
        roots = node.state().lwwMap(collections.get(0), Codec.STRING);
        accessed = node.state().multiValueMap(collections.get(1), Codec.LONG);
        data = node.state().multiValueMap(collections.get(2), Codec.BYTES);
        principals = node.state().lwwMap(collections.get(3), Codec.STRING);
    }

    /** Returns whether a session can have this id. A client can send any. */
    static boolean isValidId(String id) {
        return !id.isEmpty()
                && id.length() <= MAX_ID_CHARS
                && id.chars().noneMatch(c -> Character.isSurrogate((char) c) || Character.isISOControl(c));
    }

    /**
     * Reports when new sessions must be refused: once all take three times the free space. A collection may take four times that, so the
     * sessions that exist can still change. Even a logout may first have to store a CSRF token.
     */
    List<NodeHealth.Reason> reasons() {
        ReplicationStatus status = node.state().status();
        long bytes = collections.stream().mapToLong(status::usedBytes).sum();
        if (bytes == 0 || bytes < 3 * (status.limitBytes() - status.usedBytes())) return List.of();
        return List.of(new NodeHealth.Reason(
                NodeHealth.Kind.COLLECTION_FULL,
                List.of(collections.getFirst()),
                collections.getFirst()
                        + " has no room for new sessions: create fewer, shorten their timeout, or raise the heap"));
    }

    // ---- reading ----

    /** Returns the session unless it has ended. If it has only timed out so far, its time of access is 0. */
    @Nullable
    Stored find(String id) {
        String key = keyOf(id);
        if (key == null || !hasRoot(key)) return null;
        return new Stored(key, id, latest(accessed.get(key)), dataOf(id));
    }

    private static long latest(MultiValueMap.Read<Long> times) {
        long latest = 0;
        for (long millis : times.values()) latest = Math.max(latest, millis);
        return latest;
    }

    @Nullable
    String keyOf(String id) {
        return isValidId(id) ? roots.get(ID + id).orElse(null) : null;
    }

    /** Also knows an id that was changed less than {@link #LINGER} ago. */
    @Nullable
    String lastKeyOf(String id) {
        String key = keyOf(id);
        return key != null || !isValidId(id) ? key : roots.get(FORMER_ID + id).orElse(null);
    }

    SessionData dataOf(String id) {
        return SessionData.merge(data.get(id).values());
    }

    /** Visits all sessions that have a principal. An index that a listener kept could lack the last login. */
    List<String> idsOf(String principal) {
        List<String> ids = new ArrayList<>();
        principals.asMap().forEach((id, name) -> {
            if (name.equals(principal)) ids.add(id);
        });
        return ids;
    }

    boolean hasRoot(String key) {
        return roots.get(KEY + key).isPresent();
    }

    /** Returns whether the session has timed out, or has ended longer than {@link #LINGER} ago. */
    boolean isIdle(String key) {
        return accessed.get(key).values().isEmpty();
    }

    /** Returns whether an {@linkplain #isIdle idle} session may be so only by this node's clock. */
    boolean isIdleOnlyHere(String key) {
        return ExtensionHost.of(node).awaitsPurge(collections.get(1), key);
    }

    /** Returns whether there is a time of access without a session: one that is being created, or that ended during a request. */
    boolean isOrphan(String key) {
        return !hasRoot(key) && latest(accessed.get(key)) > 0;
    }

    /** Returns whether the session has ended less than {@link #LINGER} ago. */
    boolean hasEnded(String key) {
        return !hasRoot(key) && accessed.get(key).values().stream().anyMatch(time -> time < 0);
    }

    End endOf(String key) {
        if (roots.get(DELETED_KEY + key).isPresent()) return End.DELETED;
        List<Long> markers = accessed.get(key).values();
        return markers.isEmpty() || markers.contains(End.EXPIRED.marker()) ? End.EXPIRED : End.DELETED;
    }

    /** Returns the ids that have attributes or a principal. */
    Set<String> idsWithData() {
        Set<String> ids = new TreeSet<>(data.keys());
        ids.addAll(principals.keys());
        return ids;
    }

    // ---- writing: a new session in the order of these methods, which the sweeper relies on ----

    /** Sets the time of access, unless another request has set a later one than {@code seenMillis} and this. */
    CompletableFuture<WriteResult> touch(String key, long millis, long seenMillis, Duration timeout, long nowMillis) {
        MultiValueMap.Read<Long> read = accessed.get(key);
        long time = latest(read) > seenMillis ? Math.max(millis, latest(read)) : millis;
        if (timeout.isNegative() || timeout.compareTo(MAX_TIME_TO_LIVE) > 0) return accessed.put(key, time, read);
        return accessed.put(key, time, read, Duration.ofMillis(Math.max(1, time + timeout.toMillis() - nowMillis)));
    }

    CompletableFuture<WriteResult> addId(String id, String key) {
        return roots.put(ID + id, key);
    }

    /** Applies a change to the latest data, and returns null if it has changed nothing. Concurrent changes become siblings. */
    @Nullable
    CompletableFuture<WriteResult> update(String id, UnaryOperator<SessionData> change, long nowMillis) {
        MultiValueMap.Read<byte[]> read = data.get(id);
        SessionData before = SessionData.merge(read.values());
        SessionData after = change.apply(before);
        if (after == before) return null;
        return data.put(
                id,
                after.encode(nowMillis - node.state().status().maxSeparation().toMillis()),
                read);
    }

    /** Returns null if the session has that principal already. */
    @Nullable
    CompletableFuture<WriteResult> setPrincipal(String id, @Nullable String principal) {
        if (Objects.equals(principals.get(id).orElse(null), principal)) return null;
        return principal == null ? principals.remove(id) : principals.put(id, principal);
    }

    CompletableFuture<WriteResult> addKey(String key) {
        return roots.put(KEY + key, "");
    }

    /** Ends a session under all its ids. That needs only the delete, which no quota refuses. */
    CompletableFuture<WriteResult> end(String key, End end) {
        var unused = accessed.put(key, end.marker(), LINGER);
        return roots.remove(KEY + key);
    }

    /**
     * Ends a session by a logout. An instance that is absent for longer than {@link #LINGER} misses the marker, so the reason is
     * kept until the session would have expired anyway. Not if it has no timeout, since nothing of it may stay for good.
     */
    CompletableFuture<WriteResult> delete(String key, Duration timeout) {
        if (timeout.isPositive() && timeout.compareTo(MAX_TIME_TO_LIVE) <= 0) {
            var unused = roots.put(DELETED_KEY + key, "", timeout.plus(LINGER));
        }
        return end(key, End.DELETED);
    }

    /** Makes an {@linkplain #isOrphan orphan} idle. Its time of access never expires if its session had no timeout. */
    CompletableFuture<WriteResult> removeAccess(String key) {
        return accessed.remove(key);
    }

    /** Removes the former id of a session. A logout that began before the change can still find the session by it. */
    @Nullable
    CompletableFuture<WriteResult> replaceId(String id, String key) {
        var unused = roots.put(FORMER_ID + id, key, LINGER);
        return removeId(id);
    }

    /** Removes an id with all that is stored under it, and returns the last write; null if there was nothing. */
    @Nullable
    CompletableFuture<WriteResult> removeId(String id) {
        CompletableFuture<WriteResult> last = keyOf(id) == null ? null : roots.remove(ID + id);
        if (!data.get(id).values().isEmpty()) last = data.remove(id);
        return principals.get(id).isEmpty() ? last : principals.remove(id);
    }

    // ---- watching ----

    /** Learns of the sessions that exist, and of changes. */
    interface Watcher {
        void onId(String id, String key);

        /** Is followed by {@link #onEnded} in the end. */
        void onKey(String key);

        /** Not called for the sessions that existed when the watch began. */
        void onCreated(String key);

        /** Follows {@link #onId}, except for the ids that existed when the watch began. */
        void onIdAdded(String key);

        void onEnded(String key);

        /** May be called on another thread, and for a key that is not {@linkplain #isIdle idle} any more. */
        void onIdle(String key);

        /** Likewise, for a key that was an {@linkplain #isOrphan orphan}. */
        void onOrphan(String key);
    }

    List<Subscription> watch(Watcher watcher) {
        List<Subscription> subscriptions = List.of(
                roots.onChange(change -> reportChange(change.key(), change.value(), watcher)),
                accessed.onChange(change -> {
                    if (change.current().values().isEmpty()) watcher.onIdle(change.key());
                    else if (isOrphan(change.key())) watcher.onOrphan(change.key());
                }));
        roots.asMap().forEach((name, value) -> report(name, value, watcher));
        for (String key : accessed.keys()) if (isOrphan(key)) watcher.onOrphan(key);
        return subscriptions;
    }

    private void reportChange(String name, @Nullable String value, Watcher watcher) {
        report(name, value, watcher);
        if (value == null) return;
        if (name.startsWith(KEY)) watcher.onCreated(name.substring(KEY.length()));
        else if (name.startsWith(ID)) watcher.onIdAdded(value);
    }

    private void report(String name, @Nullable String value, Watcher watcher) {
        String key = name.startsWith(KEY) ? name.substring(KEY.length()) : value;
        if (key == null || name.startsWith(FORMER_ID) || name.startsWith(DELETED_KEY)) return;
        if (name.startsWith(ID)) watcher.onId(name.substring(ID.length()), key);
        else if (value == null) watcher.onEnded(key);
        else watcher.onKey(key);
        if (isIdle(key)) watcher.onIdle(key); // a value that arrives after its deadline is never shown
        else if (isOrphan(key)) watcher.onOrphan(key);
    }
}
