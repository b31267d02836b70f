package dev.grapevine.agent.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.grapevine.Grapevine;
import dev.grapevine.NodeHealth.Kind;
import dev.grapevine.Service.Health;
import dev.grapevine.ServiceRegistry;
import dev.grapevine.agent.catalog.BlockingQueryIndex;
import dev.grapevine.agent.catalog.Catalog;
import dev.grapevine.agent.http.Json;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class LocalServicesIT {
    private static Registration service(Map<String, Object> fields) {
        return Json.convertStrictly(fields, Registration.class);
    }

    /** Waits until the node has applied or rejected the writes so far, since it takes them in order. */
    private static void awaitWrites(ServiceRegistry registry) {
        registry.deregister("none").join();
    }

    /**
     * While the registry is full, a service fails and the host goes into maintenance. Both writes are rejected, and neither
     * status changes again, so clients would go on using the service.
     */
    @Test
    void whatAFullRegistryHasRejectedIsPublishedOnceThereIsRoom() throws Exception {
        try (Grapevine node = Grapevine.builder("a").heapBytes(16 << 20).start();
                LocalServices local = new LocalServices(
                        new Catalog(node, "dc1", false, Duration.ofSeconds(15), new BlockingQueryIndex(null)),
                        false,
                        Duration.ofMinutes(1),
                        null)) {
            ServiceRegistry registry = node.services();
            local.configure(List.of(), List.of());
            local.register(service(Map.of("Name", "web", "Check", Map.of("TTL", "1h", "Status", "passing"))), false);
            int count = 0;
            for (; !node.health().has(Kind.SERVICE_NOT_REGISTERED); count++) {
                local.register(service(Map.of("Name", "job-" + count, "Tags", List.of("x".repeat(500)))), false);
                awaitWrites(registry);
            }
            for (int i = 0; i < 20; i++) local.register(service(Map.of("Name", "job-" + count++)), false); // the rest
            local.report("service:web", Health.CRITICAL, "x".repeat(250));
            local.setNodeMaintenance(true, "x".repeat(250));
            awaitWrites(registry);
            assertThat(registry.find("web").getFirst().service().health()).isEqualTo(Health.PASSING);
            assertThat(registry.nodeChecks("a")).isEmpty();

            for (int i = 0; i < count; i++) local.deregister("job-" + i);

            await().atMost(Duration.ofSeconds(20)).untilAsserted(() -> {
                assertThat(registry.find("web").getFirst().service().health()).isEqualTo(Health.CRITICAL);
                assertThat(registry.nodeChecks("a")).hasSize(1);
                assertThat(node.health().has(Kind.SERVICE_NOT_REGISTERED)).isFalse();
            });
        }
    }
}
