package dev.grapevine.sim.epidemic;

/**
 * The parameters of an epidemic in which one update spreads from a single node.
 *
 * @param nodes cluster size, 1 to 10⁹
 * @param live number of live nodes, 1 to {@code nodes}; contacts with the others are wasted
 * @param exchange the direction in which a contact carries the update
 * @param fanout distinct peers that a node contacts per tick, 1 to {@code nodes - 1}
 * @param clock the time model
 * @param link the delivery probabilities
 */
public record Epidemic(int nodes, int live, Exchange exchange, int fanout, Clock clock, LinkReliability link) {
    /** The largest number of nodes. */
    public static final int MAX_NODES = 1_000_000_000;

    /** Checks the ranges. */
    public Epidemic {
        if (nodes < 1 || nodes > MAX_NODES)
            throw new IllegalArgumentException("nodes must be within 1 to 1e9, not " + nodes);
        if (live < 1 || live > nodes)
            throw new IllegalArgumentException("live nodes must be within 1 to " + nodes + ", not " + live);
        if (fanout < 1 || (nodes > 1 && fanout >= nodes))
            throw new IllegalArgumentException(
                    "fanout must be within 1 to nodes - 1 = " + (nodes - 1) + ", not " + fanout);
    }

    /** Creates an epidemic with synchronous rounds, no crashed nodes and no loss. */
    public static Epidemic of(int nodes, Exchange exchange, int fanout) {
        return new Epidemic(nodes, nodes, exchange, fanout, Clock.SYNCHRONOUS, LinkReliability.PERFECT);
    }

    /** Returns a copy with the given clock. */
    public Epidemic with(Clock other) {
        return new Epidemic(nodes, live, exchange, fanout, other, link);
    }

    /** Returns a copy with the given delivery probabilities. */
    public Epidemic with(LinkReliability other) {
        return new Epidemic(nodes, live, exchange, fanout, clock, other);
    }
}
