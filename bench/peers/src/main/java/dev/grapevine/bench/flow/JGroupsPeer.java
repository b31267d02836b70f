package dev.grapevine.bench.flow;

import dev.grapevine.bench.peers.BenchTls;
import javax.net.ssl.SSLContext;
import org.jgroups.BytesMessage;
import org.jgroups.JChannel;
import org.jgroups.Message;
import org.jgroups.Receiver;
import org.jgroups.protocols.TP;
import org.jgroups.protocols.pbcast.GMS;
import org.jspecify.annotations.Nullable;

/** The tcp.xml that JGroups ships, with tcp_nodelay: reliable, and in the order of each sender. */
final class JGroupsPeer implements Peer {
    private final JChannel channel;

    JGroupsPeer(int index, int count, @Nullable SSLContext tls) throws Exception {
        System.setProperty("tcp-nodelay", "true");
        System.setProperty("jgroups.bind_addr", "127.0.0.1");
        System.setProperty("jgroups.tcpping.initial_hosts", Peer.hosts(17_800, count));
        System.setProperty("jgroups.tcp.port_range", "0");
        channel = new JChannel("tcp.xml");
        TP transport = channel.getProtocolStack().getTransport();
        transport.setBindPort(17_800 + 10 * index);
        transport.getDiagnosticsHandler().setEnabled(false); // it would use multicast
        // The first member need not wait for others, and the others must not give up on it when the machine is busy.
        channel.getProtocolStack().<GMS>findProtocol("GMS").setJoinTimeout(index == 0 ? 200 : 20_000);
        if (tls != null) BenchTls.secure(channel, tls);
        channel.connect("flow");
    }

    @Override
    public int members() {
        return channel.getView().size();
    }

    @Override
    public void leave() {
        channel.close();
    }

    @Override
    public void subscribe(Listener listener) {
        channel.setReceiver(new Receiver() {
            @Override
            public void receive(Message message) {
                listener.arrived(message.getArray(), message.getOffset());
            }
        });
    }

    @Override
    public void publish(byte[] message) throws Exception {
        channel.send(new BytesMessage(null, message));
    }
}
