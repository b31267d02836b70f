package dev.grapevine.bench.library;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.ORSet;
import dev.grapevine.PNCounter;
import dev.grapevine.RingOptions;
import dev.grapevine.RpcMethod;
import dev.grapevine.TlsOptions;
import dev.grapevine.TopicOptions;
import dev.grapevine.coordination.Coordination;
import dev.grapevine.coordination.RateLimit;
import dev.grapevine.coordination.RateLimiter;
import dev.grapevine.core.Guarantee;
import dev.grapevine.jackson.JacksonCodec;
import dev.grapevine.transport.TransportMode;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** RPC, FIFO topics, an LWW map, counters, and locks and rate limits on three replicas, with default settings. */
public final class GrapevinePeer implements Peer {
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private final Grapevine node;
    private final Placement placement;
    private final boolean awaitsPublish;
    private final List<Object> heldLocks = new CopyOnWriteArrayList<>(); // so that none looks forgotten
    private @Nullable Coordination coordination;
    private @Nullable LwwMap<Profile> profiles;

    public GrapevinePeer(Library variant, Placement placement) throws IOException, GeneralSecurityException {
        this.placement = placement;
        awaitsPublish = variant == Library.AWAITED;
        node = builder(variant, placement).start();
    }

    /** Returns the settings of a member, also for the suites that measure what only Grapevine has. */
    public static Grapevine.Builder builder(Library variant, Placement placement)
            throws IOException, GeneralSecurityException {
        Grapevine.Builder builder = Grapevine.builder(placement.name()).bind(Placement.HOST + ":" + placement.port());
        if (placement.index() > 0) builder.seeds(placement.seed());
        if (variant == Library.ENCRYPTED) builder.encryptionKey("a key for this benchmark alone..".getBytes(UTF_8));
        if (variant == Library.TLS || variant == Library.TLS_TCP)
            builder.tls(TlsOptions.of(Certificates.context(placement.directory())));
        if (variant == Library.TLS_TCP) builder.transport(TransportMode.TCP);
        if (variant == Library.PERSISTENT)
            builder.dataDirectory(placement.directory().resolve(placement.name()));
        return builder;
    }

    @Override
    public int members() {
        return node.liveMembers();
    }

    @Override
    public void leave() {
        node.close();
    }

    @Override
    public boolean kill() {
        node.kill();
        return true;
    }

    @Override
    public LongSupplier suspicions() {
        AtomicLong suspicions = new AtomicLong();
        node.onMember(change -> {
            switch (change.kind()) {
                // A listener that lags gets only the last change of a member.
                case SUSPECTED, REFUTED, FAILED, RETURNED -> suspicions.incrementAndGet();
                default -> {}
            }
        });
        return suspicions::get;
    }

    @Override
    public Rpc rpc() {
        RpcMethod<byte[], byte[]> echo = node.rpc().method("echo", Codec.BYTES, Codec.BYTES);
        echo.onRequest(request -> request.respond(request.value()));
        String[] names = new String[placement.count()];
        Arrays.setAll(names, i -> placement.member(i).name());
        return (member, request) -> echo.request(names[member], request).join().value();
    }

    @Override
    public Topic topic(String name) {
        var topic = node.topic(name, Codec.BYTES, TopicOptions.DEFAULT.withGuarantee(Guarantee.FIFO));
        return new Topic() {
            @Override
            public void subscribe(Listener listener) {
                topic.onMessage(message -> listener.arrived(message.value(), 0));
            }

            @Override
            public void publish(byte[] message) {
                CompletableFuture<?> published = topic.publish(message);
                if (awaitsPublish) published.join();
            }

            @Override
            public void publishAndWait(byte[] message) {
                topic.publish(message).join();
            }
        };
    }

    @Override
    public ReplicatedMap map() {
        LwwMap<byte[]> map = lwwMap();
        return new ReplicatedMap() {
            @Override
            public CompletableFuture<?> put(String key, byte[] value) {
                return map.put(key, value);
            }

            @Override
            public CompletableFuture<?> put(String key, byte[] value, Duration timeToLive) {
                return map.put(key, value, timeToLive);
            }

            @Override
            public CompletableFuture<?> remove(String key) {
                return map.remove(key);
            }

            @Override
            public void onNewKey(Consumer<byte[]> listener) {
                map.onChange(change -> {
                    byte[] value = change.value();
                    if (value != null) listener.accept(value);
                });
            }

            @Override
            public byte @Nullable [] get(String key) {
                return map.get(key).orElse(null);
            }

            @Override
            public int size() {
                return node.state().status().size();
            }

            @Override
            public void putEverywhere(String key, byte[] value) {
                map.put(key, value).join().replicatedToAll().join();
            }

            @Override
            public void onChange(Runnable listener) {
                map.onChange(change -> listener.run());
            }
        };
    }

    @Override
    public BiConsumer<String, byte[]> synchronousPut() {
        LwwMap<byte[]> map = lwwMap();
        return (key, value) -> map.put(key, value).join().replicatedToQuorum().join();
    }

    @Override
    public BiConsumer<String, byte[]> durablePut() {
        LwwMap<byte[]> map = lwwMap();
        return (key, value) -> {
            CompletableFuture<?> accepted = map.put(key, value);
            node.state().flush().join();
            accepted.join();
        };
    }

    @Override
    public Map<String, Profile> profiles(Map<String, Profile> entries) {
        if (profiles == null) profiles = node.state().lwwMap("profiles", JacksonCodec.of(Profile.class));
        if (!entries.isEmpty()) profiles.putAll(entries).join();
        return profiles.asMap();
    }

    @Override
    public Iterable<String> set(Set<String> elements) {
        ORSet<String> set = node.state().set("set", Codec.STRING);
        if (!elements.isEmpty()) set.addAll(elements).join();
        return set.asSet();
    }

    private LwwMap<byte[]> lwwMap() {
        return node.state().lwwMap("bench", Codec.BYTES);
    }

    @Override
    public Supplier<CompletableFuture<?>> counter(String name) {
        PNCounter counter = node.state().counter(name);
        return () -> counter.add(1);
    }

    @Override
    public long counterValue(String name) {
        return node.state().counter(name).value();
    }

    @Override
    public Consumer<String> lockAndUnlock() {
        Coordination group = coordination();
        return name -> group.lock(name).acquire(PATIENCE).join().close();
    }

    @Override
    public Consumer<String> lockForGood() {
        Coordination group = coordination();
        return name -> heldLocks.add(group.lock(name).acquire(PATIENCE).join());
    }

    @Override
    public Consumer<String> takePermit() {
        RateLimiter limiter = coordination().rateLimiter("bench", RateLimit.of(100, Duration.ofSeconds(1)));
        return key -> {
            if (limiter.tryAcquire(key).join().isFallback()) throw new IllegalStateException("no decision");
        };
    }

    private Coordination coordination() {
        if (coordination == null) coordination = Coordination.open(node, "bench", RingOptions.exclusive(3));
        coordination.available(PATIENCE).join();
        return coordination;
    }
}
