package dev.grapevine.cassandra.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.cassandra.ClusterSnapshot;
import dev.grapevine.cassandra.Endpoint;
import dev.grapevine.cassandra.Liveness;
import dev.grapevine.cassandra.ObserverSettings;
import dev.grapevine.core.Address;
import dev.grapevine.sim.CommandResult;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.Latency;
import dev.grapevine.sim.Link;
import dev.grapevine.sim.Partition;
import dev.grapevine.sim.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Observes simulated rings during outages. */
class OutageTest {
    private final Simulation sim = Simulation.of(Long.getLong("grapevine.seed", 1));
    private final List<Host> ring = new ArrayList<>();

    private static Address node(int index) {
        return Address.parse("10.0.0." + (index + 1), 7000);
    }

    private void start(int nodes) {
        sim.network().link(Link.LAN);
        for (int i = 0; i < nodes; i++)
            ring.add(sim.add(
                    node(i),
                    start -> new MemberMachine(
                            MemberSettings.of("sim", start.address(), List.of(node(0))), start.random())));
        run(20);
    }

    private void run(int seconds) {
        sim.runFor(Duration.ofSeconds(seconds));
    }

    private Host observe(int contact) {
        return sim.add(
                Address.parse("10.0.1.1", 7100),
                start -> new ObserverMachine(
                        ObserverSettings.of("sim", start.address(), List.of(node(contact))), start.random()));
    }

    private void cut(int first, int second) {
        sim.network().partition(new Partition.Pair(first, second));
    }

    private ClusterSnapshot snapshot(Host observer) {
        CommandResult reply = sim.command(observer, new CassandraCommand.GetSnapshot());
        sim.runFor(Duration.ofMillis(1));
        return (ClusterSnapshot) reply.result();
    }

    /** Returns what {@code --once} prints. */
    private ClusterSnapshot firstCompleteSnapshot(Host observer) {
        for (int i = 0; i < 1_000; i++) {
            ClusterSnapshot snapshot = snapshot(observer);
            if (snapshot.complete()) return snapshot;
            sim.runFor(Duration.ofMillis(20));
        }
        throw new AssertionError("incomplete after 20 s");
    }

    private List<Liveness> liveness(Host observer) {
        return snapshot(observer).endpoints().stream().map(Endpoint::liveness).toList();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void bothSidesOfASplitSuspectEachOtherWhicheverIsAskedFirst(int contact) {
        start(3);
        cut(0, 1);
        cut(0, 2);
        run(30);
        assertThat(firstCompleteSnapshot(observe(contact)).views())
                .satisfiesExactly(
                        view -> assertThat(view.down()).containsExactly(node(1), node(2)),
                        view -> assertThat(view.down()).containsExactly(node(0)),
                        view -> assertThat(view.down()).containsExactly(node(0)));
    }

    @Test
    void aSlowHandshakeDoesNotUseUpTheTimeForTheResponse() {
        start(1);
        sim.network().link(Link.LAN.latency(new Latency.Constant(300_000_000)));
        sim.pause(ring.getFirst());
        Host observer = observe(0);
        run(6);
        sim.resume(ring.getFirst());
        for (int i = 0; i < 50; i++) {
            sim.runFor(Duration.ofMillis(100));
            assertThat(snapshot(observer).views()).allMatch(view -> view.failure() == null);
        }
        assertThat(snapshot(observer).endpoints()).hasSize(1);
    }

    /** The second side's heartbeat of the dead node is higher than the first side's, but just as old. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aDeadNodeIsDownWhicheverSideIsAskedFirst(int contact) {
        start(3);
        cut(0, 1);
        cut(0, 2);
        run(30);
        sim.crash(ring.get(2));
        run(30);
        ClusterSnapshot snapshot = firstCompleteSnapshot(observe(contact));
        assertThat(snapshot.endpoints().getLast().liveness()).isEqualTo(Liveness.DOWN);
        assertThat(snapshot.views().subList(0, 2)).allMatch(view -> view.down().contains(node(2)));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("slow")
    void anyNodeIsFoundWithinSecondsAfterTheWholeRingWasDown(boolean powerLoss) {
        start(12);
        Host observer = observe(0);
        run(10);
        ring.forEach(powerLoss ? sim::powerOff : sim::crash);
        run(400);
        assertThat(liveness(observer)).containsOnly(powerLoss ? Liveness.UNKNOWN : Liveness.DOWN);
        sim.restart(ring.get(7));
        run(5);
        assertThat(liveness(observer).get(7)).isEqualTo(Liveness.UP);
    }

    @Test
    void anIsolatedObserverKnowsNothingAndRecovers() {
        start(3);
        Host observer = observe(0);
        run(10);
        for (int node = 0; node < 3; node++) cut(node, observer.index());
        run(7);
        assertThat(liveness(observer)).containsOnly(Liveness.UNKNOWN);
        run(300);
        sim.network().heal();
        run(5);
        assertThat(liveness(observer)).containsOnly(Liveness.UP);
    }

    @Test
    void aNodeThatReturnsBehindAPartitionIsFound() {
        start(3);
        Host observer = observe(0);
        sim.crash(ring.get(2));
        run(60);
        cut(2, 0);
        cut(2, 1);
        sim.restart(ring.get(2));
        run(5);
        assertThat(liveness(observer)).containsOnly(Liveness.UP);
    }
}
