package dev.grapevine.swim;

import dev.grapevine.core.Address;
import dev.grapevine.core.VirtualNetwork;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;

/**
 * Runs HyParView nodes in synchronous cycles. Messages arrive instantly in the order sent. A message to a dead node is
 * reported as unreachable, like a broken connection.
 */
final class HyParViewNet {
    private static final long CYCLE = 1_000_000;

    final List<HyParView> nodes = new ArrayList<>();
    final boolean[] down;
    long messages;

    private final VirtualNetwork network = VirtualNetwork.withDelay(0);
    private final List<HyParView.Effect> effects = new ArrayList<>();

    HyParViewNet(int size, long seed) {
        RandomGenerator random = RandomGeneratorFactory.of("L64X128MixRandom").create(seed);
        HyParView.Settings settings = HyParView.Settings.of(CYCLE, 10 * CYCLE);
        down = new boolean[size];
        for (int i = 0; i < size; i++) {
            RandomGenerator nodeRandom =
                    RandomGeneratorFactory.of("L64X128MixRandom").create(random.nextLong());
            nodes.add(new HyParView(address(i), settings, nodeRandom));
        }
        // As in the paper, the nodes join one after another through one contact.
        for (int i = 1; i < size; i++) {
            handle(i, new HyParView.Input.JoinBy(address(0)));
            network.run(0);
        }
    }

    static Address address(int node) {
        return Address.ipv4(node, 1);
    }

    private static int index(Address node) {
        return (int) node.low();
    }

    void cycle() {
        network.run(CYCLE);
        for (int i = 0; i < nodes.size(); i++)
            if (!down[i]) {
                handle(i, new HyParView.Input.Tick());
                network.run(0);
            }
    }

    /** Crashes a range of nodes. All survivors notice their broken connections immediately. */
    void crash(int from, int to) {
        for (int i = from; i < to; i++) down[i] = true;
        for (int i = 0; i < nodes.size(); i++) {
            if (down[i]) continue;
            for (Address peer : nodes.get(i).active())
                if (down[index(peer)]) handle(i, new HyParView.Input.Unreachable(peer));
            network.run(0);
        }
    }

    /** Returns the size of the largest connected component of living nodes. */
    int largestComponent() {
        int[] component = new int[nodes.size()];
        int largest = 0;
        for (int start = 0; start < nodes.size(); start++) {
            if (down[start] || component[start] != 0) continue;
            int size = 0;
            ArrayDeque<Integer> queue = new ArrayDeque<>(List.of(start));
            component[start] = start + 1;
            while (!queue.isEmpty()) {
                int node = queue.poll();
                size++;
                for (Address peer : nodes.get(node).active()) {
                    int other = index(peer);
                    if (down[other] || component[other] != 0) continue;
                    component[other] = start + 1;
                    queue.add(other);
                }
            }
            largest = Math.max(largest, size);
        }
        return largest;
    }

    int asymmetricLinks() {
        int asymmetric = 0;
        for (int i = 0; i < nodes.size(); i++) {
            if (down[i]) continue;
            for (Address peer : nodes.get(i).active())
                if (!nodes.get(index(peer)).active().contains(address(i))) asymmetric++;
        }
        return asymmetric;
    }

    private void handle(int node, HyParView.Input input) {
        nodes.get(node).handle(input, network.nowNanos(), effects);
        for (HyParView.Effect effect : effects)
            if (effect instanceof HyParView.Effect.Send(Address to, HyParView.Message message))
                network.sendDatagram(node, index(to), () -> arrive(node, index(to), message));
        effects.clear();
    }

    private void arrive(int from, int to, HyParView.Message message) {
        messages++;
        if (down[to]) handle(from, new HyParView.Input.Unreachable(address(to)));
        else handle(to, new HyParView.Input.Received(address(from), message));
    }
}
