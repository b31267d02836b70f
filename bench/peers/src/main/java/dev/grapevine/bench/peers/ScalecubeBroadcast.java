package dev.grapevine.bench.peers;

import io.scalecube.cluster.Cluster;
import io.scalecube.cluster.ClusterImpl;
import io.scalecube.cluster.ClusterMessageHandler;
import io.scalecube.cluster.transport.api.Message;
import io.scalecube.transport.netty.tcp.TcpTransportFactory;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/** scalecube-cluster's gossip with its default (LAN) settings. */
final class ScalecubeBroadcast implements BroadcastCluster {
    private final List<Cluster> members = new ArrayList<>();
    private final Deliveries arrivals;

    ScalecubeBroadcast(Deliveries arrivals) {
        this.arrivals = arrivals;
    }

    @Override
    public void add() {
        int member = members.size();
        ClusterImpl next = new ClusterImpl()
                .transportFactory(TcpTransportFactory::new)
                .config(settings -> settings.externalHost("127.0.0.1"))
                .handler(cluster -> new ClusterMessageHandler() {
                    @Override
                    public void onGossip(Message message) {
                        arrivals.arrived(member, Base64.getDecoder().decode(message.<String>data()));
                    }
                });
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

    /** Does not wait for the result, which completes only after the gossip has spread, seconds later. */
    @Override
    public void publish(int member, byte[] message) {
        members.get(member)
                .spreadGossip(Message.fromData(Base64.getEncoder().encodeToString(message)))
                .subscribe();
    }

    @Override
    public boolean kill(int member) {
        return false;
    }
}
