package dev.grapevine.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.system.SpringBuild.Release;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs one build of the starter in real applications on Spring Boot 3.5 and 4. Run it with {@code scripts/long-runs spring}. */
@Tag("long")
@Timeout(1_800)
@ParameterizedClass
@EnumSource(Release.class)
class SpringCloudIT {
    private static final Duration WAIT = Duration.ofSeconds(20); // less than the 35 s of the load balancer's cache

    private final Release release;
    private final Grapevine seed = Grapevine.builder("seed").cluster("shop").start();
    private final List<SpringProcess> started = new ArrayList<>();

    @TempDir
    Path directory;

    SpringCloudIT(Release release) {
        this.release = release;
    }

    @AfterEach
    void stop() {
        started.forEach(SpringProcess::close);
        seed.kill();
    }

    private SpringProcess start(SpringBuild build, String mainClass, String... properties) throws IOException {
        List<String> all = new ArrayList<>(List.of(properties));
        all.addAll(List.of(
                "grapevine.cluster=shop",
                "grapevine.seeds=127.0.0.1:" + seed.port(),
                "management.endpoint.health.show-details=always"));
        started.add(build.start(mainClass, all));
        return started.getLast();
    }

    @Test
    void healthListenersAndCachesWorkWithoutSpringCloud() throws Exception {
        SpringBuild build = SpringBuild.web(directory, release).withGrapevine().compile("Orders", "Shipments");
        SpringProcess one = start(build, "Orders");
        SpringProcess two = start(build, "Orders");
        started.forEach(SpringProcess::awaitReady);
        await().atMost(WAIT).until(() -> seed.services().healthy("orders").size() == 2);
        assertThat(one.send("GET", "/actuator/health/grapevine")).contains("\"status\":\"UP\"", "\"liveMembers\"");

        seed.topic("shipments", Codec.STRING)
                .publish("{\"product\": \"tea\", \"at\": \"2026-01-01T00:00:00Z\", \"new\": 1}");
        one.process().awaitOutput("^received Shipment\\[product=tea, at=2026-01-01T00:00:00Z]");

        await().atMost(WAIT).until(() -> two.send("GET", "/prices/tea").equals(two.send("GET", "/prices/tea")));
        String cached = two.send("GET", "/prices/tea");
        one.send("POST", "/prices/tea");
        await().atMost(WAIT).until(() -> !two.send("GET", "/prices/tea").equals(cached));
    }

    @Test
    void gatewayAndALoadBalancedClientFollowTheInstances() throws Exception {
        SpringBuild web = SpringBuild.web(directory, release, "loadbalancer")
                .withGrapevine()
                .compile("Orders", "Client");
        String routes = "spring.cloud.gateway.server.webflux.";
        SpringProcess gateway = start(
                SpringBuild.gateway(directory, release).withGrapevine().compile("Gateway"),
                "Gateway",
                routes + "discovery.locator.enabled=true",
                routes + "routes[0].id=prices",
                routes + "routes[0].uri=lb://orders",
                routes + "routes[0].predicates[0]=Path=/prices/**");
        SpringProcess client = start(web, "Client", "grapevine.tags.zone=east");
        started.forEach(SpringProcess::awaitReady); // first, so that only an event can create the route to the service
        SpringProcess near = start(web, "Orders", "grapevine.tags.zone=east");
        SpringProcess far = start(web, "Orders", "grapevine.tags.zone=west");
        started.forEach(SpringProcess::awaitReady);
        await().atMost(WAIT).untilAsserted(() -> {
            assertThat(gateway.send("POST", "/orders/orders")).isEqualTo("ordered");
            assertThat(gateway.send("GET", "/prices/tea")).startsWith("loaded at");
        });
        assertThat(gateway.send("GET", "/actuator/health")).contains("\"grapevine\":{");

        client.awaitRequestsTo(List.of(near));
        await("only the own zone")
                .atMost(WAIT)
                .untilAsserted(() -> assertThat(client.requestsSince(System.currentTimeMillis() - 1_000))
                        .hasSizeGreaterThan(5)
                        .allMatch(request -> request.port() == near.port()));
        long stopping = System.currentTimeMillis();
        near.stopGracefully();
        client.awaitRequestsTo(List.of(far));
        assertThat(client.requestsSince(stopping)).noneMatch(SpringProcess.Request::isLost);
        for (int i = 0; i < 4; i++)
            assertThat(gateway.send("POST", "/orders/orders")).isEqualTo("ordered");

        far.close();
        await().atMost(WAIT)
                .untilAsserted(
                        () -> assertThat(gateway.send("GET", "/prices/tea")).contains("\"status\":503"));
    }

    @Test
    void twoGatewaysShareTheRateLimitOfARoute() throws Exception {
        String route = "spring.cloud.gateway.server.webflux.routes[0].";
        String limit = route + "filters[0].args.grapevine-rate-limiter.";
        String[] properties = {
            route + "id=ping",
            route + "uri=forward:/actuator/health/ping",
            route + "predicates[0]=Path=/ping",
            route + "filters[0].name=RequestRateLimiter",
            route + "filters[0].args.rate-limiter=#{@grapevineGatewayRateLimiter}",
            limit + "replenishRate=1",
            limit + "burstCapacity=7200",
            limit + "requestedTokens=3600",
            limit + "failOpen=false",
            "grapevine.coordination.expected-members=2",
            "grapevine.coordination.startup-timeout=2m"
        };
        SpringBuild build =
                SpringBuild.gateway(directory, release).withGrapevine().compile("Gateway");
        SpringProcess one = start(build, "Gateway", properties);
        SpringProcess two = start(build, "Gateway", properties);
        started.forEach(SpringProcess::awaitReady);

        for (SpringProcess gateway : started)
            assertThat(gateway.send("GET", "/ping?user=ann")).contains("UP");
        HttpResponse<String> refused = one.exchange("GET", "/ping?user=ann");

        assertThat(refused.statusCode()).isEqualTo(429);
        assertThat(refused.headers().firstValueAsLong("Retry-After").orElseThrow())
                .isBetween(3_500L, 3_600L);
        assertThat(refused.headers().firstValue("X-RateLimit-Burst-Capacity")).hasValue("7200");
        assertThat(two.send("GET", "/ping?user=bob")).contains("UP");
        assertThat(two.exchange("GET", "/search?user=ann").headers().firstValue("X-RateLimit-Remaining"))
                .hasValue("6");

        String[] withRedis = Arrays.stream(properties)
                .map(property -> property.replace("grapevine-rate", "redis-rate"))
                .toArray(String[]::new);
        ChildProcess unmoved = start(build, "Gateway", withRedis).process();
        unmoved.awaitExit(Duration.ofMinutes(5));
        assertThat(unmoved.output()).contains("APPLICATION FAILED TO START", "rename the arguments");
    }

    @Test
    void anApplicationThatWasProcessedAheadOfTimeHasAllFeatures() throws Exception {
        String limit = "grapevine.coordination.rate-limits.changes.";
        String refresh = "spring.cloud.refresh.enabled=false"; // Spring Cloud demands it
        String endpoints = "management.endpoints.web.exposure.include=health,grapevine";
        SpringBuild build = SpringBuild.webWithAllFeatures(directory, release)
                .withGrapevine()
                .compile("Accounts")
                .processAheadOfTime("Accounts", limit + "permits=100", refresh, endpoints);
        SpringProcess accounts = start(
                        build,
                        "Accounts",
                        limit + "permits=1",
                        limit + "period=1h",
                        "grapevine.coordination.expected-members=1",
                        refresh,
                        endpoints)
                .awaitReady();

        accounts.process().awaitOutput("^ahead of time: true$");
        accounts.process().awaitOutput("^paid interest$");
        await().atMost(WAIT).until(() -> seed.services().healthy("accounts").size() == 1);
        seed.topic("payments", Codec.STRING).publish("{\"cents\": 5}");
        accounts.process().awaitOutput("^received Payment\\[cents=5]$");
        assertThat(accounts.send("POST", "/accounts/ann")).startsWith("lock account/ann (token ");
        HttpResponse<String> refused = accounts.exchange("POST", "/accounts/ann");
        assertThat(refused.statusCode()).isEqualTo(429);
        assertThat(refused.headers().firstValueAsLong("Retry-After").orElseThrow())
                .isBetween(3_500L, 3_600L);
        await().atMost(WAIT)
                .until(() -> accounts.send("GET", "/accounts/ann").equals(accounts.send("GET", "/accounts/ann")));
        assertThat(accounts.exchange("POST", "/login").headers().allValues("Set-Cookie"))
                .anyMatch(cookie -> cookie.startsWith("SESSION="));
        assertThat(accounts.send("GET", "/actuator/health/grapevine")).contains("\"status\":\"UP\"");
        assertThat(accounts.send("GET", "/actuator/grapevine/jobs")).contains("interest");
        assertThat(accounts.process().output()).doesNotContain("not eligible for getting processed");
    }
}
