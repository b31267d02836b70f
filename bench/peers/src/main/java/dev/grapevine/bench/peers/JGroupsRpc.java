package dev.grapevine.bench.peers;

import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLContext;
import org.jgroups.Address;
import org.jgroups.JChannel;
import org.jgroups.blocks.MethodCall;
import org.jgroups.blocks.RequestOptions;
import org.jgroups.blocks.RpcDispatcher;
import org.jspecify.annotations.Nullable;

/** JGroups' {@link RpcDispatcher} on a stack that JGroups ships, with method ids as its own benchmark uses them. */
public final class JGroupsRpc implements RpcCluster {
    private final List<JChannel> channels = new ArrayList<>();
    private final List<RpcDispatcher> dispatchers = new ArrayList<>();
    private final List<Address> addresses = new ArrayList<>();

    /** @param stack {@code udp.xml} or {@code tcp.xml} */
    JGroupsRpc(int members, String stack, @Nullable SSLContext tls) throws Exception {
        Method echo = JGroupsRpc.class.getMethod("echo", byte[].class);
        for (int i = 0; i < members; i++) {
            JChannel channel = new JChannel(stack);
            RpcDispatcher dispatcher = new RpcDispatcher(channel, this);
            dispatcher.setMethodLookup(id -> echo);
            if (tls != null) BenchTls.secure(channel, tls);
            channel.connect("bench-" + stack);
            channels.add(channel);
            dispatchers.add(dispatcher);
            addresses.add(channel.getAddress());
        }
        for (JChannel channel : channels) while (channel.getView().size() < members) Thread.sleep(50);
    }

    /** Called by JGroups. */
    public static byte[] echo(byte[] payload) {
        return payload;
    }

    @Override
    public byte[] request(int from, int to, byte[] payload) throws Exception {
        return dispatchers
                .get(from)
                .callRemoteMethod(addresses.get(to), new MethodCall((short) 0, payload), RequestOptions.SYNC());
    }

    @Override
    public void close() {
        channels.reversed().forEach(JChannel::close);
    }
}
