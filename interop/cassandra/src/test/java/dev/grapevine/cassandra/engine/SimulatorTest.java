package dev.grapevine.cassandra.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.cassandra.ApplicationState;
import dev.grapevine.cassandra.CassandraEvent;
import dev.grapevine.cassandra.ClusterSnapshot;
import dev.grapevine.cassandra.Liveness;
import dev.grapevine.cassandra.ObserverSettings;
import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Input;
import dev.grapevine.sim.CommandResult;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.Link;
import dev.grapevine.sim.Observer;
import dev.grapevine.sim.Simulation;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests observers against simulated Cassandra nodes. */
class SimulatorTest {
    private record Published(int host, double seconds, CassandraEvent event) {}

    private final Simulation sim = Simulation.of(Long.getLong("grapevine.seed", 1));
    private final List<Published> events = new ArrayList<>();
    private Map<ApplicationState, String> values =
            Map.of(ApplicationState.STATUS_WITH_PORT, "NORMAL,1", ApplicationState.RELEASE_VERSION, "5.0.9");
    private long received;

    private void start(int members) {
        sim.network().link(Link.LAN);
        sim.onEvent(new Observer() {
            @Override
            public void performing(long atNanos, Host host, Effect effect) {
                if (effect instanceof Effect.Publish(CassandraEvent event))
                    events.add(new Published(host.index(), atNanos / 1e9, event));
            }
        });
        Address seed = Address.parse("10.0.0.1", 7000);
        for (int i = 0; i < members; i++)
            sim.add(
                    Address.parse("10.0.0." + (i + 1), 7000),
                    start -> new MemberMachine(
                            MemberSettings.of("sim", start.address(), List.of(seed))
                                    .values(values),
                            start.random()));
    }

    private Host observe(boolean visible) {
        return sim.add(
                Address.parse("10.0.1.1", 7100),
                start -> new ObserverMachine(
                        ObserverSettings.of("sim", start.address(), List.of(Address.parse("10.0.0.1", 7000)))
                                .visible(visible),
                        start.random()));
    }

    private ClusterSnapshot snapshot(Host host) {
        CommandResult reply = sim.command(host, new CassandraCommand.GetSnapshot());
        sim.runFor(Duration.ofMillis(1));
        return (ClusterSnapshot) reply.result();
    }

    private long countUp(Host host) {
        return snapshot(host).endpoints().stream()
                .filter(endpoint -> endpoint.liveness() == Liveness.UP)
                .count();
    }

    /** Returns when each host marked the node down, in seconds after {@code since}. */
    private List<Double> detections(Host down, double since) {
        return events.stream()
                .filter(published -> published.event instanceof CassandraEvent.Down
                        && published.event.endpoint().equals(down.address()))
                .map(published -> published.seconds - since)
                .toList();
    }

    /**
     * A real three-node ring takes 18.1 to 18.4 s: 18.4 mean heartbeat intervals, which grow with the ring. The last
     * heartbeat may have arrived a few seconds before the crash. These bounds held for over a thousand seeds.
     */
    @ParameterizedTest(name = "{0} members: {1} to {2} s")
    @CsvSource({"3, 17, 25", "10, 15, 30"})
    @Tag("slow")
    void aDeadMemberIsDetectedInTheTimeThatCassandraTakes(int members, double minSeconds, double maxSeconds) {
        start(members);
        sim.runFor(Duration.ofSeconds(120));
        for (Host host : sim.hosts()) assertThat(countUp(host)).isEqualTo(members - 1);
        assertThat(events).noneMatch(entry -> entry.event instanceof CassandraEvent.Down);
        Host victim = sim.hosts().getLast();
        double killed = sim.nowNanos() / 1e9;
        sim.powerOff(victim);
        sim.runFor(Duration.ofSeconds(60));
        assertThat(detections(victim, killed))
                .hasSize(members - 1)
                .allSatisfy(seconds -> assertThat(seconds).isBetween(minSeconds, maxSeconds));
        sim.restart(victim);
        sim.runFor(Duration.ofSeconds(10));
        for (Host host : sim.hosts()) assertThat(countUp(host)).isEqualTo(members - 1);
    }

    @Test
    void aPassiveObserverSeesAllNodesAndStaysInvisible() {
        start(10);
        sim.runFor(Duration.ofSeconds(20));
        Host observer = observe(false);
        sim.runFor(Duration.ofSeconds(3));
        ClusterSnapshot snapshot = snapshot(observer);
        assertThat(snapshot.complete()).isTrue();
        assertThat(snapshot.endpoints())
                .hasSize(10)
                .allSatisfy(entry -> assertThat(entry.liveness()).isEqualTo(Liveness.UP));
        assertThat(snapshot.views()).hasSize(10).allSatisfy(entry -> {
            assertThat(entry.failure()).isNull();
            assertThat(entry.down()).isEmpty();
            assertThat(entry.missing()).isEmpty();
        });
        sim.runFor(Duration.ofSeconds(60));
        Host victim = sim.hosts().get(4);
        double killed = sim.nowNanos() / 1e9;
        sim.crash(victim);
        sim.runFor(Duration.ofSeconds(60));
        assertThat(detections(victim, killed)).hasSize(10);
        assertThat(snapshot(observer).views())
                .filteredOn(entry -> entry.failure() == null)
                .hasSize(9)
                .allSatisfy(entry -> assertThat(entry.down()).containsExactly(victim.address()));
        sim.restart(victim);
        sim.runFor(Duration.ofSeconds(10));
        assertThat(countUp(observer)).isEqualTo(10);
        assertThat(events)
                .filteredOn(entry -> entry.host == observer.index())
                .anyMatch(entry -> entry.event instanceof CassandraEvent.Restarted);
        assertThat(events).noneMatch(entry -> entry.event.endpoint().equals(observer.address()));
        assertThat(snapshot(observer).rejected()).isZero();
    }

    /** Nodes log a warning for a response larger than 64 KiB. */
    @Test
    @Tag("slow")
    void fullSyncsAreRareInALargeRing() {
        values = Map.of(
                ApplicationState.STATUS_WITH_PORT, "NORMAL,1", ApplicationState.SSTABLE_VERSIONS, "x".repeat(5_000));
        start(25);
        sim.runFor(Duration.ofSeconds(10));
        Host observer = observe(false);
        sim.onEvent(new Observer() {
            @Override
            public void handling(long atNanos, Host host, Input input) {
                if (host == observer && input instanceof Input.StreamBytes(long stream, ByteBuffer bytes))
                    received += bytes.remaining();
            }
        });
        sim.runFor(Duration.ofSeconds(60));
        assertThat(countUp(observer)).isEqualTo(25);
        assertThat(snapshot(observer).views()).hasSize(25);
        // The full state once, the responder's own state in each ACK, and all heartbeats.
        assertThat(received).isBetween(125_000L, 700_000L);
    }

    @Test
    void aVisibleObserverIsAMemberForAllOthersAndNeverRestarts() {
        start(5);
        sim.runFor(Duration.ofSeconds(20));
        Host observer = observe(true);
        sim.runFor(Duration.ofSeconds(30));
        for (Host host : sim.hosts()) assertThat(countUp(host)).isEqualTo(5);
        assertThat(events).noneMatch(entry -> entry.event instanceof CassandraEvent.Restarted);
        assertThat(snapshot(sim.hosts().getFirst()).endpoints())
                .filteredOn(entry -> entry.address().equals(observer.address()))
                .singleElement()
                .satisfies(entry -> {
                    assertThat(entry.release()).isEqualTo("5.0.9");
                    assertThat(entry.status()).isEmpty();
                });
    }
}
