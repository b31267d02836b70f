package dev.grapevine.bench.peers;

import dev.grapevine.Grapevine;
import dev.grapevine.runtime.Environment;
import dev.grapevine.runtime.SocketEnvironment;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/** A topic with default settings. */
final class GrapevineBroadcast implements BroadcastCluster {
    private final List<Grapevine> nodes = new ArrayList<>();
    private final Deliveries arrivals;
    private volatile double loss;
    private final Environment environment = ((SocketEnvironment) Environment.current())
            .withFilter((peer, outgoing) ->
                    outgoing || loss == 0 || ThreadLocalRandom.current().nextDouble() >= loss);

    GrapevineBroadcast(Deliveries arrivals) {
        this.arrivals = arrivals;
    }

    @Override
    public void add() {
        int member = nodes.size();
        Grapevine.Builder builder = Grapevine.builder("member-" + member);
        if (member > 0) builder.seeds("127.0.0.1:" + nodes.getFirst().port());
        Grapevine node = environment.start(builder::start);
        node.topic("bench").subscribe(message -> arrivals.arrived(member, message.bytes()));
        node.state().lwwMap("bench").listen("", change -> arrivals.arrived(member, change.bytes()));
        nodes.add(node);
    }

    @Override
    public int liveMembers(int member) {
        return nodes.get(member).liveMembers();
    }

    @Override
    public void publish(int member, byte[] message) {
        nodes.get(member).topic("bench").publish(message).join();
    }

    @Override
    public void publishAsync(int member, byte[] message) {
        nodes.get(member).topic("bench").publish(message);
    }

    @Override
    public boolean write(int member, byte[] value) {
        nodes.get(member).state().lwwMap("bench").put("key", value).join();
        return true;
    }

    @Override
    public boolean setLoss(double share) {
        loss = share;
        return true;
    }

    @Override
    public boolean kill(int member) {
        nodes.get(member).kill();
        return true;
    }
}
