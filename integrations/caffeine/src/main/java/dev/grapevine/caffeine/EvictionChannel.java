package dev.grapevine.caffeine;

import com.github.benmanes.caffeine.cache.Cache;
import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.NodeHealth;
import dev.grapevine.NodeState;
import dev.grapevine.Subscription;
import dev.grapevine.Topic;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent.Kind;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.runtime.ExtensionHost;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/** Broadcasts the evictions of one cache, and notices when this node may have missed some. Thread-safe. */
final class EvictionChannel implements AutoCloseable {
    private static final String HAS_EVICTED = "evicted "; // and the generation of the process
    private static final AtomicInteger INSTANCES = new AtomicInteger();

    // Starts each message, so that a second cache with this name on this node is evicted too.
    private final String sender = HexFormat.of().toHexDigits(INSTANCES.incrementAndGet());
    private final Grapevine node;
    private final Topic<String> topic;
    private final Consumer<String> evict;
    private final CachePeers peers;
    private final Subscription healthCheck;
    private final List<Subscription> subscriptions;
    private final Set<String> heardFromStart = ConcurrentHashMap.newKeySet(); // members whose first eviction arrived
    // The last such note of each member. A data directory brings it back after a restart.
    private final Map<String, String> handledNotes = new ConcurrentHashMap<>();
    private final AtomicBoolean hasUnsent = new AtomicBoolean();

    /** @param evict gets the {@linkplain KeyIds ID} of each key that another member evicts; {@link KeyIds#ANY} for all */
    EvictionChannel(Grapevine node, String cacheName, Cache<?, ?> cache, EvictionClock clock, Consumer<String> evict) {
        this.node = node;
        this.topic = node.topic("grapevine.cache." + cacheName, Codec.STRING);
        this.evict = evict;
        GradualExpiry expiry = new GradualExpiry(node.name(), cacheName, cache, clock);
        StaggeredClear clear = new StaggeredClear(node, cacheName, cache, () -> {
            expiry.onClear();
            evict.accept(KeyIds.ANY);
        });
        this.peers = new CachePeers(node, topic.name(), clear, expiry);
        this.subscriptions = ExtensionHost.of(node)
                .listenInternally(() -> List.of(
                        topic.onMessage(this::onMessage),
                        topic.onLost(this::onLost),
                        node.onMember(this::onMember),
                        node.state().nodeState(Codec.STRING).onKeyChange(topic.name(), this::onHasEvicted)));
        this.healthCheck = node.onHealthCheck(new NodeHealth.Check() {
            @Override
            public List<NodeHealth.Reason> reasons() {
                if (!hasUnsent.get() && !peers.lacksHalf()) return List.of();
                String cause = hasUnsent.get()
                        ? "the node has rejected an eviction, so other members"
                        : "half of the members that have it are unreachable, so this one";
                return List.of(new NodeHealth.Reason(
                        NodeHealth.Kind.CACHE_UNRELIABLE,
                        List.of(cacheName),
                        "cache " + cacheName + ": " + cause + " may serve stale values"));
            }

            @Override
            public void onSecond() {
                if (hasUnsent.getAndSet(false)) publish(KeyIds.ANY);
            }
        });
    }

    /** Sends an eviction. If the node rejects it, one of all keys follows as soon as the node accepts that. */
    CompletableFuture<Topic.Publication> publish(String id) {
        return topic.publish(sender + id).whenComplete((publication, failure) -> {
            if (publication == null) hasUnsent.set(true);
            else if (hasUnsent.getAndSet(false)) publish(KeyIds.ANY);
            if (publication != null && publication.sequence() == 1) announceFirst(publication);
        });
    }

    /**
     * Notes in the node state that this process has evicted something. Members that were in another cluster then, and
     * therefore report neither a loss nor a return, learn from it that they have missed evictions.
     */
    private void announceFirst(Topic.Publication first) {
        String note =
                HAS_EVICTED + node.member(node.name()).map(Member::generation).orElse(0L);
        first.deliveredToAll()
                .whenComplete((delivery, failure) ->
                        node.state().nodeState(Codec.STRING).put(topic.name(), note));
    }

    private void onMessage(Topic.Message<String> message) {
        String text = message.value();
        if (message.origin().equals(node.name()) && text.startsWith(sender)) return;
        if (message.sequence() == 1) heardFromStart.add(message.origin());
        evict.accept(text.length() > sender.length() ? text.substring(sender.length()) : KeyIds.ANY);
    }

    private void onLost(Topic.Loss loss) {
        switch (loss) {
            case Topic.Loss.Range range -> peers.onMissedEvictions(range.origin());
            case Topic.Loss.Unknown() -> peers.clear("messages were lost");
        }
    }

    private void onHasEvicted(NodeState.Change<String> change) {
        String note = change.value();
        if (note == null || !note.startsWith(HAS_EVICTED) || change.owner().equals(node.name())) return;
        if (note.equals(handledNotes.put(change.owner(), note))) return;
        if (!heardFromStart.remove(change.owner())) peers.onMissedEvictions(change.owner());
    }

    private void onMember(MemberChanged change) {
        if (!change.member().isLive()) heardFromStart.remove(change.member().name());
        if (change.kind() == Kind.REAPED) handledNotes.remove(change.member().name());
    }

    @Override
    public void close() {
        subscriptions.forEach(Subscription::close);
        peers.close();
        healthCheck.close();
    }
}
