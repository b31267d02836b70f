package dev.grapevine.swim;

import dev.grapevine.core.Address;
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

    private record Packet(int from, int to, HyParView.Message message) {}

    final List<HyParView> nodes = new ArrayList<>();
    final boolean[] down;
    long messages;

    private final ArrayDeque<Packet> inFlight = new ArrayDeque<>();
    private final List<HyParView.Effect> effects = new ArrayList<>();
    private long nowNanos;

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
            deliver();
        }
    }

    static Address address(int node) {
        return Address.ipv4(node, 1);
    }

    private static int index(Address node) {
        return (int) node.low();
    }

    void cycle() {
        nowNanos += CYCLE;
        for (int i = 0; i < nodes.size(); i++)
            if (!down[i]) {
                handle(i, new HyParView.Input.Tick());
                deliver();
            }
    }

    /** Crashes a range of nodes. All survivors notice their broken connections immediately. */
    void crash(int from, int to) {
        for (int i = from; i < to; i++) down[i] = true;
        for (int i = 0; i < nodes.size(); i++) {
            if (down[i]) continue;
            for (Address peer : nodes.get(i).active())
                if (down[index(peer)]) handle(i, new HyParView.Input.Unreachable(peer));
            deliver();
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
        nodes.get(node).handle(input, nowNanos, effects);
        for (HyParView.Effect effect : effects)
            if (effect instanceof HyParView.Effect.Send(Address to, HyParView.Message message))
                inFlight.add(new Packet(node, index(to), message));
        effects.clear();
    }

    private void deliver() {
        for (Packet packet; (packet = inFlight.poll()) != null; ) {
            messages++;
            if (down[packet.to()]) handle(packet.from(), new HyParView.Input.Unreachable(address(packet.to())));
            else handle(packet.to(), new HyParView.Input.Received(address(packet.from()), packet.message()));
        }
    }
}
