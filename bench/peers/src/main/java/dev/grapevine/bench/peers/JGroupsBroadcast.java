package dev.grapevine.bench.peers;

import java.util.ArrayList;
import java.util.List;
import org.jgroups.BytesMessage;
import org.jgroups.JChannel;
import org.jgroups.Message;
import org.jgroups.Receiver;
import org.jgroups.protocols.DISCARD;
import org.jgroups.protocols.TP;
import org.jgroups.stack.ProtocolStack;
import org.jgroups.util.Util;

/** A channel with a stack that JGroups ships. */
final class JGroupsBroadcast implements BroadcastCluster {
    private final List<JChannel> channels = new ArrayList<>();
    private final Deliveries arrivals;
    private final String stack;

    /** @param stack {@code udp.xml} or {@code tcp.xml} */
    JGroupsBroadcast(Deliveries arrivals, String stack) {
        this.arrivals = arrivals;
        this.stack = stack;
    }

    @Override
    public void add() throws Exception {
        int member = channels.size();
        JChannel channel = new JChannel(stack);
        channel.getProtocolStack().getTransport().setPortRange(200); // the default has room for ten members
        channel.setReceiver(new Receiver() {
            @Override
            public void receive(Message message) {
                arrivals.arrived(member, message.getObject());
            }
        });
        channel.connect("bench");
        channels.add(channel);
    }

    @Override
    public int liveMembers(int member) {
        return channels.get(member).getView().size();
    }

    @Override
    public void publish(int member, byte[] message) throws Exception {
        channels.get(member).send(new BytesMessage(null).setObject(message));
    }

    @Override
    public boolean setLoss(double share) throws Exception {
        if (!stack.equals("udp.xml")) return false;
        for (JChannel channel : channels)
            if (channel.isConnected())
                channel.getProtocolStack()
                        .insertProtocol(new DISCARD().setUpDiscardRate(share), ProtocolStack.Position.ABOVE, TP.class);
        return true;
    }

    @Override
    public boolean kill(int member) throws Exception {
        Util.shutdown(channels.get(member));
        return true;
    }
}
