package dev.grapevine;

import dev.grapevine.state.Entry;
import dev.grapevine.state.Namespaces;
import dev.grapevine.state.StateKey;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A replicated last-writer-wins (LWW) map, a CRDT that any node may write. Conflicts between concurrent writes and
 * deletes are resolved by hybrid logical clock. A delete leaves a tombstone, so it also wins against older writes from
 * members that were partitioned. Tombstones are garbage-collected once all members have been live for ten minutes, or
 * beyond 100,000 tombstones.
 * <pre>{@code
 * node.state().lwwMap("config").put("mode", "blue");
 * }</pre>
 */
public final class LwwMap {
    /**
     * A changed entry.
     *
     * @param bytes null if it was deleted or has expired
     * @param expired whether its time to live has ended
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    public record Change(String key, byte @Nullable [] bytes, boolean expired) {
        /** Returns the value decoded as UTF-8; null if the key was deleted. */
        public @Nullable String asString() {
            return bytes == null ? null : new String(bytes, StandardCharsets.UTF_8);
        }
    }

    private final Replica replica;
    private final String namespace;
    private final Function<String, Optional<byte[]>> reader;

    LwwMap(Replica replica, String name) {
        this.replica = replica;
        this.namespace = Namespaces.lwwMap(name);
        this.reader = replica.reader("", namespace);
    }

    /** Returns the value of a key from the local replica. */
    public Optional<byte[]> get(String key) {
        return reader.apply(key);
    }

    /** Returns the value of a key, decoded as UTF-8. */
    public Optional<String> getString(String key) {
        return get(key).map(bytes -> new String(bytes, StandardCharsets.UTF_8));
    }

    /** Returns a {@linkplain ReplicatedState weakly consistent} copy of the keys, in ascending order. */
    public Set<String> keys() {
        return replica.names(namespace);
    }

    /** Like {@link #keys()}, but copies and sorts only the keys with this prefix. It still visits all keys. */
    public Set<String> keys(String prefix) {
        return replica.names(namespace, prefix);
    }

    /**
     * Sets the value of a key.
     *
     * @return completes when the write is applied locally, which waits while other members cannot keep up; fails if a limit
     *     is exceeded, such as that of the memory for waiting writes
     */
    public CompletableFuture<WriteResult> put(String key, byte[] value) {
        return write(key, value);
    }

    /** Sets the value of a key to a UTF-8 string. */
    public CompletableFuture<WriteResult> put(String key, String value) {
        return write(key, value.getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Sets a value that {@linkplain ReplicatedState expires}. The key is then absent, as after a delete at the time of this
     * write: older writes stay hidden, and newer ones are not affected.
     *
     * @param timeToLive from when the write is applied, rounded up to milliseconds
     * @throws IllegalArgumentException if {@code timeToLive} is not positive, or more than 1000 years
     */
    public CompletableFuture<WriteResult> put(String key, byte[] value, Duration timeToLive) {
        return replica.write(() -> StateKey.shared(namespace, key), value, null, true, timeToLive);
    }

    /** Like {@link #put(String, byte[], Duration)}, for a UTF-8 string. */
    public CompletableFuture<WriteResult> put(String key, String value, Duration timeToLive) {
        return put(key, value.getBytes(StandardCharsets.UTF_8), timeToLive);
    }

    /**
     * Deletes a key, even one that this node has not seen yet: the tombstone wins against older writes still in flight.
     */
    public CompletableFuture<WriteResult> remove(String key) {
        return write(key, null);
    }

    private CompletableFuture<WriteResult> write(String key, byte @Nullable [] value) {
        return replica.write(() -> StateKey.shared(namespace, key), value, null, true);
    }

    /**
     * Adds a listener for changes of keys with this prefix; an empty one matches all keys. If it falls behind, it skips
     * intermediate values and gets the latest value of each key.
     */
    public Subscription listen(String prefix, Consumer<? super Change> listener) {
        Objects.requireNonNull(prefix, "prefix must not be null");
        return listen(key -> key.startsWith(prefix), listener);
    }

    /** Adds a listener for one key. */
    public Subscription listenToKey(String key, Consumer<? super Change> listener) {
        return listen(key::equals, listener);
    }

    private Subscription listen(Predicate<String> keys, Consumer<? super Change> listener) {
        return listenToEntries(keys, (change, entry) -> listener.accept(change));
    }

    @Nullable
    Entry entry(String name) {
        return replica.store().get(StateKey.shared(namespace, name));
    }

    Subscription listenToEntries(Predicate<String> keys, BiConsumer<Change, Entry> listener) {
        return replica.listen(namespace, keys, change -> {
            if (!isSame(change.before(), change.after()))
                listener.accept(
                        new Change(
                                change.key().name(),
                                change.after().latestValue(),
                                change.after().hasExpired()),
                        change.after());
        });
    }

    /** A concurrent write that loses the conflict changes the entry, but not its visible value. */
    private static boolean isSame(Entry before, Entry after) {
        return before.hasValue() ? after.hasValue() && before.latest().equals(after.latest()) : !after.hasValue();
    }
}
