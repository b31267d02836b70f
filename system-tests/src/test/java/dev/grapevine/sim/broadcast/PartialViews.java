package dev.grapevine.sim.broadcast;

import dev.grapevine.core.Address;
import dev.grapevine.swim.HyParView;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;

/**
 * Runs many {@link HyParView}s as in the paper's simulator. Time passes in cycles, messages arrive at once in the order
 * of sending, and a message to a dead node comes back like a broken connection.
 */
public final class PartialViews {
    private static final long CYCLE = 1_000_000;

    private record Letter(int from, int to, HyParView.Message message) {}

    private final List<HyParView> nodes = new ArrayList<>();
    private final boolean[] down;
    private final ArrayDeque<Letter> messages = new ArrayDeque<>();
    private final List<HyParView.Effect> effects = new ArrayList<>();
    private long nowNanos;

    /** All nodes join one after another through one contact, with the paper's settings (5 active, 30 passive). */
    public PartialViews(int size, long seed) {
        RandomGenerator random = RandomGeneratorFactory.of("L64X128MixRandom").create(seed);
        HyParView.Settings settings = HyParView.Settings.of(CYCLE, 10 * CYCLE);
        down = new boolean[size];
        for (int i = 0; i < size; i++) {
            RandomGenerator own = RandomGeneratorFactory.of("L64X128MixRandom").create(random.nextLong());
            nodes.add(new HyParView(address(i), settings, own));
        }
        for (int i = 1; i < size; i++) {
            give(i, new HyParView.Input.JoinBy(address(0)));
            deliver();
        }
    }

    private static Address address(int node) {
        return Address.ipv4(node, 1);
    }

    private static int number(Address node) {
        return (int) node.low();
    }

    /** Every living node shuffles once. */
    public void cycle() {
        nowNanos += CYCLE;
        for (int i = 0; i < down.length; i++) {
            if (down[i]) continue;
            give(i, new HyParView.Input.Tick());
            deliver();
        }
    }

    /** Stops these nodes at once. The others do not know yet. */
    public void crash(int[] victims) {
        for (int victim : victims) down[victim] = true;
    }

    /** Every survivor finds its broken connections, as when it sends a message, and replaces them if it can. */
    public void react() {
        for (int i = 0; i < down.length; i++) {
            if (down[i]) continue;
            for (Address peer : nodes.get(i).active())
                if (down[number(peer)]) give(i, new HyParView.Input.Unreachable(peer));
            deliver();
        }
    }

    public int size() {
        return down.length;
    }

    public boolean isDown(int node) {
        return down[node];
    }

    /** The neighbours of a node, including dead ones that it has not noticed. */
    public int[] neighbors(int node) {
        List<Address> active = nodes.get(node).active();
        int[] neighbors = new int[active.size()];
        for (int i = 0; i < neighbors.length; i++) neighbors[i] = number(active.get(i));
        return neighbors;
    }

    private void give(int node, HyParView.Input input) {
        nodes.get(node).handle(input, nowNanos, effects);
        for (HyParView.Effect effect : effects)
            if (effect instanceof HyParView.Effect.Send(Address to, HyParView.Message message))
                messages.add(new Letter(node, number(to), message));
        effects.clear();
    }

    private void deliver() {
        for (Letter letter; (letter = messages.poll()) != null; ) {
            if (down[letter.to()]) give(letter.from(), new HyParView.Input.Unreachable(address(letter.to())));
            else give(letter.to(), new HyParView.Input.Received(address(letter.from()), letter.message()));
        }
    }
}
