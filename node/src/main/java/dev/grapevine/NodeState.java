package dev.grapevine;

import dev.grapevine.membership.Member;
import dev.grapevine.state.Namespaces;
import dev.grapevine.state.StateKey;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Per-node key-value state, as in Scuttlebutt or Cassandra's endpoint state: each node writes only its own map, and
 * every node can read all maps. Reads are {@linkplain ReplicatedState local}. A node's state is deleted when it leaves; a crashed node's state stays
 * until the node is reaped.
 * <pre>{@code
 * node.state().nodeState().put("role", "primary");
 * Optional<String> role = other.state().nodeState().getString("node-1", "role");
 * }</pre>
 */
public final class NodeState {
    /**
     * A changed entry.
     *
     * @param bytes null if it was deleted or has expired
     * @param expired whether its time to live has ended
     */
    public record Change(String owner, String key, byte @Nullable [] bytes, boolean expired) {
        /** Returns the value decoded as UTF-8; null if the entry was deleted. */
        public @Nullable String asString() {
            return bytes == null ? null : new String(bytes, StandardCharsets.UTF_8);
        }
    }

    private final Replica replica;

    NodeState(Replica replica) {
        this.replica = replica;
    }

    /**
     * Sets a key in this node's state.
     *
     * @param key at most 255 bytes of UTF-8
     * @param value at most 16 MiB
     * @return completes when the write is applied locally; fails if a limit is exceeded
     */
    public CompletableFuture<WriteResult> put(String key, byte[] value) {
        return write(key, value);
    }

    /** Sets a key in this node's state to a UTF-8 string. */
    public CompletableFuture<WriteResult> put(String key, String value) {
        return write(key, value.getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Sets a key in this node's state to a value that {@linkplain ReplicatedState expires}, also if this node has failed by
     * then.
     *
     * @param timeToLive from when the write is applied, rounded up to milliseconds
     * @throws IllegalArgumentException if {@code timeToLive} is not positive, or more than 1000 years
     */
    public CompletableFuture<WriteResult> put(String key, byte[] value, Duration timeToLive) {
        return replica.write(() -> StateKey.nodeState(replica.owner(), key), value, null, false, timeToLive);
    }

    /** Like {@link #put(String, byte[], Duration)}, for a UTF-8 string. */
    public CompletableFuture<WriteResult> put(String key, String value, Duration timeToLive) {
        return put(key, value.getBytes(StandardCharsets.UTF_8), timeToLive);
    }

    /** Deletes a key from this node's state. */
    public CompletableFuture<WriteResult> remove(String key) {
        return write(key, null);
    }

    private CompletableFuture<WriteResult> write(String key, byte @Nullable [] value) {
        return replica.write(() -> StateKey.nodeState(replica.owner(), key), value, null, false);
    }

    /** Returns the value of a key in a node's state, from the local replica. */
    public Optional<byte[]> get(String owner, String key) {
        return replica.reader(owner, "").apply(key);
    }

    /** Returns the value of a key in a node's state, decoded as UTF-8. */
    public Optional<String> getString(String owner, String key) {
        return get(owner, key).map(bytes -> new String(bytes, StandardCharsets.UTF_8));
    }

    /** Returns one key's value for each of these nodes, by node name; nodes without the key are omitted. */
    Map<String, String> getStrings(List<Member> owners, String key) {
        Map<String, String> values = new LinkedHashMap<>();
        for (Member owner : owners) getString(owner.name(), key).ifPresent(value -> values.put(owner.name(), value));
        return values;
    }

    /** Returns a node's values whose keys have a prefix, by the rest of the key, ascending. */
    Map<String, String> stringsAfterPrefix(String owner, String prefix) {
        Map<String, String> values = new LinkedHashMap<>();
        Namespaces.nodeStateOf(replica.store(), owner).forEach((key, entry) -> {
            byte[] value = key.name().startsWith(prefix) ? entry.latestValue() : null;
            if (value != null)
                values.put(key.name().substring(prefix.length()), new String(value, StandardCharsets.UTF_8));
        });
        return values;
    }

    /** Returns a copy of a node's entire state, by key. It is {@linkplain ReplicatedState weakly consistent}. */
    public Map<String, byte[]> of(String owner) {
        Map<String, byte[]> values = new LinkedHashMap<>();
        Namespaces.nodeStateOf(replica.store(), owner).forEach((key, entry) -> {
            byte[] value = entry.latestValue();
            if (value != null) values.put(key.name(), value);
        });
        return values;
    }

    /**
     * Adds a listener for changes. Changes of one owner arrive in order; intermediate values may be skipped. A value
     * above 1 KiB is reported once it has been transferred completely.
     *
     * @param prefix of the keys; empty for all
     */
    public Subscription listen(String prefix, Consumer<? super Change> listener) {
        Objects.requireNonNull(prefix, "prefix must not be null");
        return listen(key -> key.name().startsWith(prefix), listener);
    }

    /** Adds a listener for one key on all nodes. */
    public Subscription listenToKey(String key, Consumer<? super Change> listener) {
        return listen(candidate -> candidate.name().equals(key), listener);
    }

    /** Adds a listener for one key on one node. */
    public Subscription listenToKey(String owner, String key, Consumer<? super Change> listener) {
        return listen(StateKey.nodeState(owner, key)::equals, listener);
    }

    private Subscription listen(Predicate<StateKey> keys, Consumer<? super Change> listener) {
        return replica.listen(
                key -> !key.isShared() && keys.test(key),
                change -> listener.accept(new Change(
                        change.key().owner(),
                        change.key().name(),
                        change.after().latestValue(),
                        change.after().hasExpired())));
    }
}
