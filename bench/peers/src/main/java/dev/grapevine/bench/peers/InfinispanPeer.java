package dev.grapevine.bench.peers;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.grapevine.bench.library.Library;
import dev.grapevine.bench.library.Peer;
import dev.grapevine.bench.library.Placement;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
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
public final class InfinispanPeer implements Peer {
    private final DefaultCacheManager manager;

    public InfinispanPeer(Library variant, Placement placement) throws Exception {
        System.setProperty("jgroups.bind.address", Placement.HOST);
        System.setProperty("jgroups.bind.port", String.valueOf(placement.port()));
        System.setProperty("jgroups.fd.port-offset", "100");
        System.setProperty("jgroups.join_timeout", String.valueOf(JGroupsPeer.joinTimeoutMillis(placement)));
        String stack;
        try (InputStream in = getClass().getResourceAsStream("/org/infinispan/configuration/default-jgroups-tcp.xml")) {
            stack = new String(in.readAllBytes(), UTF_8)
                    .replaceAll(
                            "(?s)<MPING.*?/>",
                            "<TCPPING initial_hosts=\"" + JGroupsPeer.hosts(placement) + "\" port_range=\"0\"/>");
        }
        GlobalConfigurationBuilder global = GlobalConfigurationBuilder.defaultClusteredBuilder();
        global.transport()
                .clusterName(placement.cluster())
                .transport(new JGroupsTransport(new JChannel(new ByteArrayInputStream(stack.getBytes(UTF_8)))));
        manager = new DefaultCacheManager(global.build());
        for (CacheMode mode : List.of(CacheMode.REPL_ASYNC, CacheMode.REPL_SYNC))
            manager.defineConfiguration(
                    mode.name(),
                    new ConfigurationBuilder()
                            .clustering()
                            .cacheMode(mode)
                            .stateTransfer()
                            .awaitInitialTransfer(placement.index() < placement.count()) // a later one is watched
                            .build());
    }

    private AdvancedCache<String, byte[]> cache(CacheMode mode) {
        return manager.<String, byte[]>getCache(mode.name()).getAdvancedCache();
    }

    @Override
    public int members() {
        return manager.getMembers().size();
    }

    @Override
    public ReplicatedMap map() {
        AdvancedCache<String, byte[]> cache = cache(CacheMode.REPL_ASYNC);
        AdvancedCache<String, byte[]> withoutResults = cache.withFlags(Flag.IGNORE_RETURN_VALUES);
        return new ReplicatedMap() {
            @Override
            public CompletableFuture<?> put(String key, byte[] value) {
                return withoutResults.putAsync(key, value);
            }

            @Override
            public byte @Nullable [] get(String key) {
                return cache.get(key);
            }

            @Override
            public int size() {
                return cache.getDataContainer().sizeIncludingExpired();
            }
        };
    }

    @Override
    public BiConsumer<String, byte[]> synchronousPut() {
        return cache(CacheMode.REPL_SYNC).withFlags(Flag.IGNORE_RETURN_VALUES)::put;
    }
}
