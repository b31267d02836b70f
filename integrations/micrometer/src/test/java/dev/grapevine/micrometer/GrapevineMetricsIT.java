package dev.grapevine.micrometer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.grapevine.Grapevine;
import dev.grapevine.runtime.DatagramFilter;
import dev.grapevine.runtime.EventLoop;
import dev.grapevine.runtime.SocketEnvironment;
import io.micrometer.core.instrument.Measurement;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class GrapevineMetricsIT {
    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();

    @Test
    @Tag("smoke")
    void countsMembersPacketsAndChanges() {
        Grapevine a = Grapevine.start("a");
        try (a) {
            new GrapevineMetrics(a).bindTo(registry);
            assertThat(members("alive")).isEqualTo(1);
            try (Grapevine b = Grapevine.start("b", "127.0.0.1:" + a.port())) {
                b.awaitMembers(2, Duration.ofSeconds(10));
            }
            await().atMost(Duration.ofSeconds(10)).until(() -> changes("left") > 0);

            assertThat(changes("joined")).isEqualTo(1);
            assertThat(changes("left")).isEqualTo(1);
            assertThat(changes("failed")).isZero();
            assertThat(counter("grapevine.packets.bad", "reason", "unknown_key"))
                    .isZero();
            assertThat(counter("grapevine.sent.bytes", "protocol", "membership"))
                    .isPositive();
            assertThat(registry.get("grapevine.state.lag").timeGauge().value(TimeUnit.SECONDS))
                    .isNotNegative();
            assertThat(registry.get("grapevine.state.staleness").timeGauge().value(TimeUnit.SECONDS))
                    .isNotNegative();
            assertThat(registry.get("grapevine.unhealthy")
                            .tag("reason", "isolated")
                            .gauge()
                            .value())
                    .isZero();
            assertThat(registry.getMeters())
                    .allSatisfy(meter -> assertThat(meter.getId().getDescription())
                            .as("the description of %s", meter.getId().getName())
                            .isNotBlank());
        }
        assertThat(registry.getMeters()).isEmpty();
    }

    @Test
    void countsChangesWhileTheApplicationsExecutorIsStuck() {
        CompletableFuture<Void> release = new CompletableFuture<>();
        try (Grapevine a =
                Grapevine.builder("a").executor(release::thenRunAsync).start()) {
            new GrapevineMetrics(a).bindTo(registry);
            try (Grapevine b = Grapevine.start("b", "127.0.0.1:" + a.port())) {
                b.awaitMembers(2, Duration.ofSeconds(10));
                await().atMost(Duration.ofSeconds(10)).until(() -> changes("joined") == 1);
            } finally {
                release.complete(null);
            }
        }
    }

    private double members(String status) {
        return registry.get("grapevine.members")
                .tags("node", "a", "status", status)
                .gauge()
                .value();
    }

    private double changes(String kind) {
        return registry.get("grapevine.member.changes")
                .tag("kind", kind)
                .counter()
                .count();
    }

    private double counter(String name, String key, String value) {
        return registry.get(name).tag(key, value).functionCounter().count();
    }

    @Test
    void aScrapeEndsWhileTheEventLoopIsStuck() throws IOException {
        CompletableFuture<Void> release = new CompletableFuture<>();
        CompletableFuture<Void> stuck = new CompletableFuture<>();
        DatagramFilter stall = (peer, outgoing) -> {
            stuck.complete(null);
            release.join();
            return true;
        };
        try (EventLoop loop = EventLoop.start("loop");
                Grapevine a = SocketEnvironment.on(loop).withFilter(stall).start(() -> Grapevine.start("a"))) {
            new GrapevineMetrics(a).bindTo(registry);
            try (DatagramSocket socket = new DatagramSocket()) {
                socket.send(new DatagramPacket(new byte[1], 1, InetAddress.getLoopbackAddress(), a.port()));
                stuck.join();
                registry.getMeters().forEach(meter -> meter.measure().forEach(Measurement::getValue));
                assertThat(members("alive")).isOne();
                assertThat(a.metrics().get("event_loop_delay_millis")).isGreaterThanOrEqualTo(2_000);
            } finally {
                release.complete(null);
            }
        }
    }
}
