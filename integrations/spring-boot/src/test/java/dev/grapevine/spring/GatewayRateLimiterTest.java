package dev.grapevine.spring;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.testkit.SimulatedCluster;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.DefaultApplicationArguments;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.cloud.gateway.config.GatewayProperties;
import org.springframework.cloud.gateway.event.FilterArgsEvent;
import org.springframework.cloud.gateway.filter.FilterDefinition;
import org.springframework.cloud.gateway.filter.ratelimit.AbstractRateLimiter;
import org.springframework.cloud.gateway.filter.ratelimit.RateLimiter;
import org.springframework.cloud.gateway.filter.ratelimit.RateLimiter.Response;
import org.springframework.cloud.gateway.route.RouteDefinition;
import org.springframework.context.ApplicationContext;
import reactor.core.publisher.Mono;

/** The limiter on simulated nodes. {@code SpringCloudIT} has it in a whole gateway. */
@Tag("slow")
class GatewayRateLimiterTest {
    private static final String PREFIX = "grapevine-rate-limiter.";

    private final SimulatedCluster cluster = SimulatedCluster.of(3, 1);

    @AfterEach
    void stop() {
        cluster.close();
    }

    private ApplicationContextRunner gateway(int node) {
        return SimulatedContexts.on(cluster.node(node))
                .withConfiguration(AutoConfigurations.of(GatewayRateLimiterAutoConfiguration.class));
    }

    private static GatewayRateLimiter withRoutes(ApplicationContext context, Map<String, Object> arguments) {
        for (String route : List.of("orders", "prices"))
            context.publishEvent(new FilterArgsEvent(context, route, arguments));
        GatewayRateLimiter limiter = context.getBean(GatewayRateLimiter.class);
        limiter.run(new DefaultApplicationArguments());
        return limiter;
    }

    private Response ask(GatewayRateLimiter limiter, String route, String key) {
        Duration start = cluster.now();
        CompletableFuture<Response> response = limiter.isAllowed(route, key).toFuture();
        assertThat(cluster.now()).as("it does not block").isEqualTo(start);
        return cluster.await(response);
    }

    @Test
    void gatewaysShareABucketForEachRouteAndKey() {
        Groups.start(cluster);
        Map<String, Object> arguments = Map.of(
                PREFIX + "replenishRate", "1", PREFIX + "burstCapacity", "25", PREFIX + "requested-tokens", "10");
        gateway(0)
                .run(one -> gateway(1).run(two -> {
                    GatewayRateLimiter first = withRoutes(one, arguments);

                    assertThat(ask(first, "orders", "ann").getHeaders())
                            .isEqualTo(Map.of(
                                    "X-RateLimit-Remaining", "15",
                                    "X-RateLimit-Replenish-Rate", "1",
                                    "X-RateLimit-Burst-Capacity", "25",
                                    "X-RateLimit-Requested-Tokens", "10"));
                    assertThat(ask(withRoutes(two, arguments), "orders", "ann").isAllowed())
                            .isTrue();
                    Response refused = ask(first, "orders", "ann");
                    assertThat(refused.isAllowed()).isFalse();
                    assertThat(refused.getHeaders()).containsEntry("Retry-After", "5");
                    assertThat(ask(first, "orders", "bob").isAllowed()).isTrue();
                    assertThat(ask(first, "prices", "ann").isAllowed()).isTrue();
                }));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aGatewayThatIsCutOffRefusesOnlyIfItsLimitFailsClosed(boolean failsOpen) {
        Groups.start(cluster);
        gateway(0).run(context -> {
            GatewayRateLimiter limiter = withRoutes(
                    context,
                    Map.of(
                            PREFIX + "replenishRate",
                            30,
                            PREFIX + "failOpen",
                            failsOpen,
                            PREFIX + "includeHeaders",
                            false));
            cluster.partition(0);
            cluster.runFor(ofSeconds(10));

            Response response = ask(limiter, "orders", "ann");
            assertThat(response.isAllowed()).isEqualTo(failsOpen);
            assertThat(response.getHeaders()).isEqualTo(failsOpen ? Map.of() : Map.of("Retry-After", "1"));
        });
    }

    @Test
    void badArgumentsAreNamedWithTheirRoute() {
        Map<Map<String, Object>, String> mistakes = Map.of(
                Map.of(PREFIX + "burstCapacity", 1), "replenishRate must be at least 1",
                Map.of(PREFIX + "replenishRate", 1, PREFIX + "burst", 5), "grapevine-rate-limiter.burst",
                Map.of(PREFIX + "replenishRate", 1, PREFIX + "requestedTokens", 2), "requestedTokens must be from 1",
                Map.of("redis-rate-limiter.replenishRate", 1), "rename the arguments");
        gateway(0)
                .run(context -> mistakes.forEach(
                        (arguments, message) -> assertThatThrownBy(() -> withRoutes(context, arguments))
                                .hasMessageContainingAll("of the route orders", message)));
    }

    @Test
    void anotherLimiterStaysTheDefaultAndKeepsItsArguments() {
        RateLimiter<?> redis = new AbstractRateLimiter<>(Object.class, "redis-rate-limiter", null) {
            @Override
            public Mono<Response> isAllowed(String route, String key) {
                return Mono.empty();
            }
        };

        gateway(0)
                .withInitializer(context -> context.getBeanFactory().registerSingleton("redis", redis))
                .run(context -> {
                    withRoutes(context, Map.of("redis-rate-limiter.replenishRate", 1));
                    assertThat(context.getBeanProvider(RateLimiter.class).getObject())
                            .isSameAs(redis);
                });
    }

    @Test
    void aLimitedRouteNeedsAnId() {
        GatewayProperties properties = new GatewayProperties();
        FilterDefinition filter = new FilterDefinition();
        filter.addArg(PREFIX + "replenishRate", "1");
        properties.setDefaultFilters(List.of(filter));
        properties.setRoutes(List.of(new RouteDefinition()));

        gateway(0)
                .withInitializer(context -> context.getBeanFactory().registerSingleton("gateway", properties))
                .run(context -> assertThat(context).getFailure().hasMessageContaining("needs an id"));
    }
}
