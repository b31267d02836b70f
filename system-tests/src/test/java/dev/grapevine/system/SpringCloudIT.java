package dev.grapevine.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.system.SpringBuild.Release;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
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
}
