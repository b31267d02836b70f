package dev.grapevine.bench.peers;

import io.scalecube.cluster.Cluster;
import io.scalecube.cluster.ClusterImpl;
import io.scalecube.transport.netty.tcp.TcpTransportFactory;
import java.util.ArrayList;
import java.util.List;

/** scalecube-cluster with its default (LAN) settings. */
final class ScalecubeMembership implements MembershipCluster {
    private final List<Cluster> members = new ArrayList<>();

    @Override
    public void add() {
        int member = members.size();
        ClusterImpl next = new ClusterImpl()
                .transportFactory(TcpTransportFactory::new)
                .config(settings -> settings.externalHost("127.0.0.1"));
        if (member > 0) {
            String seed = members.getFirst().address();
            next = next.membership(settings -> settings.seedMembers(seed));
        }
        members.add(next.startAwait());
    }

    @Override
    public int liveMembers(int member) {
        return members.get(member).members().size();
    }

    @Override
    public boolean kill(int member) {
        return false;
    }
}
