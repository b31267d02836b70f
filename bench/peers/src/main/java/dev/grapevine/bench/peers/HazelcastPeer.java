package dev.grapevine.bench.peers;

import com.hazelcast.cluster.Member;
import com.hazelcast.config.Config;
import com.hazelcast.config.InMemoryFormat;
import com.hazelcast.config.JoinConfig;
import com.hazelcast.core.EntryAdapter;
import com.hazelcast.core.EntryEvent;
import com.hazelcast.core.Hazelcast;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.core.IExecutorService;
import com.hazelcast.crdt.pncounter.PNCounter;
import com.hazelcast.map.IMap;
import com.hazelcast.nio.ObjectDataInput;
import com.hazelcast.nio.ObjectDataOutput;
import com.hazelcast.nio.serialization.IdentifiedDataSerializable;
import com.hazelcast.topic.ITopic;
import dev.grapevine.bench.library.JvmOptions;
import dev.grapevine.bench.library.Library;
import dev.grapevine.bench.library.Peer;
import dev.grapevine.bench.library.Placement;
import dev.grapevine.bench.library.Profile;
import io.github.bucket4j.BucketConfiguration;
import io.github.bucket4j.distributed.proxy.ProxyManager;
import io.github.bucket4j.grid.hazelcast.Bucket4jHazelcast;
import io.github.bucket4j.grid.hazelcast.HazelcastProxyManager;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * IExecutorService, ITopic (in order, but not repaired after a broken connection), ReplicatedMap, PNCounter, and IMap
 * with its one synchronous backup, also for locks and under Bucket4j.
 */
@JvmOptions({
    "--add-modules=java.se",
    "--add-exports=java.base/jdk.internal.ref=ALL-UNNAMED",
    "--add-opens=java.base/java.lang=ALL-UNNAMED",
    "--add-opens=java.base/sun.nio.ch=ALL-UNNAMED",
    "--add-opens=java.management/sun.management=ALL-UNNAMED",
    "--add-opens=jdk.management/com.sun.management.internal=ALL-UNNAMED"
})
public final class HazelcastPeer implements Peer {
    private static final String NAME = "bench";
    private static final CompletableFuture<?> DONE = CompletableFuture.completedFuture(null);

    /** Runs on the target member. Hazelcast's manual recommends this serialization for speed. */
    private static final class Echo implements Callable<byte[]>, IdentifiedDataSerializable {
        private byte[] payload = {};

        @Override
        public byte[] call() {
            return payload;
        }

        @Override
        public int getFactoryId() {
            return 1;
        }

        @Override
        public int getClassId() {
            return 1;
        }

        @Override
        public void writeData(ObjectDataOutput out) throws IOException {
            out.writeByteArray(payload);
        }

        @Override
        public void readData(ObjectDataInput in) throws IOException {
            payload = Objects.requireNonNull(in.readByteArray());
        }
    }

    private final HazelcastInstance instance;

    public HazelcastPeer(Library variant, Placement placement) {
        Config config = new Config().setClusterName(placement.cluster());
        config.setProperty("hazelcast.logging.type", "none").setProperty("hazelcast.phone.home.enabled", "false");
        config.setProperty("hazelcast.wait.seconds.before.join", "0");
        for (String name : List.of(NAME, "profiles", "set"))
            config.getReplicatedMapConfig(name).setInMemoryFormat(InMemoryFormat.OBJECT);
        config.getNetworkConfig().setPort(placement.port()).setPortAutoIncrement(false);
        config.getNetworkConfig().getInterfaces().setEnabled(true).addInterface(Placement.HOST);
        JoinConfig join = config.getNetworkConfig().getJoin();
        join.getAutoDetectionConfig().setEnabled(false);
        join.getMulticastConfig().setEnabled(false);
        join.getTcpIpConfig().setEnabled(true).addMember(placement.seed());
        config.getSerializationConfig().addDataSerializableFactory(1, id -> new Echo());
        HazelcastProxyManager.addCustomSerializers(config.getSerializationConfig(), 1_000);
        instance = Hazelcast.newHazelcastInstance(config);
    }

    @Override
    public int members() {
        return instance.getCluster().getMembers().size();
    }

    @Override
    public void leave() {
        instance.shutdown();
    }

    @Override
    public Rpc rpc() {
        IExecutorService executor = instance.getExecutorService(NAME);
        List<Member> members = List.copyOf(instance.getCluster().getMembers()); // the oldest first
        return (member, request) -> {
            Echo echo = new Echo();
            echo.payload = request;
            return executor.submitToMember(echo, members.get(member)).get();
        };
    }

    @Override
    public Topic topic(String name) {
        ITopic<byte[]> topic = instance.getTopic(name);
        return new Topic() {
            @Override
            public void subscribe(Listener listener) {
                topic.addMessageListener(message -> listener.arrived(message.getMessageObject(), 0));
            }

            @Override
            public void publish(byte[] message) {
                topic.publishAsync(message);
            }
        };
    }

    @Override
    public ReplicatedMap map() {
        com.hazelcast.replicatedmap.ReplicatedMap<String, byte[]> map = instance.getReplicatedMap(NAME);
        return new ReplicatedMap() {
            @Override
            public CompletableFuture<?> put(String key, byte[] value) {
                map.put(key, value);
                return DONE;
            }

            @Override
            public CompletableFuture<?> put(String key, byte[] value, Duration timeToLive) {
                map.put(key, value, timeToLive.toMillis(), TimeUnit.MILLISECONDS);
                return DONE;
            }

            @Override
            public CompletableFuture<?> remove(String key) {
                map.remove(key);
                return DONE;
            }

            @Override
            public void onNewKey(Consumer<byte[]> listener) {
                map.addEntryListener(new EntryAdapter<String, byte[]>() {
                    @Override
                    public void entryAdded(EntryEvent<String, byte[]> event) {
                        listener.accept(event.getValue());
                    }
                });
            }

            @Override
            public byte @Nullable [] get(String key) {
                return map.get(key);
            }

            @Override
            public int size() {
                return map.size();
            }

            @Override
            public int writers() {
                return 32; // it has no asynchronous put
            }
        };
    }

    @Override
    public Map<String, Profile> profiles(Map<String, Profile> entries) {
        Map<String, Profile> map = instance.getReplicatedMap("profiles");
        map.putAll(entries);
        return map;
    }

    /** An ISet lives on one member, so that a pass over it would cross the network. */
    @Override
    public Iterable<String> set(Set<String> elements) {
        Map<String, Boolean> map = instance.getReplicatedMap("set");
        map.putAll(elements.stream().collect(Collectors.toMap(element -> element, element -> true)));
        return () -> map.keySet().iterator();
    }

    @Override
    public Consumer<String> lockForGood() {
        return instance.<String, byte[]>getMap(NAME)::lock;
    }

    @Override
    public BiConsumer<String, byte[]> synchronousPut() {
        return instance.<String, byte[]>getMap(NAME)::set;
    }

    @Override
    public Supplier<CompletableFuture<?>> counter(String name) {
        PNCounter counter = instance.getPNCounter(name);
        return () -> {
            counter.incrementAndGet();
            return DONE;
        };
    }

    @Override
    public long counterValue(String name) {
        return instance.getPNCounter(name).get();
    }

    @Override
    public Consumer<String> lockAndUnlock() {
        IMap<String, byte[]> map = instance.getMap(NAME);
        return name -> {
            map.lock(name);
            map.unlock(name);
        };
    }

    @Override
    public Consumer<String> takePermit() {
        BucketConfiguration limit = BucketConfiguration.builder()
                .addLimit(bandwidth -> bandwidth.capacity(100).refillGreedy(100, Duration.ofSeconds(1)))
                .build();
        ProxyManager<String> buckets = Bucket4jHazelcast.entryProcessorBasedBuilder(
                        instance.<String, byte[]>getMap("buckets"))
                .build();
        return key -> buckets.getProxy(key, () -> limit).tryConsume(1);
    }
}
