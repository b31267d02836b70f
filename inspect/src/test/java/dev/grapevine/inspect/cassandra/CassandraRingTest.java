package dev.grapevine.inspect.cassandra;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.agent.http.MemberView;
import dev.grapevine.cassandra.ApplicationState;
import dev.grapevine.cassandra.ClusterSnapshot;
import dev.grapevine.cassandra.ConnectFailure;
import dev.grapevine.cassandra.Endpoint;
import dev.grapevine.cassandra.EndpointState;
import dev.grapevine.cassandra.Evidence;
import dev.grapevine.cassandra.Liveness;
import dev.grapevine.cassandra.VersionedValue;
import dev.grapevine.core.Address;
import dev.grapevine.inspect.ClusterHealth;
import dev.grapevine.inspect.ClusterHealth.Status;
import dev.grapevine.inspect.Condition;
import dev.grapevine.inspect.InspectionSnapshot;
import dev.grapevine.inspect.InspectionSnapshot.MemberInfo;
import dev.grapevine.inspect.cassandra.CassandraJmx.Report;
import dev.grapevine.inspect.cassandra.CassandraProbe.ClockOffset;
import dev.grapevine.inspect.cassandra.CassandraProbe.Finding;
import dev.grapevine.inspect.cassandra.CassandraProbe.Result;
import dev.grapevine.inspect.cassandra.CassandraProbe.Subject;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class CassandraRingTest {
    private static final Address A = Address.loopback(1);
    private static final Address B = Address.loopback(2);
    private static final Address C = Address.loopback(3);
    private static final Report ALL_UP = new Report(Set.of(A, B, C), Set.of(), true, List.of(), "");

    private final Map<Address, Endpoint> endpoints = new TreeMap<>();
    private final Map<Address, ClusterSnapshot.View> views = new TreeMap<>();

    private final Map<Address, Result> probes = new TreeMap<>();

    CassandraRingTest() {
        for (Address node : List.of(A, B, C)) set(node, "NORMAL", Liveness.UP, null);
    }

    private void set(
            Address node, String status, Liveness liveness, @Nullable ConnectFailure failure, Address... down) {
        String token = "\0\0\0\10" + "\0".repeat(7) + (char) node.port() + "\0\0\0\0";
        EndpointState state = new EndpointState(
                1,
                9,
                new TreeMap<>(Map.of(
                        ApplicationState.STATUS_WITH_PORT.ordinal(),
                        new VersionedValue(status, 1),
                        ApplicationState.HOST_ID.ordinal(),
                        new VersionedValue("id", 3),
                        ApplicationState.SCHEMA.ordinal(),
                        new VersionedValue("v1", 4),
                        ApplicationState.TOKENS.ordinal(),
                        new VersionedValue(token, 2))));
        Endpoint endpoint = new Endpoint(node, state, liveness, new Evidence(node, 0, ""), 0);
        endpoints.put(node, endpoint);
        probes.put(node, served(0, 0));
        views.put(node, new ClusterSnapshot.View(node, failure, 0, Set.of(down), Set.of(), Map.of()));
        if (endpoint.hasLeft() || endpoint.isShutDown()) views.remove(node);
    }

    private void place(Address node, String dataCenter) {
        endpoints.computeIfPresent(node, (address, old) -> {
            TreeMap<Integer, VersionedValue> values = new TreeMap<>(old.state().values());
            values.put(ApplicationState.DC.ordinal(), new VersionedValue(dataCenter, 5));
            return new Endpoint(node, new EndpointState(1, 9, values), old.liveness(), old.evidence(), 0);
        });
    }

    private InspectionSnapshot snapshot(Map<Address, Report> reports) {
        ClusterSnapshot cluster =
                new ClusterSnapshot(List.copyOf(endpoints.values()), List.copyOf(views.values()), true, 0);
        return new CassandraRing(cluster, probes, reports).toSnapshot(A, List.of());
    }

    private static Result served(long minOffsetMillis, long maxOffsetMillis) {
        return new Result(
                List.of(
                        new Finding(Subject.CLIENTS, Status.HEALTHY, "served"),
                        CassandraWriteQueues.NOT_STALLED,
                        new Finding(Subject.READS, Status.HEALTHY, "read")),
                List.of(),
                new ClockOffset(minOffsetMillis, maxOffsetMillis),
                1);
    }

    private ClusterHealth health() {
        return snapshot(Map.of()).health();
    }

    @Test
    void withoutJmxEveryViewIsInferred() {
        assertThat(health().status()).isEqualTo(Status.HEALTHY);
        assertThat(health().conditions())
                .extracting(Condition::name)
                .containsExactly("nodes", "views", "ring", "schema", "clocks", "clients", "reads", "writes");
        assertThat(snapshot(Map.of()).views()).isNotEmpty().allMatch(MemberView::inferred);
    }

    @Test
    void aReportOverridesTheGuess() {
        InspectionSnapshot snapshot =
                snapshot(Map.of(A, ALL_UP, B, new Report(Set.of(A, B), Set.of(C), true, List.of(), ""), C, ALL_UP));
        assertThat(snapshot.health())
                .returns(Status.DEGRADED, ClusterHealth::status)
                .returns(B + " does not see " + C + ", which is up", ClusterHealth::summary);
        assertThat(snapshot.views()).noneMatch(MemberView::inferred);
    }

    @Test
    void aNodeThatGossipsButAcceptsNoClientsIsNotHealthy() {
        Report disabled = new Report(Set.of(A, B, C), Set.of(), false, List.of(), "");
        assertThat(snapshot(Map.of(A, ALL_UP, B, disabled, C, ALL_UP)).health().status())
                .isEqualTo(Status.DEGRADED);
        assertThat(snapshot(Map.of(A, disabled, B, disabled, C, disabled))
                        .health()
                        .status())
                .isEqualTo(Status.DOWN);
    }

    @Test
    void aNodeWhoseReportIsMissingIsNotHealthy() {
        InspectionSnapshot snapshot = snapshot(Map.of(A, ALL_UP, B, Report.failed("refused"), C, ALL_UP));
        assertThat(snapshot.health().status()).isEqualTo(Status.UNKNOWN);
        assertThat(snapshot.health().summary()).isEqualTo("cannot read " + B + " over JMX: refused");
        assertThat(snapshot.views()).contains(MemberView.inferred(B.toString(), Map.of()));
    }

    @Test
    void theMinorityOfASplitHasNoQuorum() {
        set(A, "NORMAL", Liveness.UP, null, B, C);
        assertThat(health().status()).isEqualTo(Status.DOWN);
        assertThat(health().summary()).endsWith("cannot reach QUORUM (inferred)");
    }

    @Test
    void aMinorityDownIsDegradedAndAMajorityIsDown() {
        set(A, "shutdown,true", Liveness.DOWN, null);
        assertThat(health())
                .returns(Status.DEGRADED, ClusterHealth::status)
                .returns("1 of 3 nodes is down (" + A + " shut down)", ClusterHealth::summary);
        set(B, "NORMAL", Liveness.DOWN, ConnectFailure.REFUSED);
        assertThat(health().status()).isEqualTo(Status.DOWN);
        assertThat(snapshot(Map.of()).members())
                .extracting(MemberInfo::status)
                .containsExactly("shut down", "failed", "alive");
        assertThat(snapshot(Map.of()).source()).isEqualTo(C.toString());
    }

    @Test
    void aDataCenterWhoseNodesAreAllDownServesNoClients() {
        set(C, "NORMAL", Liveness.DOWN, ConnectFailure.REFUSED);
        probes.remove(C);
        place(A, "east");
        place(B, "east");
        place(C, "west");
        assertThat(health())
                .returns(Status.DOWN, ClusterHealth::status)
                .returns("no node of west accepts CQL clients", ClusterHealth::summary);
        place(B, "west");
        assertThat(health().status()).isEqualTo(Status.DEGRADED);
    }

    @Test
    void aDeadNodeWhoseDataCenterIsNotGossipedIsNoDataCenterOfItsOwn() {
        set(C, "NORMAL", Liveness.DOWN, ConnectFailure.REFUSED);
        probes.remove(C);
        place(A, "east");
        place(B, "east");
        assertThat(health().status()).isEqualTo(Status.DEGRADED);
    }

    @Test
    void aNodeThatHasLeftIsNoFailure() {
        set(C, "LEFT,1,1", Liveness.DOWN, null);
        assertThat(health().status()).isEqualTo(Status.HEALTHY);
        assertThat(snapshot(Map.of()).members().getLast().status()).isEqualTo("left");
    }

    @Test
    void silenceIsNeitherHealthNorFailure() {
        set(C, "NORMAL", Liveness.UP, ConnectFailure.UNREACHABLE);
        assertThat(health())
                .returns(Status.UNKNOWN, ClusterHealth::status)
                .returns("no response from " + C, ClusterHealth::summary);
        for (Address node : List.of(A, B, C)) set(node, "NORMAL", Liveness.UNKNOWN, ConnectFailure.UNREACHABLE);
        assertThat(health().status()).isEqualTo(Status.UNKNOWN);
        for (Address node : List.of(A, B, C)) set(node, "NORMAL", Liveness.UNKNOWN, ConnectFailure.REFUSED);
        assertThat(health().status()).isEqualTo(Status.DOWN);
    }

    @Test
    void gossipAloneProvesNothing() {
        probes.remove(B);
        assertThat(health().status()).isEqualTo(Status.UNKNOWN);
    }

    @Test
    void aChangingRingIsDegraded() {
        for (String status :
                List.of("BOOT,1", "BOOT_REPLACE,1", "", "hibernate,true", "LEAVING,1", "MOVING,1", "removing,1")) {
            set(C, status, Liveness.UP, null);
            assertThat(health().status()).as(status).isEqualTo(Status.DEGRADED);
        }
    }

    @Test
    void aSlowResponseIsNoClockSkew() {
        probes.put(B, served(-3_000, 10));
        assertThat(health().status()).isEqualTo(Status.HEALTHY);
        probes.put(B, served(-3_000, -2_000));
        assertThat(health().summary()).contains("is 2000 ms ahead of that of " + B);
    }
}
