package dev.grapevine.sim.epidemic;

import java.util.Arrays;
import java.util.BitSet;

/** The tree along which one update spread, for visualization. */
public final class PropagationTree {
    private final BitSet reached = new BitSet();
    private int[] node = new int[16];
    private int[] parent = new int[16];
    private double[] at = new double[16];
    private int count;

    /**
     * Runs {@code epidemic}, scaled down to at most {@code maxNodes} nodes, and returns its tree.
     *
     * @param maxNodes 1 to 10⁵
     */
    public static PropagationTree of(Epidemic epidemic, int maxNodes, long seed) {
        if (maxNodes < 1 || maxNodes > 100_000)
            throw new IllegalArgumentException("maxNodes must be in 1..100000: " + maxNodes);
        int size = Math.min(epidemic.nodes(), maxNodes);
        int fanout = Math.clamp(epidemic.fanout(), 1, Math.max(1, size - 1));
        Epidemic scaled = new Epidemic(size, size, epidemic.exchange(), fanout, epidemic.clock(), epidemic.link());
        PropagationTree tree = new PropagationTree();
        switch (scaled.clock()) {
            case SYNCHRONOUS -> DirectRounds.run(scaled, seed, 0, tree);
            case POISSON -> PoissonRun.run(scaled, seed, 0, tree);
            case PERIODIC -> PeriodicRun.run(scaled, ContactOrder.SEQUENTIAL, seed, 0, tree);
        }
        return tree;
    }

    /** Records a delivery unless the node already had one. {@code parent} is the sender, or -1 for the source. */
    public void add(int node, int parent, double at) {
        if (reached.get(node)) return;
        reached.set(node);
        if (count == this.node.length) {
            this.node = Arrays.copyOf(this.node, 2 * count);
            this.parent = Arrays.copyOf(this.parent, 2 * count);
            this.at = Arrays.copyOf(this.at, 2 * count);
        }
        this.node[count] = node;
        this.parent[count] = parent;
        this.at[count++] = at;
    }

    /** Returns the nodes in the order of delivery. */
    public int[] node() {
        return Arrays.copyOf(node, count);
    }

    /** Returns the node that sent the update to each; -1 for the source. */
    public int[] parent() {
        return Arrays.copyOf(parent, count);
    }

    /** Returns the delivery times, as rounds or periods. */
    public double[] at() {
        return Arrays.copyOf(at, count);
    }
}
