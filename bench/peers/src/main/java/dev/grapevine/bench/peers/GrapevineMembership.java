package dev.grapevine.bench.peers;

import dev.grapevine.Grapevine;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;

/** Nodes on loopback. */
final class GrapevineMembership implements MembershipCluster {
    private final List<Grapevine> nodes = new ArrayList<>();
    private final UnaryOperator<Grapevine.Builder> settings;

    GrapevineMembership(UnaryOperator<Grapevine.Builder> settings) {
        this.settings = settings;
    }

    @Override
    public void add() {
        int member = nodes.size();
        Grapevine.Builder builder = Grapevine.builder("member-" + member);
        if (member > 0) builder.seeds("127.0.0.1:" + nodes.getFirst().port());
        nodes.add(settings.apply(builder).start());
    }

    @Override
    public int liveMembers(int member) {
        return nodes.get(member).liveMembers();
    }

    @Override
    public boolean kill(int member) {
        nodes.get(member).kill();
        return true;
    }
}
