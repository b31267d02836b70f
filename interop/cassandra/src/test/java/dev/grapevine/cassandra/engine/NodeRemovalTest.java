package dev.grapevine.cassandra.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.cassandra.ApplicationState;
import dev.grapevine.cassandra.CassandraEvent;
import dev.grapevine.cassandra.CassandraEvent.Down.Cause;
import dev.grapevine.cassandra.ClusterSnapshot;
import dev.grapevine.cassandra.ConnectFailure;
import dev.grapevine.cassandra.EndpointState;
import dev.grapevine.cassandra.VersionedValue;
import dev.grapevine.core.Address;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class NodeRemovalTest {
    private static final Address OTHER = Address.parse("10.0.0.2", 7000);

    private static EndpointState state(int generation) {
        return new EndpointState(generation, 5, new TreeMap<>());
    }

    /** Cassandra 6 takes the status from its metadata log without bumping the version. */
    @Test
    void aNodeThatHasLeftIsNoticedWithoutANewVersion() {
        ScriptedNode script = new ScriptedNode();
        script.run(10, Map.of(ScriptedNode.NODE, state(1_000), OTHER, status("NORMAL,1")));
        script.run(10, Map.of(ScriptedNode.NODE, state(1_000), OTHER, status("LEFT,1,2000000000000")));
        script.run(10, Map.of(ScriptedNode.NODE, state(1_000), OTHER, status("NORMAL,1")));
        assertThat(script.snapshot().endpoints().getLast().status()).isEqualTo("LEFT");
        assertThat(script.events)
                .filteredOn(CassandraEvent.Changed.class::isInstance)
                .hasSize(1);
    }

    /** Removing a node bumps its generation. */
    @Test
    void aRemovalIsNotReportedAsARestart() {
        ScriptedNode script = new ScriptedNode();
        script.run(10, Map.of(ScriptedNode.NODE, state(1_000), OTHER, status("NORMAL,1")));
        EndpointState removed =
                new EndpointState(2_001, 7, status("removed,id,2000000000000").values());
        script.run(10, Map.of(ScriptedNode.NODE, state(1_000), OTHER, removed));
        assertThat(script.events).noneMatch(CassandraEvent.Restarted.class::isInstance);
        assertThat(script.events).last().isInstanceOf(CassandraEvent.Down.class);
    }

    /** With messaging version 12, the status that a younger node writes has a version that has long been passed. */
    @ParameterizedTest
    @ValueSource(strings = {"", "NORMAL,1", "shutdown,true"})
    void theHighestHeartbeatMeansShutDown(String status) {
        ScriptedNode script = new ScriptedNode();
        script.run(10, Map.of(ScriptedNode.NODE, state(1_000), OTHER, status("NORMAL,1")));
        EndpointState stopped = new EndpointState(
                2_000,
                Integer.MAX_VALUE,
                status.isEmpty() ? new TreeMap<>() : status(status).values());
        script.run(1, Map.of(ScriptedNode.NODE, state(1_000), OTHER, stopped));
        assertThat(script.snapshot().endpoints().getLast().isShutDown()).isTrue();
        assertThat(causes(script)).containsExactly(Cause.SHUT_DOWN);

        ScriptedNode later = new ScriptedNode();
        later.run(1, Map.of(ScriptedNode.NODE, state(1_000), OTHER, stopped));
        assertThat(causes(later)).containsExactly(Cause.SHUT_DOWN);
    }

    @Test
    void aDecommissionedNodeHasLeftEvenIfItThenStops() {
        ScriptedNode script = new ScriptedNode();
        script.run(10, Map.of(ScriptedNode.NODE, state(1_000), OTHER, status("NORMAL,1")));
        EndpointState left = new EndpointState(
                2_000, Integer.MAX_VALUE, status("LEFT,1,2000000000000").values());
        script.run(1, Map.of(ScriptedNode.NODE, state(1_000), OTHER, left));
        assertThat(causes(script)).containsExactly(Cause.LEFT);
    }

    /** During its shadow round, a node responds with no state at all. */
    @Test
    void aStartingNodeIsNotTakenForOneThatKnowsNobody() {
        ScriptedNode script = new ScriptedNode();
        script.run(1, Map.of());
        assertThat(script.snapshot().views())
                .singleElement()
                .extracting(ClusterSnapshot.View::failure)
                .isEqualTo(ConnectFailure.NOT_GOSSIPING);
    }

    private static List<Cause> causes(ScriptedNode script) {
        return script.events.stream()
                .filter(CassandraEvent.Down.class::isInstance)
                .map(event -> ((CassandraEvent.Down) event).cause())
                .toList();
    }

    private static EndpointState status(String value) {
        int number = ApplicationState.STATUS_WITH_PORT.ordinal();
        return new EndpointState(2_000, 5, new TreeMap<>(Map.of(number, new VersionedValue(value, 3))));
    }

    /** An operator removes a node, and a member that was partitioned at the time brings it back. */
    @Test
    void aGhostIsReported() {
        ScriptedNode script = new ScriptedNode();
        Map<Address, EndpointState> one = Map.of(ScriptedNode.NODE, state(1_000));
        Map<Address, EndpointState> both = Map.of(ScriptedNode.NODE, state(1_000), OTHER, state(2_000));
        script.run(10, both);
        assertThat(script.snapshot().endpoints()).hasSize(2);
        script.run(50, one);
        assertThat(script.snapshot().endpoints()).as("a minute has not passed").hasSize(2);
        script.run(30, one);
        assertThat(script.snapshot().endpoints()).hasSize(1);
        assertThat(script.events).last().isInstanceOf(CassandraEvent.Removed.class);
        script.run(10, both);
        assertThat(script.events).anyMatch(CassandraEvent.Reappeared.class::isInstance);
    }
}
