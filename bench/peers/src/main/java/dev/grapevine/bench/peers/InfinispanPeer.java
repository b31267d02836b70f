package dev.grapevine.bench.peers;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.grapevine.bench.library.Library;
import dev.grapevine.bench.library.Peer;
import dev.grapevine.bench.library.Placement;
import dev.grapevine.bench.library.Profile;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.infinispan.AdvancedCache;
import org.infinispan.commons.dataconversion.MediaType;
import org.infinispan.configuration.cache.CacheMode;
import org.infinispan.configuration.cache.ConfigurationBuilder;
import org.infinispan.configuration.global.GlobalConfigurationBuilder;
import org.infinispan.context.Flag;
import org.infinispan.factories.GlobalComponentRegistry;
import org.infinispan.manager.DefaultCacheManager;
import org.infinispan.notifications.Listener.Observation;
import org.infinispan.notifications.cachelistener.annotation.CacheEntryCreated;
import org.infinispan.notifications.cachelistener.event.CacheEntryCreatedEvent;
import org.infinispan.remoting.transport.Transport;
import org.infinispan.remoting.transport.jgroups.JGroupsTransport;
import org.jgroups.protocols.TCP;
import org.jgroups.protocols.TP;
import org.jspecify.annotations.Nullable;

/** Replicated caches, asynchronous and synchronous, on Infinispan's own TCP stack with a list of hosts in place of multicast. */
public final class InfinispanPeer implements Peer {
    /** Public, since Infinispan calls it by reflection. */
    @org.infinispan.notifications.Listener(observation = Observation.POST)
    public record NewKeys(Consumer<byte[]> listener) {
        @CacheEntryCreated
        public void created(CacheEntryCreatedEvent<String, byte[]> event) {
            listener.accept(event.getValue());
        }
    }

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
        // Infinispan would ignore a JGroupsTransport that is made from a channel, and use UDP multicast.
        global.transport().clusterName(placement.cluster()).addProperty(JGroupsTransport.CONFIGURATION_XML, stack);
        global.serialization().addContextInitializer(new ProfileSchema());
        manager = new DefaultCacheManager(global.build());
        Transport transport = GlobalComponentRegistry.componentOf(manager, Transport.class);
        TP used = ((JGroupsTransport) transport).getChannel().getProtocolStack().getTransport();
        if (!(used instanceof TCP)) throw new IllegalStateException("Infinispan runs on " + used.getName());
        for (String name : List.of("profiles", "set"))
            manager.defineConfiguration(
                    name,
                    new ConfigurationBuilder()
                            .clustering()
                            .cacheMode(CacheMode.REPL_SYNC)
                            .encoding()
                            .mediaType(MediaType.APPLICATION_OBJECT)
                            .build());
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
            public CompletableFuture<?> put(String key, byte[] value, Duration timeToLive) {
                return withoutResults.putAsync(key, value, timeToLive.toMillis(), TimeUnit.MILLISECONDS);
            }

            @Override
            public CompletableFuture<?> remove(String key) {
                return withoutResults.removeAsync(key);
            }

            @Override
            public void onNewKey(Consumer<byte[]> listener) {
                cache.addListener(new NewKeys(listener));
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
    public Map<String, Profile> profiles(Map<String, Profile> entries) {
        return localViewWith("profiles", entries);
    }

    @Override
    public Iterable<String> set(Set<String> elements) {
        return localViewWith("set", elements.stream().collect(Collectors.toMap(element -> element, element -> true)))
                .keySet();
    }

    /** Without the flag, {@code size} and iteration would ask the other members. */
    private <V> Map<String, V> localViewWith(String name, Map<String, V> entries) {
        AdvancedCache<String, V> cache = manager.<String, V>getCache(name).getAdvancedCache();
        cache.putAll(entries);
        return cache.withFlags(Flag.CACHE_MODE_LOCAL);
    }

    @Override
    public BiConsumer<String, byte[]> synchronousPut() {
        return cache(CacheMode.REPL_SYNC).withFlags(Flag.IGNORE_RETURN_VALUES)::put;
    }
}
