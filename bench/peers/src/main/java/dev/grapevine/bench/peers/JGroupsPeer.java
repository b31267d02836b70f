package dev.grapevine.bench.peers;

import dev.grapevine.bench.library.Certificates;
import dev.grapevine.bench.library.Library;
import dev.grapevine.bench.library.Peer;
import dev.grapevine.bench.library.Placement;
import java.lang.reflect.Method;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import javax.net.ssl.SSLServerSocket;
import org.jgroups.Address;
import org.jgroups.BytesMessage;
import org.jgroups.JChannel;
import org.jgroups.Message;
import org.jgroups.Receiver;
import org.jgroups.blocks.MethodCall;
import org.jgroups.blocks.RequestOptions;
import org.jgroups.blocks.RpcDispatcher;
import org.jgroups.protocols.TP;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.util.DefaultSocketFactory;
import org.jgroups.util.Util;

/**
 * The tcp.xml or udp.xml that JGroups ships. A topic is the channel itself, which is reliable and keeps the order of
 * each sender. RPC uses method ids, as JGroups' own benchmark does.
 */
public final class JGroupsPeer implements Peer {
    private final JChannel channel;

    public JGroupsPeer(Library variant, Placement placement) throws Exception {
        System.setProperty("tcp-nodelay", "true"); // otherwise the p99 of a request is 40 ms
        System.setProperty("jgroups.bind_addr", Placement.HOST);
        System.setProperty("jgroups.tcpping.initial_hosts", hosts(placement));
        System.setProperty("jgroups.tcp.port_range", "0");
        channel = new JChannel(variant == Library.JGROUPS_UDP ? "udp.xml" : "tcp.xml");
        TP transport = channel.getProtocolStack().getTransport();
        transport.setBindPort(placement.port());
        transport.getDiagnosticsHandler().setEnabled(false); // it would use multicast
        channel.getProtocolStack().<GMS>findProtocol("GMS").setJoinTimeout(joinTimeoutMillis(placement));
        if (variant == Library.JGROUPS_TLS) {
            DefaultSocketFactory sockets = new DefaultSocketFactory(Certificates.context(placement.directory()));
            sockets.setServerSocketConfigurator(socket -> ((SSLServerSocket) socket).setNeedClientAuth(true));
            transport.setSocketFactory(sockets);
        }
        channel.connect(placement.cluster());
    }

    /** Returns a list of hosts for discovery by TCP. */
    static String hosts(Placement placement) {
        return IntStream.range(0, placement.count())
                .mapToObj(i -> Placement.HOST + "[" + placement.member(i).port() + "]")
                .collect(Collectors.joining(","));
    }

    /** The first member need not wait for others, and the others must not give up on it when the machine is busy. */
    static int joinTimeoutMillis(Placement placement) {
        return placement.index() == 0 ? 200 : 20_000;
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
    public boolean kill() throws Exception {
        Util.shutdown(channel);
        return true;
    }

    @Override
    public Rpc rpc() throws NoSuchMethodException {
        Method echo = JGroupsPeer.class.getMethod("echo", byte[].class);
        RpcDispatcher dispatcher = new RpcDispatcher(channel, this);
        dispatcher.setMethodLookup(id -> echo);
        List<Address> members = channel.getView().getMembers(); // in the order in which they have joined
        return (member, request) -> dispatcher.callRemoteMethod(
                members.get(member), new MethodCall((short) 0, request), RequestOptions.SYNC());
    }

    /** Called by JGroups. */
    public static byte[] echo(byte[] request) {
        return request;
    }

    @Override
    public Topic topic(String name) {
        return new Topic() {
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
        };
    }
}
