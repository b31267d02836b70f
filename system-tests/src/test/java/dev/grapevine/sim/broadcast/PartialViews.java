package dev.grapevine.sim.broadcast;

import dev.grapevine.core.Address;
import dev.grapevine.swim.HyParView;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;

/**
 * Runs many {@link HyParView} instances as in the paper's simulator: time advances in cycles, messages are delivered
 * instantly in FIFO order, and sending to a dead node reports a broken connection.
 */
public final class PartialViews {
    private static final long CYCLE = 1_000_000;

    private record Envelope(int from, int to, HyParView.Message message) {}

    private final List<HyParView> nodes = new ArrayList<>();
    private final boolean[] down;
    private final ArrayDeque<Envelope> messages = new ArrayDeque<>();
    private final List<HyParView.Effect> effects = new ArrayList<>();
    private long nowNanos;

    /** Joins all nodes sequentially through one contact, with the paper's settings (5 active, 30 passive). */
    public PartialViews(int size, long seed) {
        RandomGenerator random = RandomGeneratorFactory.of("L64X128MixRandom").create(seed);
        HyParView.Settings settings = HyParView.Settings.of(CYCLE, 10 * CYCLE);
        down = new boolean[size];
        for (int i = 0; i < size; i++) {
            RandomGenerator nodeRandom =
                    RandomGeneratorFactory.of("L64X128MixRandom").create(random.nextLong());
            nodes.add(new HyParView(address(i), settings, nodeRandom));
        }
        for (int i = 1; i < size; i++) {
            handle(i, new HyParView.Input.JoinBy(address(0)));
            deliver();
        }
    }

    private static Address address(int node) {
        return Address.ipv4(node, 1);
    }

    private static int indexOf(Address node) {
        return (int) node.low();
    }

    /** Lets every live node shuffle once. */
    public void cycle() {
        nowNanos += CYCLE;
        for (int i = 0; i < down.length; i++) {
            if (down[i]) continue;
            handle(i, new HyParView.Input.Tick());
            deliver();
        }
    }

    /** Crashes the given nodes without notifying the others. */
    public void crash(int[] victims) {
        for (int victim : victims) down[victim] = true;
    }

    /** Lets every survivor detect its broken connections, as sending would, and replace them if possible. */
    public void repairLinks() {
        for (int i = 0; i < down.length; i++) {
            if (down[i]) continue;
            for (Address peer : nodes.get(i).active())
                if (down[indexOf(peer)]) handle(i, new HyParView.Input.Unreachable(peer));
            deliver();
        }
    }

    public int size() {
        return down.length;
    }

    public boolean isDown(int node) {
        return down[node];
    }

    /** Returns a node's active view, including crashed neighbors that it has not detected. */
    public int[] neighbors(int node) {
        List<Address> active = nodes.get(node).active();
        int[] neighbors = new int[active.size()];
        for (int i = 0; i < neighbors.length; i++) neighbors[i] = indexOf(active.get(i));
        return neighbors;
    }

    private void handle(int node, HyParView.Input input) {
        nodes.get(node).handle(input, nowNanos, effects);
        for (HyParView.Effect effect : effects)
            if (effect instanceof HyParView.Effect.Send(Address to, HyParView.Message message))
                messages.add(new Envelope(node, indexOf(to), message));
        effects.clear();
    }

    private void deliver() {
        for (Envelope envelope; (envelope = messages.poll()) != null; ) {
            if (down[envelope.to()]) handle(envelope.from(), new HyParView.Input.Unreachable(address(envelope.to())));
            else handle(envelope.to(), new HyParView.Input.Received(address(envelope.from()), envelope.message()));
        }
    }
}
