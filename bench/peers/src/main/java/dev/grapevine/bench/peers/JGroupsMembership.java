package dev.grapevine.bench.peers;

import java.util.ArrayList;
import java.util.List;
import org.jgroups.JChannel;
import org.jgroups.util.Util;

/** A channel with a stack that JGroups ships. */
final class JGroupsMembership implements MembershipCluster {
    private final List<JChannel> channels = new ArrayList<>();
    private final String stack;

    /** @param stack {@code udp.xml} or {@code tcp.xml} */
    JGroupsMembership(String stack) {
        this.stack = stack;
    }

    @Override
    public void add() throws Exception {
        JChannel channel = new JChannel(stack);
        channel.getProtocolStack().getTransport().setPortRange(200); // the default has room for ten members
        channel.connect("bench");
        channels.add(channel);
    }

    @Override
    public int liveMembers(int member) {
        return channels.get(member).getView().size();
    }

    @Override
    public boolean kill(int member) throws Exception {
        Util.shutdown(channels.get(member));
        return true;
    }
}
