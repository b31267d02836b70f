package dev.grapevine.bench.peers;

import dev.grapevine.bench.library.Library;
import dev.grapevine.bench.library.Peer;
import dev.grapevine.bench.library.Placement;
import io.scalecube.cluster.Cluster;
import io.scalecube.cluster.ClusterImpl;
import io.scalecube.transport.netty.tcp.TcpTransportFactory;

/** scalecube-cluster with its default (LAN) settings. */
public final class ScalecubePeer implements Peer {
    private final Cluster cluster;

    public ScalecubePeer(Library variant, Placement placement) {
        ClusterImpl member = new ClusterImpl()
                .transportFactory(TcpTransportFactory::new)
                .transport(settings -> settings.port(placement.port()))
                .config(settings -> settings.externalHost(Placement.HOST));
        if (placement.index() > 0) member = member.membership(settings -> settings.seedMembers(placement.seed()));
        cluster = member.startAwait();
    }

    @Override
    public int members() {
        return cluster.members().size();
    }
}
