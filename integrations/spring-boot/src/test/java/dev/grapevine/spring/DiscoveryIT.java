package dev.grapevine.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import dev.grapevine.Grapevine;
import dev.grapevine.Service;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.cloud.client.DefaultServiceInstance;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.client.discovery.ReactiveDiscoveryClient;
import org.springframework.cloud.client.discovery.event.HeartbeatEvent;
import org.springframework.cloud.client.discovery.event.InstanceRegisteredEvent;
import org.springframework.cloud.client.loadbalancer.LoadBalancerClient;
import org.springframework.cloud.client.serviceregistry.Registration;
import org.springframework.cloud.client.serviceregistry.ServiceRegistry;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.Bean;

/** One application with Spring Cloud's real load balancer, beside plain nodes. */
class DiscoveryIT {
    private static final AtomicBoolean HEALTHY = new AtomicBoolean(true);
    private static final AtomicReference<CompletableFuture<Boolean>> ANSWER =
            new AtomicReference<>(CompletableFuture.completedFuture(true));
    private static final List<Object> EVENTS = new CopyOnWriteArrayList<>();

    private final Grapevine near = peer("near", "east");
    private final Grapevine far = peer("far", "west", "127.0.0.1:" + near.port());
    private ConfigurableApplicationContext shop;

    @EnableAutoConfiguration
    static class Shop {
        @Bean
        HealthIndicator database() {
            return () -> {
                ANSWER.get().join(); // ignores interrupts, like a socket
                return (HEALTHY.get() ? Health.up() : Health.down()).build();
            };
        }

        @Bean(defaultCandidate = false)
        ExecutorService onlyThread() {
            return Executors.newSingleThreadExecutor();
        }

        /** Not in the readiness group. */
        @Bean
        HealthIndicator mail() {
            return () -> Health.down().build();
        }
    }

    private static Grapevine peer(String name, String zone, String... seeds) {
        return Grapevine.builder(name)
                .cluster("shop")
                .tags(Map.of("zone", zone))
                .seeds(seeds)
                .start();
    }

    private void start(String... properties) {
        EVENTS.clear();
        shop = new SpringApplicationBuilder(Shop.class)
                .web(WebApplicationType.NONE)
                .listeners(EVENTS::add)
                .properties(
                        "spring.main.banner-mode=off",
                        "spring.application.name=shop",
                        "grapevine.cluster=shop",
                        "grapevine.tags.zone=west",
                        "grapevine.registration.port=8080",
                        "management.endpoint.health.group.readiness.include=readinessState,database",
                        "grapevine.registration.health-check-interval=50ms",
                        "grapevine.registration.deregistration-delay=0",
                        "grapevine.seeds=127.0.0.1:" + near.port())
                .properties(properties)
                .run();
    }

    @AfterEach
    void stop() {
        if (shop != null) shop.close();
        near.kill();
        far.kill();
    }

    private Set<Integer> chosenPorts() {
        LoadBalancerClient balancer = shop.getBean(LoadBalancerClient.class);
        return Stream.generate(() -> balancer.choose("orders"))
                .limit(4)
                .filter(Objects::nonNull)
                .map(ServiceInstance::getPort)
                .collect(Collectors.toSet());
    }

    private void awaitChosen(Integer... ports) {
        // Far less than the 35 s of the load balancer's cache.
        await().atMost(Duration.ofSeconds(15))
                .untilAsserted(() -> assertThat(chosenPorts()).containsExactlyInAnyOrder(ports));
    }

    private void awaitHealthy(String service, int count) {
        await().untilAsserted(() -> assertThat(near.services().healthy(service)).hasSize(count));
    }

    @Test
    void theLoadBalancerFindsNewInstancesWhileTheListenerExecutorIsBusy() {
        start("grapevine.executor=onlyThread");
        CompletableFuture<Void> busy = new CompletableFuture<>();
        shop.getBean("onlyThread", Executor.class).execute(busy::join);
        try {
            near.services().register(Service.named("orders").port(1));
            awaitChosen(1);
        } finally {
            busy.complete(null);
        }
    }

    @Test
    void theLoadBalancerFollowsHealthAndPrefersItsZone() {
        start("grapevine.tags.zone=east", "spring.cloud.discovery.client.simple.instances.legacy[0].uri=http://old:80");
        Service orders = Service.named("Orders");
        far.services().register(orders.port(2).address("::1").metadata(Map.of("secure", "true")));
        awaitChosen(2);
        near.services().register(orders.port(1));
        awaitChosen(1);
        assertThat(shop.getBean(DiscoveryClient.class).getInstances("orders"))
                .extracting(instance -> instance.getUri().toString())
                .containsExactly("http://127.0.0.1:1", "https://[::1]:2");
        assertThat(shop.getBean(ReactiveDiscoveryClient.class)
                        .getServices()
                        .collectList()
                        .block())
                .contains("Orders");
        assertThat(shop.getBean(LoadBalancerClient.class).choose("legacy").getHost())
                .isEqualTo("old");
        await().untilAsserted(() -> assertThat(EVENTS).hasAtLeastOneElementOfType(HeartbeatEvent.class));

        near.services().register(orders.port(1).with(new Service.Check("db", "db", Service.Health.CRITICAL, "")));
        awaitChosen(2);
        far.kill();
        awaitChosen();
    }

    @Test
    @SuppressWarnings("unchecked")
    void theApplicationIsListedWhileItIsReadyHealthyAndInService() {
        start("spring.cloud.service-registry.auto-registration.fail-fast=true");
        awaitHealthy("shop", 1);
        await().untilAsserted(() -> assertThat(EVENTS).hasAtLeastOneElementOfType(InstanceRegisteredEvent.class));
        ServiceRegistry<Registration> registry = shop.getBean(ServiceRegistry.class);
        Registration own = shop.getBean(Registration.class);
        assertThat(own.getUri()).hasToString("http://127.0.0.1:8080");

        unlists(() -> HEALTHY.set(false), () -> HEALTHY.set(true));
        unlists(
                () -> AvailabilityChangeEvent.publish(shop, ReadinessState.REFUSING_TRAFFIC),
                () -> AvailabilityChangeEvent.publish(shop, ReadinessState.ACCEPTING_TRAFFIC));
        unlists(
                () -> AvailabilityChangeEvent.publish(shop, LivenessState.BROKEN),
                () -> AvailabilityChangeEvent.publish(shop, LivenessState.CORRECT));
        unlists(() -> registry.deregister(own), () -> registry.register(own));
        unlists(() -> registry.setStatus(own, "out_of_service"), () -> {
            assertThat(registry.<String>getStatus(own)).isEqualTo("OUT_OF_SERVICE");
            registry.setStatus(own, "UP");
        });
        assertThatThrownBy(() -> registry.setStatus(own, "TIRED")).hasMessageContaining("OUT_OF_SERVICE: TIRED");

        class Other extends DefaultServiceInstance implements Registration {
            Other() {
                super(null, "admin", "10.0.0.1", 81, false);
            }
        }
        registry.register(new Other());
        awaitHealthy("admin", 1);
        registry.setStatus(new Other(), "DOWN");
        awaitHealthy("admin", 0);
        registry.deregister(new Other());
        await().until(() -> near.services().find("admin").isEmpty());
    }

    @Test
    void aCheckThatNeverReturnsUnlistsTheApplicationUntilAnotherDoes() {
        start("grapevine.registration.health-check-timeout=300ms");
        awaitHealthy("shop", 1);
        CompletableFuture<Boolean> never = new CompletableFuture<>();
        try {
            unlists(() -> ANSWER.set(never), () -> ANSWER.set(CompletableFuture.completedFuture(true)));
        } finally {
            never.complete(true);
        }
    }

    @Test
    void anInstanceWhoseServerHangsIsOfferedOnlyWhileNoOtherIsHealthy() throws IOException {
        AtomicReference<CompletableFuture<Boolean>> upstream = new AtomicReference<>(ANSWER.get());
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.setExecutor(exchange -> upstream.get().thenRun(exchange));
        server.start();
        try {
            start(
                    "spring.application.name=orders",
                    "local.server.port=" + server.getAddress().getPort(),
                    "grapevine.registration.health-check-timeout=300ms");
            far.services().register(Service.named("orders").port(2));
            awaitChosen(8080, 2);

            upstream.set(new CompletableFuture<>());
            awaitChosen(2);
            await().untilAsserted(() ->
                    assertThat(healthOfOrders()).containsOnly(Service.Health.PASSING, Service.Health.CRITICAL));
            far.services().deregister("orders");
            awaitChosen(8080);
            await().untilAsserted(() -> assertThat(healthOfOrders()).containsExactly(Service.Health.WARNING));

            upstream.get().complete(true);
            awaitHealthy("orders", 1);
        } finally {
            server.stop(0);
        }
    }

    private Stream<Service.Health> healthOfOrders() {
        return near.services().find("orders").stream().map(instance -> instance.health());
    }

    @Test
    void aSlowListenerDoesNotDelayTheCatalogAndGetsOneEventForAllThatItMissed() {
        start("grapevine.service=");
        DiscoveryClient client = shop.getBean(DiscoveryClient.class);
        List<Integer> seen = new CopyOnWriteArrayList<>();
        CompletableFuture<Void> rebuilt = new CompletableFuture<>();
        shop.addApplicationListener(event -> {
            if (!(event instanceof HeartbeatEvent)) return;
            seen.add(client.getServices().size());
            rebuilt.join();
        });
        near.services().register(Service.named("first").port(1));
        await().until(() -> !seen.isEmpty());
        for (int i = 1; i < 100; i++)
            near.services().register(Service.named("s" + i).port(i));
        await().until(() -> client.getServices().size() == 100);
        rebuilt.completeExceptionally(new IllegalStateException("a failure stops no later event"));
        await().untilAsserted(() -> assertThat(seen).containsExactly(1, 100));
    }

    private void unlists(Runnable change, Runnable undo) {
        change.run();
        awaitHealthy("shop", 0);
        undo.run();
        awaitHealthy("shop", 1);
    }

    @Test
    void allMembersHaveTheDeregistrationBeforeTheWebServerDrains() {
        AtomicReference<List<Service>> known = new AtomicReference<>();
        class WebServer implements SmartLifecycle {
            @Override
            public void start() {}

            @Override
            public void stop() {
                known.set(far.services().of("shop-1"));
            }

            @Override
            public boolean isRunning() {
                return true;
            }

            @Override
            public int getPhase() {
                return DEFAULT_PHASE - 1024;
            }
        }
        new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(GrapevineAutoConfiguration.class))
                .withBean(SmartLifecycle.class, WebServer::new)
                .withPropertyValues(
                        "grapevine.name=shop-1",
                        "spring.application.name=shop",
                        "local.server.port=8080",
                        "grapevine.registration.deregistration-delay=0",
                        "grapevine.seeds=127.0.0.1:" + near.port())
                .run(context -> {
                    AvailabilityChangeEvent.publish(context, ReadinessState.ACCEPTING_TRAFFIC);
                    await().until(() -> far.services().healthy("shop").size() == 1);
                    context.getBean(Grapevine.class).awaitMembers(3);
                });
        assertThat(known.get()).isEmpty();
    }

    @Test
    void discoveryNeedsAClusterName() {
        ApplicationContextRunner orders = new ApplicationContextRunner()
                .withConfiguration(
                        AutoConfigurations.of(GrapevineAutoConfiguration.class, DiscoveryAutoConfiguration.class))
                .withPropertyValues("spring.application.name=orders");
        orders.run(context -> assertThat(context.getStartupFailure())
                .hasMessageContaining("grapevine.cluster: set it to the same name in all services"));
        for (String off : List.of("grapevine.discovery.enabled", "spring.cloud.discovery.enabled", "grapevine.enabled"))
            orders.withPropertyValues(off + "=false")
                    .run(context -> assertThat(context).doesNotHaveBean(DiscoveryClient.class));
        orders.withClassLoader(new FilteredClassLoader("org.springframework.cloud"))
                .run(context -> assertThat(context).hasSingleBean(Grapevine.class));
    }
}
