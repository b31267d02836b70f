package dev.grapevine.agent;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.RingOptions;
import dev.grapevine.Service;
import dev.grapevine.coordination.Coordination;
import dev.grapevine.coordination.JobOptions;
import dev.grapevine.coordination.RateLimit;
import dev.grapevine.coordination.Schedule;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/** A real cluster in three zones that gives every page something to show: an agent, and three nodes each of two services. */
final class DashboardScene implements AutoCloseable {
    final Agent agent;
    final AtomicBoolean failsNextRun = new AtomicBoolean();
    private final Map<String, Grapevine> nodes = new LinkedHashMap<>();
    private final Map<String, Coordination> groups = new LinkedHashMap<>();

    DashboardScene(TestAgents agents) {
        agent = agents.startReady(
                "agent", Map.of("cluster", "shop", "allow-management-writes", true, "tags", Map.of("zone", "eu-a")));
        for (int i = 1; i <= 3; i++) {
            start("web", i).topic("shipments", Codec.STRING).onMessage(message -> {});
            Grapevine orders = start("orders", i);
            groups.put(orders.name(), Coordination.open(orders, "orders", RingOptions.exclusive(3)));
        }
        for (Coordination group : groups.values()) {
            group.available(TestAgents.TIMEOUT).join();
            schedule(group);
            for (int i = 0; i < 5; i++)
                group.rateLimiter("logins", RateLimit.of(8, Duration.ofHours(1)))
                        .tryAcquire("ann")
                        .join();
        }
        group("orders-1").lock("stock/tea").acquire(TestAgents.TIMEOUT).join();
        node("orders-1").topic("shipments", Codec.STRING).publish("tea").join();
        for (String product : List.of("tea", "coffee"))
            node("orders-1")
                    .state()
                    .lwwMap("prices", Codec.STRING)
                    .put(product, "400")
                    .join();
    }

    private Grapevine start(String service, int index) {
        Grapevine node = Grapevine.builder(service + "-" + index)
                .cluster("shop")
                .tags(Map.of("zone", "eu-" + "abc".charAt(index - 1)))
                .seeds(address())
                .allowManagementWrites()
                .start();
        nodes.put(node.name(), node);
        node.initialSync(TestAgents.TIMEOUT).join();
        node.services().register(Service.named(service).port(8080)).join();
        return node;
    }

    private void schedule(Coordination group) {
        group.jobs()
                .schedule(
                        "invoices",
                        Schedule.fixedRate(Duration.ofSeconds(5)),
                        JobOptions.DEFAULT.withRetries(3, Duration.ofSeconds(2)),
                        run -> {
                            new CompletableFuture<>()
                                    .completeOnTimeout("its work", 900, TimeUnit.MILLISECONDS)
                                    .join();
                            if (failsNextRun.getAndSet(false)) throw new IllegalStateException("the database is busy");
                        });
        group.jobs().schedule("newsletter", Schedule.cron("0 9 29 2 *", ZoneOffset.UTC), run -> {});
    }

    String address() {
        return agent.node().address().toString();
    }

    Grapevine node(String name) {
        return Objects.requireNonNull(nodes.get(name));
    }

    Coordination group(String node) {
        return Objects.requireNonNull(groups.get(node));
    }

    @Override
    public void close() {
        nodes.values().forEach(Grapevine::kill);
        agent.close();
    }
}
