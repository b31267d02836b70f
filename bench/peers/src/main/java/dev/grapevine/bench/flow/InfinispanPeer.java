package dev.grapevine.bench.flow;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.InputStream;
import org.infinispan.AdvancedCache;
import org.infinispan.configuration.cache.CacheMode;
import org.infinispan.configuration.cache.ConfigurationBuilder;
import org.infinispan.configuration.global.GlobalConfigurationBuilder;
import org.infinispan.context.Flag;
import org.infinispan.manager.DefaultCacheManager;
import org.infinispan.remoting.transport.jgroups.JGroupsTransport;
import org.jgroups.JChannel;
import org.jspecify.annotations.Nullable;

/** An asynchronously replicated cache on Infinispan's own TCP stack, with a list of hosts in place of multicast. */
final class InfinispanPeer implements Peer {
    private final DefaultCacheManager manager;
    private final PendingWrites writes = new PendingWrites();

    @SuppressWarnings("NullAway.Init") // set by openMap
    private AdvancedCache<String, byte[]> cache;

    @SuppressWarnings("NullAway.Init") // set by openMap
    private AdvancedCache<String, byte[]> withoutResults;

    InfinispanPeer(int index, int count) throws Exception {
        System.setProperty("jgroups.bind.address", "127.0.0.1");
        System.setProperty("jgroups.bind.port", String.valueOf(18_000 + 10 * index));
        System.setProperty("jgroups.fd.port-offset", "100");
        System.setProperty("jgroups.join_timeout", index == 0 ? "200" : "20000");
        String stack;
        try (InputStream in = getClass().getResourceAsStream("/org/infinispan/configuration/default-jgroups-tcp.xml")) {
            stack = new String(in.readAllBytes(), UTF_8)
                    .replaceAll(
                            "(?s)<MPING.*?/>",
                            "<TCPPING initial_hosts=\"" + Peer.hosts(18_000, count) + "\" port_range=\"0\"/>");
        }
        GlobalConfigurationBuilder global = GlobalConfigurationBuilder.defaultClusteredBuilder();
        global.transport()
                .clusterName("flow")
                .transport(new JGroupsTransport(new JChannel(new ByteArrayInputStream(stack.getBytes(UTF_8)))));
        manager = new DefaultCacheManager(global.build());
        manager.defineConfiguration(
                "flow",
                new ConfigurationBuilder()
                        .clustering()
                        .cacheMode(CacheMode.REPL_ASYNC)
                        .stateTransfer()
                        .awaitInitialTransfer(index < StateBench.MEMBERS)
                        .build());
    }

    @Override
    public int members() {
        return manager.getMembers().size();
    }

    @Override
    public void leave() {
        manager.stop();
    }

    @Override
    public void openMap() {
        cache = manager.<String, byte[]>getCache("flow").getAdvancedCache();
        withoutResults = cache.withFlags(Flag.IGNORE_RETURN_VALUES);
    }

    @Override
    public void put(String key, byte[] value) {
        writes.add(withoutResults.putAsync(key, value));
    }

    @Override
    public byte @Nullable [] get(String key) {
        return cache.get(key);
    }

    @Override
    public int entries() {
        return cache.getDataContainer().sizeIncludingExpired();
    }
}
