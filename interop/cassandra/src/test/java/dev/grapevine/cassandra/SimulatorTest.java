package dev.grapevine.cassandra;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.cassandra.wire.ApplicationState;
import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Input;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.Link;
import dev.grapevine.sim.Observer;
import dev.grapevine.sim.Reply;
import dev.grapevine.sim.Simulation;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Members that gossip as Cassandra does, and observers that look at them. */
class SimulatorTest {
    private record Published(int host, double seconds, CassandraEvent event) {}

    private final Simulation sim = Simulation.of(Long.getLong("grapevine.seed", 1));
    private final List<Published> events = new ArrayList<>();
    private Map<ApplicationState, String> values =
            Map.of(ApplicationState.STATUS_WITH_PORT, "NORMAL,1", ApplicationState.RELEASE_VERSION, "5.0.9");
    private long received;

    private void start(int members) {
        sim.network().link(Link.LAN);
        sim.observe(new Observer() {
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

    private Picture look(Host host) {
        Reply reply = sim.command(host, new CassandraCommand.Look());
        sim.runFor(Duration.ofMillis(1));
        return (Picture) reply.result();
    }

    private long countUp(Host host) {
        return look(host).endpoints().stream()
                .filter(each -> each.liveness() == Liveness.UP)
                .count();
    }

    /** When hosts found that a node is down, in seconds after {@code since}. */
    private List<Double> detections(Host down, double since) {
        return events.stream()
                .filter(each -> each.event instanceof CassandraEvent.Down
                        && each.event.endpoint().equals(down.address()))
                .map(each -> each.seconds - since)
                .toList();
    }

    /**
     * Real rings of three need 18.1 to 18.4 s: 18.4 times the mean interval of heartbeats, which grows with the ring.
     * The last heartbeat may have arrived some seconds before the member died. Over a thousand seeds keep these bounds.
     */
    @ParameterizedTest(name = "{0} members: {1} to {2} s")
    @CsvSource({"3, 17, 25", "10, 15, 30"})
    void aDeadMemberIsDetectedInTheTimeThatCassandraTakes(int members, double least, double most) {
        start(members);
        sim.runFor(Duration.ofSeconds(120));
        for (Host each : sim.hosts()) assertThat(countUp(each)).isEqualTo(members - 1);
        assertThat(events).noneMatch(each -> each.event instanceof CassandraEvent.Down);
        Host victim = sim.hosts().getLast();
        double killed = sim.nowNanos() / 1e9;
        sim.powerOff(victim);
        sim.runFor(Duration.ofSeconds(60));
        assertThat(detections(victim, killed))
                .hasSize(members - 1)
                .allSatisfy(each -> assertThat(each).isBetween(least, most));
        sim.restart(victim);
        sim.runFor(Duration.ofSeconds(10));
        for (Host each : sim.hosts()) assertThat(countUp(each)).isEqualTo(members - 1);
    }

    @Test
    void aSilentObserverSeesAllAndNobodySeesIt() {
        start(10);
        sim.runFor(Duration.ofSeconds(20));
        Host observer = observe(false);
        sim.runFor(Duration.ofSeconds(3));
        Picture picture = look(observer);
        assertThat(picture.settled()).isTrue();
        assertThat(picture.endpoints())
                .hasSize(10)
                .allSatisfy(each -> assertThat(each.liveness()).isEqualTo(Liveness.UP));
        assertThat(picture.views()).hasSize(10).allSatisfy(each -> {
            assertThat(each.trouble()).isNull();
            assertThat(each.down()).isEmpty();
            assertThat(each.missing()).isEmpty();
        });
        sim.runFor(Duration.ofSeconds(60));
        Host victim = sim.hosts().get(4);
        double killed = sim.nowNanos() / 1e9;
        sim.crash(victim);
        sim.runFor(Duration.ofSeconds(60));
        assertThat(detections(victim, killed)).hasSize(10);
        assertThat(look(observer).views())
                .filteredOn(each -> each.trouble() == null)
                .hasSize(9)
                .allSatisfy(each -> assertThat(each.down()).containsExactly(victim.address()));
        sim.restart(victim);
        sim.runFor(Duration.ofSeconds(10));
        assertThat(countUp(observer)).isEqualTo(10);
        assertThat(events)
                .filteredOn(each -> each.host == observer.index())
                .anyMatch(each -> each.event instanceof CassandraEvent.Restarted);
        assertThat(events).noneMatch(each -> each.event.endpoint().equals(observer.address()));
        assertThat(look(observer).refused()).isZero();
    }

    /** Nodes write a warning into their logs when an answer is larger than 64 KiB. */
    @Test
    void inALargeRingTheObserverSeldomAsksForEverything() {
        values = Map.of(
                ApplicationState.STATUS_WITH_PORT, "NORMAL,1", ApplicationState.SSTABLE_VERSIONS, "x".repeat(5_000));
        start(25);
        sim.runFor(Duration.ofSeconds(10));
        Host observer = observe(false);
        sim.observe(new Observer() {
            @Override
            public void handling(long atNanos, Host host, Input input) {
                if (host == observer && input instanceof Input.StreamBytes(long stream, ByteBuffer bytes))
                    received += bytes.remaining();
            }
        });
        sim.runFor(Duration.ofSeconds(60));
        assertThat(countUp(observer)).isEqualTo(25);
        assertThat(look(observer).views()).hasSize(25);
        // Everything once, the state of the node itself with each answer, and all heartbeats.
        assertThat(received).isBetween(125_000L, 700_000L);
    }

    @Test
    void aVisibleObserverIsAMemberForAllOthersAndNeverRestarts() {
        start(5);
        sim.runFor(Duration.ofSeconds(20));
        Host observer = observe(true);
        sim.runFor(Duration.ofSeconds(30));
        for (Host each : sim.hosts()) assertThat(countUp(each)).isEqualTo(5);
        assertThat(events).noneMatch(each -> each.event instanceof CassandraEvent.Restarted);
        assertThat(look(sim.hosts().getFirst()).endpoints())
                .filteredOn(each -> each.address().equals(observer.address()))
                .singleElement()
                .satisfies(each -> {
                    assertThat(each.release()).isEqualTo("5.0.9");
                    assertThat(each.status()).isEmpty();
                });
    }
}
