package dev.grapevine.sim.epidemic;

import java.util.Arrays;
import java.util.BitSet;

/** How one update spread, for drawings: the path of each delivery. */
public final class PropagationTree {
    private final BitSet reached = new BitSet();
    private int[] node = new int[16];
    private int[] parent = new int[16];
    private double[] at = new double[16];
    private int count;

    /**
     * Runs an epidemic like {@code epidemic} among at most {@code most} nodes.
     *
     * @param maxNodes 1 to 10⁵
     */
    public static PropagationTree of(Epidemic epidemic, int maxNodes, long seed) {
        if (maxNodes < 1 || maxNodes > 100_000)
            throw new IllegalArgumentException("most is " + maxNodes + ": 1 to 100000");
        int size = Math.min(epidemic.nodes(), maxNodes);
        int fanout = Math.clamp(epidemic.fanout(), 1, Math.max(1, size - 1));
        Epidemic small = new Epidemic(size, size, epidemic.exchange(), fanout, epidemic.clock(), epidemic.link());
        PropagationTree tree = new PropagationTree();
        switch (small.clock()) {
            case SYNCHRONOUS -> DirectRounds.run(small, seed, 0, tree);
            case POISSON -> PoissonRun.run(small, seed, 0, tree);
            case PERIODIC -> PeriodicRun.run(small, ContactOrder.SEQUENTIAL, seed, 0, tree);
        }
        return tree;
    }

    /** Notes the first delivery to a node. {@code parent} is the sender, -1 where it began. */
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

    /** The nodes in the order of delivery. */
    public int[] node() {
        return Arrays.copyOf(node, count);
    }

    /** The node that sent the update to each; -1 for the source. */
    public int[] parent() {
        return Arrays.copyOf(parent, count);
    }

    /** When: the round, or the time in periods. */
    public double[] at() {
        return Arrays.copyOf(at, count);
    }
}
