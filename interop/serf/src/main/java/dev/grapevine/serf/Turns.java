package dev.grapevine.serf;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;

/**
 * Gives all nodes their turns, in an order that is shuffled each time round. So a message that is sent a few times
 * reaches as many different nodes. The reference picks the receivers of gossip at random for each round, and so sends a
 * message to some nodes twice and to others never.
 */
final class Turns {
    private final RandomGenerator random;
    private final List<Node> order = new ArrayList<>();
    private int at;

    Turns(RandomGenerator random) {
        this.random = random;
    }

    /** Gives a newcomer a random place among the nodes that still have their turn in this round. */
    void add(Node node) {
        order.add(node);
        Collections.swap(order, at + random.nextInt(order.size() - at), order.size() - 1);
    }

    void removeAll(Set<Node> gone) {
        for (Node node : order.subList(0, at).toArray(Node[]::new)) if (gone.contains(node)) at--;
        order.removeAll(gone);
    }

    /** Up to {@code count} different nodes that pass {@code wanted}. */
    List<Node> next(int count, Predicate<Node> wanted) {
        List<Node> chosen = new ArrayList<>(count);
        // The rest of this time round, and a whole one.
        for (int looks = 2 * order.size() - at; looks > 0 && chosen.size() < count; looks--) {
            if (at == order.size()) {
                Collections.shuffle(order, random);
                at = 0;
            }
            Node node = order.get(at++);
            if (!chosen.contains(node) && wanted.test(node)) chosen.add(node);
        }
        return chosen;
    }

    /** Up to {@code count} different nodes at random that pass {@code wanted}. */
    List<Node> sample(int count, Predicate<Node> wanted) {
        return sample(order, count, wanted, random);
    }

    /** A short list is searched completely, so that no node is missed. */
    static List<Node> sample(List<Node> from, int count, Predicate<Node> wanted, RandomGenerator random) {
        List<Node> chosen = new ArrayList<>(count);
        int n = from.size();
        if (n < 16 || n < 3 * count) {
            List<Node> shuffled = new ArrayList<>(from);
            Collections.shuffle(shuffled, random);
            for (Node node : shuffled) if (chosen.size() < count && wanted.test(node)) chosen.add(node);
            return chosen;
        }
        for (int tries = 0; tries < 3 * n && chosen.size() < count; tries++) {
            Node node = from.get(random.nextInt(n));
            if (!chosen.contains(node) && wanted.test(node)) chosen.add(node);
        }
        return chosen;
    }
}
