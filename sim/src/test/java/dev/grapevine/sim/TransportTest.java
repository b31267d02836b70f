package dev.grapevine.sim;

import static dev.grapevine.transport.Reachability.BLOCKED;
import static dev.grapevine.transport.Reachability.WORKS;
import static dev.grapevine.transport.engine.Delivery.BEST_EFFORT;
import static dev.grapevine.transport.engine.Delivery.RELIABLE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.sim.Partition.Scope;
import dev.grapevine.transport.PathStatus;
import dev.grapevine.transport.TransportMode;
import dev.grapevine.transport.engine.CheckPath;
import dev.grapevine.transport.engine.Delivery;
import dev.grapevine.transport.engine.TransportSettings;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The promises of docs/explanation/protocols/transport.md. No protocol runs above the transport, so none can repair its losses. */
class TransportTest {
    private static final Partition EVERYWHERE = Partition.split(3, 3);

    private final Simulation simulation = Simulation.of(1);
    private final Network network = simulation.network();
    private int sent;

    private void start(int hosts, TransportSettings settings) {
        for (int i = 0; i < hosts; i++) simulation.add(boot -> new TransportNode(simulation, boot, settings));
        run(10);
    }

    private void start() {
        start(3, TransportSettings.DEFAULT);
    }

    private Host host(int index) {
        return simulation.hosts().get(index);
    }

    private TransportNode node(int index) {
        return (TransportNode) Objects.requireNonNull(host(index).machine());
    }

    private void run(long millis) {
        simulation.runFor(Duration.ofMillis(millis));
    }

    private CommandResult send(int to, int bytes, Delivery delivery) {
        return simulation.command(host(0), new TransportNode.Send(host(to).address(), sent++, bytes, delivery));
    }

    /** Sends to host 1 ten times a second. */
    private void sendFor(int seconds, int bytes, Delivery delivery) {
        for (int i = 0; i < 10 * seconds; i++) {
            send(1, bytes, delivery);
            run(100);
        }
    }

    private List<Integer> allSent() {
        return IntStream.range(0, sent).boxed().toList();
    }

    private void separateFirstTwo() {
        BitSet first = BitSet.valueOf(new long[] {1});
        BitSet second = BitSet.valueOf(new long[] {2});
        network.partition(new Partition.OneWay(first, second)).partition(new Partition.OneWay(second, first));
    }

    // ---- routes

    @Test
    void aSoundPathTakesUdpAloneAndCostsNothingWhenIdle() {
        start();
        sendFor(10, 100, BEST_EFFORT);
        assertThat(node(1).received).isEqualTo(allSent());
        assertThat(host(1).traffic().datagramsSent())
                .as("a handshake, and an ack every 2 s")
                .isLessThanOrEqualTo(6);
        long bytes = host(0).traffic().bytesSent();
        run(3_600_000);
        assertThat(host(0).traffic().bytesSent()).isEqualTo(bytes);
        assertThat(host(0).traffic().streamsOpened()).isZero();
        assertThat(node(0).nextDeadlineNanos()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void whatUdpLosesIsSentAgainOverTcpUntilUdpWorksAgain() {
        start();
        network.partition(EVERYWHERE, Scope.UDP);
        send(1, 100, BEST_EFFORT);
        run(600);
        assertThat(node(1).received).containsExactly(0);
        assertThat(node(0).reports).isEmpty();
        run(5_000);
        assertThat(node(0).reports)
                .singleElement()
                .extracting(PathStatus::udp, PathStatus::tcp)
                .containsExactly(BLOCKED, WORKS);

        network.heal();
        sendFor(10, 100, BEST_EFFORT);
        assertThat(node(0).transport.degradedPaths()).isEmpty();
        assertThat(node(0).transport.usesTcp(host(1).address())).isFalse();
        assertThat(node(1).received).containsAll(allSent());
    }

    @Test
    @Tag("slow")
    void aThirdMemberRelaysSmallAndLargeMessages() {
        start();
        separateFirstTwo();
        send(1, 100, BEST_EFFORT);
        run(1_000);
        assertThat(node(1).received).containsExactly(0);
        send(1, 1 << 20, RELIABLE);
        run(9_000);
        assertThat(node(1).received).containsExactly(0, 1);
        assertThat(node(1).senders).containsOnly(host(0).address());
        assertThat(node(0).transport.degradedPaths())
                .singleElement()
                .extracting(PathStatus::udp, PathStatus::tcp, PathStatus::relay)
                .containsExactly(BLOCKED, BLOCKED, host(2).address().host());
    }

    @Test
    void aPeerBehindAPortMappingIsKnownByItsAdvertisedAddress() {
        start();
        for (Host host : simulation.hosts()) simulation.addPortMapping(host);
        send(1, 100, BEST_EFFORT);
        send(1, 100_000, RELIABLE);
        run(100);
        assertThat(node(1).senders).containsExactly(host(0).address(), host(0).address());
    }

    @Test
    void aPauseThatOutlastsTheFlowsOfTwoPortMappingsDoesNotBlockUdp() {
        start();
        for (Host host : simulation.hosts()) simulation.addPortMapping(host);
        sendFor(1, 100, BEST_EFFORT);
        // A node notices a pause by an overdue timer, and only one that has sent something has a timer.
        simulation.command(host(1), new TransportNode.Send(host(2).address(), -1, 100, BEST_EFFORT));
        run(3_000);
        simulation.pause(host(1));
        send(1, 100, BEST_EFFORT);
        run(10);
        simulation.pause(host(0)); // or its retries would keep the flows alive
        run(100_000);
        simulation.resume(host(1));
        simulation.resume(host(0));
        sendFor(20, 100, BEST_EFFORT);
        assertThat(node(0).transport.degradedPaths()).isEmpty();
        assertThat(node(0).transport.usesTcp(host(1).address())).isFalse();
    }

    @ParameterizedTest
    @ValueSource(ints = {300, 1_000, 2_000, 5_000, 20_000})
    @Tag("slow")
    void aPartitionIsNotReportedAsAFirewall(int millis) {
        start();
        network.partition(EVERYWHERE);
        simulation.after(Duration.ofMillis(millis), network::heal);
        for (int i = 0; i < 300; i++) {
            send(1, 100, BEST_EFFORT);
            send(1, 5_000, RELIABLE);
            run(100);
        }
        assertThat(node(0).reports).isEmpty();
        assertThat(node(1).reports).isEmpty();
        assertThat(node(1).received).contains(sent - 2, sent - 1);
    }

    // ---- packet size

    @ParameterizedTest
    @CsvSource({
        "1472, 1400, false",
        "1392, 1392, true",
        "1372, 1372, true",
        "1260, 1252, true",
        "1000, 996, true",
        "600, 548, true"
    })
    void thePacketSizeIsTheLargestCommonOneThatPasses(int mtu, int expectedBytes, boolean isReduced) {
        start();
        network.link(Link.LAN.mtu(mtu));
        for (int bytes = 100; bytes < 1_400; bytes += 50) {
            send(1, bytes, BEST_EFFORT);
            run(300);
        }
        run(3_000);
        assertThat(node(1).received).containsAll(allSent());
        assertThat(node(0).transport.degradedPaths().stream().map(PathStatus::maxPacketBytes))
                .isEqualTo(isReduced ? List.of(expectedBytes) : List.of());

        CommandResult check = simulation.command(host(0), new CheckPath(host(2).address()));
        run(3_000);
        assertThat(check.result())
                .isEqualTo(new PathStatus(
                        host(2).address().host(), host(2).address(), WORKS, WORKS, expectedBytes, isReduced, null));
    }

    @Test
    void aRaisedPacketSizeIsUsedAndLoweredAgainWhenItStopsPassing() {
        start();
        sendFor(6, 1_280, BEST_EFFORT);
        assertThat(host(0).traffic().streamBytesSent())
                .as("only the first went by TCP")
                .isLessThan(2_000);
        network.link(Link.LAN.mtu(1_252));
        run(2_000);
        sendFor(3, 1_280, BEST_EFFORT);
        assertThat(node(1).received).containsAll(allSent());
    }

    @ParameterizedTest
    @ValueSource(ints = {548, 1_000, 1_400, 8_952})
    @Tag("slow")
    void theSettingCapsThePacketSize(int maxBytes) {
        start(2, TransportSettings.DEFAULT.withMaxPacketBytes(maxBytes));
        for (int bytes = 0; bytes < 9_000; bytes += 20) {
            send(1, bytes, BEST_EFFORT);
            run(10);
        }
        assertThat(node(1).received).containsExactlyInAnyOrderElementsOf(allSent());
        assertThat(host(0).traffic().largestDatagramBytes()).isBetween(maxBytes - 80, maxBytes);
    }

    // ---- reliable delivery

    @ParameterizedTest
    @EnumSource(names = {"TCP", "TCP_REJECTED"})
    @Tag("slow")
    void withoutTcpMessagesArriveOnceAndInOrderThroughLossAndReordering(Scope scope) {
        start();
        network.partition(EVERYWHERE, scope)
                .link(Link.LAN.loss(0.1).duplicate(0.05).reorder(0.1, 5_000_000));
        for (int i = 0; i < 100; i++) {
            send(1, i * 37 % 100 * 300, RELIABLE);
            run(100);
        }
        send(1, 2 << 20, RELIABLE);
        run(30_000);
        assertThat(node(1).received).isEqualTo(allSent());
        assertThat(node(0).failures).isEmpty();
        assertThat(node(0).transport.degradedPaths())
                .singleElement()
                .extracting(PathStatus::tcp)
                .isEqualTo(BLOCKED);

        network.heal().link(Link.LAN);
        sendFor(11, 5_000, RELIABLE);
        assertThat(node(1).received).isEqualTo(allSent());
        assertThat(node(0).transport.degradedPaths()).isEmpty();
    }

    @Test
    void whatAChannelSendsToTheNextProcessAtAnAddressIsReportedAsLost() {
        start();
        network.partition(EVERYWHERE, Scope.TCP_REJECTED);
        sendFor(1, 100, RELIABLE);
        simulation.crash(host(1));
        simulation.restart(host(1));
        send(1, 100, RELIABLE); // the new process can ack it only selectively, since it lacks the earlier segments
        run(3_500);
        assertThat(node(1).received).isEmpty();
        assertThat(node(0).failures).containsExactly(host(1).address());
    }

    @Test
    void aNewMemberAtAReusedAddressGetsANewChannel() {
        start();
        network.partition(EVERYWHERE, Scope.TCP_REJECTED);
        sendFor(1, 100, RELIABLE);
        simulation.crash(host(1));
        simulation.restart(host(1));
        node(0).transport.onMemberChanged(null, Objects.requireNonNull(node(0).memberAt(host(1).address())));
        send(1, 100, RELIABLE);
        run(1_000);
        assertThat(node(1).received).containsExactly(sent - 1);
        assertThat(node(0).failures).isEmpty();
    }

    @Test
    void aConnectionThatStallsIsGivenUpAndItsLossReported() {
        start();
        sendFor(1, 5_000, RELIABLE);
        network.partition(EVERYWHERE, Scope.TCP);
        send(1, 5_000, RELIABLE);
        run(3_000);
        assertThat(node(0).failures).containsExactly(host(1).address());
        send(1, 5_000, RELIABLE);
        run(100);
        assertThat(node(1).received).endsWith(sent - 1);
    }

    @Test
    @Tag("slow")
    void aPausedPeerKeepsItsConnectionAndTheBacklogIsBounded() {
        start();
        sendFor(1, 5_000, RELIABLE);
        simulation.pause(host(1));
        CommandResult large = send(1, 9 << 20, RELIABLE); // one message may exceed the limit
        CommandResult refused = send(1, 1, RELIABLE);
        run(10_000);
        assertThat(List.of(large.result(), refused.result())).containsExactly(true, false);
        simulation.resume(host(1));
        run(1_000);
        assertThat(node(1).received).endsWith(sent - 2);
        assertThat(node(0).failures).isEmpty();
    }

    @Test
    @Tag("slow")
    void aSteadyFlowIsNeverRefusedAndAnIdleConnectionClosesWithoutALoss() {
        start();
        simulation.bandwidth(host(0), 10 << 20);
        send(1, 1 << 20, RELIABLE); // so that the driver's buffer is never empty
        for (int i = 0; i < 200; i++) {
            send(1, 100 << 10, RELIABLE);
            run(10);
        }
        run(6_000);
        assertThat(node(1).received).isEqualTo(allSent());
        assertThat(host(0).traffic().streamsOpened()).isOne();
        assertThat(node(0).openStreams).isZero();
        assertThat(node(0).failures).isEmpty();
    }

    @Test
    void aMessageForADeadPeerIsReportedAsLost() {
        start();
        simulation.powerOff(host(1));
        send(1, 5_000, RELIABLE);
        run(4_500);
        assertThat(node(0).failures).containsExactly(host(1).address());
        assertThat(node(0).reports).isEmpty();
    }

    // ---- TCP alone

    @Test
    void connectionsAreBoundedAndAMessageWaitsForOne() {
        start(201, TransportSettings.DEFAULT.withMode(TransportMode.TCP));
        for (int to = 1; to <= 200; to++) send(to, 100, BEST_EFFORT);
        run(200);
        for (int to = 1; to <= 200; to++) assertThat(node(to).received).containsExactly(to - 1);
        assertThat(node(0).maxOpenStreams).as("48, and those that are closing").isBetween(48, 96);
        assertThat(node(0).openStreams).isEqualTo(48);
        assertThat(simulation.hosts()).allMatch(host -> host.traffic().datagramsSent() == 0);
    }

    @Test
    void pausedPeersDoNotKeepOthersFromGettingAConnection() {
        start(50, TransportSettings.DEFAULT);
        for (int to = 1; to <= 48; to++) {
            simulation.pause(host(to));
            send(to, 3_000, RELIABLE);
        }
        run(1_000);
        send(49, 3_000, RELIABLE);
        run(500);
        assertThat(node(49).received).containsExactly(48);
    }

    @Test
    void bothPeersShareOneConnectionEvenThroughSidecars() {
        start(2, TransportSettings.DEFAULT.withMode(TransportMode.TCP));
        for (Host host : simulation.hosts()) simulation.addSidecar(host);
        for (int i = 0; i < 60; i++) {
            send(1, 100, BEST_EFFORT);
            run(500);
            simulation.command(host(1), new TransportNode.Send(host(0).address(), i, 100, BEST_EFFORT));
            run(500);
        }
        assertThat(node(0).received).isEqualTo(node(1).received).isEqualTo(allSent());
        assertThat(host(0).traffic().streamsOpened() + host(1).traffic().streamsOpened())
                .isOne();
    }

    /** A member that is short of CPU answers from a long queue, so that acks of small probes arrive while large ones still wait. */
    @Test
    void aLongQueueIsNotMistakenForASmallMtu() {
        start();
        sendFor(1, 100, BEST_EFFORT);
        for (int step = 0; step < 600; step++) {
            network.link(Link.LAN.latency(new Latency.Constant(step * 5_000_000L)));
            send(1, 500 + step % 10 * 60, BEST_EFFORT);
            run(100);
        }
        assertThat(node(0).reports).noneMatch(PathStatus::isMtuReduced);
    }
}
