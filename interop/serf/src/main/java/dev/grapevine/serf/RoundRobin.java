package dev.grapevine.serf;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;

/**
 * Selects nodes in round-robin order, reshuffled after each pass, so that a message sent k times reaches k distinct
 * nodes. memberlist picks gossip targets at random in each round, so some nodes get a message twice and others never.
 */
final class RoundRobin {
    private final RandomGenerator random;
    private final List<Node> order = new ArrayList<>();
    private int position;

    RoundRobin(RandomGenerator random) {
        this.random = random;
    }

    /** Inserts a node at a random position in the rest of the current pass. */
    void add(Node node) {
        order.add(node);
        Collections.swap(order, position + random.nextInt(order.size() - position), order.size() - 1);
    }

    void removeAll(Set<Node> removed) {
        for (Node node : order.subList(0, position).toArray(Node[]::new)) if (removed.contains(node)) position--;
        order.removeAll(removed);
    }

    /** Returns the next {@code count} distinct nodes that match {@code filter}, or fewer if there are not enough. */
    List<Node> next(int count, Predicate<Node> filter) {
        List<Node> selected = new ArrayList<>(count);
        // Scan at most the rest of this pass and one full pass.
        for (int remaining = 2 * order.size() - position; remaining > 0 && selected.size() < count; remaining--) {
            if (position == order.size()) {
                Collections.shuffle(order, random);
                position = 0;
            }
            Node node = order.get(position++);
            if (!selected.contains(node) && filter.test(node)) selected.add(node);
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
