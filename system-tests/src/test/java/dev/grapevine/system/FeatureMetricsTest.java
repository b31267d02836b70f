package dev.grapevine.system;

import static java.time.Duration.ofDays;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.RingOptions;
import dev.grapevine.RpcMethod;
import dev.grapevine.Service;
import dev.grapevine.Topic;
import dev.grapevine.coordination.Coordination;
import dev.grapevine.coordination.RateLimit;
import dev.grapevine.coordination.Schedule;
import dev.grapevine.micrometer.GrapevineMetrics;
import dev.grapevine.testkit.GrapevineTest;
import dev.grapevine.testkit.SimulatedCluster;
import io.micrometer.core.instrument.MockClock;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.simple.SimpleConfig;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Each feature's meters, in simulated clusters. */
class FeatureMetricsTest {
    private final MockClock clock = new MockClock();
    private final SimpleMeterRegistry registry = new SimpleMeterRegistry(SimpleConfig.DEFAULT, clock);

    private Grapevine observed(SimulatedCluster cluster) {
        cluster.awaitJoined();
        new GrapevineMetrics(cluster.node(0)).bindTo(registry);
        return cluster.node(0);
    }

    /** Returns the value of a gauge, or the count of a counter or a timer. */
    private double value(String name, String... tags) {
        clock.addSeconds(1);
        return registry.get("grapevine." + name)
                .tags(tags)
                .meter()
                .measure()
                .iterator()
                .next()
                .getValue();
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aRingShowsItsVotersAndTheKeysWithoutAnOwner(SimulatedCluster cluster) {
        observed(cluster);
        cluster.nodes()
                .forEach(node -> node.ring("jobs", RingOptions.exclusive(3).withLeaseTime(ofSeconds(20))));
        cluster.runFor(ofSeconds(60));
        assertThat(value("ring.owned", "ring", "jobs")).isBetween(0.3, 0.36);
        assertThat(value("ring.unowned")).isZero();
        assertThat(value("ring.voters.alive")).isEqualTo(3);
        cluster.crash(2);
        cluster.eventually("a third has no owner", ofSeconds(10), () -> value("ring.unowned") == 1.0 / 3);
        assertThat(value("ring.voters.alive")).isEqualTo(2);
        cluster.crash(1);
        cluster.runFor(ofSeconds(40));
        assertThat(value("ring.unowned")).isOne();
        assertThat(value("ring.owned")).isZero();
        assertThat(value("ring.voters.alive")).isLessThan(value("ring.quorum"));
        assertThat(value("unhealthy", "feature", "rings", "reason", "ring_unavailable"))
                .isOne();
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void requestsAreTimedByOutcome(SimulatedCluster cluster) {
        Grapevine node = observed(cluster);
        RpcMethod<String, String> method = node.rpc().method("quote", Codec.STRING, Codec.STRING);
        method.onRequest(8, request -> {
            if (request.value().equals("failed")) throw new IllegalStateException("on purpose");
            if (request.value().equals("ok")) cluster.after(ofSeconds(2), () -> request.respond(""));
        });
        List<String> outcomes = List.of("ok", "failed", "timed_out");
        outcomes.forEach(outcome -> method.request(node.name(), outcome));
        method.requestOwner("key", "");
        cluster.runFor(ofSeconds(1));
        assertThat(value("rpc.client.pending"))
                .isEqualTo(value("rpc.server.pending"))
                .isEqualTo(2);
        cluster.runFor(ofSeconds(12));
        for (String side : List.of("rpc.client", "rpc.server")) {
            for (String outcome : outcomes)
                assertThat(value(side + ".requests", "method", "quote", "outcome", outcome))
                        .isOne();
            Timer timer = registry.get("grapevine." + side + ".requests")
                    .tags("method", "quote", "outcome", "ok")
                    .timer();
            assertThat(timer.totalTime(TimeUnit.SECONDS)).isBetween(2.0, 2.1);
            assertThat(value(side + ".pending")).isZero();
        }
        assertThat(value("rpc.client.requests", "outcome", "not_owner")).isOne();
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void aFullCollectionShowsItsQuotaAndItsRejections(SimulatedCluster cluster) {
        Grapevine node = observed(cluster);
        node.state().setQuota("carts", 100_000).join();
        for (int i = 0; i < 12; i++) node.state().lwwMap("carts", Codec.BYTES).put("k" + i, new byte[10_000]);
        cluster.runFor(ofSeconds(6));
        assertThat(value("state.quota.usage", "collection", "carts")).isBetween(0.9, 1.0);
        assertThat(value("state.writes")).isEqualTo(12);
        assertThat(value("state.writes.rejected")).isEqualTo(3);
        assertThat(value("state.write.wait")).isPositive();
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void aSlowSubscriberShowsAsAQueueAndAWait(SimulatedCluster cluster) {
        Grapevine node = observed(cluster);
        Topic<String> topic = node.topic("orders", Codec.STRING);
        CompletableFuture<Void> release = node.newFuture();
        topic.onMessage(message -> release.join());
        for (int i = 0; i < 2; i++) {
            topic.publish("x".repeat(1_000));
            cluster.runFor(ofSeconds(3));
        }
        assertThat(value("listener.queue.bytes")).isGreaterThan(2_000);
        release.complete(null);
        cluster.runFor(ofSeconds(1));
        assertThat(value("listener.queue.bytes")).isZero();
        assertThat(registry.get("grapevine.topic.listener.wait").timer().max(TimeUnit.SECONDS))
                .isBetween(2.9, 3.1);
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void namesBeyondTheLimitAreMergedAndThoseThatEndMakeRoom(SimulatedCluster cluster) {
        Grapevine node = observed(cluster);
        for (int i = 100; i < 200; i++) {
            node.onMessage("t" + i, Codec.STRING, message -> {});
            node.topic("t" + i, Codec.STRING).publish("");
            node.services().register(Service.named("s" + i));
        }
        cluster.runFor(ofSeconds(6));
        assertThat(registry.get("grapevine.topic.listener.wait").meters()).hasSize(65);
        assertThat(value("topic.listener.messages", "topic", "_other")).isEqualTo(36);
        assertThat(value("service.instances", "service_name", "_other")).isEqualTo(36);
        for (int i = 100; i < 199; i++) node.services().deregister("s" + i);
        cluster.runFor(ofSeconds(6));
        assertThat(registry.get("grapevine.service.instances").meters())
                .extracting(meter -> meter.getId().getTag("service_name"))
                .containsExactly("s199");
    }

    /** GrapevineServiceDown looks for a name that has critical instances and no others. */
    @GrapevineTest(nodes = 1, seeds = 1)
    void healthyServicesDoNotHideAFailedOneBeyondTheLimit(SimulatedCluster cluster) {
        Grapevine node = observed(cluster);
        for (int i = 100; i < 200; i++) node.services().register(Service.named("s" + i));
        node.services()
                .register(Service.named("web")
                        .with(new Service.Check("port", "Port", Service.Health.CRITICAL, "refused")));
        cluster.runFor(ofSeconds(6));
        assertThat(value("service.local.instances", "service_name", "web", "health", "critical"))
                .isEqualTo(1);
        assertThat(value("service.local.instances", "service_name", "web", "health", "passing"))
                .isZero();
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void limitersAndJobsBeyondTheLimitAreMergedToo(SimulatedCluster cluster) {
        Coordination group = Coordination.open(observed(cluster), "shop", RingOptions.exclusive(1));
        group.available(ofSeconds(30)).join();
        for (int i = 100; i < 200; i++)
            group.rateLimiter("tenant" + i, RateLimit.of(1, ofSeconds(1)))
                    .tryAcquire("key")
                    .join();
        assertThat(registry.get("grapevine.rate.limit.decisions").meters().size())
                .isEqualTo(65);
        assertThat(value("rate.limit.decisions", "limiter", "_other")).isEqualTo(36);

        for (int i = 100; i < 170; i++) {
            group.jobs().schedule("tenant" + i, Schedule.fixedRate(ofDays(1)), run -> {
                throw new IllegalStateException("on purpose");
            });
            group.jobs().trigger("tenant" + i).join();
        }
        cluster.runFor(ofSeconds(10));
        assertThat(registry.get("grapevine.job.runs").meters().size()).isEqualTo(65);
        assertThat(value("job.since.failure", "name", "_other"))
                .as("the age of the latest failure, which the alert needs, and not the sum of all")
                .isBetween(9.0, 12.0);
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void closingTheBinderOrTheNodeRemovesItsMetersAndNoOthers(SimulatedCluster cluster) {
        Grapevine node = observed(cluster);
        try (GrapevineMetrics other = new GrapevineMetrics(cluster.node(1))) {
            other.bindTo(registry);
            other.bindTo(registry);
        }
        cluster.node(1).services().register(Service.named("late"));
        cluster.runFor(ofSeconds(6));
        assertThat(registry.getMeters())
                .extracting(meter -> meter.getId().getTag("node"))
                .containsOnly(node.name());
        node.close();
        assertThat(registry.getMeters()).isEmpty();
        new GrapevineMetrics(node).bindTo(registry);
        assertThat(registry.getMeters()).isEmpty();
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void aListenerThatThrowsFailsNoRequest(SimulatedCluster cluster) {
        Grapevine node = cluster.node(0);
        node.meters().onSample(sample -> {
            throw new IllegalStateException("on purpose");
        });
        RpcMethod<String, String> echo = node.rpc().method("echo", Codec.STRING, Codec.STRING);
        echo.onRequest(request -> request.respond(request.value()));
        assertThat(echo.request(node.name(), "a").join().value()).isEqualTo("a");
    }
}
