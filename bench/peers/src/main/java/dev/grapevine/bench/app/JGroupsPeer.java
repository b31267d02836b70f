package dev.grapevine.bench.app;

import org.jgroups.Address;
import org.jgroups.JChannel;
import org.jgroups.blocks.MethodCall;
import org.jgroups.blocks.RequestOptions;
import org.jgroups.blocks.RpcDispatcher;
import org.jgroups.protocols.TP;

/** RpcDispatcher on the tcp.xml that JGroups ships, with tcp_nodelay. */
public final class JGroupsPeer implements Peer {
    private final JChannel channel;
    private final RpcDispatcher dispatcher;

    JGroupsPeer(int index) throws Exception {
        System.setProperty("tcp-nodelay", "true");
        System.setProperty("jgroups.bind_addr", "127.0.0.1");
        System.setProperty("jgroups.tcpping.initial_hosts", Peer.hosts(17_800));
        System.setProperty("jgroups.tcp.port_range", "0");
        channel = new JChannel("tcp.xml");
        TP transport = channel.getProtocolStack().getTransport();
        transport.setBindPort(17_800 + 10 * index);
        transport.getDiagnosticsHandler().setEnabled(false); // it would use multicast
        channel.getProtocolStack()
                .<org.jgroups.protocols.pbcast.GMS>findProtocol("GMS")
                .setJoinTimeout(index == 0 ? 200 : 20_000);
        var echo = JGroupsPeer.class.getMethod("echo", byte[].class);
        dispatcher = new RpcDispatcher(channel, this);
        dispatcher.setMethodLookup(id -> echo);
        channel.connect("app");
    }

    public static byte[] echo(byte[] request) {
        return request;
    }

    @Override
    public int members() {
        return channel.getView().size();
    }

    @Override
    public byte[] call(byte[] request) throws Exception {
        Address target = channel.getView().getMembers().get(1);
        return dispatcher.callRemoteMethod(target, new MethodCall((short) 0, request), RequestOptions.SYNC());
    }
}
