package dev.grapevine.serf;

import dev.grapevine.core.Address;
import dev.grapevine.serf.memberlist.PushPull;
import dev.grapevine.serf.types.NodeAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** All known nodes, including the local one, with the round-robin orders for probing and gossip. */
final class NodeTable {
    private final Map<String, Node> nodes = new LinkedHashMap<>();
    private final Map<Address, Integer> addresses = new LinkedHashMap<>(); // node count per address, in any state
    private final List<Node> gone = new ArrayList<>(); // dead or left
    private final RandomGenerator random;
    final RoundRobin probeOrder;
    final RoundRobin gossipOrder;
    private long churn;

    NodeTable(RandomGenerator random) {
        this.random = random;
        this.probeOrder = new RoundRobin(random);
        this.gossipOrder = new RoundRobin(random);
    }

    @Nullable
    Node get(String name) {
        return nodes.get(name);
    }

    Collection<Node> all() {
        return Collections.unmodifiableCollection(nodes.values());
    }

    int size() {
        return nodes.size();
    }

    void add(Node node) {
        nodes.put(node.name, node);
        if (node.isGone()) gone.add(node);
        addresses.merge(node.address.address(), 1, Integer::sum);
        probeOrder.add(node);
        gossipOrder.add(node);
    }

    /** Returns whether a node in any state has this address. */
    boolean containsAddress(Address address) {
        return addresses.containsKey(address);
    }

    void setAddress(Node node, NodeAddress to) {
        releaseAddress(node.address.address());
        node.address = to;
        addresses.merge(to.address(), 1, Integer::sum);
    }

    void setState(Node node, PushPull.State to, long nowNanos) {
        if (node.state == to) return;
        boolean wasGone = node.isGone();
        node.state = to;
        node.stateChangeNanos = nowNanos;
        if (wasGone == node.isGone()) return;
        churn++;
        if (wasGone) gone.remove(node);
        else gone.add(node);
    }

    /** Returns the number of nodes that are alive or suspect. */
    int liveCount() {
        return nodes.size() - gone.size();
    }

    /** Returns the total number of joins and departures. */
    long churn() {
        return churn;
    }

    private void releaseAddress(Address address) {
        addresses.computeIfPresent(address, (key, count) -> count > 1 ? count - 1 : null);
    }

    /** Removes and returns the dead or left nodes that match {@code expired}. */
    Set<Node> reap(Predicate<Node> expired) {
        Set<Node> removed = new LinkedHashSet<>();
        for (Node node : gone) if (expired.test(node)) removed.add(node);
        if (removed.isEmpty()) return removed;
        gone.removeAll(removed);
        probeOrder.removeAll(removed);
        gossipOrder.removeAll(removed);
        for (Node node : removed) {
            nodes.remove(node.name);
            releaseAddress(node.address.address());
        }
        return removed;
    }

    /** Returns up to {@code count} distinct random nodes that match {@code filter}. */
    List<Node> sample(int count, Predicate<Node> filter) {
        return probeOrder.sample(count, filter);
    }

    /** Like {@link #sample}, but among the dead and left nodes. */
    List<Node> sampleGone(int count, Predicate<Node> filter) {
        return RoundRobin.sample(gone, count, filter, random);
    }
}
