package dev.grapevine;

import dev.grapevine.state.Entry;
import dev.grapevine.state.Namespaces;
import dev.grapevine.state.StateKey;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A map that any node may write, in which the last writer wins. Among concurrent writes and removals, the one with the
 * largest hybrid logical time counts. A removal also wins against older writes of members that were away. For that
 * purpose nodes remember it until all members have been live for ten minutes, or until there are 100,000 such removals.
 *
 * <pre>{@code
 * node.latest("config").put("mode", "blue");
 * }</pre>
 */
public final class LatestMap {
    /** A key changed; {@code bytes} is null if it was removed. */
    @SuppressWarnings("ArrayRecordComponent") // passed on, never compared
    public record Change(String key, byte @Nullable [] bytes) {
        /** The bytes as UTF-8; null if the key was removed. */
        public @Nullable String text() {
            return bytes == null ? null : new String(bytes, StandardCharsets.UTF_8);
        }
    }

    private final Replica replica;
    private final String space;

    LatestMap(Replica replica, String name) {
        this.replica = replica;
        this.space = Namespaces.lwwMap(name);
    }

    /** The value of a key at this node. */
    public Optional<byte[]> get(String key) {
        return replica.latest(StateKey.shared(space, key));
    }

    /** The value of a key as a text. */
    public Optional<String> text(String key) {
        return get(key).map(bytes -> new String(bytes, StandardCharsets.UTF_8));
    }

    /** The keys with a value, in ascending order. */
    public Set<String> keys() {
        return replica.names(space);
    }

    /** Sets the value of a key. */
    public CompletableFuture<Update> put(String key, byte[] value) {
        return write(key, value);
    }

    /** Sets the value of a key to a text. */
    public CompletableFuture<Update> put(String key, String text) {
        return write(key, text.getBytes(StandardCharsets.UTF_8));
    }

    /** Removes a key, even if this node does not see it: the removal also wins against older writes on their way. */
    public CompletableFuture<Update> remove(String key) {
        return write(key, null);
    }

    private CompletableFuture<Update> write(String key, byte @Nullable [] value) {
        return replica.write(() -> StateKey.shared(space, key), value, null, true);
    }

    /** Adds a listener for changes of keys with this prefix; an empty one matches all keys. */
    public Subscription listen(String prefix, Consumer<? super Change> listener) {
        return listen(key -> key.startsWith(prefix), listener);
    }

    /** Adds a listener for one key. */
    public Subscription listenToKey(String key, Consumer<? super Change> listener) {
        return listen(key::equals, listener);
    }

    private Subscription listen(Predicate<String> keys, Consumer<? super Change> listener) {
        return replica.listen(space, keys, change -> {
            if (!isSame(change.before(), change.after()))
                listener.accept(new Change(change.key().name(), Replica.value(change.after())));
        });
    }

    /** A concurrent write that lost changes the entry but not its value. */
    private static boolean isSame(Entry before, Entry after) {
        return before.hasValue() ? after.hasValue() && before.latest().equals(after.latest()) : !after.hasValue();
    }
}
