package dev.grapevine.testkit.faults;

import dev.grapevine.Grapevine;
import dev.grapevine.membership.Status;
import dev.grapevine.testkit.SimulatedCluster;
import dev.grapevine.testkit.history.Instance;
import dev.grapevine.testkit.history.Setup.Option;

/**
 * A second process with the name of a running member, on another host. It must stay out and leave no trace, so it is
 * neither a process of the history nor a disturbance.
 */
public final class DuplicateName {
    /** The second process ends at most this many seconds after a fault has begun. */
    public static final double POLL_INTERVAL = 0.1;

    private static final double MAX_SECONDS = 120;

    /** A second process starts with this one's name. */
    record ImpostorStarted() {}

    /** That second process has ended. */
    public record ImpostorStopped() {}

    private DuplicateName() {}

    /**
     * Runs the impostor only while nothing disturbs the cluster. Where the established member does not respond, the
     * impostor rightly takes the name, and a history cannot tell two members of one name apart. For that reason there is
     * only one at a time: two could admit each other.
     */
    static void inject(Injection fault) {
        Cluster cluster = fault.cluster;
        double seconds = Math.min(fault.seconds, MAX_SECONDS);
        if (!cluster.await(() -> cluster.writer.isCalm() && !cluster.hasImpostor, MAX_SECONDS)) return;
        fault.victim().filter(DuplicateName::isAliveForAll).ifPresent(victim -> {
            cluster.hasImpostor = true;
            victim.record(new ImpostorStarted());
            SimulatedCluster impostor = start(cluster, victim);
            for (double left = seconds; left > 0 && cluster.writer.isCalm(); left -= POLL_INTERVAL)
                cluster.sleep(Math.min(left, POLL_INTERVAL));
            if (fault.random.nextBoolean()) impostor.crash(0);
            else impostor.powerOff(0);
            victim.record(new ImpostorStopped());
            cluster.hasImpostor = false;
        });
    }

    /** The suspicion that a fault has caused outlasts it. */
    private static boolean isAliveForAll(Instance victim) {
        return victim.history().running().stream()
                .flatMap(peer -> peer.node().member(victim.name()).stream())
                .allMatch(member -> member.status() == Status.ALIVE);
    }

    private static SimulatedCluster start(Cluster cluster, Instance victim) {
        // Each of these restarts the node, so it gets the name and the seeds last.
        SimulatedCluster impostor = cluster.simulated.startOtherCluster(1, index -> Grapevine.builder("unused"));
        impostor.ipStacks(index -> cluster.topology.stack(cluster.index(victim)));
        impostor.settings(index -> {
            Grapevine.Builder builder =
                    NodeBuilders.forNetwork(cluster.setup, victim.name(), false).seeds(NodeBuilders.SERVICE + ":7946");
            return cluster.setup.has(Option.TLS) ? builder.tls(cluster.simulated.tls(cluster.index(victim))) : builder;
        });
        return impostor;
    }
}
