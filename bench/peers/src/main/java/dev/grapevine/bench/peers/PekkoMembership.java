package dev.grapevine.bench.peers;

import com.typesafe.config.ConfigFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.ClusterEvent.CurrentClusterState;

/** Pekko Cluster, with the split brain resolver that its manual recommends. */
final class PekkoMembership implements MembershipCluster {
    private static final int PORT = 25_520;

    private final List<ActorSystem> systems = new ArrayList<>();

    @Override
    public void add() {
        int member = systems.size();
        Map<String, Object> settings = Map.of(
                "pekko.loglevel", "OFF",
                "pekko.stdout-loglevel", "OFF",
                "pekko.actor.provider", "cluster",
                "pekko.remote.artery.canonical.hostname", "127.0.0.1",
                "pekko.remote.artery.canonical.port", PORT + member,
                "pekko.cluster.seed-nodes", List.of("pekko://bench@127.0.0.1:" + PORT),
                "pekko.cluster.jmx.multi-mbeans-in-same-jvm", "on",
                "pekko.cluster.downing-provider-class", "org.apache.pekko.cluster.sbr.SplitBrainResolverProvider",
                "pekko.coordinated-shutdown.run-by-actor-system-terminate", "off");
        ActorSystem system =
                ActorSystem.create("bench", ConfigFactory.parseMap(settings).withFallback(ConfigFactory.load()));
        systems.add(system);
    }

    @Override
    public int liveMembers(int member) {
        CurrentClusterState state = Cluster.get(systems.get(member)).state();
        int live = 0;
        for (var peer : state.getMembers()) if (!state.getUnreachable().contains(peer)) live++;
        return live;
    }

    @Override
    public boolean kill(int member) {
        systems.get(member).terminate();
        return true;
    }
}
