package dev.grapevine.serf;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;

/**
 * Selects nodes from a random cycle, so that a message sent k times reaches k distinct nodes (Doerr, Friedrich and
 * Sauerwald, "Quasirandom Rumor Spreading", SODA 2008). memberlist picks gossip targets at random in each round, so some
 * nodes get a message twice and others never. Reshuffling after a pass would do the same to a message that spans two.
 */
final class RoundRobin {
    private final RandomGenerator random;
    private final List<Node> order = new ArrayList<>();
    private int position;

    RoundRobin(RandomGenerator random) {
        this.random = random;
    }

    /** Inserts a node at a random position of the cycle. */
    void add(Node node) {
        int index = random.nextInt(order.size() + 1);
        order.add(index, node);
        if (index < position) position++;
    }

    void removeAll(Set<Node> removed) {
        for (Node node : order.subList(0, position).toArray(Node[]::new)) if (removed.contains(node)) position--;
        order.removeAll(removed);
    }

    /** Returns the next {@code count} distinct nodes that match {@code filter}, or fewer if there are not enough. */
    List<Node> next(int count, Predicate<Node> filter) {
        List<Node> selected = new ArrayList<>(count);
        for (int remaining = order.size(); remaining > 0 && selected.size() < count; remaining--) {
            if (position == order.size()) position = 0;
            Node node = order.get(position++);
            if (filter.test(node)) selected.add(node);
        }
        return selected;
    }

    /** Returns up to {@code count} distinct random nodes that match {@code filter}. */
    List<Node> sample(int count, Predicate<Node> filter) {
        return sample(order, count, filter, random);
    }

    /** Samples from a list. A short list is scanned in full, so that no match is missed. */
    static List<Node> sample(List<Node> nodes, int count, Predicate<Node> filter, RandomGenerator random) {
        List<Node> selected = new ArrayList<>(count);
        int n = nodes.size();
        if (n < 16 || n < 3 * count) {
            List<Node> shuffled = new ArrayList<>(nodes);
            Collections.shuffle(shuffled, random);
            for (Node node : shuffled) if (selected.size() < count && filter.test(node)) selected.add(node);
            return selected;
        }
        for (int attempts = 0; attempts < 3 * n && selected.size() < count; attempts++) {
            Node node = nodes.get(random.nextInt(n));
            if (!selected.contains(node) && filter.test(node)) selected.add(node);
        }
        return selected;
    }
}
