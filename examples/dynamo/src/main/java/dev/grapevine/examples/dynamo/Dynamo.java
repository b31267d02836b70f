package dev.grapevine.examples.dynamo;

import dev.grapevine.Grapevine;
import java.time.Duration;
import java.util.random.RandomGenerator;

/** One node of the store. It has no threads or clocks of its own, so it runs unchanged on the testkit. */
record Dynamo(Coordinator coordinator, Replica replica, HintedHandoff handoff) {
    private static final Duration ROUND = Duration.ofSeconds(1);

    /** @param random must not repeat what it or another node's has returned, also across restarts */
    static Dynamo start(Grapevine node, Replication replication, Storage storage, RandomGenerator random) {
        Replica replica = new Replica(node.name(), storage, random);
        Peers peers = new Peers(node, replica);
        Partitioning partitioning = new Partitioning(node, replication.n());
        AntiEntropy antiEntropy = new AntiEntropy(node, partitioning, replica, peers);
        HintedHandoff handoff = new HintedHandoff(node, partitioning, replica, peers, antiEntropy);
        node.every(ROUND, antiEntropy::round);
        node.every(ROUND, handoff::round);
        return new Dynamo(new Coordinator(node, replication, partitioning, peers), replica, handoff);
    }
}
