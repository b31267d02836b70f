package dev.grapevine.coordination;

import static java.time.Duration.ofSeconds;

import dev.grapevine.Grapevine;
import dev.grapevine.NodeHealth;
import dev.grapevine.RingOptions;
import dev.grapevine.testkit.SimulatedCluster;
import java.time.Duration;
import java.util.List;

/** Opens the group of the tests. */
final class Groups {
    private Groups() {}

    static Coordination group(Grapevine node) {
        return Coordination.open(node, "shop", RingOptions.exclusive(3));
    }

    static Coordination group(SimulatedCluster cluster, int index) {
        return group(cluster.node(index));
    }

    static void start(SimulatedCluster cluster) {
        cluster.deploy(Groups::group);
        for (Grapevine node : cluster.nodes())
            group(node).available(ofSeconds(30)).join();
        cluster.runFor(ofSeconds(1));
    }

    /** Returns the message of each member that reports this. */
    static List<String> reasons(SimulatedCluster cluster, NodeHealth.Kind kind) {
        return cluster.up().stream()
                .flatMap(node -> node.health().reason(kind).stream())
                .map(NodeHealth.Reason::message)
                .toList();
    }

    /** Ignores interrupts, as a read from a socket does. */
    static void hang(SimulatedCluster cluster, int seconds) {
        Duration until = cluster.now().plusSeconds(seconds);
        while (cluster.now().compareTo(until) < 0)
            try {
                cluster.runFor(until.minus(cluster.now()));
            } catch (IllegalStateException interrupted) {
                Thread.interrupted();
            }
    }

    static void rollOut(SimulatedCluster cluster, int... indexes) {
        for (int index : indexes) {
            cluster.node(index).close();
            cluster.runFor(ofSeconds(1));
            cluster.start(index);
            cluster.runFor(ofSeconds(3));
        }
    }
}
