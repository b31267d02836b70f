package dev.grapevine.bench.peers;

import com.typesafe.config.ConfigFactory;
import dev.grapevine.bench.library.Library;
import dev.grapevine.bench.library.Peer;
import dev.grapevine.bench.library.Placement;
import java.util.List;
import java.util.Map;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.ClusterEvent.CurrentClusterState;

/** Pekko Cluster, with the split brain resolver that its manual recommends. */
public final class PekkoPeer implements Peer {
    private final ActorSystem system;

    public PekkoPeer(Library variant, Placement placement) {
        Map<String, Object> settings = Map.of(
                "pekko.loglevel", "OFF",
                "pekko.stdout-loglevel", "OFF",
                "pekko.actor.provider", "cluster",
                "pekko.remote.artery.canonical.hostname", Placement.HOST,
                "pekko.remote.artery.canonical.port", placement.port(),
                "pekko.cluster.seed-nodes", List.of("pekko://bench@" + placement.seed()),
                "pekko.cluster.jmx.multi-mbeans-in-same-jvm", "on",
                "pekko.cluster.downing-provider-class", "org.apache.pekko.cluster.sbr.SplitBrainResolverProvider",
                "pekko.coordinated-shutdown.run-by-actor-system-terminate", "off");
        system = ActorSystem.create("bench", ConfigFactory.parseMap(settings).withFallback(ConfigFactory.load()));
    }

    @Override
    public int members() {
        CurrentClusterState state = Cluster.get(system).state();
        int live = 0;
        for (var peer : state.getMembers()) if (!state.getUnreachable().contains(peer)) live++;
        return live;
    }

    @Override
    public boolean kill() {
        system.terminate();
        return true;
    }
}
