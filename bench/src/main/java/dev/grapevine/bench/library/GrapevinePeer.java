package dev.grapevine.bench.library;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.PNCounter;
import dev.grapevine.RingOptions;
import dev.grapevine.RpcMethod;
import dev.grapevine.TlsOptions;
import dev.grapevine.TopicOptions;
import dev.grapevine.coordination.Coordination;
import dev.grapevine.coordination.RateLimit;
import dev.grapevine.coordination.RateLimiter;
import dev.grapevine.core.Guarantee;
import dev.grapevine.transport.TransportMode;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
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
    private @Nullable Coordination coordination;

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

    private LwwMap<byte[]> lwwMap() {
        return node.state().lwwMap("bench", Codec.BYTES);
    }

    @Override
    public Supplier<CompletableFuture<?>> counter(String name) {
        PNCounter counter = node.state().counter(name);
        return () -> counter.add(1);
    }

    @Override
    public Consumer<String> lockAndUnlock() {
        Coordination group = coordination();
        return name -> group.lock(name).acquire(PATIENCE).join().close();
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
