package dev.grapevine.serf;

import dev.grapevine.core.Address;
import dev.grapevine.serf.memberlist.NodeAddress;
import dev.grapevine.serf.memberlist.PushPull;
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

/** All known nodes, ourselves included, with their turns to be probed and to receive gossip. */
final class NodeTable {
    private final Map<String, Node> nodes = new LinkedHashMap<>();
    private final Map<Address, Integer> addresses = new LinkedHashMap<>(); // nodes at each address, in any state
    private final List<Node> gone = new ArrayList<>(); // nodes that are dead or left
    private final RandomGenerator random;
    final Turns probes;
    final Turns gossip;
    private long turnover;

    NodeTable(RandomGenerator random) {
        this.random = random;
        this.probes = new Turns(random);
        this.gossip = new Turns(random);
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
        probes.add(node);
        gossip.add(node);
    }

    /** Whether a node in any state has that address. */
    boolean knows(Address address) {
        return addresses.containsKey(address);
    }

    void move(Node node, NodeAddress to) {
        leave(node.address.address());
        node.address = to;
        addresses.merge(to.address(), 1, Integer::sum);
    }

    void turn(Node node, PushPull.State to, long nowNanos) {
        if (node.state == to) return;
        boolean before = node.isGone();
        node.state = to;
        node.stateChangeNanos = nowNanos;
        if (before == node.isGone()) return;
        turnover++;
        if (before) gone.remove(node);
        else gone.add(node);
    }

    /** How many nodes are neither dead nor left. */
    int living() {
        return nodes.size() - gone.size();
    }

    /** How many times a node came or went. */
    long turnover() {
        return turnover;
    }

    private void leave(Address address) {
        addresses.computeIfPresent(address, (at, count) -> count > 1 ? count - 1 : null);
    }

    /** Removes nodes that are dead or left and pass {@code unwanted}. */
    Set<Node> reap(Predicate<Node> unwanted) {
        Set<Node> removed = new LinkedHashSet<>();
        for (Node node : gone) if (unwanted.test(node)) removed.add(node);
        if (removed.isEmpty()) return removed;
        gone.removeAll(removed);
        probes.removeAll(removed);
        gossip.removeAll(removed);
        for (Node node : removed) {
            nodes.remove(node.name);
            leave(node.address.address());
        }
        return removed;
    }

    /** Up to {@code count} different nodes that pass {@code wanted}. */
    List<Node> sample(int count, Predicate<Node> wanted) {
        return probes.sample(count, wanted);
    }

    /** As {@link #sample}, among nodes that are dead or left. */
    List<Node> sampleGone(int count, Predicate<Node> wanted) {
        return Turns.sample(gone, count, wanted, random);
    }
}
