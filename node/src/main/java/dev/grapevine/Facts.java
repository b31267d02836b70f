package dev.grapevine;

import dev.grapevine.membership.Member;
import dev.grapevine.state.Entry;
import dev.grapevine.state.Namespaces;
import dev.grapevine.state.StateKey;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Facts about nodes: each node owns a map that only it writes and all nodes read. A node's facts disappear when it is
 * no longer a member; those of a crashed node stay until it is forgotten. Reads are local.
 *
 * <pre>{@code
 * node.facts().put("role", "primary");
 * Optional<String> role = other.facts().text("node-1", "role");
 * }</pre>
 */
public final class Facts {
    /** A fact changed; {@code bytes} is null if it was removed. */
    public record Change(String owner, String key, byte @Nullable [] bytes) {
        /** The bytes as UTF-8; null if the fact was removed. */
        public @Nullable String text() {
            return bytes == null ? null : new String(bytes, StandardCharsets.UTF_8);
        }
    }

    private final Replica replica;

    Facts(Replica replica) {
        this.replica = replica;
    }

    /**
     * Sets a fact of this node.
     *
     * @param key at most 255 bytes of UTF-8
     * @param value at most 16 MiB
     * @return the update once it is made; fails with a message about the limit if one is exceeded
     */
    public CompletableFuture<Update> put(String key, byte[] value) {
        return write(key, value);
    }

    /** Sets a fact of this node to a text. */
    public CompletableFuture<Update> put(String key, String text) {
        return write(key, text.getBytes(StandardCharsets.UTF_8));
    }

    /** Removes a fact of this node. */
    public CompletableFuture<Update> remove(String key) {
        return write(key, null);
    }

    private CompletableFuture<Update> write(String key, byte @Nullable [] value) {
        return replica.write(() -> StateKey.nodeState(replica.owner(), key), value, null, false);
    }

    /** A fact as this node knows it. */
    public Optional<byte[]> get(String owner, String key) {
        return replica.latest(StateKey.nodeState(owner, key));
    }

    /** A fact as a text. */
    public Optional<String> text(String owner, String key) {
        return get(owner, key).map(bytes -> new String(bytes, StandardCharsets.UTF_8));
    }

    /** One fact of each of these nodes, as a text; nodes without it are left out. */
    Map<String, String> texts(List<Member> owners, String key) {
        return replica.read(store -> {
            Map<String, String> texts = new LinkedHashMap<>();
            for (Member owner : owners) {
                byte[] value = Replica.value(store.get(StateKey.nodeState(owner.name(), key)));
                if (value != null) texts.put(owner.name(), new String(value, StandardCharsets.UTF_8));
            }
            return texts;
        });
    }

    /** All facts of a node, by key. */
    public Map<String, byte[]> of(String owner) {
        return replica.read(store -> {
            Map<String, byte[]> facts = new LinkedHashMap<>();
            for (Map.Entry<StateKey, Entry> each :
                    Namespaces.nodeStateOf(store, owner).entrySet()) {
                byte[] value = Replica.value(each.getValue());
                if (value != null) facts.put(each.getKey().name(), value);
            }
            return facts;
        });
    }

    /**
     * Adds a listener for changes. It receives the changes of one owner in order, without those that were overwritten
     * on the way. A value above 1 KiB arrives once it is complete.
     *
     * @param prefix of the keys; empty for all
     */
    public Subscription listen(String prefix, Consumer<? super Change> listener) {
        return listen(key -> key.name().startsWith(prefix), listener);
    }

    /** Adds a listener for one key of all owners. */
    public Subscription listenToKey(String key, Consumer<? super Change> listener) {
        return listen(each -> each.name().equals(key), listener);
    }

    /** Adds a listener for one fact of one node. */
    public Subscription listenToKey(String owner, String key, Consumer<? super Change> listener) {
        return listen(StateKey.nodeState(owner, key)::equals, listener);
    }

    private Subscription listen(Predicate<StateKey> keys, Consumer<? super Change> listener) {
        return replica.listen(
                key -> !key.isShared() && keys.test(key),
                change -> listener.accept(
                        new Change(change.key().owner(), change.key().name(), Replica.value(change.after()))));
    }
}
