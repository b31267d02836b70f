package dev.grapevine.sim.epidemic;

/** The dissemination strategy, which also determines when a run ends. */
public sealed interface Dissemination {
    /** Anti-entropy: all nodes keep gossiping. Ends when every live node is informed. */
    record AntiEntropy() implements Dissemination {}

    /** Rumor mongering (Demers et al. 1987, §1.4). Ends when the rumor is no longer hot at any node. */
    record RumorMongering(StopRule rumor) implements Dissemination {}

    /** Each node sends to {@code fanout} peers when it first receives the update, and never again. */
    record InfectAndDie() implements Dissemination {}

    /**
     * HashiCorp memberlist's rule: each node sends to {@code fanout} peers each tick, until it has sent the update
     * {@code multiplier * ceil(log10(nodes + 1))} times.
     *
     * @param multiplier 1 to 100; memberlist's default is 4
     */
    record Retransmit(int multiplier) implements Dissemination {
        /** Checks the range. */
        public Retransmit {
            if (multiplier < 1 || multiplier > 100)
                throw new IllegalArgumentException(
                        "the retransmit multiplier must be within 1 to 100, not " + multiplier);
        }

        int sends(int nodes) {
            int digits = 0;
            for (long power = 1; power < nodes + 1L; power *= 10) digits++;
            return multiplier * digits;
        }
    }

    /**
     * Flooding: each node forwards the update to its neighbors in a random regular graph, except to the one it came
     * from.
     *
     * @param degree neighbors of every node, 3 to 1000
     */
    record Flooding(int degree) implements Dissemination {
        /** Checks the range. */
        public Flooding {
            if (degree < 3 || degree > 1000)
                throw new IllegalArgumentException("the overlay's degree must be within 3 to 1000, not " + degree);
        }
    }
}
