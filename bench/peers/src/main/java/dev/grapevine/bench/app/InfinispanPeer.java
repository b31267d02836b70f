package dev.grapevine.bench.app;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.util.concurrent.CompletableFuture;
import org.infinispan.AdvancedCache;
import org.infinispan.configuration.cache.CacheMode;
import org.infinispan.configuration.cache.ConfigurationBuilder;
import org.infinispan.configuration.global.GlobalConfigurationBuilder;
import org.infinispan.context.Flag;
import org.infinispan.manager.DefaultCacheManager;
import org.infinispan.remoting.transport.jgroups.JGroupsTransport;
import org.jgroups.JChannel;
import org.jspecify.annotations.Nullable;

/** Replicated caches, asynchronous and synchronous, on Infinispan's own TCP stack with a list of hosts in place of multicast. */
final class InfinispanPeer implements Peer {
    private final DefaultCacheManager manager;
    private final AdvancedCache<String, byte[]> async;
    private final AdvancedCache<String, byte[]> sync;

    InfinispanPeer(int index) throws Exception {
        System.setProperty("jgroups.bind.address", "127.0.0.1");
        System.setProperty("jgroups.bind.port", String.valueOf(18_000 + 10 * index));
        System.setProperty("jgroups.fd.port-offset", "100");
        System.setProperty("jgroups.join_timeout", index == 0 ? "200" : "20000");
        String stack;
        try (InputStream in = getClass().getResourceAsStream("/org/infinispan/configuration/default-jgroups-tcp.xml")) {
            stack = new String(in.readAllBytes(), UTF_8)
                    .replaceAll(
                            "(?s)<MPING.*?/>",
                            "<TCPPING initial_hosts=\"" + Peer.hosts(18_000) + "\" port_range=\"0\"/>");
        }
        GlobalConfigurationBuilder global = GlobalConfigurationBuilder.defaultClusteredBuilder();
        global.transport()
                .clusterName("app")
                .transport(new JGroupsTransport(new JChannel(new ByteArrayInputStream(stack.getBytes(UTF_8)))));
        manager = new DefaultCacheManager(global.build());
        async = open(CacheMode.REPL_ASYNC);
        sync = open(CacheMode.REPL_SYNC);
    }

    private AdvancedCache<String, byte[]> open(CacheMode mode) {
        manager.defineConfiguration(
                mode.name(),
                new ConfigurationBuilder().clustering().cacheMode(mode).build());
        return manager.<String, byte[]>getCache(mode.name()).getAdvancedCache().withFlags(Flag.IGNORE_RETURN_VALUES);
    }

    @Override
    public int members() {
        return manager.getMembers().size();
    }

    @Override
    public CompletableFuture<?> put(String key, byte[] value) {
        return async.putAsync(key, value);
    }

    @Override
    public void putReplicated(String key, byte[] value) {
        sync.put(key, value);
    }

    @Override
    public byte @Nullable [] get(String key) {
        return async.get(key);
    }
}
