package dev.grapevine.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Event;
import dev.grapevine.core.GossipMode;
import dev.grapevine.core.Input;
import dev.grapevine.core.Machine;
import dev.grapevine.core.PeerIdentity;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.membership.Profile;
import dev.grapevine.membership.Status;
import dev.grapevine.membership.Tags;
import dev.grapevine.rpc.RequestReceived;
import dev.grapevine.rpc.RpcCommand;
import dev.grapevine.rpc.RpcProtocol;
import dev.grapevine.rpc.RpcStatus;
import dev.grapevine.rumor.RumorSettings;
import dev.grapevine.sim.CommandResult;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.Link;
import dev.grapevine.sim.Observer;
import dev.grapevine.sim.Partition;
import dev.grapevine.sim.Simulation;
import dev.grapevine.sim.TestRuns;
import dev.grapevine.stack.NodeEvent;
import dev.grapevine.stack.NodeMachine;
import dev.grapevine.stack.NodeSettings;
import dev.grapevine.stack.ProtocolSettings;
import dev.grapevine.swim.MemberCommand;
import dev.grapevine.swim.MembershipSettings;
import dev.grapevine.transport.PathChanged;
import dev.grapevine.transport.TransportMode;
import dev.grapevine.transport.engine.Admission;
import dev.grapevine.transport.engine.PeerRefused;
import dev.grapevine.transport.engine.TlsCommand;
import dev.grapevine.transport.engine.TransportSettings;
import dev.grapevine.wire.Envelope;
import dev.grapevine.wire.MalformedPacketException;
import dev.grapevine.wire.ProcessSecret;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Whole nodes above {@link SimulatedTls}: probes, pairwise keys, eviction and expiry. */
class TlsClusterTest {
    private static final Admission BY_NAME = new Admission(List.of(), List.of(), "{name}");

    private final Simulation sim = Simulation.of(5);
    private final List<Event> events = new ArrayList<>();
    private TransportMode mode = TransportMode.AUTO;
    private long handshakeMillis = 5;
    private long notAfterMillis = Long.MAX_VALUE;
    private long startMillis;
    private int handshakes;
    private int datagrams;

    /** Can close the connections that its host opens, and leave those that it accepts. */
    private static final class EgressFirewall implements Machine {
        final SimulatedTls tls;
        boolean isBlocking;

        EgressFirewall(SimulatedTls tls) {
            this.tls = tls;
        }

        NodeMachine node() {
            return (NodeMachine) SimulatedTls.unwrap(tls);
        }

        @Override
        public void handle(Input input, long nowNanos, Effects effects) {
            if (isBlocking && input instanceof Input.StreamConnected(long stream))
                effects.add(new Effect.CloseStream(stream));
            else tls.handle(input, nowNanos, effects);
        }

        @Override
        public long nextDeadlineNanos() {
            return tls.nextDeadlineNanos();
        }
    }

    TlsClusterTest() {
        sim.onEvent(new Observer() {
            @Override
            public void performing(long atNanos, Host host, Effect effect) {
                if (effect instanceof Effect.Publish(Event event) && !(event instanceof NodeEvent.KnownPeersChanged))
                    events.add(event);
                if (effect instanceof Effect.OpenStream) handshakes++;
                if (effect instanceof Effect.SendDatagram sent) {
                    datagrams++;
                    assertThat(Envelope.claimsPairwiseKey(sent.packet())).isTrue();
                }
            }
        });
    }

    /** Starts members that are named after their hosts, as their certificates are. */
    private void cluster(int members) {
        MembershipSettings lan = MembershipSettings.of(Profile.LAN);
        for (int i = 0; i < members; i++)
            join(sim.add(start -> {
                startMillis = start.epochMillis();
                NodeSettings settings = new NodeSettings(
                        "sim",
                        start.address().host(),
                        start.epochMillis(),
                        start.address(),
                        Tags.NONE,
                        null,
                        ProcessSecret.generate(start.random()),
                        lan,
                        new RumorSettings(lan.gossipIntervalNanos(), 1, GossipMode.PUSH_PULL, false),
                        List.of(),
                        ProtocolSettings.DEFAULT,
                        TransportSettings.DEFAULT.withMode(mode).withTls(BY_NAME));
                return new EgressFirewall(new SimulatedTls(
                        new NodeMachine(settings, start.random()),
                        () -> new PeerIdentity("", List.of(start.address().host()), notAfterMillis),
                        () -> handshakeMillis * 1_000_000,
                        start.random().split()));
            }));
        run(30);
        assertThat(liveMembers()).containsOnly(members);
    }

    private Host host(int index) {
        return sim.hosts().get(index);
    }

    private void join(Host host) {
        sim.command(host, new MemberCommand.Join(List.of(host(0).address().toString())));
    }

    private void run(int seconds) {
        sim.runFor(Duration.ofSeconds(seconds));
    }

    private List<Integer> liveMembers() {
        return sim.hosts().stream()
                .map(Host::machine)
                .filter(Objects::nonNull)
                .map(machine -> ((EgressFirewall) machine).node().membership().liveMembers())
                .toList();
    }

    private void assertNobodyWasSuspected() {
        assertThat(events)
                .filteredOn(event -> event instanceof MemberChanged change
                        && Set.of(Status.SUSPECT, Status.FAILED)
                                .contains(change.member().status()))
                .isEmpty();
    }

    private void assertNoFaultWasReported() {
        assertNobodyWasSuspected();
        assertThat(events).filteredOn(PathChanged.class::isInstance).isEmpty();
    }

    @Test
    @Tag("slow")
    void probesNeedNoHandshakeOnceEachPairHasMet() {
        int members = TestRuns.size(60, Integer.getInteger("tls.members", 300)); // more than the pool has connections
        cluster(members);
        run(2 * members);
        handshakes = 0;
        datagrams = 0;
        run(60);
        assertThat(datagrams).isGreaterThan(60 * members);
        assertThat(handshakes).isZero();
        assertNoFaultWasReported();
    }

    @ParameterizedTest
    @EnumSource
    void aPendingHandshakeIsNotAFailedProbe(TransportMode transport) {
        mode = transport;
        cluster(8);
        handshakeMillis = 2_500;
        for (Host host : sim.hosts()) {
            sim.command(host, new TlsCommand.Reauthenticate(false));
            run(5);
        }
        run(30);
        // After a renewal, UDP probes go on with the old keys. Now nobody has any.
        for (Host host : sim.hosts()) sim.command(host, new TlsCommand.Reauthenticate(true));
        run(30);
        assertNoFaultWasReported();
    }

    @Test
    void peersGetNewKeysFromAMemberThatHasDroppedItsOwn() {
        cluster(8);
        sim.command(host(3), new TlsCommand.Reauthenticate(true));
        run(30);
        handshakes = 0;
        run(30);
        assertThat(handshakes).isZero();
        assertNoFaultWasReported();
    }

    @Test
    void aCrashIsDetectedAndARestartJoins() {
        cluster(5);
        sim.crash(host(4));
        run(10);
        assertThat(liveMembers()).containsOnly(4);
        sim.restart(host(4));
        join(host(4));
        run(2);
        assertThat(liveMembers()).containsOnly(5);
    }

    @Test
    void replayedPacketsAreIgnored() {
        PacketCapture capture = PacketCapture.on(sim, 5_000);
        cluster(3);
        NodeMachine node = ((EgressFirewall) host(0).machine()).node();
        long before = node.transport().goodPackets();
        capture.replayAll(null, host(0).address());
        sim.runFor(Duration.ofMillis(100));
        assertThat(node.transport().badPackets(MalformedPacketException.Reason.REPLAYED))
                .isGreaterThan(30);
        assertThat(node.transport().goodPackets() - before)
                .as("what 100 ms of probes bring")
                .isLessThanOrEqualTo(3);
    }

    @ParameterizedTest
    @EnumSource
    void aDeniedMemberIsEvictedAlthoughItHasKeys(TransportMode transport) {
        mode = transport;
        cluster(5);
        for (int i = 0; i < 4; i++)
            sim.command(
                    host(i),
                    new TlsCommand.SetAdmission(
                            BY_NAME.denying(List.of(host(4).address().host()))));
        run(15);
        assertThat(liveMembers().subList(0, 4)).containsOnly(4);
        assertThat(events).anyMatch(event -> event instanceof PeerRefused refused && refused.byPeer());
    }

    @ParameterizedTest
    @CsvSource({"AUTO, 0", "AUTO, 1", "TCP, 0", "TCP, 1"})
    void requestsToAndFromADeniedMemberFailAtOnceWithTheReason(TransportMode transport, int denied) {
        mode = transport;
        cluster(3);
        List<CommandResult> requests = new ArrayList<>(List.of(request(0, 60)));
        run(1);
        for (int i : List.of(1 - denied, 2))
            sim.command(
                    host(i),
                    new TlsCommand.SetAdmission(
                            BY_NAME.denying(List.of(host(denied).address().host()))));

        // The others soon declare a denied member failed, whereas it cannot tell that of them.
        for (int bytes : denied == 0 ? List.of(0, 100_000, 0, 0, 0) : List.of(100_000)) {
            requests.add(request(bytes, 60));
            sim.runFor(Duration.ofMillis(600));
            assertThat(requests).allMatch(CommandResult::isDone).allSatisfy(request -> {
                RpcProtocol.Result result = (RpcProtocol.Result) request.result();
                assertThat(result.status()).isEqualTo(RpcStatus.REFUSED);
                assertThat(new String(result.payload(), StandardCharsets.UTF_8)).contains("denylist");
            });
        }
    }

    @ParameterizedTest
    @EnumSource
    void relayedRequestsHaveTheIdentityOfACallerThatWasOnceReachedDirectly(TransportMode transport) {
        mode = transport;
        cluster(3);
        disconnect(0, 1);
        run(60);

        for (int bytes : List.of(0, 900, 1_000, 100_000)) request(bytes, 10);
        run(10);

        assertThat(events)
                .anyMatch(event ->
                        event instanceof PathChanged change && change.status().relay() != null);
        assertThat(receivedRequests())
                .hasSize(4)
                .allSatisfy(request -> assertThat(request.identity())
                        .extracting(PeerIdentity::alternativeNames)
                        .isEqualTo(List.of(host(0).address().host())));
    }

    private void disconnect(int one, int other) {
        sim.network().link(host(one), host(other), Link.LAN.loss(1));
        sim.network().link(host(other), host(one), Link.LAN.loss(1));
    }

    @Test
    void keysEndWithTheirCertificatesAndTheClusterRecoversAnHourLater() {
        cluster(3);
        notAfterMillis = startMillis + 60_000;
        for (Host host : sim.hosts()) sim.command(host, new TlsCommand.Reauthenticate(true));
        run(32);
        datagrams = 0;
        run(3_600);
        assertThat(datagrams).isZero();

        notAfterMillis = Long.MAX_VALUE;
        for (Host host : sim.hosts()) sim.command(host, new TlsCommand.Reauthenticate(false));
        run(30);
        assertThat(liveMembers()).containsOnly(3);
        assertThat(datagrams).isPositive();
    }

    @Test
    void aMemberWithoutKeysStillLeavesGracefully() {
        cluster(20);
        handshakeMillis = 800;
        sim.command(host(7), new TlsCommand.Reauthenticate(true));
        sim.command(host(7), new MemberCommand.Leave());
        run(20);
        assertNoFaultWasReported();
    }

    @Test
    void callersKeepTheirIdentityWhileRenewalsOverlapHandshakes() {
        cluster(3);
        handshakeMillis = 400;
        for (int i = 0; i < 300; i++) {
            notAfterMillis--;
            if (i % 5 == 0) sim.command(host(i % 3), new TlsCommand.Reauthenticate(false));
            sim.command(
                    host(0),
                    new RpcCommand.Request(
                            host(1).address().host(), "echo", "", new byte[i % 4 * 1_000], 20_000_000_000L));
            sim.runFor(Duration.ofMillis(70));
        }
        run(10);
        assertThat(events)
                .filteredOn(event -> event instanceof RequestReceived request && request.identity() != null)
                .size()
                .isEqualTo(300);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aRenewalAtEitherEndDelaysNoSmallRequest(int renewing) {
        cluster(3);
        handshakeMillis = 1_000;
        notAfterMillis--;
        sim.command(host(renewing), new TlsCommand.Reauthenticate(false));

        PeerIdentity caller = sendRequestsThatArriveAtOnce(10).identity();

        assertThat(caller.notAfterMillis()).as("from a new handshake").isEqualTo(notAfterMillis);
        assertNoFaultWasReported();
    }

    /** Periodic work finds its connections closed, and all members start it at the same moment. */
    @ParameterizedTest
    @ValueSource(ints = {2_000, 100_000})
    void requestsWaitForASlowHandshakeOnlyOneAckTimeout(int firstBytes) {
        cluster(3);
        handshakeMillis = 2_000;
        request(firstBytes);
        request(0);

        sim.runFor(Duration.ofMillis(300));

        assertThat(receivedRequests()).hasSize(2).allMatch(request -> request.identity() != null);
    }

    /** The request has left the connection's queue for UDP, which loses it. */
    @Test
    void aRequestThatBypassesAHandshakeArrivesAlthoughUdpFails() {
        cluster(3);
        handshakeMillis = 1_000;
        sim.network().partition(new Partition.Everywhere(), Partition.Scope.UDP);
        request(100_000, 30);

        run(30);

        assertThat(receivedRequests()).hasSize(1);
    }

    @ParameterizedTest
    @CsvSource({"false, MEMBER_GONE", "true, RESTARTED"})
    void aRequestThatBypassesAHandshakeEndsWithItsCallee(boolean restarts, RpcStatus status) {
        cluster(3);
        handshakeMillis = 2_000;
        datagrams = 0;
        CommandResult request = request(1_000_000, 60);
        assertThat(sim.runUntil(() -> datagrams >= 20, Duration.ofSeconds(1))).isTrue();
        assertThat(receivedRequests()).as("only its start has been sent").isEmpty();

        sim.crash(host(1));
        if (restarts) {
            sim.restart(host(1));
            join(host(1));
        }
        run(30);

        assertThat(((RpcProtocol.Result) request.result()).status()).isEqualTo(status);
        assertThat(receivedRequests()).isEmpty();
    }

    @Test
    void withoutKeysALargeRequestWaitsForTheHandshake() {
        cluster(2);
        handshakeMillis = 500;
        for (Host host : sim.hosts()) sim.command(host, new TlsCommand.Reauthenticate(true));
        datagrams = 0;
        request(100_000);

        run(1);

        assertThat(receivedRequests()).hasSize(1);
        assertThat(datagrams).as("fewer than it would take").isLessThan(100_000 / 1_500);
    }

    @Test
    void requestsStayInOrderAndReturnToTcpAfterASlowHandshake() {
        cluster(3);
        handshakeMillis = 1_000;
        List<Integer> sizes = IntStream.range(20_000, 20_300).boxed().toList();
        for (int bytes : sizes) {
            if (bytes == 20_200) datagrams = 0;
            request(bytes);
            sim.runFor(Duration.ofMillis(10));
        }

        assertThat(datagrams).as("fewer than one request would take").isLessThan(20_000 / 1_200);
        assertThat(receivedRequests()).map(request -> request.payload().length).isEqualTo(sizes);
        assertNoFaultWasReported();
    }

    @Test
    void aRenewalWhileTcpIsDownTakesEffectAfterwards() {
        cluster(3);
        sim.network().partition(new Partition.Everywhere(), Partition.Scope.TCP);
        notAfterMillis--;
        sim.command(host(0), new TlsCommand.Reauthenticate(false));
        run(20);
        sim.network().heal();
        run(60);

        assertThat(sendRequestsThatArriveAtOnce(1).identity().notAfterMillis()).isEqualTo(notAfterMillis);
        assertThat(liveMembers()).containsOnly(3);
    }

    @Test
    void aMemberThatCannotConnectRenewsThroughThePeersConnections() {
        cluster(3);
        ((EgressFirewall) host(0).machine()).isBlocking = true;
        notAfterMillis--;
        sim.command(host(0), new TlsCommand.Reauthenticate(false));
        run(30);

        assertThat(sendRequestsThatArriveAtOnce(1).identity().notAfterMillis()).isEqualTo(notAfterMillis);
        assertThat(liveMembers()).containsOnly(3);
        assertNobodyWasSuspected();
    }

    /** Returns the last of them. */
    private RequestReceived sendRequestsThatArriveAtOnce(int seconds) {
        for (int sent = 1; sent <= 10 * seconds; sent++) {
            request(0);
            sim.runFor(Duration.ofMillis(100));
            assertThat(receivedRequests()).hasSize(sent);
        }
        return receivedRequests().getLast();
    }

    private void request(int bytes) {
        request(bytes, 1);
    }

    private CommandResult request(int bytes, int timeoutSeconds) {
        long timeoutNanos = timeoutSeconds * 1_000_000_000L;
        return sim.command(
                host(0), new RpcCommand.Request(host(1).address().host(), "echo", "", new byte[bytes], timeoutNanos));
    }

    private List<RequestReceived> receivedRequests() {
        return events.stream()
                .filter(RequestReceived.class::isInstance)
                .map(RequestReceived.class::cast)
                .toList();
    }

    @Test
    @Tag("slow")
    void pairwiseKeysAreReplacedAfterSixHoursWithoutADelay() {
        cluster(2);
        handshakes = 0;
        handshakeMillis = 1_000;
        run(6 * 3_600 - 60);
        assertThat(handshakes).isZero();
        sendRequestsThatArriveAtOnce(60);
        assertThat(handshakes).isPositive();
        assertNoFaultWasReported();
    }
}
