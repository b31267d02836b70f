package dev.grapevine.grpc;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Grapevine;
import dev.grapevine.Ring;
import dev.grapevine.Service;
import io.grpc.CallOptions;
import io.grpc.ConnectivityState;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.InsecureServerCredentials;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.MethodDescriptor;
import io.grpc.NameResolverRegistry;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ServerCalls;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Real servers and channels. Each server responds with the name of its member. */
class GrpcIT {
    private static final String RING_POLICY = RingLoadBalancerProvider.POLICY;
    private static final List<String> KEYS =
            IntStream.range(0, 40).mapToObj(i -> "key-" + i).toList();
    private static final MethodDescriptor<String, String> WHO = MethodDescriptor.newBuilder(new Text(), new Text())
            .setType(MethodDescriptor.MethodType.UNARY)
            .setFullMethodName("Orders/Who")
            .build();

    private static final class Text implements MethodDescriptor.Marshaller<String> {
        @Override
        public InputStream stream(String value) {
            return new ByteArrayInputStream(value.getBytes(StandardCharsets.UTF_8));
        }

        @Override
        public String parse(InputStream stream) {
            try {
                return new String(stream.readAllBytes(), StandardCharsets.UTF_8);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private record Backend(Grapevine node, Server server, Service service) {
        void setHealth(Service.Health health) {
            node.services()
                    .setNodeChecks(List.of(new Service.Check("disk", "disk", health, "")))
                    .join();
        }
    }

    private final List<Runnable> cleanUps = new ArrayList<>();
    private final NameResolverRegistry resolvers = new NameResolverRegistry();
    private final Grapevine client = Grapevine.builder("client").start();

    @BeforeEach
    void register() {
        cleanUps.add(client::kill);
        resolvers.register(new GrapevineNameResolverProvider(client));
    }

    @AfterEach
    void stop() {
        cleanUps.reversed().forEach(Runnable::run);
    }

    private Grapevine join(String name) {
        Grapevine node =
                Grapevine.builder(name).seeds(client.address().toString()).start();
        cleanUps.add(node::kill);
        return node;
    }

    private Backend serve(String name) throws IOException {
        ServerServiceDefinition orders = ServerServiceDefinition.builder("Orders")
                .addMethod(WHO, ServerCalls.asyncUnaryCall((request, response) -> {
                    response.onNext(name);
                    response.onCompleted();
                }))
                .build();
        Server server = Grpc.newServerBuilderForPort(0, InsecureServerCredentials.create())
                .addService(orders)
                .build()
                .start();
        cleanUps.add(server::shutdownNow);
        Backend backend =
                new Backend(join(name), server, Service.named("orders").port(server.getPort()));
        backend.node.services().register(backend.service).join();
        return backend;
    }

    private ManagedChannelBuilder<?> to(String target) {
        return Grpc.newChannelBuilder(target, InsecureChannelCredentials.create(), resolvers);
    }

    private ManagedChannel open(ManagedChannelBuilder<?> builder) {
        ManagedChannel channel = builder.build();
        cleanUps.add(channel::shutdownNow);
        return channel;
    }

    private static Map<String, ?> ringConfig(Map<String, ?> config) {
        return Map.of("loadBalancingConfig", List.of(Map.of(RING_POLICY, config)));
    }

    private static CallOptions options() {
        return CallOptions.DEFAULT.withDeadlineAfter(30, SECONDS);
    }

    private static String call(ManagedChannel channel) {
        return ClientCalls.blockingUnaryCall(channel, WHO, options(), "");
    }

    private static String call(ManagedChannel channel, String key) {
        return ClientCalls.blockingUnaryCall(channel, WHO, options().withOption(RingLoadBalancerProvider.KEY, key), "");
    }

    private static void eventually(ThrowingRunnable assertion) {
        Awaitility.await()
                .pollInterval(Duration.ofMillis(20))
                .atMost(Duration.ofSeconds(60))
                .ignoreExceptions()
                .untilAsserted(assertion);
    }

    private static void awaitReaches(ManagedChannel channel, String... members) {
        eventually(
                () -> assertThat(Stream.generate(() -> call(channel)).limit(6)).containsOnly(members));
    }

    private static void awaitOwners(ManagedChannel channel, Ring ring, String... members) {
        eventually(() -> assertThat(KEYS.stream().map(key -> call(channel, key)))
                .containsOnly(members)
                .isEqualTo(KEYS.stream().map(key -> ring.owner(key).orElse("")).toList()));
    }

    @Test
    void aChannelFindsNewInstancesWhileTheListenerExecutorIsBusy() throws IOException {
        ExecutorService onlyThread = Executors.newSingleThreadExecutor();
        CompletableFuture<Void> busy = new CompletableFuture<>();
        onlyThread.execute(busy::join);
        cleanUps.add(onlyThread::close);
        cleanUps.add(() -> busy.complete(null));
        Grapevine node = Grapevine.builder("busy")
                .seeds(client.address().toString())
                .executor(onlyThread)
                .start();
        cleanUps.add(node::kill);
        NameResolverRegistry own = new NameResolverRegistry();
        own.register(new GrapevineNameResolverProvider(node));
        ManagedChannel channel =
                open(Grpc.newChannelBuilder("grapevine:///orders", InsecureChannelCredentials.create(), own)
                        .defaultLoadBalancingPolicy("round_robin"));
        assertThatThrownBy(() -> call(channel)).hasMessageContaining("no healthy instance");
        serve("a");
        awaitReaches(channel, "a");
        serve("b");
        awaitReaches(channel, "a", "b");
    }

    @ParameterizedTest
    @ValueSource(strings = {"round_robin", RING_POLICY})
    void callsReachExactlyTheHealthyInstances(String policy) throws IOException {
        ManagedChannel channel = open(to("grapevine:///Orders").defaultLoadBalancingPolicy(policy));
        assertThatThrownBy(() -> call(channel))
                .hasMessage("UNAVAILABLE: no healthy instance of service Orders is known");
        Backend a = serve("a");
        Backend b = serve("b");
        awaitReaches(channel, "a", "b");
        a.setHealth(Service.Health.CRITICAL);
        awaitReaches(channel, "b");
        b.node.services().deregister("orders");
        eventually(() -> assertThatThrownBy(() -> call(channel)).hasMessageContaining("no healthy instance"));

        Future<String> waiting =
                ClientCalls.futureUnaryCall(channel.newCall(WHO, options().withWaitForReady()), "");
        a.setHealth(Service.Health.PASSING);
        assertThat(waiting).succeedsWithin(Duration.ofSeconds(30)).isEqualTo("a");
        channel.enterIdle();
        b.node.services().register(b.service.address("localhost"));
        awaitReaches(channel, "a", "b");
    }

    @ParameterizedTest
    @ValueSource(strings = {"pick_first", "round_robin", RING_POLICY})
    void theChannelsServiceConfigAlsoAppliesWithoutInstances(String policy) throws IOException {
        Map<String, ?> patient = Map.of("name", List.of(Map.of()), "waitForReady", true, "timeout", "0.2s");
        ManagedChannel channel = open(to("grapevine:///orders")
                .defaultLoadBalancingPolicy(policy)
                .defaultServiceConfig(Map.of("methodConfig", List.of(patient))));
        ManagedChannel plain = open(
                to("grapevine:///orders").defaultLoadBalancingPolicy(policy).disableServiceConfigLookUp());
        Backend a = serve("a");
        for (int round = 0; round < 2; round++) {
            a.setHealth(Service.Health.PASSING);
            awaitReaches(channel, "a");
            awaitReaches(plain, "a");

            a.setHealth(Service.Health.CRITICAL);

            eventually(() -> assertThat(channel.getState(false)).isEqualTo(ConnectivityState.TRANSIENT_FAILURE));
            assertThatThrownBy(() -> call(channel)).hasMessageStartingWith("DEADLINE_EXCEEDED");
            eventually(() -> assertThatThrownBy(() -> call(plain))
                    .hasMessage("UNAVAILABLE: no healthy instance of service orders is known"));
        }
    }

    @Test
    @Tag("smoke")
    void theFirstCallOfANewNodeWaitsForItsState() throws IOException {
        serve("a");
        eventually(() -> assertThat(client.services().healthy("orders")).hasSize(1));
        NameResolverRegistry own = new NameResolverRegistry();
        ManagedChannelBuilder<?> builder =
                Grpc.newChannelBuilder("grapevine:///orders", InsecureChannelCredentials.create(), own);
        own.register(new GrapevineNameResolverProvider(join("newcomer")));
        assertThat(call(open(builder))).isEqualTo("a");
    }

    @Test
    void aKeyGoesToItsOwnerAndFollowsItWhenAMemberDies() throws IOException {
        Backend a = serve("a");
        Backend b = serve("b");
        Backend c = serve("c");
        ManagedChannel channel = open(to("grapevine:///orders").defaultLoadBalancingPolicy(RING_POLICY));
        ManagedChannel otherSpelling =
                open(to("grapevine:///ORDERS").defaultServiceConfig(ringConfig(Map.of("ring", "orders"))));
        eventually(() -> assertThatThrownBy(() -> call(channel, "k"))
                .hasMessageContaining("no live member takes part in ring orders"));
        Ring ring = a.node.ring("orders");
        b.node.ring("orders");
        awaitOwners(channel, ring, "a", "b");
        c.node.ring("orders");
        awaitOwners(channel, ring, "a", "b", "c");
        awaitOwners(otherSpelling, ring, "a", "b", "c");

        String keyOfC = KEYS.stream()
                .filter(key -> call(channel, key).equals("c"))
                .findFirst()
                .orElseThrow();
        c.setHealth(Service.Health.CRITICAL);
        eventually(() -> assertThatThrownBy(() -> call(channel, keyOfC))
                .hasMessage(
                        "UNAVAILABLE: no healthy instance of service orders is on c, the key's owner in ring orders"));
        CallOptions patient =
                options().withOption(RingLoadBalancerProvider.KEY, keyOfC).withWaitForReady();
        Future<String> waiting = ClientCalls.futureUnaryCall(channel.newCall(WHO, patient), "");
        c.server.shutdownNow();
        c.node.kill();
        awaitOwners(channel, ring, "a", "b");
        assertThat(waiting).succeedsWithin(Duration.ofSeconds(30)).isEqualTo(call(channel, keyOfC));

        b.server.shutdownNow();
        eventually(() -> assertThatThrownBy(() -> KEYS.forEach(key -> call(channel, key)))
                .hasMessageContaining("connecting to member b"));
        awaitReaches(channel, "a");
    }

    @Test
    @Tag("smoke")
    void mistakesAreNamed() {
        for (String target : List.of("grapevine://orders", "grapevine:///", "grapevine:///orders?tag=v2"))
            assertThatThrownBy(() -> open(to(target))).hasMessageContaining("target must be grapevine:///SERVICE");
        assertThatThrownBy(() -> open(to("grapevine:///orders").defaultServiceConfig(ringConfig(Map.of("rnig", "x")))))
                .hasMessageContaining("takes only \"ring\"");
        ManagedChannel dns = open(Grpc.newChannelBuilder("127.0.0.1:1", InsecureChannelCredentials.create())
                .defaultLoadBalancingPolicy(RING_POLICY));
        assertThatThrownBy(() -> call(dns)).hasMessageContaining("needs a target of the form grapevine:///SERVICE");
        client.services().register(Service.named("orders")).join();
        ManagedChannel channel = open(to("grapevine:///orders"));
        eventually(() -> assertThatThrownBy(() -> call(channel)).hasMessageContaining("client has registered no port"));
    }
}
