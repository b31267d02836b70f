package dev.grapevine.agent.catalog;

import dev.grapevine.Grapevine;
import dev.grapevine.NodeHealth;
import dev.grapevine.ServiceRegistry.Instance;
import dev.grapevine.core.Event;
import dev.grapevine.membership.MembershipEvent.Isolated;
import dev.grapevine.membership.MembershipEvent.Kind;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.membership.MembershipEvent.Rejoined;
import dev.grapevine.membership.Status;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * This agent's view of the cluster's nodes and services, served from memory.
 *
 * <p>Clients treat an empty result as authoritative, so none is returned before the initial sync has completed. If no
 * seed responds, non-empty results are served and all other queries fail.
 */
public final class Catalog {
    /** The {@link BlockingQueryIndex} resource for the service list. Each service is also a resource, by its name. */
    public static final String SERVICES = "/services";

    public static final String NODES = "/nodes";
    public static final String CHECKS = "/checks";

    private static final Duration SYNC_TIMEOUT = Duration.ofSeconds(5);

    private final Grapevine node;
    private final String datacenter;
    private final boolean keepHealthWhenIsolated;
    private final Duration maxStale;
    private final BlockingQueryIndex index = new BlockingQueryIndex();
    private final Map<String, Long> failedAtNanos = new ConcurrentHashMap<>(); // by member name
    private final Map<String, Set<String>> tagsByService = new HashMap<>(); // guarded by itself
    private volatile boolean ready;
    private volatile @Nullable String syncError; // null until the first attempt has failed

    /**
     * Subscribes to the node's events and starts the initial sync.
     *
     * @param keepHealthWhenIsolated whether to ignore member failures declared while this agent is isolated
     * @param maxStale see {@link #isTooStale}
     */
    public Catalog(Grapevine node, String datacenter, boolean keepHealthWhenIsolated, Duration maxStale) {
        this.node = node;
        this.datacenter = datacenter;
        this.keepHealthWhenIsolated = keepHealthWhenIsolated;
        this.maxStale = maxStale;
        node.listen(this::onEvent);
        node.services().listen(service -> {
            index.markChanged(service);
            index.markChanged(CHECKS);
            if (updateTags(service)) index.markChanged(SERVICES);
        });
        node.onMember(change -> {
            index.markChanged(NODES);
            index.markChanged(CHECKS);
        });
        sync();
    }

    public Grapevine node() {
        return node;
    }

    public String datacenter() {
        return datacenter;
    }

    public BlockingQueryIndex index() {
        return index;
    }

    /** Returns whether the service's entry in the service list changed, which a change of health does not cause. */
    private boolean updateTags(String service) {
        synchronized (tagsByService) {
            List<Instance> instances = node.services().find(service);
            if (instances.isEmpty()) return tagsByService.remove(service) != null;
            Set<String> tags = new HashSet<>();
            for (Instance instance : instances) tags.addAll(instance.service().tags());
            return !tags.equals(tagsByService.put(service, tags));
        }
    }

    private void onEvent(Event event) {
        switch (event) {
            case MemberChanged change
            when change.kind() == Kind.FAILED -> {
                failedAtNanos.put(change.member().name(), System.nanoTime());
                if (node.liveMembers() == 1) onIsolationChanged();
            }
            case MemberChanged change
            when change.member().isLive() || change.kind() == Kind.REAPED ->
                failedAtNanos.remove(change.member().name());
            case Isolated isolated -> onIsolationChanged();
            case Rejoined rejoined -> onIsolationChanged();
            default -> {}
        }
    }

    private void onIsolationChanged() {
        if (!keepHealthWhenIsolated) return;
        // The reported health of remote services depends on it.
        for (String service : node.services().names()) index.markChanged(service);
        index.markChanged(CHECKS);
    }

    /**
     * Returns whether to refuse clients that have not said how stale an answer may be. An isolated agent still answers,
     * since it declares the others failed; nothing corrects the data of one that lags among live peers.
     */
    public boolean isTooStale(NodeHealth health) {
        return health.has(NodeHealth.Kind.STATE_LAGGING)
                && health.staleness().compareTo(maxStale) > 0
                && !health.has(NodeHealth.Kind.ISOLATED)
                && !health.has(NodeHealth.Kind.NOT_JOINED);
    }

    private void sync() {
        node.initialSync(SYNC_TIMEOUT).whenComplete((result, failure) -> {
            if (failure == null) ready = true;
            else if (!node.isClosed()) {
                syncError = String.valueOf(failure.getMessage());
                sync();
            }
        });
    }

    /** Returns whether the initial sync has completed. */
    public boolean isReady() {
        return ready;
    }

    /**
     * Returns whether a result may be served.
     *
     * @param found whether the result contains what the client looked for, and so is useful even without a sync
     */
    public boolean canServe(boolean found) {
        return ready || found && syncError != null && node.liveMembers() == 1;
    }

    /** Returns what keeps this agent out of the cluster or from its data, if anything. */
    public Optional<String> error() {
        return node.health()
                .reason(NodeHealth.Kind.NAME_CONFLICT)
                .map(NodeHealth.Reason::message)
                .or(() -> ready
                        ? Optional.empty()
                        : Optional.of("the initial sync has not completed: "
                                + Objects.requireNonNullElse(syncError, "the agent has just started")));
    }

    /** Returns all instances of a service, whatever their health. */
    public List<Instance> instances(String service) {
        List<Instance> instances = node.services().find(service);
        NodeHealth health = node.health();
        if (!keepHealthWhenIsolated || !health.has(NodeHealth.Kind.ISOLATED)) return instances;
        long since = System.nanoTime() - health.staleness().toNanos();
        // This agent is more likely to be at fault than all others, so serve the last known health.
        return instances.stream()
                .map(instance -> failedAtNanos.getOrDefault(instance.node().name(), since) - since > 0
                        ? new Instance(
                                instance.node()
                                        .withStatus(
                                                Status.ALIVE, instance.node().incarnation()),
                                instance.service())
                        : instance)
                .toList();
    }

    /** Returns the tags of the matching instances, by service name. */
    public Map<String, Collection<String>> serviceTags(Predicate<Instance> filter) {
        Map<String, Collection<String>> tags = new TreeMap<>();
        for (String name : node.services().names())
            for (Instance instance : instances(name))
                if (filter.test(instance))
                    tags.computeIfAbsent(name, key -> new TreeSet<>())
                            .addAll(instance.service().tags());
        return tags;
    }
}
